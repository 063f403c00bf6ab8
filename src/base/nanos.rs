//! Serializes durations as integer nanoseconds, via `#[serde(with = "nanos")]`. This is for
//! machine-readable data. User-facing output includes units.

use serde::de::{Deserialize, Deserializer};
use serde::ser::{Serialize, Serializer};

use super::Duration;

/// Serializes a duration as integer nanoseconds.
///
/// # Errors
/// Propagates serializer errors.
pub fn serialize<S: Serializer>(duration: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
    duration.as_nanos().serialize(serializer)
}

/// Deserializes a duration from integer nanoseconds.
///
/// # Errors
/// Propagates deserializer errors.
pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
    u64::deserialize(deserializer).map(Duration::from_nanos)
}
