//! Replication policies, which decide how writes propagate and how replicas serve reads.
//!
//! Each policy is a sans-I/O state machine: it consumes messages and buffers effects for the
//! simulator to execute. Time is passed in, and a policy can't see the network, the caches, or the
//! true commit order.
//!
//! Start with [`Policy`], the simulator's entry point, and `protocol.rs`, the interface every
//! policy implements. A [`Route`] directs a single read or write, and a [`ReplicaOp`] tracks its
//! state. [`Placement`] holds the replicas' locations, and [`Replicas`] holds their data.
//!
//! The simulator has two execution modes with identical results. *Sequential execution* delivers
//! every message as an event. *Partitioned execution* is faster because it evaluates simple reads
//! without messages. An *observer* probes what a read would return and must not modify
//! client-visible state.

// Replica placement and storage.
mod access;
mod expirations;
mod history;
mod homes;
mod log;
mod merged_states;
mod placement;
mod replica_set;
mod replicas;

// The simulator-policy interface.
mod candidates;
mod capabilities;
mod config;
mod context;
mod effect;
mod isolated;
mod policy;
mod properties;
mod protocol;
mod read_plan;
mod replica_op;
mod requester;
mod route;

// Building blocks shared across policies.
mod bounds;
mod catch_up;
mod epidemic;
mod fan_out;
mod first_responses;
mod gossip_schedule;
mod key_homes;
mod lags;
mod pool;
mod sampling;

// Policy implementations.
mod consensus;
mod custom;
mod custom_protocol;
mod gossip;
mod multi_primary;
mod primary_backup;
mod quorum;
mod single;
mod store_repair;
mod stores;

pub use access::{ReadJoins, ReplicaAccess};
pub use bounds::StalenessBounds;
pub use candidates::Candidates;
pub use capabilities::Election;
pub use catch_up::CatchUp;
pub use config::ConfigError;
pub use consensus::{Consensus, ConsensusRead, ConsensusSpec};
pub use context::PolicyContext;
pub use custom::{
    CustomPolicies, CustomProtocol, CustomSpec, Operation, ReadQuorum, ReplicationPolicy,
};
pub use effect::{Delivery, Effect, Effects, Message, Participant, Timer};
pub use expirations::Expirations;
pub use fan_out::{FanOut, PollTimer, WriteRates};
pub use gossip::{Gossip, GossipSpec};
pub use gossip_schedule::{GossipSchedule, GossipScheduleSpec, GossipTiming};
pub use history::{AppliedVersion, VersionHistory};
pub use isolated::{IsolatedWrite, ReplicaRoundTrip};
pub use key_homes::KeyOrigins;
pub use lags::{LagStep, ReplicaLagSpec, ReplicaLags};
pub use log::{Log, LogPosition, LogTarget};
pub use merged_states::{MergingWrite, ReplacedWrites};
pub use multi_primary::{MultiPrimary, MultiPrimarySpec};
pub use placement::{KeyLayout, Placement};
pub use policy::{Policy, PolicyKind, PolicyNames, ReplicationSpec};
pub use primary_backup::{AckPoint, BackupMode, PrimaryBackup, PrimaryBackupSpec, ReadFrom};
pub use quorum::{Coordinator, Quorum, QuorumScope, QuorumSizes, QuorumSpec, majority};
pub use read_plan::{Coupling, ReadPath};
pub use replica_op::{ReplicaOp, ReplicaOpKind};
pub use replica_set::ReplicaSet;
pub use replicas::Replicas;
pub use requester::{Requester, StrongRead};
pub use route::{PossibleRoute, Route};
pub use single::{SingleCopy, SingleSpec};
pub use stores::{Ack, Stores, StoresSpec};
