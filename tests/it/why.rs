//! `why`: its explanations of stale reads, and the stated effect of the changes that it suggests.

mod command;
mod elsewhere;
pub(crate) mod fixes;
mod flow_fixes;
mod inputs;
mod known;
mod reasons;
mod typical;
