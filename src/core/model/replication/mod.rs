//! Replication policies: how writes reach the replicas, and how replicas answer reads.
//!
//! A policy is a state machine: it receives messages and fills a buffer of effects, which the
//! simulation carries out. A policy knows the time only from its inputs. It has no access to the
//! network, to caches or to the actual commit order.

mod access;
mod arrivals;
mod bounds;
mod capabilities;
mod catch_up;
mod consensus;
mod contacts;
mod context;
mod custom;
mod custom_trait;
mod effect;
mod epidemic;
mod exchange;
mod expirations;
mod fan_out;
mod gossip;
mod homes;
mod isolated;
mod merged_states;
mod multi_primary;
mod names;
mod primary_backup;
mod quorum;
mod read_joins;
mod recent_changes;
mod registry;
mod replica_set;
mod replicas;
mod single;
mod stores;

pub use access::ReplicaAccess;
pub use bounds::{Bounds, WhoWaits};
pub use capabilities::{Capabilities, Coupling, Election, ReadPath};
pub use catch_up::CatchUp;
pub use consensus::ConsensusRead;
pub use contacts::{Contacts, ContactsSpec, Direction, Timing};
pub use context::PolicyContext;
pub use custom_trait::{Operation, ReplicationPolicy};
pub use effect::{Delivery, Effect, Effects, Message, Participant, Timer};
pub use exchange::{Exchange, ExchangeKind};
pub use expirations::Expirations;
pub use fan_out::FanOut;
pub use isolated::{IsolatedWrite, ReplicaRoundTrip};
pub use merged_states::{MergingWrite, ReplacedWrites};
pub use names::{CustomPolicies, KnownNames};
pub use primary_backup::{BackupMode, ReadFrom};
pub use quorum::{Coordinator, HintsSpec, QuorumSizes, ReadRepair, ReadsTo, Scope, WritesTo};
pub use read_joins::ReadJoins;
pub use recent_changes::RecentChanges;
pub use registry::*;
pub use replica_set::ReplicaSet;
pub use replicas::{Applied, ConfigError, Placement, Replicas, VersionHistory};
pub use stores::{Ack, Repair, StoreRead};
