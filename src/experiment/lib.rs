//! Runs trials in parallel, estimates metrics with confidence intervals, and checks them against
//! thresholds.
//!
//! - `ExperimentPlan` specifies the cases to run and their execution mode.
//! - `CaseTrials` holds one case's raw trial results.
//! - `ExperimentResults` reduces those trials to estimates, curves, and threshold checks.
//! - `Decision` gives the verdict across all cases.
//!
//! Start with `run`, then read `ExperimentResults::from_case` and `ExperimentResults::decide`.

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
pub use decision::checks::{Check, InconclusiveReason, Status};
pub use decision::compare::{Comparison, DifferenceVerdict, MetricComparison, compare};
pub use decision::conclusion::Decision;
pub use decision::difference::{are_different, has_gap};
pub use decision::metrics::{CaseMetrics, MetricValue, MissingReason, UntestedReason};
pub use decision::placement::PlacementSearch;
pub use decision::rounding::{Bound, MAX_EXTRA_DIGITS, Rounded, UnitScale, digits_to_distinguish};
pub use decision::rounds::{InterimResult, next_round};
pub use decision::search::{
    SearchAttempt, SearchProgress, Solution, Solutions, SolvedValue, TestedValue, TimeSearch,
};
pub use faults::NamespaceFaults;
pub use faults::intervals::fault_locations;
pub use faults::intervals::{FaultInterval, fault_label};
pub use incidents::downtime::{Downtime, Outage};
pub use results::{CaseRun, ExperimentResults};
pub use run::run;
pub use scope::Scope;
pub use summary::{
    CaseSummary, FailureMetrics, Overload, RowKey, ServerTimeline, Storm, StormCause, Summary,
    SummaryRow, TrialRows, summarize, summarize_overall,
};
pub use trials::per_trial;
pub use trials::{
    CaseId, CaseTrials, DecodedTrial, ExperimentPlan, RunError, TrialId, decode, encode,
    for_each_trial, matches_case,
};
