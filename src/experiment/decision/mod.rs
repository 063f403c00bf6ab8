//! What follows from the estimates: figures, checks of goals, differences between cases, and which
//! cases need more trials.

pub(crate) mod assessment;
pub(crate) mod checks;
pub(crate) mod compare;
mod failover;
pub(crate) mod figures;
pub(crate) mod leaders;
mod paired;
pub(crate) mod precision;
pub(crate) mod regret;
pub(crate) mod search;
