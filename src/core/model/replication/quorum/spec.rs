//! Settings of a leaderless quorum.

use schemars::JsonSchema;
use serde::Deserialize;

use super::hints::HintsSpec;
use crate::model::replication::contacts::ContactsSpec;
use crate::stats::HedgeAfter;

/// Leaderless quorum replication with N, R and W.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuorumSpec {
    /// N, the number of replicas that store each key; default all. Of more replicas, N successive
    /// ones store a key, as on a ring: the first key begins at the first replica, the second key at
    /// the second one. With `sloppy`, the first N store all keys, and the others stand in for those
    /// that are down.
    pub n: Option<u16>,
    /// R, the number of responses that a read waits for; 1 to N.
    pub r: u16,
    /// W, the number of acknowledgements that a write waits for; 1 to N.
    pub w: u16,
    /// Which node coordinates an operation; default `nearest`.
    #[serde(default)]
    pub coordinator: Coordinator,
    /// Replicas that a read contacts; default `all`.
    #[serde(default)]
    pub reads_to: ReadsTo,
    /// Replicas that a write is sent to; default `all`.
    #[serde(default)]
    pub writes_to: WritesTo,
    /// Replicas whose responses count; default `all`.
    #[serde(default)]
    pub scope: Scope,
    /// Regions for `scope`, as lists of locations; by default each location is a region.
    pub regions: Option<Vec<Vec<String>>>,
    /// Read repair: how a read updates replicas that returned older versions; default `none`.
    #[serde(default)]
    pub read_repair: ReadRepair,
    /// Hinted handoff: stores writes for replicas that missed them; default off.
    pub hints: Option<HintsSpec>,
    /// Sloppy quorum: whether other replicas stand in for home replicas that are down; default
    /// false. Requires `n` and `hints`.
    #[serde(default)]
    pub sloppy: bool,
    /// Anti-entropy: replicas periodically compare their data in pairs; default off.
    pub anti_entropy: Option<ContactsSpec>,
    /// Hedged reads: a read without enough responses after this time contacts one more replica, as
    /// with `speculative_retry` in Cassandra; default off.
    pub hedge: Option<HedgeAfter>,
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
pub enum ReadsTo {
    /// All N; the first R responses count.
    #[default]
    All,
    /// The R nearest to the coordinator.
    Nearest,
    /// R random replicas.
    Random,
}

/// Replicas that a write is sent to.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum WritesTo {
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
pub enum Scope {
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
pub enum ReadRepair {
    /// No repair.
    #[default]
    None,
    /// Sends them the newest version, and responds to the client without waiting for them.
    Asynchronous,
    /// Responds to the client only after they have acknowledged the newest version.
    Blocking,
}
