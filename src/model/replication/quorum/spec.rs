//! The parameters of a leaderless quorum, and the checks that they fit together.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::ReplicaIx;

use super::hints::HintsSpec;
use crate::hedge_delay::HedgeAfter;
use crate::replication::config::ConfigError;
use crate::replication::gossip_schedule::GossipScheduleSpec;
use crate::replication::placement::Placement;
use crate::replication::replica_set::ReplicaSet;

/// Leaderless quorum replication with N, R and W.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuorumSpec {
    /// N, the number of replicas that store each key; default all. With more than N replicas, each
    /// key is on N consecutive replicas of a ring: the first key starts at the first replica, the
    /// second key at the second replica, and so on. With `sloppy`, the first N replicas store all
    /// keys, and the remaining replicas stand in for replicas that are down.
    pub n: Option<u16>,
    /// R, the number of responses that a read waits for; 1 to N. By default a majority of N, or of
    /// a region with `scope`.
    pub(super) r: Option<u16>,
    /// W, the number of acknowledgments that a write waits for; 1 to N. By default a majority, as
    /// for `r`.
    pub(super) w: Option<u16>,
    /// Which node coordinates an operation; default `nearest`.
    #[serde(default)]
    pub(crate) coordinator: Coordinator,
    /// Replicas that a read contacts; default `all`.
    #[serde(default)]
    pub(crate) reads_to: ReadsTo,
    /// Replicas that a write is sent to; default `all`.
    #[serde(default)]
    pub(crate) writes_to: WritesTo,
    /// Replicas whose responses count; default `all`.
    #[serde(default)]
    pub scope: QuorumScope,
    /// Regions for `scope`, as lists of locations; by default each location is a region.
    pub(crate) regions: Option<Vec<Vec<String>>>,
    /// Read repair: how a read updates replicas that returned older versions; default `none`.
    #[serde(default)]
    pub(crate) read_repair: ReadRepair,
    /// Hinted handoff: stores writes for replicas that missed them; default off.
    pub(crate) hints: Option<HintsSpec>,
    /// Sloppy quorum: whether other replicas stand in for home replicas that are down; default
    /// false. Stand-ins start empty. Requires `n` and `hints`.
    #[serde(default)]
    pub(crate) sloppy: bool,
    /// Anti-entropy: replicas periodically compare their data in pairs; default off.
    pub(crate) anti_entropy: Option<GossipScheduleSpec>,
    /// Hedged reads: a read without enough responses after this time contacts one more replica, as
    /// with `speculative_retry` in Cassandra; default off.
    pub(crate) hedge: Option<HedgeAfter>,
}

/// More than half of `count` replicas.
pub fn majority(count: u16) -> u16 {
    count / 2 + 1
}

/// Which node coordinates an operation.
#[derive(Clone, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Coordinator {
    /// The replica nearest to where the operation enters.
    #[default]
    Nearest,
    /// The location where the operation enters, with or without a replica.
    Local,
    /// This location, with or without a replica.
    At(String),
}

/// Replicas that a read contacts.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ReadsTo {
    /// All N; the first R responses count.
    #[default]
    All,
    /// The R nearest to the coordinator.
    Nearest,
    /// R random replicas; with a `scope`, in the coordinator's region.
    Random,
}

/// Replicas that a write is sent to.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum WritesTo {
    /// All N.
    #[default]
    All,
    /// W random replicas; the others never receive the write (a non-expanding quorum, for
    /// teaching).
    Random,
}

/// Replicas whose responses count.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum QuorumScope {
    /// All replicas.
    #[default]
    All,
    /// Replicas in the coordinator's region: R or W of them must respond, as with LOCAL_QUORUM in
    /// Cassandra.
    Local,
    /// Writes wait for W replicas in each region, reads for R in the coordinator's region, as with
    /// EACH_QUORUM in Cassandra.
    Each,
}

/// How a read updates replicas that returned older versions.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ReadRepair {
    /// No repair.
    #[default]
    None,
    /// The read sends the newest version to these replicas, and responds to the client without
    /// waiting for them.
    Asynchronous,
    /// The read responds to the client only after these replicas have acknowledged the newest
    /// version.
    Blocking,
}

impl QuorumSpec {
    /// Rejects a sloppy quorum that no value of `n` could make valid. This check runs first, so
    /// that the user gets no useless advice about `n`.
    pub(super) fn check_sloppy(&self, replica_count: u16) -> Result<(), ConfigError> {
        if !self.sloppy {
            return Ok(());
        }

        if self.is_regional() {
            let problem = "`sloppy` cannot be combined with `scope`; remove one of them";
            return Err(ConfigError::new("sloppy", problem));
        }

        if replica_count == 1 {
            let problem = "a sloppy quorum needs at least 2 replicas; add one, or remove `sloppy`";
            return Err(ConfigError::new("sloppy", problem));
        }

        Ok(())
    }

    /// Returns N, the number of copies of each key, after checking it against the number of
    /// replicas.
    pub(super) fn resolve_n(&self, placement: &Placement) -> Result<u16, ConfigError> {
        let replica_count = placement.count();
        let n = self.n.unwrap_or(replica_count);

        if self.sloppy && !(1..replica_count).contains(&n) {
            let problem = format!(
                "a sloppy quorum needs more than `n` replicas; the namespace has {replica_count}, \
                 so set `n` from 1 to {}",
                replica_count - 1
            );
            return Err(ConfigError::new("n", problem));
        }

        if !(1..=replica_count).contains(&n) {
            let problem = format!("`n` is {n}, but the namespace has {replica_count} replicas");
            return Err(ConfigError::new("n", problem));
        }

        if n < replica_count && self.is_regional() {
            let nodes = placement
                .replicas_at(placement.enclosing_location(ReplicaIx(0)))
                .count();
            let problem = format!(
                "`scope` needs a copy on each replica, so remove `n`; for {n} copies per data \
                 center, list {n} replicas and set machines = {} in each",
                nodes.div_ceil(n.into())
            );
            return Err(ConfigError::new("n", problem));
        }

        Ok(n)
    }

    /// Whether responses count by region.
    pub(super) fn is_regional(&self) -> bool {
        self.scope != QuorumScope::All
    }

    /// Checks that R and W are from 1 to `max`. The message describes this limit as `max_name`.
    pub(super) fn check_sizes(&self, max: u16, max_name: &str) -> Result<(), ConfigError> {
        for (field, size) in [("r", self.r), ("w", self.w)] {
            if let Some(size) = size
                && !(1..=max).contains(&size)
            {
                let problem =
                    format!("`{field}` is {size}; it must be from 1 to {max_name} ({max})");
                return Err(ConfigError::new(field, problem));
            }
        }

        Ok(())
    }

    /// Checks that all replicas fit into a [`ReplicaSet`], if an option needs such sets.
    pub(super) fn check_replica_count(&self, replica_count: u16) -> Result<(), ConfigError> {
        let needs_sets = self.read_repair != ReadRepair::None
            || self.sloppy
            || self.hints.is_some()
            || self.hedge.is_some()
            || self.is_regional();

        if needs_sets && replica_count > ReplicaSet::CAPACITY {
            let problem = format!(
                "read repair, hints, hedged reads, regions and sloppy quorums support at most {} \
                 replicas",
                ReplicaSet::CAPACITY
            );
            return Err(ConfigError::new("n", problem));
        }

        Ok(())
    }

    /// Checks for options that contradict each other, or have no effect without another one.
    pub(super) fn check_combinations(&self) -> Result<(), ConfigError> {
        if self.sloppy && self.hints.is_none() {
            let problem = "a sloppy quorum needs hinted handoff; add `hints = {}`";
            return Err(ConfigError::new("sloppy", problem));
        }

        if self.writes_to == WritesTo::Random && (self.hints.is_some() || self.is_regional()) {
            let problem = "`writes_to = \"random\"` cannot be combined with `hints` or `scope`; \
                           remove `writes_to` or the others";
            return Err(ConfigError::new("writes_to", problem));
        }

        if self.is_regional() && self.coordinator != Coordinator::Nearest {
            let problem = "`scope` needs `coordinator = \"nearest\"`";
            return Err(ConfigError::new("scope", problem));
        }

        if self.regions.is_some() && !self.is_regional() {
            let problem =
                "`regions` needs `scope = \"local\"` or \"each\"; set `scope` or remove `regions`";
            return Err(ConfigError::new("regions", problem));
        }

        Ok(())
    }

    pub(super) fn check_hedge(&self) -> Result<(), ConfigError> {
        let Some(hedge) = self.hedge else {
            return Ok(());
        };

        if self.reads_to == ReadsTo::All {
            let problem = "`hedge` needs another replica to ask: set `reads_to` to \"nearest\" or \
                           \"random\"";
            return Err(ConfigError::new("hedge", problem));
        }

        match hedge.validation_error() {
            Some(problem) => Err(ConfigError::new("hedge", problem)),
            None => Ok(()),
        }
    }

    /// Checks the settings of anti-entropy and of hinted handoff, with `n` copies of each key.
    pub(super) fn check_repair(&self, n: u16, replica_count: u16) -> Result<(), ConfigError> {
        if let Some(schedule) = &self.anti_entropy {
            // The stand-ins of a sloppy quorum take no part in anti-entropy.
            let participants = if self.sloppy { n } else { replica_count };
            schedule
                .check(participants)
                .map_err(|error| ConfigError::new("anti_entropy", error.problem))?;
        }

        if let Some(hints) = &self.hints {
            hints.check()?;
        }

        Ok(())
    }
}
