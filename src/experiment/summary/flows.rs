//! Metrics for flows (scripted user journeys): failure rate by cause, duration, and step retries.

use edgelag_model::case::{Flow, FlowFailure, MetricKey, MetricName, OpLabel, Stat};
use edgelag_sim::counters::{FlowCounters, FlowOutcomes, WeightSums};
use edgelag_stats::IntervalEstimate;

use super::durations;
use super::row::SummaryRow;
use super::scope_table::ScopeTable;
use crate::incidents::phases::PhaseTrials;
use crate::scope::Scope;
use crate::trials::{EffectiveSample, changes_per_trial, per_trial};

/// Builds each flow's rows, aggregated across locations.
pub(super) fn overall_rows(period: &PhaseTrials) -> Vec<SummaryRow> {
    let flows = FlowTrials::all(period);
    flows.flat_map(|flow| flow.overall_rows()).collect()
}

/// Builds each flow's failure rows, broken down by starting location.
pub(super) fn location_rows(period: &PhaseTrials) -> Vec<SummaryRow> {
    let flows = FlowTrials::all(period);
    flows.flat_map(|flow| flow.location_rows()).collect()
}

/// One flow's trial data, for either a single phase or the whole run.
struct FlowTrials<'a> {
    period: &'a PhaseTrials<'a>,
    flow: &'a Flow,
    counters: Vec<&'a FlowCounters>,
    /// Per-trial change counts for the keys whose values the flow compares. See
    /// [`changes_per_trial`].
    changes: Option<Vec<u64>>,
    /// The ways this flow can fail. Impossible causes get no row, because their 0% rate would be
    /// uninformative.
    causes: Vec<FlowFailure>,
    sample: EffectiveSample,
}

impl<'a> FlowTrials<'a> {
    fn all(period: &'a PhaseTrials<'a>) -> impl Iterator<Item = FlowTrials<'a>> {
        let flows = period.full_trials.case.indexed_flows();
        flows.map(move |(index, flow)| {
            let counters = per_trial(&period.trials().trials, |trial| &trial.flows[index].total);
            let weight = WeightSums::typical(counters.iter().map(|trial| trial.weights));

            let mut trials = FlowTrials::new(period, flow, counters);
            if period.full_trials.case.oversamples(index) {
                trials.sample = trials.sample.oversampled(flow, weight);
            }
            trials
        })
    }

    fn new(
        period: &'a PhaseTrials<'a>,
        flow: &'a Flow,
        counters: Vec<&'a FlowCounters>,
    ) -> FlowTrials<'a> {
        let trials = period.full_trials;
        let outcomes = per_trial(&counters, |trial| trial.outcomes());
        let mut causes = FlowFailure::ALL.to_vec();
        causes.retain(|&cause| {
            let has_occurred = outcomes
                .iter()
                .any(|trial| trial.failed[cause as usize] > 0);
            has_occurred || trials.case.can_fail(flow, cause)
        });

        let changes = changes_per_trial(trials, flow);
        let total_changes = changes.as_ref().map(|counts| counts.iter().sum());
        FlowTrials {
            period,
            flow,
            counters,
            changes,
            causes,
            sample: period.scale_sample(EffectiveSample::for_flow(trials, flow, total_changes)),
        }
    }

    fn scope(&self) -> Scope {
        self.period.scope(Scope::for_flow(&self.flow.name))
    }

    fn overall_rows(&self) -> Vec<SummaryRow> {
        let mut table = ScopeTable::new(self.period.trials(), self.scope(), self.sample);

        let outcomes = per_trial(&self.counters, |trial| trial.outcomes());
        self.add_failure_rates(&mut table, &outcomes);

        let times = per_trial(&self.counters, |trial| &trial.time);
        durations::add_distribution(&mut table, OpLabel::All, MetricName::FlowTime, &times);

        if self.flow.has_retries() {
            add_retries(&mut table, &self.counters);
        }
        if self.flow.has_fallback() {
            let counts = per_trial(&self.counters, |trial| {
                (trial.fallbacks, trial.outcomes().count())
            });
            table.add_fraction(
                MetricKey::for_all_ops(MetricName::FlowFallbacks, Stat::Rate),
                &counts,
            );
        }
        if let Some(changes) = &self.changes {
            table.add_per_second(MetricKey::FLOW_CHANGES, changes);
        }
        table.into_rows()
    }

    fn location_rows(&self) -> Vec<SummaryRow> {
        let case = self.period.full_trials.case;

        let mut rows = Vec::new();
        for (position, location) in case.locations.iter().enumerate() {
            let mut table = ScopeTable::new(
                self.period.trials(),
                self.scope().at(&location.name),
                self.sample,
            );
            let outcomes = per_trial(&self.counters, |trial| trial.locations[position]);
            self.add_failure_rates(&mut table, &outcomes);
            rows.extend(table.into_rows());
        }
        rows
    }

    /// Adds the total and per-cause failure rates, unless the flow can't fail.
    fn add_failure_rates(&self, table: &mut ScopeTable, trials: &[FlowOutcomes]) {
        if self.causes.is_empty() {
            return;
        }

        let failed = per_trial(trials, |trial| (trial.total_failed(), trial.count()));
        table.add_fraction(MetricKey::FLOW_FAILURES, &failed);

        for &cause in &self.causes {
            let failed = per_trial(trials, |trial| {
                (trial.failed[cause as usize], trial.count())
            });
            table.add_fraction(MetricKey::flow_failures_by(cause), &failed);
        }
    }
}

/// Adds the mean and maximum number of step retries per successful flow.
fn add_retries(table: &mut ScopeTable, counters: &[&FlowCounters]) {
    let counts: Vec<(u64, u64)> = per_trial(counters, |trial| {
        let histogram = trial.retries.iter().zip(0u64..);
        let retries = histogram.map(|(flows, retries)| flows * retries).sum();
        (retries, trial.retries.iter().sum())
    });
    table.add_per_operation(MetricKey::FLOW_RETRIES, &counts);

    let trial_maxima = counters
        .iter()
        .filter_map(|trial| trial.retries.len().checked_sub(1));
    if let Some(max_retries) = trial_maxima.max() {
        let flows = counts.iter().map(|&(_, flows)| flows).sum();
        table.add_observed(
            MetricKey::FLOW_RETRIES.with_stat(Stat::Max),
            IntervalEstimate::without_interval(max_retries as f64, counters.len(), flows),
        );
    }
}
