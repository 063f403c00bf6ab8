//! The oracle: actual commits, and the verdict on each read.
//!
//! While a trial runs, a `Ledger` records the commits of a namespace, or a `CausalLedger` if
//! its replicas merge writes. If all writes are simulated before the reads, the ledger becomes a
//! `CommitHistory`. Each of them gives a read its [`ReadCheck`], and `cause` explains a stale
//! one.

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
