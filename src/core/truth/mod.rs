//! The ground truth: actual commits, and the verdict on each read.

mod causal;
mod cause;
mod commit_history;
mod guarantees;
mod history;
mod ledger;
mod sessions;
mod updates;

pub use causal::CausalLedger;
pub use cause::{AnswerSource, Cause, cause};
pub use commit_history::{CommitHistory, CommitReader};
pub use guarantees::{Guarantee, ViolatedGuarantees};
pub use history::{Hits, Verdict};
pub use ledger::Ledger;
pub use sessions::{ClientId, SessionOp, Violations, find_violations, find_violations_within};
pub use updates::{KeptUpdates, UpdateConflict, Updates};
