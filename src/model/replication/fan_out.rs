//! Propagates writes from a source replica to its followers by push, polling, or a relay tree.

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

/// How writes propagate to followers.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum FanOut {
    /// The source sends each write independently, so writes can arrive out of order.
    #[default]
    PerKey,
    /// The source streams writes to each follower in log order.
    Log,
    /// Each follower polls for new writes at this interval. Poll requests are modeled as
    /// instantaneous, so only responses incur network delay. The `polls` metric counts the
    /// requests.
    Pull(Duration),
    /// Writes flow in log order down a tree with this branching factor. The source sends to its
    /// nearest followers, which relay to more distant ones.
    Tree(u16),
}

/// A namespace's write rate per client location.
pub trait WriteRates: Debug + Send + Sync {
    /// Returns the expected writes per second.
    fn rate_at(&self, location: LocationIx, time: Time) -> f64;
}

/// Sends writes to followers according to a validated [`FanOut`] and lag settings.
#[derive(Clone, Debug)]
pub(super) struct Propagator {
    fan_out: FanOut,
    pub(super) lags: ReplicaLags,
    /// Whether a follower also pulls whenever one of its own clients writes.
    pulls_on_write: bool,
    /// The client write rates that drive those pulls, once the planner has supplied them.
    pull_triggers: Option<Arc<dyn WriteRates>>,
}

impl Propagator {
    /// Validates `fan_out` and the lag settings. Rejects `lag` when followers poll, since it would
    /// have no effect.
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
            pulls_on_write: false,
            pull_triggers: None,
        })
    }

    /// Makes each follower also pull whenever one of its own clients writes.
    pub(super) fn pull_on_write(&mut self) -> Result<(), ConfigError> {
        if self.poll_timer().is_none() {
            return Err(ConfigError::new(
                "pull_on_write",
                "`pull_on_write` requires `fan_out.pull`",
            ));
        }

        self.pulls_on_write = true;
        Ok(())
    }

    /// Calls `rates` and keeps the result, if followers pull on write.
    pub(super) fn set_write_rates(&mut self, rates: impl FnOnce() -> Arc<dyn WriteRates>) {
        self.pull_triggers = self.pulls_on_write.then(rates);
    }

    /// Returns the delay until a local client write triggers `follower` to pull `write`, or `None`
    /// if `pull_on_write` is off or the follower's clients aren't writing.
    ///
    /// This function draws the delay from a Poisson process instead of waiting for a simulated
    /// write. That keeps keys independent, so key sampling doesn't bias staleness.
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

    /// Creates a propagator that streams writes directly to each follower in log order.
    pub(super) fn in_log_order(lags: ReplicaLags) -> Propagator {
        Propagator {
            fan_out: FanOut::Log,
            lags,
            pulls_on_write: false,
            pull_triggers: None,
        }
    }

    /// Returns whether followers receive or apply writes in log order.
    pub(super) fn preserves_order(&self) -> bool {
        matches!(self.fan_out, FanOut::Log | FanOut::Tree(_)) || self.lags.delays_any_replay()
    }

    /// Returns whether followers forward writes to other followers.
    pub(super) const fn relays(&self) -> bool {
        matches!(self.fan_out, FanOut::Tree(_))
    }

    /// Returns whether the source pushes writes straight to every follower, with no polling or
    /// relaying.
    pub(super) const fn is_direct(&self) -> bool {
        matches!(self.fan_out, FanOut::PerKey | FanOut::Log)
    }

    /// Returns whether polling or a configured lag delays writes.
    pub(super) fn delays_writes(&self) -> bool {
        self.poll_timer().is_some() || !self.lags.distributions().is_empty()
    }

    pub(super) const fn poll_timer(&self) -> Option<PollTimer> {
        match self.fan_out {
            FanOut::Pull(every) => Some(PollTimer { every }),
            _ => None,
        }
    }

    /// Estimates how long follower lag takes to reach steady state: one poll interval plus twice
    /// the slowest follower's mean lag. Lags are clamped to `max`.
    pub(super) fn typical_lag(&self, max: Duration) -> Duration {
        self.poll_interval() + self.lags.typical(max)
    }

    /// Returns an upper bound on follower lag. See
    /// [`Policy::longest_lag`](super::Policy::longest_lag).
    pub(super) fn longest_lag(&self, upper_bound: UpperBoundFn) -> Duration {
        if self.relays() {
            return Duration::MAX;
        }
        self.poll_interval() + self.lags.longest(upper_bound)
    }

    /// Returns the poll interval, or zero if writes are pushed.
    pub(super) const fn poll_interval(&self) -> Duration {
        match self.fan_out {
            FanOut::Pull(every) => every,
            FanOut::PerKey | FanOut::Log | FanOut::Tree(_) => Duration::ZERO,
        }
    }

    /// Fans a write out to the followers. `source` is the coordinator's replica.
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

    /// Returns `follower`'s children in the relay tree rooted at `root`. Followers have children
    /// only with [`FanOut::Tree`].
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

    /// Relays a write from `replica` to its children in the tree rooted at `root`.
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

/// Sends a `Store` from the coordinator to a follower.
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

/// The polling schedule for a namespace's followers. Each follower has a random phase offset.
#[derive(Clone, Copy, Debug)]
pub struct PollTimer {
    every: Duration,
}

impl PollTimer {
    /// Counts `follower`'s scheduled polls during `period`. Requires `period.start <= period.end`.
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

    /// Returns `follower`'s first poll at or after `now`.
    fn next(self, follower: ReplicaIx, namespace_stream: RngStream, now: Time) -> NextPeriod {
        let stream = namespace_stream
            .named("pull")
            .substream(u64::from(follower.0));
        let phase = Duration::from_nanos(stream.rng().random_range(0..self.every.as_nanos()));

        // Shift the clock back by `phase` so that polls land on period boundaries.
        now.earlier_by(phase).next_period(self.every)
    }
}

/// Returns `parent`'s children in the relay tree rooted at `root`.
///
/// The tree is an implicit d-ary heap over the replicas, sorted by distance from the root. Node `k`
/// has up to `width` children, starting at index `k * width + 1`. With a `width` of 2, the root
/// feeds nodes 1 and 2, and node 1 feeds nodes 3 and 4.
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
