//! Models head-of-line blocking by *background traffic*: messages for keys that sampling leaves
//! out.
//!
//! A log message waits for the slowest message ahead of it, so its delay depends on the total rate
//! across all keys. Simulating only 100 of 10,000 writes per second would hide most of that wait.
//! To compensate, each simulated message first samples, in a single draw, the latest arrival among
//! the background messages sent since the channel's last use.
//!
//! The model assumes independent send times, which holds for writes. Acknowledgments and forwarded
//! copies go out in small bursts, so sampling is disabled for cases where that matters.

use rustc_hash::FxHashMap;

use edgelag_base::dist::Stragglers;
use edgelag_base::{ClientGroupIx, Duration, LocationIx, Time};
use edgelag_model::network::Leg;
use edgelag_model::replication::{Coupling, Message};
use edgelag_model::workload::OpKind;

use crate::context::Context;
use crate::group::ReplicaGroup;
use crate::group::channels::Channel;
use crate::trial::{MemberMessage, Trial};

/// How long to cache background rates. Slightly stale rates are fine, because blocking delay grows
/// slowly with the rate.
const RATE_REFRESH_INTERVAL: Duration = Duration::from_secs(1);

/// A namespace's background traffic state. Empty unless the trial uses sampling.
#[derive(Default)]
pub(crate) struct BackgroundTraffic {
    /// Samplers for the latest arrival time among many messages, keyed by the network's message
    /// rule index. The `None` key is for the default jitter.
    stragglers: FxHashMap<Option<usize>, Stragglers>,
    watermarks: FxHashMap<Subchannel, Watermark>,
    /// Computed lazily on the first message.
    fractions: Option<Vec<BackgroundFractions>>,
    /// Background messages per second, keyed by coordinator location, or by `None` if a leader
    /// coordinates everything.
    rates: FxHashMap<Option<LocationIx>, f64>,
    rates_valid_until: Option<Time>,
}

/// A FIFO message stream within a channel.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Subchannel {
    channel: Channel,
    /// Whether this subchannel carries commit notices, which wait behind other messages but never
    /// block them.
    has_notices: bool,
}

/// Marks how far a subchannel's background traffic has been sampled.
#[derive(Clone, Copy)]
struct Watermark {
    sent_at: Time,
    /// `sent_at` plus replication lag and fault delays.
    departs_at: Time,
}

/// The fractions of a client group's reads and writes that become background traffic, meaning
/// messages that sampling skips.
struct BackgroundFractions {
    client_group: ClientGroupIx,
    reads: f64,
    writes: f64,
}

/// A simulated message being sent on a FIFO channel.
#[derive(Clone, Copy)]
pub(crate) struct OrderedMessage {
    pub(crate) coordinator: LocationIx,
    pub(crate) trip: MemberMessage,
    /// Extra delay on top of the fault-free network latency.
    pub(crate) wait: Duration,
}

impl ReplicaGroup<'_> {
    /// Injects the background traffic that could block `message` into its channel.
    pub(crate) fn inject_background_traffic(&mut self, context: &Context, message: OrderedMessage) {
        let channel = Channel::for_message(message.trip, message.coordinator);
        let has_notices = message.trip.message == Message::Apply;
        if let Some(arrival) = self.sample_last_background_arrival(context, message, has_notices) {
            if has_notices {
                self.channels.send_notice(channel, arrival);
            } else {
                self.channels.send_in_order(channel, arrival);
            }
        }

        // Commit notices also queue behind the channel's writes, if any. A learner may receive only
        // notices.
        let writes = Subchannel {
            channel,
            has_notices: false,
        };
        if has_notices && self.background.watermarks.contains_key(&writes) {
            let mut write = message;
            write.trip.message = Message::Store;
            write.wait = message.wait - self.spec.policy.commit_notice_delay();
            self.inject_background_traffic(context, write);
        }
    }

    /// Samples the latest arrival among background messages sent since the previous draw. Returns
    /// `None` if none were sent.
    fn sample_last_background_arrival(
        &mut self,
        context: &Context,
        message: OrderedMessage,
        has_notices: bool,
    ) -> Option<Time> {
        let trial = context.trial;
        let now = context.now();
        let OrderedMessage {
            coordinator, trip, ..
        } = message;

        let subchannel = Subchannel {
            channel: Channel::for_message(trip, coordinator),
            has_notices,
        };
        let departs_at = now + message.wait;
        let previous = self.background.watermarks.insert(
            subchannel,
            Watermark {
                sent_at: now,
                departs_at,
            },
        );
        let previous = previous.unwrap_or(Watermark {
            sent_at: self.plan.starts_at,
            departs_at: self.plan.starts_at + message.wait,
        });

        let expected_count =
            self.background_rate(context, coordinator) * now.since(previous.sent_at).as_secs_f64();
        let window = departs_at.since(previous.departs_at);
        let ends = self.endpoints(trip, coordinator);
        let stream = self
            .stream
            .named("absent messages")
            .substream(trial.streams.location(ends.from))
            .substream(trial.streams.location(ends.to))
            .substream(u64::from(has_notices) << 1 | u64::from(trip.leg().is_response()))
            .substream(now.label());

        // Reads that go through the log use the write channels, so treat them as writes.
        let leg = if trip.leg().is_response() {
            Leg::WriteAck
        } else {
            Leg::WriteRequest
        };
        let link = trial.network.link_delay(leg, ends.from, ends.to);
        let route = trial.network.message_rule_index(leg, ends.from, ends.to);
        let stragglers = self.background.stragglers.entry(route).or_insert_with(|| {
            Stragglers::new(&link.random_part(), self.stream.named("stragglers"))
        });

        let offset = stragglers.last_arrival(expected_count, window, stream)?;
        Some(departs_at.earlier_by(window) + link.base() + offset)
    }

    /// Returns the current background traffic rate from `coordinator` to each replica, in messages
    /// per second.
    fn background_rate(&mut self, context: &Context, coordinator: LocationIx) -> f64 {
        let now = context.now();
        if self
            .background
            .rates_valid_until
            .is_none_or(|end| end <= now)
        {
            self.update_background_rates(context.trial, now);
        }

        let has_leader = self.spec.policy.initial_leader().is_some();
        let coordinator = if has_leader { None } else { Some(coordinator) };
        self.background
            .rates
            .get(&coordinator)
            .copied()
            .unwrap_or_default()
    }

    fn update_background_rates(&mut self, trial: &Trial, now: Time) {
        let fractions = self.background.fractions.take();
        let fractions = fractions.unwrap_or_else(|| self.background_fractions(trial));
        let has_leader = self.spec.policy.initial_leader().is_some();

        self.background.rates.clear();
        let mut is_steady = true;
        for fraction in &fractions {
            let streams = &trial.case.client_groups[fraction.client_group].streams;
            // Skip flash crowds, since their hot key is always in the sample.
            for stream in streams.iter().filter(|stream| stream.key().is_none()) {
                let gets = stream.mix.fraction(OpKind::Read) + stream.mix.fraction(OpKind::Update);
                let background_fraction =
                    gets * fraction.reads + stream.mix.write_fraction() * fraction.writes;

                let nearest = self.placement.nearest[stream.location][0];
                let coordinator = if has_leader {
                    None
                } else {
                    Some(self.placement.at[nearest])
                };
                let rate = self.background.rates.entry(coordinator).or_default();
                *rate += background_fraction * stream.process.rate_at(now);
                is_steady &= stream.process.is_steady();
            }
        }

        self.background.fractions = Some(fractions);
        self.background.rates_valid_until = Some(if is_steady {
            Time::NEVER
        } else {
            now + RATE_REFRESH_INTERVAL
        });
    }

    fn background_fractions(&self, trial: &Trial) -> Vec<BackgroundFractions> {
        let Some(sample) = &trial.sample else {
            return Vec::new();
        };
        let logs_reads = self.spec.policy.coupling() == Some(Coupling::Ordered);

        let mut fractions = Vec::new();
        for &client_group in &self.spec.client_groups {
            let unsampled_fraction = |kind| {
                let choice = trial.keys[client_group].for_kind(kind);
                let (mut sampled, mut represented, mut in_group) = (0.0, 0.0, 0.0);
                for key in sample.keys(self.id.namespace) {
                    let fraction = choice.mean_fraction(key);
                    let others = trial.stratum_size(self.id.namespace, key).saturating_sub(1);
                    sampled += fraction;
                    represented += fraction * others as f64;
                    if self.spec.groups.group_for(key) == self.id.group {
                        in_group += fraction * others as f64;
                    }
                }

                let share = if represented > 0.0 {
                    in_group / represented
                } else {
                    self.spec.groups.key_fraction(self.id.group)
                };
                share * f64::max(1.0 - sampled, 0.0)
            };

            fractions.push(BackgroundFractions {
                client_group,
                reads: if logs_reads {
                    unsampled_fraction(OpKind::Read)
                } else {
                    0.0
                },
                writes: unsampled_fraction(OpKind::Write),
            });
        }
        fractions
    }
}
