//! The part of a trial that a recording covers.

use edgelag_base::Time;

/// The time from `from` until just before `until`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Period {
    pub(super) from: Time,
    pub(super) until: Time,
}
