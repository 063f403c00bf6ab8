//! Defaults for scenario keys. These are functions because `#[serde(default = "…")]` doesn't accept
//! literals.

use super::{Duration, Probability};

/// Returns `true`, for flags that are enabled by default.
pub fn yes() -> bool {
    true
}

/// Returns `N`. Use as `default = "defaults::number::<u16, 1>"`.
pub fn number<T: From<u8>, const N: u8>() -> T {
    T::from(N)
}

/// Returns `N` seconds. Use as `default = "defaults::seconds::<60>"`.
pub fn seconds<const N: u64>() -> Duration {
    Duration::from_secs(N)
}

/// Returns 100%.
pub fn all() -> Probability {
    Probability::ONE
}
