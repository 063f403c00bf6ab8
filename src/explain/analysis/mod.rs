//! Explains stale reads and broken flows: selects some of one trial, reconstructs what happened to
//! each, and ranks remedies by their effect on all.
//!
//! [`RecordedTrial`] is the way in. Each file uses only those before it:
//!
//! 1. One read: `selection`, `routing`, `local`, `value_path`, `numbers`, `missed_write`,
//!    `holdings`, `facts`, `explanation`, `typical_read`, `failed_read`. One flow:
//!    `flow_selection`, `flow_explanation`, `typical_flow`.
//! 2. All reads or flows: `target`, `remedy`, `candidates`, `step_edits`, `pilot`,
//!    `flow_candidates`, `effect`.
//! 3. The whole: `error`, `query`, `ranking`, `recorded_trial`.

mod candidates;
mod effect;
mod error;
mod explanation;
mod facts;
mod failed_read;
mod flow_candidates;
mod flow_explanation;
mod flow_selection;
mod holdings;
mod missed_write;
mod numbers;
mod pilot;
mod query;
mod ranking;
mod recorded_trial;
mod remedy;
mod routing;
mod selection;
mod step_edits;
mod target;
mod typical_flow;
mod typical_read;
mod value_path;

pub(crate) use effect::MissedGoal;
pub use effect::{Effect, FigureChange};
pub use error::{NameKind, WhyError};
pub(crate) use explanation::FilesOfAny;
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
pub use ranking::{Budget, Ranking, RemedyPlan, TestedRemedy};
pub(crate) use recorded_trial::Finding;
pub use recorded_trial::{RecordedTrial, check_recordable};
pub(crate) use remedy::Caveat;
pub(crate) use remedy::{Remedy, StepChange, Timer};
pub(crate) use routing::{Redirection, RedirectionReason};
pub use selection::{ReadSelector, Reason, SelectedRead, Selection, pick};
pub(crate) use target::Target;
pub(crate) use typical_flow::{BreakingTrial, TypicalFlow};
pub use typical_read::StaleKey;
pub(crate) use typical_read::TypicalRead;
pub(crate) use value_path::{CacheEntry, ReplicaAnswer, Reply};
