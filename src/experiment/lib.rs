//! Runs many trials in parallel and computes estimates with confidence intervals.
//!
//! Each module uses only those before it in `tests/it/tidy/order.rs`.

mod curves;
mod decision;
mod faults;
mod map;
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
pub use decision::assessment::{Assessment, overall_status};
pub use decision::checks::{Check, Doubt, Status};
pub use decision::compare::{
    Compared, Comparison, DifferenceVerdict, ENOUGH_ANSWERED, FailingVariant, Unanswered, compare,
};
pub use decision::figures::{FigureValue, Figures, Missing};
pub use decision::leaders::{
    Leaders, are_same_latency, beats, highest, leaders, low_availabilities,
};
pub use decision::precision::is_precise;
pub use decision::regret::{Regret, regrets};
pub use decision::search::{Search, SearchResult};
pub use edgelag_measurements::Observation;
pub use faults::intervals::{FAULT_LABELS, FaultInterval, fault_label};
pub use faults::recovery::{Recovery, RecoveryMetric};
pub use map::{Link, Map, MapLocation, Usage, maps};
pub use results::{CaseRun, Results};
pub use run::run;
pub use scope::Scope;
pub use standings::StalePeak;
pub use summary::{
    BeyondLimits, CaseSummary, FailureMetrics, Row, RowKey, Sensitivity, ServerTimeline, Summary,
    TrialRows, summarise, summarise_overall,
};
pub use theory::{Formula, TheoryRow, beside_theory};
pub use trials::{
    CaseId, CaseTrials, MAX_ANALYSES, Plan, RunError, TrialId, decode, each_trial, encode,
    matches_case,
};
pub use validation::{Conformity, Validated, overall as overall_validation, predict};
