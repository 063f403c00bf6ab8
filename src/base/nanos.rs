//! Serializes spans as whole nanoseconds, for `#[serde(with = "nanos")]`. Programs read this
//! format; users read numbers with units.

use serde::de::{Deserialize, Deserializer};
use serde::ser::{Serialize, Serializer};

use super::Duration;

/// Serializes the nanoseconds.
///
/// # Errors
/// Errors of the serializer.
pub fn serialize<S: Serializer>(duration: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
    duration.as_nanos().serialize(serializer)
}

/// Deserializes nanoseconds.
///
/// # Errors
/// Errors of the deserializer.
pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
    u64::deserialize(deserializer).map(Duration::from_nanos)
}
