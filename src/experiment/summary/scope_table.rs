//! Turns the counts of trials into the rows of one scope.

use edgelag_model::case::{Case, Coverage, MetricKey, MetricName, OpLabel, Stat};
use edgelag_stats::{Estimate, SampledEstimate, sampled_ratio};

use super::row::Row;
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
    seconds: Vec<f64>,
    rows: Vec<Row>,
}

impl<'a> ScopeTable<'a> {
    pub(super) fn new(
        trials: &CaseTrials<'a>,
        scope: Scope,
        sample: EffectiveSample,
    ) -> ScopeTable<'a> {
        ScopeTable {
            case: trials.case,
            seconds: trials.measured_seconds(),
            scope,
            sample,
            rows: Vec::new(),
        }
    }

    pub(super) fn into_rows(self) -> Vec<Row> {
        self.rows
    }

    pub(super) fn case(&self) -> &'a Case {
        self.case
    }

    /// The weight of a typical operation of this kind; 1 without a sample.
    pub(super) fn weight_of(&self, op: OpLabel) -> f64 {
        self.sample.of_op(op).weight()
    }

    /// The weight of a typical value of a metric; 1 without a sample.
    pub(super) fn weight_of_values(&self, op: OpLabel, metric: MetricName) -> f64 {
        self.sample.of_metric(op, metric).weight()
    }

    /// The statistics that the table of metrics declares for a metric in this scope.
    pub(super) fn stats_of(&self, metric: MetricName) -> &'static [Stat] {
        metric.definition().stats_at(self.scope.location())
    }

    /// Adds an estimate in the unit of its metric.
    pub(super) fn add(&mut self, measure: MetricKey, sampled: Option<SampledEstimate>) {
        // Some counts exist only for whole trials, and read as zero in a phase.
        let is_in_scope = self.scope.phase().is_none() || measure.coverage() == Coverage::Phase;
        if let Some(sampled) = sampled
            && is_in_scope
            && self.stats_of(measure.name).contains(&measure.stat)
        {
            self.rows.push(Row::new(
                &self.case.label,
                self.scope.clone(),
                measure,
                sampled,
            ));
        }
    }

    /// Adds an observed value that has no confidence interval, such as a maximum.
    pub(super) fn add_observed(&mut self, measure: MetricKey, estimate: Estimate) {
        self.add(measure, Some(SampledEstimate::without_variation(estimate)));
    }

    /// Adds a share, from the hits and the total.
    pub(super) fn add_share<N: Copy + Into<u128>>(
        &mut self,
        measure: MetricKey,
        counts: &[(N, N)],
    ) {
        let sample = self.sample.of_metric(measure.op, measure.name);
        self.add(measure, sample.sampled_share(measure.name, counts));
    }

    /// Adds a mean, from the sum and the number of the values.
    pub(super) fn add_mean(&mut self, measure: MetricKey, sums: &[(f64, u64)]) {
        self.add(measure, sampled_ratio(sums));
    }

    /// Adds the mean number of events per operation, from the numbers of both. Unlike
    /// [`ScopeTable::add_mean`], it gives an upper bound for events that never occurred.
    pub(super) fn add_per_operation<N: Copy + Into<u128>>(
        &mut self,
        measure: MetricKey,
        counts: &[(N, u64)],
    ) {
        let sample = self.sample.of_metric(measure.op, measure.name);
        self.add(measure, sample.sampled_mean(measure.name, counts));
    }

    /// Adds a rate per second. Its `n` is the sum of the counts.
    pub(super) fn add_per_second<N: Copy + Into<u128>>(
        &mut self,
        measure: MetricKey,
        counts: &[N],
    ) {
        let ratios: Vec<(f64, u64)> = counts
            .iter()
            .zip(&self.seconds)
            .map(|(&count, seconds)| {
                (
                    count.into() as f64 * NANOS_PER_SECOND,
                    (seconds * NANOS_PER_SECOND).round() as u64,
                )
            })
            .collect();
        let Some(mut rate) = sampled_ratio(&ratios) else {
            return;
        };
        let total: u128 = counts.iter().map(|&count| count.into()).sum();
        rate.estimate.n = u64::try_from(total).unwrap_or(u64::MAX);

        // Other events, such as fetches, are not thinned, so they are lighter than operations.
        if self.case.sample.is_some() && measure.name == MetricName::Throughput {
            rate = rate
                .with_event_weight(self.weight_of(measure.op) / self.seconds.iter().sum::<f64>());
        }
        self.add(measure, Some(rate));
    }
}
