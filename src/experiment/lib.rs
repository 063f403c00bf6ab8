//! Runs many trials in parallel and computes estimates with confidence intervals.

mod curves;
mod decision;
mod faults;
mod incidents;
mod results;
mod run;
mod scope;
mod summary;
mod trials;

pub use curves::{
    CausePoint, CurvePoint, Curves, TimelineMetric, TimelinePoint, VisibilityPoint, curves,
};
pub use decision::assessment::Assessment;
pub use decision::candidate::{Candidate, CaseResults, MainCause};
pub use decision::checks::{Check, Doubt, Status};
pub use decision::compare::{Compared, Comparison, DifferenceVerdict, compare};
pub use decision::conclusion::Decision;
pub use decision::difference::{are_different, has_gap};
pub use decision::metrics::{CaseMetrics, Lack, MetricValue, Missing};
pub use decision::placement::PlacementSearch;
pub use decision::rounding::{Bound, MAX_EXTRA_DIGITS, Rounded, Scale, digits_to_distinguish};
pub use decision::rounds::{Standing, next_round};
pub use decision::search::{
    Attempt, SearchProgress, Solution, Solutions, SolvedValue, Tested, TimeSearch,
};
pub use faults::Faults;
pub use faults::intervals::fault_locations;
pub use faults::intervals::{FaultInterval, fault_label};
pub use incidents::downtime::{Downtime, Outage};
pub use results::{CaseRun, Results};
pub use run::run;
pub use scope::Scope;
pub use summary::{
    CaseSummary, FailureMetrics, Overload, Row, RowKey, ServerTimeline, Summary, TrialRows,
    summarize, summarize_overall,
};
pub use trials::per_trial;
pub use trials::{
    CaseId, CaseTrials, DecodedTrial, Plan, RunError, TrialId, decode, each_trial, encode,
    matches_case,
};
