//! Configuration and validation for leaderless quorums.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::ReplicaIx;

use super::hints::HintsSpec;
use crate::hedge_delay::HedgeAfter;
use crate::replication::config::ConfigError;
use crate::replication::gossip_schedule::GossipScheduleSpec;
use crate::replication::placement::{KeyLayout, Placement};
use crate::replication::replica_set::ReplicaSet;

/// Leaderless quorum replication with configurable N, R, and W.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuorumSpec {
    /// N, the number of replicas that store each key; default all. If there are more than N
    /// replicas, they form a ring and each key is stored on N consecutive ones: the first key
    /// starts at the first replica, the second key at the second, and so on. With
    /// `layout = "ranges"`, each key is stored on any N. With `sloppy`, the
    /// first N replicas store every key, and the rest stand in for replicas that are down.
    pub n: Option<u16>,
    /// R, the number of responses required to complete a read; 1 to N. By default a majority of N,
    /// or of one region if `scope` is regional.
    pub(super) r: Option<u16>,
    /// W, the number of acknowledgments required to commit a write; 1 to N. By default a majority,
    /// as for `r`.
    pub(super) w: Option<u16>,
    /// Which node coordinates an operation; default `nearest`.
    #[serde(default)]
    pub(crate) coordinator: Coordinator,
    /// Which replicas a read queries; default `all`.
    #[serde(default)]
    pub(crate) reads_to: ReadsTo,
    /// Which replicas receive a write; default `all`.
    #[serde(default)]
    pub(crate) writes_to: WritesTo,
    /// Which replicas count toward a quorum; default `all`.
    #[serde(default)]
    pub scope: QuorumScope,
    /// Regions used by `scope`, each given as a list of locations; by default each location is a
    /// region.
    pub(crate) regions: Option<Vec<Vec<String>>>,
    /// Read repair: how a read updates replicas that returned stale versions; default `none`.
    #[serde(default)]
    pub(crate) read_repair: ReadRepair,
    /// Hinted handoff: saves the writes that a replica misses and replays them later; default off.
    pub(crate) hints: Option<HintsSpec>,
    /// Sloppy quorum: whether spare replicas stand in when a key's home replicas are down; default
    /// false. Stand-ins start empty. Requires `n` and `hints`.
    #[serde(default)]
    pub(crate) sloppy: bool,
    /// Anti-entropy: pairs of replicas periodically sync their data; default off.
    pub(crate) anti_entropy: Option<GossipScheduleSpec>,
    /// Hedged reads: how long a read waits for a quorum before querying one extra replica, like
    /// Cassandra's `speculative_retry`; default off.
    pub(crate) hedge: Option<HedgeAfter>,
}

/// Returns the smallest majority of `count` replicas.
pub fn majority(count: u16) -> u16 {
    count / 2 + 1
}

/// Which node coordinates an operation.
#[derive(Clone, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Coordinator {
    /// The replica nearest to the operation's entry location.
    #[default]
    Nearest,
    /// The operation's entry location, even if it has no replica.
    Local,
    /// The named location, even if it has no replica.
    At(String),
}

/// Which replicas a read queries.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ReadsTo {
    /// Queries all N replicas and uses the first R responses.
    #[default]
    All,
    /// Queries the R replicas nearest to the coordinator.
    Nearest,
    /// Queries R random replicas. A regional `scope` limits the choice to the coordinator's region.
    Random,
}

/// Which replicas receive a write.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum WritesTo {
    /// Writes to all N replicas.
    #[default]
    All,
    /// Writes to only W random replicas and skips the rest. This non-expanding quorum is meant for
    /// teaching.
    Random,
}

/// Which replicas count toward a quorum.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum QuorumScope {
    /// Every replica counts, regardless of region.
    #[default]
    All,
    /// Only replicas in the coordinator's region count toward R and W, like Cassandra's
    /// LOCAL_QUORUM.
    Local,
    /// Writes wait for W replicas in every region, like Cassandra's EACH_QUORUM. Reads wait for R
    /// replicas in the coordinator's region.
    Each,
}

/// How a read updates replicas that returned stale versions.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ReadRepair {
    /// Disables read repair.
    #[default]
    None,
    /// Sends the newest version to stale replicas in the background, without delaying the response.
    Asynchronous,
    /// Holds the response until the stale replicas acknowledge the newest version.
    Blocking,
}

impl QuorumSpec {
    /// Drops a regional `scope` if some of the nodes in the only region store each key, since every
    /// copy then counts.
    pub(super) fn for_placement(&self, placement: &Placement) -> QuorumSpec {
        let location = placement.enclosing_location(ReplicaIx(0));
        let is_one_region = self.regions.is_none()
            && placement.replicas_at(location).count() == usize::from(placement.count());
        let is_ring = !self.sloppy && self.n.is_some_and(|n| n < placement.count());

        let mut spec = self.clone();
        if is_one_region && is_ring {
            spec.scope = QuorumScope::All;
        }
        spec
    }

    /// Rejects sloppy quorum settings that no value of `n` can fix. Call this before validating
    /// `n`, so that the error doesn't wrongly suggest changing it.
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

    /// Resolves the replication factor N and validates it against the replica count.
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

    /// Returns whether quorums are counted per region.
    pub(super) fn is_regional(&self) -> bool {
        self.scope != QuorumScope::All
    }

    /// Checks that R and W, if set, are in `1..=max`. `max_name` describes the limit in the error
    /// message.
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

    /// Enforces the [`ReplicaSet`] capacity limit if any enabled option uses replica sets.
    pub(super) fn check_replica_count(
        &self,
        n: u16,
        placement: &Placement,
    ) -> Result<(), ConfigError> {
        let replica_count = placement.count();
        let needs_sets = (placement.layout == KeyLayout::Ranges && n < replica_count)
            || self.read_repair != ReadRepair::None
            || self.sloppy
            || self.hints.is_some()
            || self.hedge.is_some()
            || self.is_regional();

        if needs_sets && replica_count > ReplicaSet::CAPACITY {
            let problem = format!(
                "read repair, hints, hedged reads, regions, ranges and sloppy quorums support at most \
                 {} replicas",
                ReplicaSet::CAPACITY
            );
            return Err(ConfigError::new("n", problem));
        }

        Ok(())
    }

    /// Rejects conflicting options and options with a missing prerequisite.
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

    /// Validates the anti-entropy and hinted handoff settings for replication factor `n`.
    pub(super) fn check_repair(&self, n: u16, replica_count: u16) -> Result<(), ConfigError> {
        if let Some(schedule) = &self.anti_entropy {
            // Stand-ins don't participate in anti-entropy.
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
