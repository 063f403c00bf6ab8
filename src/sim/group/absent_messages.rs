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
use edgelag_base::{Duration, LocationIx, PopulationIx, Time};
use edgelag_model::network::Leg;
use edgelag_model::replication::{Coupling, Message};
use edgelag_model::workload::OpKind;

use crate::context::Context;
use crate::group::ReplicaGroup;
use crate::group::channels::Channel;
use crate::trial::{MemberMessage, Trial};

/// For this long, rates count as constant. The wait grows only slowly with the rate.
const RATES_VALID_FOR: Duration = Duration::from_secs(1);

/// What a namespace keeps about absent messages; nothing without a sample.
#[derive(Default)]
pub(crate) struct AbsentMessages {
    /// By the position of the delay among those of routes; `None` for the jitter of the network.
    stragglers: FxHashMap<Option<usize>, Stragglers>,
    drawn: FxHashMap<Lane, Drawn>,
    /// `None` until the first message.
    shares: Option<Vec<AbsentShare>>,
    /// Absent messages per second, by the location of their coordinator; under `None` if a leader
    /// coordinates all.
    rates: FxHashMap<Option<LocationIx>, f64>,
    rates_valid_until: Option<Time>,
}

/// The messages of a channel that wait for one another.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Lane {
    channel: Channel,
    /// Notices of commits wait for the other messages, but not the reverse.
    has_notices: bool,
}

/// Up to which absent message of a lane the arrivals are drawn.
#[derive(Clone, Copy)]
struct Drawn {
    sent: Time,
    /// The same after the lag and the delays of faults.
    left: Time,
}

/// The share of the operations of a population that would send a message, and that are absent.
struct AbsentShare {
    population: PopulationIx,
    of_reads: f64,
    of_writes: f64,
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
    pub(crate) fn send_absent_before(&mut self, context: &Context, message: OrderedMessage) {
        let channel = Channel::for_message(message.trip, message.coordinator);
        let has_notices = message.trip.message == Message::Apply;
        if let Some(arrival) = self.draw_last_absent(context, message, has_notices) {
            if has_notices {
                self.channels.send_notice(channel, arrival);
            } else {
                self.channels.send_in_order(channel, arrival);
            }
        }

        // A learner may get only notices.
        let writes = Lane {
            channel,
            has_notices: false,
        };
        if has_notices && self.absent.drawn.contains_key(&writes) {
            let mut write = message;
            write.trip.message = Message::Store;
            write.wait = message.wait - self.spec.policy.commit_notice();
            self.send_absent_before(context, write);
        }
    }

    /// The last arrival of the absent messages since the last draw; `None` if there were none.
    fn draw_last_absent(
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

        let lane = Lane {
            channel: Channel::for_message(trip, coordinator),
            has_notices,
        };
        let left = now + message.wait;
        let earlier = self.absent.drawn.insert(lane, Drawn { sent: now, left });
        let earlier = earlier.unwrap_or(Drawn {
            sent: self.spec.begins,
            left: self.spec.begins + message.wait,
        });

        let expected =
            self.absent_rate(context, coordinator) * now.since(earlier.sent).as_secs_f64();
        let window = left.since(earlier.left);
        let ends = self.endpoints_of(trip, coordinator);
        let stream = self
            .stream
            .named("absent messages")
            .substream(trial.streams.location(ends.from))
            .substream(trial.streams.location(ends.to))
            .substream(u64::from(has_notices) << 1 | u64::from(trip.leg().is_back()))
            .substream(now.label());

        // Reads in the log share the channels of writes, and count as writes.
        let leg = if trip.leg().is_back() {
            Leg::WriteAck
        } else {
            Leg::WriteRequest
        };
        let link = trial.network.link_delay(leg, ends.from, ends.to);
        let route = trial.network.route_of_message(leg, ends.from, ends.to);
        let stragglers = self.absent.stragglers.entry(route).or_insert_with(|| {
            Stragglers::new(&link.random_part(), self.stream.named("stragglers"))
        });

        let after_start = stragglers.last_arrival(expected, window, stream)?;
        Some(left.earlier_by(window) + link.base() + after_start)
    }

    /// The absent messages per second that a coordinator now sends to each replica.
    fn absent_rate(&mut self, context: &Context, coordinator: LocationIx) -> f64 {
        let now = context.now();
        if self.absent.rates_valid_until.is_none_or(|end| end <= now) {
            self.update_absent_rates(context.trial, now);
        }

        let has_leader = self.spec.policy.initial_leader().is_some();
        let coordinator = if has_leader { None } else { Some(coordinator) };
        self.absent
            .rates
            .get(&coordinator)
            .copied()
            .unwrap_or_default()
    }

    fn update_absent_rates(&mut self, trial: &Trial, now: Time) {
        let shares = self.absent.shares.take();
        let shares = shares.unwrap_or_else(|| self.absent_shares(trial));
        let has_leader = self.spec.policy.initial_leader().is_some();

        self.absent.rates.clear();
        let mut is_steady = true;
        for share in &shares {
            let streams = &trial.case.populations[share.population].streams;
            // The key of a flash crowd is in every sample.
            for stream in streams.iter().filter(|stream| stream.key().is_none()) {
                let gets = stream.mix.share(OpKind::Read) + stream.mix.share(OpKind::Update);
                let absent = gets * share.of_reads + stream.mix.share_of_writes() * share.of_writes;

                let nearest = self.placement.nearest[stream.location][0];
                let coordinator = if has_leader {
                    None
                } else {
                    Some(self.placement.at[nearest])
                };
                let rate = self.absent.rates.entry(coordinator).or_default();
                *rate += absent * stream.process.rate_at(now);
                is_steady &= stream.process.is_steady();
            }
        }

        self.absent.shares = Some(shares);
        self.absent.rates_valid_until = Some(if is_steady {
            Time::NEVER
        } else {
            now + RATES_VALID_FOR
        });
    }

    fn absent_shares(&self, trial: &Trial) -> Vec<AbsentShare> {
        let Some(sample) = &trial.sample else {
            return Vec::new();
        };
        let logs_reads = self.spec.policy.coupling() == Some(Coupling::Ordered);

        let mut shares = Vec::new();
        for &population in &self.spec.populations {
            let absent = |kind| {
                let choice = trial.keys[population].of(kind);
                (1.0 - sample
                    .keys(self.index)
                    .map(|key| choice.mean_share(key))
                    .sum::<f64>())
                .max(0.0)
            };

            shares.push(AbsentShare {
                population,
                of_reads: if logs_reads {
                    absent(OpKind::Read)
                } else {
                    0.0
                },
                of_writes: absent(OpKind::Write),
            });
        }
        shares
    }
}
