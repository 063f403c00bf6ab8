//! Propagation of writes from one replica to its followers.

use std::fmt::Debug;
use std::ops::Range;
use std::sync::Arc;

use rand::RngExt;
use rand_distr::Exp1;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Duration, LocationIx, NextPeriod, ReplicaIx, RngStream, Time};

use super::config::{ConfigError, FindLocation};
use super::context::PolicyContext;
use super::effect::{Delivery, Effect, Message, Participant};
use super::lags::{LagParameters, LagStep, ReplicaLags, UpperBoundFn};
use super::placement::Placement;
use super::replica_op::ReplicaOp;

/// How writes reach the followers.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum FanOut {
    /// Each write separately; writes can overtake each other.
    #[default]
    PerKey,
    /// In log order.
    Log,
    /// Each follower polls for new writes at this interval. A poll request takes no time in
    /// the model; only the response has a network delay. The metric `polls` counts the polls.
    Pull(Duration),
    /// Along a tree, in log order: the source sends to this number of nearest followers, and each
    /// follower forwards to the same number of further followers.
    Tree(u16),
}

/// How often the clients at each location write to a namespace.
pub trait WriteRates: Debug + Send + Sync {
    /// Returns the expected writes per second.
    fn rate_at(&self, location: LocationIx, time: Time) -> f64;
}

/// Sends writes to the followers, with a checked [`FanOut`] and replication lag.
#[derive(Clone, Debug)]
pub(super) struct Propagator {
    fan_out: FanOut,
    pub(super) lags: ReplicaLags,
    /// The writes that trigger pulls, with `pull_on_write`.
    pull_triggers: Option<Arc<dyn WriteRates>>,
}

impl Propagator {
    /// Checks the values of `fan_out` and the lags, and that each `lag` has an effect.
    pub(super) fn new(
        fan_out: FanOut,
        lags: LagParameters,
        placement: &Placement,
        find_location: FindLocation,
    ) -> Result<Propagator, ConfigError> {
        if fan_out == FanOut::Pull(Duration::ZERO) {
            let problem = "the pull interval must be longer than 0s";
            return Err(ConfigError::new("fan_out", problem));
        }

        if fan_out == FanOut::Tree(0) {
            let problem = "`tree` is 0; it must be 1 or more";
            return Err(ConfigError::new("fan_out", problem));
        }

        if let FanOut::Pull(_) = fan_out {
            let problem = "`lag` has no effect with this `fan_out`, because writes travel \
                           together; remove `lag`";
            if lags.lag.is_some() {
                return Err(ConfigError::new("lag", problem));
            }
            for (name, overrides) in lags.per_replica {
                if overrides.lag.is_some() {
                    return Err(ConfigError::for_entry("per_replica", name, problem));
                }
            }
        }

        let lags = ReplicaLags::new(lags, placement, find_location)?;
        Ok(Propagator {
            fan_out,
            lags,
            pull_triggers: None,
        })
    }

    /// Makes each follower also pull whenever one of its own clients writes.
    pub(super) fn pull_on_write(&mut self, rates: Arc<dyn WriteRates>) -> Result<(), ConfigError> {
        if self.poll_timer().is_none() {
            return Err(ConfigError::new(
                "pull_on_write",
                "`pull_on_write` requires `fan_out.pull`",
            ));
        }

        self.pull_triggers = Some(rates);
        Ok(())
    }

    /// Returns the time until a write by one of the follower's clients makes it pull `write`.
    ///
    /// Later writes are drawn as a Poisson process instead of being observed. That keeps keys
    /// independent, so a sample of the keys has the same staleness as all of them.
    fn time_to_triggered_pull(
        &self,
        follower: ReplicaIx,
        write: &ReplicaOp,
        placement: &Placement,
    ) -> Option<Duration> {
        let triggers = self.pull_triggers.as_ref()?;
        if placement.nearest_to(write.requester().location, write.rng_stream) == follower {
            return Some(Duration::ZERO);
        }

        let stream = write
            .rng_stream
            .named("triggered pull")
            .substream(u64::from(follower.0));
        let rate = triggers.rate_at(placement.at[follower], write.started_at);
        let unit_gap: f64 = stream.rng().sample(Exp1);
        (rate > 0.0).then(|| Duration::from_secs_f64(unit_gap / rate))
    }

    /// Followers receive writes straight from the source, in log order.
    pub(super) fn in_log_order(lags: ReplicaLags) -> Propagator {
        Propagator {
            fan_out: FanOut::Log,
            lags,
            pull_triggers: None,
        }
    }

    /// Whether followers receive or apply writes in order.
    pub(super) fn preserves_order(&self) -> bool {
        matches!(self.fan_out, FanOut::Log | FanOut::Tree(_)) || self.lags.delays_any_replay()
    }

    /// Whether followers forward writes to other followers.
    pub(super) const fn relays(&self) -> bool {
        matches!(self.fan_out, FanOut::Tree(_))
    }

    /// Whether each write goes straight to each follower, without waiting for a period to end.
    pub(super) const fn is_direct(&self) -> bool {
        matches!(self.fan_out, FanOut::PerKey | FanOut::Log)
    }

    /// Whether writes wait for a poll or any lag.
    pub(super) fn delays_writes(&self) -> bool {
        self.poll_timer().is_some() || !self.lags.distributions().is_empty()
    }

    pub(super) const fn poll_timer(&self) -> Option<PollTimer> {
        match self.fan_out {
            FanOut::Pull(every) => Some(PollTimer { every }),
            _ => None,
        }
    }

    /// The time until followers lag as much as in steady state: one interval between transfers, and
    /// twice the mean lag. Lags count as at most `max`.
    pub(super) fn typical_lag(&self, max: Duration) -> Duration {
        self.poll_interval() + self.lags.typical(max)
    }

    /// See [`Policy::longest_lag`](super::Policy::longest_lag).
    pub(super) fn longest_lag(&self, upper_bound: UpperBoundFn) -> Duration {
        if self.relays() {
            return Duration::MAX;
        }
        self.poll_interval() + self.lags.longest(upper_bound)
    }

    /// The time between two transfers.
    const fn poll_interval(&self) -> Duration {
        match self.fan_out {
            FanOut::Pull(every) => every,
            FanOut::PerKey | FanOut::Log | FanOut::Tree(_) => Duration::ZERO,
        }
    }

    /// Sends a write from `source`, the replica of its coordinator, to the followers.
    pub(super) fn send(&self, source: ReplicaIx, write: &ReplicaOp, context: &mut PolicyContext) {
        let placement = context.placement;
        let followers = placement.replicas_except(source);

        match self.fan_out {
            FanOut::PerKey => {
                for follower in followers {
                    let lag = self.lags.draw(LagStep::Receive, write, follower);
                    send_write(follower, lag, Delivery::Independent, context);
                }
            }
            FanOut::Log => {
                for follower in followers {
                    send_write(follower, Duration::ZERO, Delivery::InOrder, context);
                }
            }
            FanOut::Pull(every) => {
                for follower in followers {
                    let poll = PollTimer { every }.next(follower, context.rng_stream, context.now);
                    let batch = Delivery::Batched((poll.number + 1) as u32);
                    match self.time_to_triggered_pull(follower, write, placement) {
                        Some(delay) if delay < poll.starts_in => {
                            send_write(follower, delay, Delivery::Independent, context);
                        }
                        _ => send_write(follower, poll.starts_in, batch, context),
                    }
                }
            }
            FanOut::Tree(width) => {
                for child in children(source, source, width, placement) {
                    send_write(child, Duration::ZERO, Delivery::InOrder, context);
                }
            }
        }
    }

    /// The children of a follower in the tree below `root`; none without [`FanOut::Tree`].
    pub(super) fn children(
        &self,
        root: ReplicaIx,
        follower: ReplicaIx,
        placement: &Placement,
    ) -> impl Iterator<Item = ReplicaIx> {
        let tree_children = match self.fan_out {
            FanOut::Tree(width) => Some(children(root, follower, width, placement)),
            FanOut::PerKey | FanOut::Log | FanOut::Pull(_) => None,
        };
        tree_children.into_iter().flatten()
    }

    /// Forwards a write that `replica` has received to its children in the tree below `root`.
    pub(super) fn forward(&self, root: ReplicaIx, replica: ReplicaIx, context: &mut PolicyContext) {
        for child in self.children(root, replica, context.placement) {
            context.effects.push(Effect::Send {
                from: Participant::Replica(replica),
                to: Participant::Replica(child),
                message: Message::Store,
                extra_delay: Duration::ZERO,
                delivery: Delivery::InOrder,
            });
        }
    }
}

/// Sends the write of an exchange from its coordinator to a follower.
fn send_write(
    to: ReplicaIx,
    extra_delay: Duration,
    delivery: Delivery,
    context: &mut PolicyContext,
) {
    context.effects.push(Effect::Send {
        from: Participant::Coordinator,
        to: Participant::Replica(to),
        message: Message::Store,
        extra_delay,
        delivery,
    });
}

/// When the followers of a namespace poll. Each one has a random phase.
#[derive(Clone, Copy, Debug)]
pub struct PollTimer {
    every: Duration,
}

impl PollTimer {
    /// How often the timer of a follower fires in a period, which does not end before it starts.
    pub fn count(
        self,
        follower: ReplicaIx,
        namespace_stream: RngStream,
        period: Range<Time>,
    ) -> u64 {
        let first = self.next(follower, namespace_stream, period.start);
        let first_after = self.next(follower, namespace_stream, period.end);
        first_after.number.abs_diff(first.number)
    }

    /// The first poll of a follower at or after `now`.
    fn next(self, follower: ReplicaIx, namespace_stream: RngStream, now: Time) -> NextPeriod {
        let stream = namespace_stream
            .named("pull")
            .substream(u64::from(follower.0));
        let phase = Duration::from_nanos(stream.rng().random_range(0..self.every.as_nanos()));

        // On a clock that is `phase` behind, polls are at the starts of periods.
        now.earlier_by(phase).next_period(self.every)
    }
}

/// The children of `parent` in the tree below `root`.
///
/// The replicas are sorted by distance from the root and form a heap. The children of the replica
/// at position k are the `width` replicas from position k × `width` + 1. With a `width` of 2, the
/// root has the children 1 and 2, and position 1 has the children 3 and 4.
fn children(
    root: ReplicaIx,
    parent: ReplicaIx,
    width: u16,
    placement: &Placement,
) -> impl Iterator<Item = ReplicaIx> {
    let nearest = &placement.nearest[placement.at[root]];
    let followers = nearest.iter().copied().filter(move |&other| other != root);
    let heap = std::iter::once(root).chain(followers);

    let width = usize::from(width);
    let position = heap.clone().take_while(|&other| other != parent).count();
    heap.skip(position * width + 1).take(width)
}
