//! Explains stale reads and failed flows: selects some of one trial, and reconstructs what happened
//! to each.
//!
//! [`RecordedTrial`] is the way in. Each file uses only those before it:
//!
//! 1. One read: `selection`, `routing`, `local`, `value_path`, `numbers`, `missed_write`,
//!    `holdings`, `facts`, `explanation`, `typical_read`, `failed_read`. One flow:
//!    `flow_selection`, `flow_explanation`, `typical_flow`.
//! 2. The whole: `error`, `query`, `recorded_trial`.

mod error;
mod explanation;
mod facts;
mod failed_read;
mod flow_explanation;
mod flow_selection;
mod holdings;
mod missed_write;
mod numbers;
mod query;
mod recorded_trial;
mod routing;
mod selection;
mod typical_flow;
mod typical_read;
mod value_path;

pub use error::{NameKind, WhyError};
pub use explanation::{Explanation, TrialContext};
pub(crate) use facts::ReadHistory;
pub(crate) use facts::ReadRule;
pub(crate) use failed_read::{ActiveFault, FailedRead};
pub use flow_explanation::FlowExplanation;
pub(crate) use flow_explanation::{DecisiveWrite, StepFacts};
pub(crate) use holdings::{ReplicaReceipt, Setback, holdings};
pub(crate) use missed_write::MissedWrite;
pub(crate) use numbers::VersionNumbers;
pub use query::WhyQuery;
pub(crate) use recorded_trial::Finding;
pub use recorded_trial::{RecordedTrial, check_recordable};
pub(crate) use routing::{Redirection, RedirectionReason};
pub use selection::{ReadSelector, Reason, SelectedRead, Selection, pick};
pub(crate) use typical_flow::{FailingTrial, TypicalFlow};
pub use typical_read::StaleKey;
pub(crate) use typical_read::TypicalRead;
pub(crate) use value_path::{CacheEntry, ReplicaResponse, Reply};
