//! Default values of scenario keys, for `#[serde(default = "…")]`, which takes only functions.

use super::{Probability, Span};

/// `true`.
pub fn yes() -> bool {
    true
}

/// The number `N`.
pub fn number<T: From<u8>, const N: u8>() -> T {
    T::from(N)
}

/// `N` seconds.
pub fn seconds<const N: u64>() -> Span {
    Span::from_nanos(N * 1_000_000_000)
}

/// A share of 100 %.
pub fn all() -> Probability {
    Probability::ONE
}
