//! The lags of followers: before they receive a write, and from then until they apply it.
//!
//! This file knows their distributions. Where writes travel in order, a lag is a state of the
//! follower ([`Lag`](edgelag_base::dist::Lag)), which the simulation keeps.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, ReplicaIx};

use super::config::{ConfigError, FindLocation, replicas_named};
use super::placement::Placement;
use super::replica_op::ReplicaOp;

/// Says which value of a random lag counts as its longest.
pub(super) type UpperBoundFn<'a> = &'a dyn Fn(&Dist<Duration>) -> Duration;

/// Lag settings for one replica. They override the policy's settings.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ReplicaLagSpec {
    /// Delay before this replica receives a write; defaults to the policy's `lag`.
    pub(crate) lag: Option<Dist<Duration>>,
    /// Time from receiving a write until this replica applies it; defaults to the policy's
    /// `replay_lag`.
    pub(crate) replay_lag: Option<Dist<Duration>>,
}

/// The lags as the parameters of a policy give them.
#[derive(Clone, Copy, Debug)]
pub(super) struct LagParameters<'a> {
    pub(super) lag: Option<&'a Dist<Duration>>,
    pub(super) replay_lag: Option<&'a Dist<Duration>>,
    pub(super) per_replica: &'a BTreeMap<String, ReplicaLagSpec>,
}

/// The step of a follower that a lag delays.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum LagStep {
    /// Receiving a write, after which the follower has it on its disk.
    Receive,
    /// Applying a received write, after which reads find it.
    Replay,
}

/// The checked lags of all replicas of a namespace.
#[derive(Clone, Debug)]
pub struct ReplicaLags {
    /// Replicas share a distribution unless they have their own.
    distributions: Vec<Dist<Duration>>,
    replicas: Vec<LagIndices>,
}

/// Positions in [`ReplicaLags::distributions`]; `None` for a step without delay.
#[derive(Clone, Copy, Debug)]
struct LagIndices {
    receive: Option<usize>,
    replay: Option<usize>,
}

impl ReplicaLags {
    /// Checks that each entry of `per_replica` names another replica, and sets something.
    pub(super) fn new(
        parameters: LagParameters,
        placement: &Placement,
        find_location: FindLocation,
    ) -> Result<ReplicaLags, ConfigError> {
        let mut lags = ReplicaLags {
            distributions: Vec::new(),
            replicas: Vec::new(),
        };
        let defaults = LagIndices {
            receive: parameters.lag.and_then(|lag| lags.add(lag)),
            replay: parameters.replay_lag.and_then(|lag| lags.add(lag)),
        };
        lags.replicas = vec![defaults; placement.at.len()];

        let mut names = BTreeMap::new();
        for (name, overrides) in parameters.per_replica {
            let error = |problem| ConfigError::for_entry("per_replica", name, problem);
            let replicas = replicas_named(name, placement, find_location);
            if replicas.is_empty() {
                return Err(error(format!(
                    "`{name}` is not one of the namespace's replicas"
                )));
            }
            if overrides.lag.is_none() && overrides.replay_lag.is_none() {
                return Err(error(format!(
                    "nothing is set for `{name}`; set its `lag`, or remove it"
                )));
            }

            for replica in replicas {
                if let Some(other) = names.insert(replica, name) {
                    return Err(error(format!(
                        "`{other}` and `{name}` are the same replica; remove one of them"
                    )));
                }

                if let Some(lag) = &overrides.lag {
                    lags.replicas[replica].receive = lags.add(lag);
                }
                if let Some(lag) = &overrides.replay_lag {
                    lags.replicas[replica].replay = lags.add(lag);
                }
            }
        }
        Ok(lags)
    }

    /// Keeps a distribution and returns its position, unless it is always zero.
    fn add(&mut self, lag: &Dist<Duration>) -> Option<usize> {
        if lag.as_constant() == Some(Duration::ZERO) {
            return None;
        }
        self.distributions.push(lag.clone());
        Some(self.distributions.len() - 1)
    }

    /// All distributions that replicas have.
    pub fn distributions(&self) -> &[Dist<Duration>] {
        &self.distributions
    }

    /// The position of a replica's lag in [`ReplicaLags::distributions`]; `None` if it has none.
    #[inline]
    pub fn distribution_index(&self, step: LagStep, replica: ReplicaIx) -> Option<usize> {
        match step {
            LagStep::Receive => self.replicas[replica].receive,
            LagStep::Replay => self.replicas[replica].replay,
        }
    }

    /// Whether a replica applies writes later than it receives them.
    #[inline]
    pub fn delays_replay(&self, replica: ReplicaIx) -> bool {
        self.replicas[replica].replay.is_some()
    }

    /// Whether any replica applies writes later than it receives them.
    pub fn delays_any_replay(&self) -> bool {
        self.replicas.iter().any(|lags| lags.replay.is_some())
    }

    /// Draws the lag of a write that waits for no other write.
    pub(super) fn draw(&self, step: LagStep, write: &ReplicaOp, follower: ReplicaIx) -> Duration {
        let Some(index) = self.distribution_index(step, follower) else {
            return Duration::ZERO;
        };

        let stream = write.rng_stream.named(match step {
            LagStep::Receive => "lag",
            LagStep::Replay => "replay lag",
        });
        self.distributions[index].sample_once(stream.substream(u64::from(follower.0)))
    }

    /// The longest time that any follower can lag; [`Duration::MAX`] if there is none.
    pub(super) fn longest(&self, longest: UpperBoundFn) -> Duration {
        let bound_at = |index: Option<usize>| {
            index.map_or(Duration::ZERO, |i| longest(&self.distributions[i]))
        };
        self.replicas
            .iter()
            .map(|lags| bound_at(lags.receive) + bound_at(lags.replay))
            .max()
            .unwrap_or_default()
    }

    /// The time until followers lag as much as in steady state: twice the mean lag of the slowest
    /// one. Lags count as at most `max`.
    pub(super) fn typical(&self, max: Duration) -> Duration {
        let means: Vec<f64> = self
            .distributions
            .iter()
            .map(|lag| lag.clamped_mean(max))
            .collect();
        let mean = |index: Option<usize>| index.map_or(0.0, |index| means[index]);

        let mut max_mean: f64 = 0.0;
        for lags in &self.replicas {
            max_mean = max_mean.max(mean(lags.receive) + mean(lags.replay));
        }
        Duration::from_nanos_f64(2.0 * max_mean)
    }
}
