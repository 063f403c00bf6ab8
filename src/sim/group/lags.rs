//! How far each follower lags now, where writes travel or are applied in order.

use rustc_hash::FxHashMap;

use edgelag_base::dist::{Lag, LagCycles};
use edgelag_base::{Duration, LocationIx, ReplicaIx};
use edgelag_model::replication::LagStep;

use crate::context::Context;
use crate::group::ReplicaGroup;

/// The random lags of a namespace. Each is created when a write first needs it.
#[derive(Debug, Default)]
pub(crate) struct Lags {
    /// By the position of the distribution among those of the policy.
    cycles: FxHashMap<usize, LagCycles>,
    followers: FxHashMap<LagKey, Lag>,
}

/// Something that has a lag of its own.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct LagKey {
    step: LagStep,
    follower: ReplicaIx,
    /// Where the writes come from. A follower has a log from each of several primaries.
    source: LocationIx,
}

impl ReplicaGroup<'_> {
    /// The lag of a message that enters the log from `source` to a follower now.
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

    /// The time until a follower applies a write that it receives now.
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
