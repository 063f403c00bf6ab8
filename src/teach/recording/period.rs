//! The time window that a recording covers.

use edgelag_base::Time;

/// The half-open time interval `[from, until)`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Period {
    pub(super) from: Time,
    pub(super) until: Time,
}
