//! Faults in the results: when they occur, and the recovery.

mod baseline;
pub(crate) mod intervals;
pub(crate) mod recovery;
