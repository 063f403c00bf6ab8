//! Reduces raw trial counters to the per-case estimates that reports and thresholds use.
//!
//! Start with `case_rows.rs`, which defines the row order. It calls one module per topic (caches,
//! failures, and so on) to append rows to a `ScopeTable`.

mod assumed_capacity;
mod caches;
mod case_rows;
mod case_summary;
mod conflicts;
mod cost;
mod daily_limits;
mod durations;
mod early_recovery;
mod failures;
mod flows;
mod incidents;
mod overload;
mod plateaus;
mod routing;
mod row;
mod sampled_queues;
mod scope_table;
mod servers;
mod sessions;
mod shortfall;
mod staleness;
mod storms;
mod time_stale;
mod unseen_tails;
mod utilization;

use rustc_hash::FxHashMap;

use edgelag_model::case::{MetricKey, MetricName};

use crate::scope::Scope;
use crate::trials::CaseTrials;

pub use case_summary::{CaseSummary, TrialRows};
pub use failures::FailureMetrics;
pub use overload::Overload;
pub(crate) use plateaus::{SkippedTime, Support};
pub use row::{RowKey, SummaryRow};
pub use servers::ServerTimeline;
pub(crate) use shortfall::{Shortfall, depends_on_unsettled_keys};
pub use storms::{Storm, StormCause};

/// A run's estimates, grouped by case.
#[derive(Clone, Debug, Default)]
pub struct Summary {
    cases: Vec<CaseSummary>,
    position_by_label: FxHashMap<String, usize>,
}

/// Computes the full set of estimates for every case.
pub fn summarize(cases: &[CaseTrials]) -> Summary {
    let failure_metrics = FailureMetrics::new(cases);

    let mut summary = Summary::default();
    for trials in cases {
        summary.push(CaseSummary::new(trials, &failure_metrics));
    }
    summary
}

/// Computes only the estimates aggregated across locations, skipping cases with no trials. This is
/// cheap enough to call repeatedly during a run.
pub fn summarize_overall(cases: &[CaseTrials]) -> Summary {
    let failure_metrics = FailureMetrics::new(cases);

    let mut summary = Summary::default();
    for trials in cases {
        if !trials.trials.is_empty() {
            summary.push(CaseSummary::without_locations(trials, &failure_metrics));
        }
    }
    summary
}

impl Summary {
    /// Returns the case summaries in scenario order.
    pub fn cases(&self) -> &[CaseSummary] {
        &self.cases
    }

    /// Looks up a case by label in constant time.
    pub fn case(&self, label: &str) -> Option<&CaseSummary> {
        let &position = self.position_by_label.get(label)?;
        Some(&self.cases[position])
    }

    /// Looks up a row by case label, scope, and metric in constant time.
    pub fn get(&self, label: &str, scope: &Scope, key: MetricKey) -> Option<&SummaryRow> {
        self.case(label)?.get(scope, key)
    }

    /// Iterates over the rows of `summary.csv` in file order, including per-phase rows.
    pub fn reported_rows(&self) -> impl Iterator<Item = &SummaryRow> {
        self.cases.iter().flat_map(CaseSummary::reported_rows)
    }

    /// Iterates over every case's whole-run rows. To find a specific row, use `get`.
    pub fn rows(&self) -> impl Iterator<Item = &SummaryRow> {
        self.cases.iter().flat_map(CaseSummary::rows)
    }

    /// Chains [`CaseSummary::metric_rows`] across all cases.
    pub fn metric_rows(&self, metric: MetricName) -> impl Iterator<Item = &SummaryRow> {
        self.cases
            .iter()
            .flat_map(move |case| case.metric_rows(metric))
    }

    /// Attaches per-trial rows to the matching case, if there is one. Pass the same
    /// `failure_metrics` that the summary was built with.
    pub fn add_trials(&mut self, trials: &CaseTrials, failure_metrics: &FailureMetrics) {
        if let Some(&position) = self.position_by_label.get(&trials.case.label) {
            self.cases[position].add_trials(trials, failure_metrics);
        }
    }

    pub(crate) fn push(&mut self, case: CaseSummary) {
        self.position_by_label
            .insert(case.label.clone(), self.cases.len());
        self.cases.push(case);
    }

    pub(crate) fn append(&mut self, other: Summary) {
        for case in other.cases {
            self.push(case);
        }
    }
}
