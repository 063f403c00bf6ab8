//! Foundation types shared by every edgelag crate.
//!
//! - `Time` and `Duration` measure simulated time. `Rate`, `Bytes`, and the other quantities are
//!   parsed from strings with units.
//! - Typed indices such as `KeyId` and `LocationIx` identify a case's entities.
//! - `RngStream` makes random draws reproducible regardless of execution order.
//! - `dist::Dist` samples delays and sizes from a distribution.
//!
//! Start with `Time` and `RngStream`, which the rest of the simulator builds on.

pub mod array;
pub mod csv_line;
pub mod defaults;
pub mod dist;
mod failure;
mod garbage_collection;
pub mod geography;
mod id;
mod initial_versions;
mod input_error;
mod key_map;
mod key_set;
pub mod limits;
pub mod math;
mod named;
pub mod nanos;
pub mod parallel;
mod parse;
mod peeked_map;
mod quantity;
mod rng_stream;
mod source_file;
mod spanned;
mod time;
pub mod words;

pub use failure::Failure;
pub use garbage_collection::GarbageCollection;
pub use id::{
    ClientGroupIx, FlowIx, GroupIx, KeyId, LocationIx, NamespaceIx, ReplicaIx, StationIx, Version,
};
pub use initial_versions::InitialVersions;
pub use input_error::InputError;
pub use key_map::{KeyMap, KeyRows};
pub use key_set::KeySet;
pub use parse::parse_measured_nanos;
pub use peeked_map::PeekedMap;
pub use quantity::{
    Bandwidth, Bytes, Multiplier, Probability, Quantity, Rate, RateLimit, RateOrSchedule,
    format_memory,
};
pub use rng_stream::{Rng, RngStream};
pub use source_file::SourceFile;
pub use spanned::Spanned;
pub use time::{Duration, NextPeriod, Time};
