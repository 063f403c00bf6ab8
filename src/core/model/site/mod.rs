//! Resources of a location: servers, queues and a link.

mod station;

pub use station::{ServiceKind, ServiceTimes, StationSpec};
