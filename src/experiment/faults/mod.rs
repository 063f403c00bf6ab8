//! Faults in the results: when they occur, what operations see meanwhile, and the recovery.

mod adjacent;
pub(crate) mod intervals;
pub(crate) mod phases;
pub(crate) mod recovery;
