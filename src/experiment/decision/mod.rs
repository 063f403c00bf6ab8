//! What follows from the estimates: verdicts of gates, differences between cases, the best case.

pub(crate) mod compare;
pub(crate) mod gates;
pub(crate) mod leaders;
pub(crate) mod levers;
mod paired;
pub(crate) mod solve;
