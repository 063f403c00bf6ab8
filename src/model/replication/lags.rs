//! Models follower lag in two stages: the delay before a write is received, and the replay delay
//! before it is applied.
//!
//! This module holds only the distributions. With in-order replication, lag is per-follower state
//! ([`Lag`](edgelag_base::dist::Lag)) owned by the simulator.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, ReplicaIx};

use super::config::{ConfigError, FindLocation, replicas_named};
use super::placement::Placement;
use super::replica_op::ReplicaOp;

/// A function that returns a lag distribution's effective upper bound.
pub(super) type UpperBoundFn<'a> = &'a dyn Fn(&Dist<Duration>) -> Duration;

/// Per-replica overrides for the policy's lag settings.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ReplicaLagSpec {
    /// Delay before this replica receives a write; defaults to the policy's `lag`.
    pub(crate) lag: Option<Dist<Duration>>,
    /// Delay between this replica receiving a write and applying it; defaults to the policy's
    /// `replay_lag`.
    pub(crate) replay_lag: Option<Dist<Duration>>,
}

/// A policy's lag settings, before validation.
#[derive(Clone, Copy, Debug)]
pub(super) struct LagParameters<'a> {
    pub(super) lag: Option<&'a Dist<Duration>>,
    pub(super) replay_lag: Option<&'a Dist<Duration>>,
    pub(super) per_replica: &'a BTreeMap<String, ReplicaLagSpec>,
}

/// The replication stage that a lag applies to.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum LagStep {
    /// The follower receives the write and persists it to disk.
    Receive,
    /// The follower applies the write, making it visible to reads.
    Replay,
}

/// Validated lag distributions for every replica in a namespace.
#[derive(Clone, Debug)]
pub struct ReplicaLags {
    /// The shared defaults, followed by any per-replica overrides.
    distributions: Vec<Dist<Duration>>,
    replicas: Vec<LagIndices>,
}

/// One replica's indices into [`ReplicaLags::distributions`]. `None` means that the stage has no
/// lag.
#[derive(Clone, Copy, Debug)]
struct LagIndices {
    receive: Option<usize>,
    replay: Option<usize>,
}

impl ReplicaLags {
    /// Resolves each replica's lags. Fails if a `per_replica` entry is empty or names an unknown or
    /// duplicate replica.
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

    /// Stores `lag` and returns its index, or returns `None` if the lag is always zero.
    fn add(&mut self, lag: &Dist<Duration>) -> Option<usize> {
        if lag.as_constant() == Some(Duration::ZERO) {
            return None;
        }
        self.distributions.push(lag.clone());
        Some(self.distributions.len() - 1)
    }

    /// Returns the lag distributions for all replicas.
    pub fn distributions(&self) -> &[Dist<Duration>] {
        &self.distributions
    }

    /// Returns the index into [`ReplicaLags::distributions`] for `replica`'s lag at `step`, or
    /// `None` if there is no lag.
    #[inline]
    pub fn distribution_index(&self, step: LagStep, replica: ReplicaIx) -> Option<usize> {
        match step {
            LagStep::Receive => self.replicas[replica].receive,
            LagStep::Replay => self.replicas[replica].replay,
        }
    }

    /// Returns whether `replica` has a replay lag.
    #[inline]
    pub fn delays_replay(&self, replica: ReplicaIx) -> bool {
        self.replicas[replica].replay.is_some()
    }

    /// Returns whether any replica has a replay lag.
    pub fn delays_any_replay(&self) -> bool {
        self.replicas.iter().any(|lags| lags.replay.is_some())
    }

    /// Samples the lag for a single write, with no head-of-line blocking.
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

    /// Returns the worst-case total lag across followers, or [`Duration::MAX`] if it is unbounded.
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

    /// Estimates how long lag takes to reach steady state: twice the slowest follower's mean total
    /// lag. Receive and replay lags are each capped at `max` before averaging.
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
