//! Replication policies: how writes reach the replicas, and how replicas answer reads.
//!
//! A policy is a state machine: it receives messages and fills a buffer of effects, which the
//! simulation carries out. A policy knows the time only from its inputs. It has no access to the
//! network, to caches or to the actual commit order.
//!
//! Start with [`Policy`], which the simulation calls, and with `protocol.rs`, which says what each
//! policy implements. A [`Route`] says where one read or write goes, and an [`ReplicaOp`] is its
//! state. [`Placement`] says where the replicas are, and [`Replicas`] says what they store.
//!
//! The simulation has two executions, which give the same results. One sends every message as an
//! event. The *direct execution* is faster: it computes simple reads without messages. An
//! *observer* measures what a read would return, and must not change any state that clients see.

// Where replicas are, and what they store.
mod access;
mod expirations;
mod history;
mod homes;
mod log;
mod merged_states;
mod placement;
mod replica_set;
mod replicas;

// The interface between the simulation and the policies.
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

// Mechanisms that several policies share.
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

// The policies.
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
pub use placement::Placement;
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
