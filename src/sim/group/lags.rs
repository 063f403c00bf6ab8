//! Tracks each follower's current lag, for policies that ship or apply writes in order.

use rustc_hash::FxHashMap;

use edgelag_base::dist::{Lag, LagCycles};
use edgelag_base::{Duration, LocationIx, ReplicaIx};
use edgelag_model::replication::LagStep;

use crate::context::Context;
use crate::group::ReplicaGroup;

/// A namespace's random lag processes, each created on first use.
#[derive(Debug, Default)]
pub(crate) struct Lags {
    /// Lag cycles, keyed by the lag distribution's index in the policy.
    cycles: FxHashMap<usize, LagCycles>,
    followers: FxHashMap<LagKey, Lag>,
}

/// Identifies an independent lag process.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct LagKey {
    step: LagStep,
    follower: ReplicaIx,
    /// The location that sends the writes. With multiple primaries, a follower has one log per
    /// primary.
    source: LocationIx,
}

impl ReplicaGroup<'_> {
    /// Returns the current log-shipping lag from `source` to `follower`.
    #[inline]
    pub(crate) fn receive_lag(
        &mut self,
        context: &Context,
        source: LocationIx,
        follower: ReplicaIx,
    ) -> Duration {
        let lag_key = LagKey {
            step: LagStep::Receive,
            follower,
            source,
        };
        self.current_lag(context, lag_key)
    }

    /// Returns the follower's current delay between receiving a write and applying it.
    pub(crate) fn replay_lag(&mut self, context: &Context, follower: ReplicaIx) -> Duration {
        let lag_key = LagKey {
            step: LagStep::Replay,
            follower,
            source: self.placement.at[follower],
        };
        self.current_lag(context, lag_key)
    }

    #[inline]
    fn current_lag(&mut self, context: &Context, lag_key: LagKey) -> Duration {
        let Some(lags) = self.spec.policy.lags() else {
            return Duration::ZERO;
        };
        let Some(position) = lags.distribution_index(lag_key.step, lag_key.follower) else {
            return Duration::ZERO;
        };
        let distribution = &lags.distributions()[position];
        if let Some(constant) = distribution.as_constant() {
            return constant;
        }

        let cycles = self.lags.cycles.entry(position);
        let cycles =
            cycles.or_insert_with(|| LagCycles::new(distribution, self.stream.named("lag cycles")));
        let lag = self.lags.followers.entry(lag_key).or_insert_with(|| {
            let streams = &context.trial.streams;
            let stream = self
                .stream
                .named("lag")
                .substream(lag_key.step as u64)
                .substream(streams.location(lag_key.source))
                .substream(streams.location(self.placement.at[lag_key.follower]));
            Lag::new(stream)
        });
        lag.at(context.now(), cycles)
    }
}
