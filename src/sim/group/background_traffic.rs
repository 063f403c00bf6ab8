//! The messages of keys that a sample lacks, as far as they hold up simulated ones.
//!
//! A message in a log waits for the slowest one before it, so its delay grows with the rate of all
//! keys. Before a message enters a channel, one draw therefore says when the last of the absent
//! messages arrives that were sent since the channel was last used.
//!
//! Absent messages are taken to leave at independent times. That is true of writes. Their
//! acknowledgments and forwarded copies leave in small groups; a case in which that matters is not
//! sampled.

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

/// For this long, rates count as constant. The wait grows only slowly with the rate.
const RATE_REFRESH_INTERVAL: Duration = Duration::from_secs(1);

/// What a namespace keeps about absent messages; nothing without a sample.
#[derive(Default)]
pub(crate) struct BackgroundTraffic {
    /// By the position of the delay among those of routes; `None` for the jitter of the network.
    stragglers: FxHashMap<Option<usize>, Stragglers>,
    watermarks: FxHashMap<Subchannel, Watermark>,
    /// `None` until the first message.
    fractions: Option<Vec<BackgroundFractions>>,
    /// Absent messages per second, by the location of their coordinator; under `None` if a leader
    /// coordinates all.
    rates: FxHashMap<Option<LocationIx>, f64>,
    rates_valid_until: Option<Time>,
}

/// The messages of a channel that wait for one another.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Subchannel {
    channel: Channel,
    /// Notices of commits wait for the other messages, but not the reverse.
    has_notices: bool,
}

/// Up to which absent message of a lane the arrivals are drawn.
#[derive(Clone, Copy)]
struct Watermark {
    sent_at: Time,
    /// The same after the lag and the delays of faults.
    departs_at: Time,
}

/// The share of the operations of a population that would send a message, and that are absent.
struct BackgroundFractions {
    client_group: ClientGroupIx,
    reads: f64,
    writes: f64,
}

/// A simulated message that is sent now, in order.
#[derive(Clone, Copy)]
pub(crate) struct OrderedMessage {
    pub(crate) coordinator: LocationIx,
    pub(crate) trip: MemberMessage,
    /// What it takes besides the delay of the network without faults.
    pub(crate) wait: Duration,
}

impl ReplicaGroup<'_> {
    /// Lets the absent messages enter the channel for which this one would have to wait.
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

        // A learner may get only notices.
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

    /// The last arrival of the absent messages since the last draw; `None` if there were none.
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
            sent_at: self.spec.starts_at,
            departs_at: self.spec.starts_at + message.wait,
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

        // Reads in the log share the channels of writes, and count as writes.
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

    /// The absent messages per second that a coordinator now sends to each replica.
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
            // The key of a flash crowd is in every sample.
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
                (1.0 - sample
                    .keys(self.index)
                    .map(|key| choice.mean_fraction(key))
                    .sum::<f64>())
                .max(0.0)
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
