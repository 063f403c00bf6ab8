//! The estimates of a run, indexed by case.
//!
//! `case_rows.rs` lists the rows of a case in their order. It takes them from one file for each
//! subject, which adds them to a `ScopeTable`.

mod assumed_capacity;
mod caches;
mod case_rows;
mod case_summary;
mod conflicts;
mod cost;
mod durations;
mod failures;
mod flows;
mod incidents;
mod overload;
mod routing;
mod row;
mod sampled_queues;
mod scope_table;
mod servers;
mod sessions;
mod staleness;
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
pub use row::{RowKey, SummaryRow};
pub use servers::ServerTimeline;

/// The estimates of all cases that have trials.
#[derive(Clone, Debug, Default)]
pub struct Summary {
    cases: Vec<CaseSummary>,
    position_by_label: FxHashMap<String, usize>,
}

/// The estimates of all outcomes.
pub fn summarize(cases: &[CaseTrials]) -> Summary {
    let failure_metrics = FailureMetrics::new(cases);

    let mut summary = Summary::default();
    for trials in cases {
        summary.push(CaseSummary::new(trials, &failure_metrics));
    }
    summary
}

/// Only the estimates over all locations, which is fast enough to repeat while a run is in
/// progress. Outcomes without trials are skipped.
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
    /// The cases, in the order of the scenario.
    pub fn cases(&self) -> &[CaseSummary] {
        &self.cases
    }

    /// The case with this label, in constant time.
    pub fn case(&self, label: &str) -> Option<&CaseSummary> {
        let &position = self.position_by_label.get(label)?;
        Some(&self.cases[position])
    }

    /// One estimate of the case with this label, in constant time.
    pub fn get(&self, label: &str, scope: &Scope, key: MetricKey) -> Option<&SummaryRow> {
        self.case(label)?.get(scope, key)
    }

    /// All estimates including those of phases, in the order of `summary.csv`.
    pub fn reported_rows(&self) -> impl Iterator<Item = &SummaryRow> {
        self.cases.iter().flat_map(CaseSummary::reported_rows)
    }

    /// All estimates of the whole run. Use it to list them, not to search.
    pub fn rows(&self) -> impl Iterator<Item = &SummaryRow> {
        self.cases.iter().flat_map(CaseSummary::rows)
    }

    /// [`CaseSummary::metric_rows`] of each case.
    pub fn metric_rows(&self, metric: MetricName) -> impl Iterator<Item = &SummaryRow> {
        self.cases
            .iter()
            .flat_map(move |case| case.metric_rows(metric))
    }

    /// Adds the values of each trial alone to the case of `outcome`, if the summary has that case.
    /// `failure_metrics` must be those of the estimates.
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
