//! Runs many trials in parallel and computes estimates with confidence intervals.
//!
//! Each module uses only those before it in `tests/it/tidy/order.rs`.

mod curves;
mod decision;
mod faults;
mod map;
mod precision;
pub mod recording;
mod results;
mod run;
mod scope;
mod standings;
mod summary;
mod theory;
mod trials;
mod validation;
pub mod why;

pub use curves::{
    CausePoint, CurvePoint, Curves, SpreadPoint, TimelineMetric, TimelinePoint, VisibilityPoint,
    curves,
};
pub use decision::compare::{
    Compared, Comparison, DifferenceVerdict, ENOUGH_ANSWERED, FailingVariant, Unanswered, compare,
    keep_common_trials,
};
pub use decision::gates::{GateResult, GateVerdict, overall_verdict};
pub use decision::leaders::{
    Leaders, are_same_latency, beats, highest, leaders, low_availabilities,
};
pub use decision::levers::{Lever, axes_without_effect, nearest_lever};
pub use decision::solve::{
    Point, PointStatus, Regret, Search, SearchResult, Solution, distance_to_gates,
};
pub use edgelag_measurements::Observation;
pub use faults::intervals::{FAULT_LABELS, FaultInterval, fault_label};
pub use faults::phases::FaultPhase;
pub use faults::recovery::{Recovery, RecoveryMetric};
pub use map::{Link, Map, MapLocation, Usage, maps};
pub use precision::is_precise;
pub use results::{CaseRun, Results};
pub use run::{OnTrialFinished, Order, run, run_plan};
pub use scope::Scope;
pub use standings::StalePeak;
pub use summary::{
    BeyondLimits, CaseSummary, FailureMetrics, Row, RowKey, Sensitivity, ServerTimeline, Summary,
    TrialRows, summarise, summarise_overall,
};
pub use theory::{Formula, TheoryRow, beside_theory};
pub use trials::{
    CaseId, CaseTrials, JournalHeader, MAX_ANALYSES, MAX_SHARDS, Plan, RunError, StoredFile,
    TrialId, decode, each_trial, encode, matches_case,
};
pub use validation::{Validated, overall as overall_validation, predict};
