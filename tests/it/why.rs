//! Tests how `why` explains stale reads and predicts the effect of its suggested fixes.

mod command;
mod elsewhere;
pub(crate) mod fixes;
mod flow_fixes;
mod inputs;
mod known;
mod load;
mod reasons;
mod typical;
