//! Runs many trials in parallel and computes estimates with confidence intervals.

mod adjacent_faults;
mod compare;
mod curves;
mod effective_sample;
mod fault_intervals;
mod fault_phases;
mod gates;
mod leaders;
mod levers;
mod map;
mod per_trial;
mod precision;
pub mod recording;
mod recovery;
mod results;
mod run;
mod saved_trials;
mod solve;
mod standings;
mod summary;
mod system_limits;
mod theory;
mod uncertainty;
mod validation;
pub mod why;

pub use compare::{
    Compared, Comparison, DifferenceVerdict, ENOUGH_ANSWERED, FailingVariant, Unanswered, better,
    compare, keep_common_trials,
};
pub use curves::{
    CausePoint, CurvePoint, Curves, SpreadPoint, TimelinePoint, VisibilityPoint, curves,
};
pub use edgelag_measurements::Observation;
pub use fault_intervals::{FAULT_LABELS, FaultInterval, fault_label};
pub use fault_phases::FaultPhase;
use gates::evaluate_gates;
pub use gates::{GateResult, GateVerdict, is_selected, overall_verdict};
pub use leaders::{Leaders, are_same_latency, beats, highest, leaders, low_availabilities};
pub use levers::{Lever, axes_without_effect, nearest_lever};
pub use map::{Link, Map, MapLocation, Usage, maps};
pub use precision::{MAX_ANALYSES, is_precise};
pub use recovery::Recovery;
pub use results::{CaseRun, Results, summarise};
pub use run::{
    CaseTrials, OnTrialFinished, Order, Plan, RunError, TrialId, each_trial, run, run_plan,
};
pub use saved_trials::{
    CaseId, JournalHeader, MAX_SHARDS, StoredFile, decode, encode, matches_case,
};
pub use solve::{Point, PointStatus, Regret, Search, SearchResult, Solution, distance_to_gates};
pub use standings::StalePeak;
pub use summary::{
    EVERY_NAMESPACE, EVERYWHERE, FailureMetrics, Row, SiteTimeline, Summary, summarise_overall,
};
pub use system_limits::BeyondLimits;
pub use theory::{Formula, TheoryRow, beside_theory};
pub use uncertainty::Sensitivity;
use uncertainty::sensitivities;
pub use validation::{Validated, overall as overall_validation, predict};
