//! Detects stale reads by checking each read against the true commit history.
//!
//! During a trial, each namespace records its commits in a `Ledger`, or in a `CausalLedger` if its
//! replicas merge writes. Partitioned execution simulates all writes first, then freezes the ledger
//! into a `CommitHistory`. All three yield a [`ReadCheck`] per read, and `cause` determines why a
//! read was stale.

mod causal;
mod cause;
mod commit_history;
mod commits;
mod guarantees;
mod ledger;
mod loss;
mod read_check;
mod sessions;
mod updates;
mod write_order;

pub(crate) use causal::CausalLedger;
pub(crate) use cause::cause;
pub use cause::{Cause, ResponseSource};
pub(crate) use commit_history::{CommitHistory, CommitReader};
pub use guarantees::{Guarantee, ViolatedGuarantees};
pub(crate) use ledger::{FreedVersion, Ledger};
pub use loss::LossCause;
pub use read_check::ReadCheck;
pub use sessions::{ClientId, SessionOp, Violations, find_violations, find_violations_within};
pub use updates::KeptUpdates;
pub(crate) use updates::{UpdateConflict, Updates};
pub use write_order::Ordinal;
pub(crate) use write_order::WriteOrder;
