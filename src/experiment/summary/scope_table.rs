//! Turns the counts of trials into the rows of one scope.

use edgelag_model::case::{Case, MetricKey, MetricName, OpLabel, Stat, TimeCoverage};
use edgelag_stats::{IntervalEstimate, TrialEstimate, estimate_ratio};

use super::row::SummaryRow;
use crate::scope::Scope;
use crate::trials::{CaseTrials, EffectiveSample};

/// Trials count time in nanoseconds; rows have seconds.
pub(super) const NANOS_PER_SECOND: f64 = 1e9;

/// The rows of one scope, in the order in which they are added.
///
/// The methods take one element for each trial. They add no row if there is nothing to estimate
/// from, such as for a share of no operations.
pub(super) struct ScopeTable<'a> {
    case: &'a Case,
    scope: Scope,
    sample: EffectiveSample,
    /// The measured time of each trial.
    measured_seconds: Vec<f64>,
    rows: Vec<SummaryRow>,
}

impl<'a> ScopeTable<'a> {
    pub(super) fn new(
        trials: &CaseTrials<'a>,
        scope: Scope,
        sample: EffectiveSample,
    ) -> ScopeTable<'a> {
        ScopeTable {
            case: trials.case,
            measured_seconds: trials.measured_seconds(),
            scope,
            sample,
            rows: Vec::new(),
        }
    }

    pub(super) fn into_rows(self) -> Vec<SummaryRow> {
        self.rows
    }

    pub(super) fn case(&self) -> &'a Case {
        self.case
    }

    /// The weight of a typical operation of this kind; 1 without a sample.
    pub(super) fn op_weight(&self, op: OpLabel) -> f64 {
        self.sample.for_op(op).weight()
    }

    /// The weight of a typical value of a metric; 1 without a sample.
    pub(super) fn metric_weight(&self, op: OpLabel, metric: MetricName) -> f64 {
        self.sample.for_metric(op, metric).weight()
    }

    /// The statistics that the table of metrics declares for a metric in this scope.
    pub(super) fn stats_for(&self, metric: MetricName) -> &'static [Stat] {
        metric.definition().stats_at(self.scope.location())
    }

    /// Adds an estimate in the unit of its metric.
    pub(super) fn add(&mut self, key: MetricKey, estimate: Option<TrialEstimate>) {
        // Some counts exist only for whole trials, and read as zero in a phase.
        let is_in_scope = self.scope.phase().is_none() || key.coverage() == TimeCoverage::Phase;
        if let Some(estimate) = estimate
            && is_in_scope
            && self.stats_for(key.name).contains(&key.stat)
        {
            self.rows.push(SummaryRow::new(
                &self.case.label,
                self.scope.clone(),
                key,
                estimate,
            ));
        }
    }

    /// Adds an observed value that has no confidence interval, such as a maximum.
    pub(super) fn add_observed(&mut self, key: MetricKey, estimate: IntervalEstimate) {
        self.add(key, Some(TrialEstimate::without_variation(estimate)));
    }

    /// Adds a share, from the hits and the total.
    pub(super) fn add_fraction<N: Copy + Into<u128>>(&mut self, key: MetricKey, counts: &[(N, N)]) {
        let sample = self.sample.for_metric(key.op, key.name);
        self.add(key, sample.estimate_fraction(key.name, counts));
    }

    /// Adds a mean, from the sum and the number of the values.
    pub(super) fn add_mean(&mut self, key: MetricKey, sums: &[(f64, u64)]) {
        self.add(key, estimate_ratio(sums));
    }

    /// Adds the mean number of events per operation, from the numbers of both. Unlike
    /// [`ScopeTable::add_mean`], it gives an upper bound for events that never occurred.
    pub(super) fn add_per_operation<N: Copy + Into<u128>>(
        &mut self,
        key: MetricKey,
        counts: &[(N, u64)],
    ) {
        let sample = self.sample.for_metric(key.op, key.name);
        self.add(key, sample.estimate_mean(key.name, counts));
    }

    /// Adds a rate per second. Its `n` is the sum of the counts.
    pub(super) fn add_per_second<N: Copy + Into<u128>>(&mut self, key: MetricKey, counts: &[N]) {
        let ratios: Vec<(f64, u64)> = counts
            .iter()
            .zip(&self.measured_seconds)
            .map(|(&count, seconds)| {
                (
                    count.into() as f64 * NANOS_PER_SECOND,
                    (seconds * NANOS_PER_SECOND).round() as u64,
                )
            })
            .collect();
        let Some(mut rate) = estimate_ratio(&ratios) else {
            return;
        };
        let total: u128 = counts.iter().map(|&count| count.into()).sum();
        rate.estimate.n = u64::try_from(total).unwrap_or(u64::MAX);

        // Other events, such as fetches, are not thinned, so they are lighter than operations.
        if self.case.sample.is_some() && key.name == MetricName::Throughput {
            rate = rate.with_event_weight(
                self.op_weight(key.op) / self.measured_seconds.iter().sum::<f64>(),
            );
        }
        self.add(key, Some(rate));
    }
}
