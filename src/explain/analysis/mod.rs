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

pub use effect::{Effect, FigureChange, MissedGoal};
pub use error::{NameKind, WhyError};
pub use explanation::{Explanation, FilesOfAny, TrialContext};
pub use facts::{ReadHistory, ReadRule};
pub use failed_read::{ActiveFault, FailedRead};
pub use flow_explanation::{DecisiveWrite, FlowExplanation, StepFacts};
pub use flow_selection::SelectedFlow;
pub use holdings::{Holding, ReplicaReceipt, Setback, holdings};
pub use missed_write::MissedWrite;
pub use numbers::VersionNumbers;
pub use query::WhyQuery;
pub use ranking::{Budget, Ranking, RemedyPlan, TestedRemedy};
pub use recorded_trial::{Finding, RecordedTrial, check_recordable};
pub use remedy::{Caveat, Remedy, StepChange, Timer};
pub use routing::{Redirection, RedirectionReason, ServingLocation};
pub use selection::{ReadSelector, Reason, SelectedRead, Selection, pick};
pub use target::Target;
pub use typical_flow::{BreakingTrial, TypicalFlow};
pub use typical_read::{StaleKey, TypicalRead};
pub use value_path::{CacheEntry, ReplicaAnswer, Reply, ValuePath};
