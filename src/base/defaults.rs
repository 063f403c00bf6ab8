//! Default values of scenario keys, for `#[serde(default = "…")]`, which takes only functions.

use super::{Duration, Probability};

/// For a switch that is on unless the scenario turns it off.
pub fn yes() -> bool {
    true
}

/// The number `N`, as in `default = "defaults::number::<u16, 1>"`.
pub fn number<T: From<u8>, const N: u8>() -> T {
    T::from(N)
}

/// `N` seconds, as in `default = "defaults::seconds::<60>"`.
pub fn seconds<const N: u64>() -> Duration {
    Duration::from_secs(N)
}

/// A share of 100%.
pub fn all() -> Probability {
    Probability::ONE
}
