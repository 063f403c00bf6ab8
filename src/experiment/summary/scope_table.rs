//! Turns the counts of trials into the rows of one scope.

use edgelag_model::case::{Case, MetricKey, MetricName, OpLabel, Stat};
use edgelag_stats::{Estimate, SampledEstimate, sampled_ratio};

use super::row::Row;
use crate::scope::Scope;
use crate::trials::{EffectiveSample, per_trial};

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
    rows: Vec<Row>,
}

impl<'a> ScopeTable<'a> {
    pub(super) fn new(case: &'a Case, scope: Scope, sample: EffectiveSample) -> ScopeTable<'a> {
        ScopeTable {
            case,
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

    /// The simulated time of one trial after the warm-up.
    pub(super) fn measured_seconds(&self) -> f64 {
        self.case.duration.since(self.case.warmup).as_secs_f64()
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
        let definition = metric.definition();
        match self.scope.phase() {
            Some(_) => definition.in_phases,
            None => definition.stats_at(self.scope.location()),
        }
    }

    /// Adds an estimate in the unit of its metric.
    pub(super) fn add(&mut self, measure: MetricKey, sampled: Option<SampledEstimate>) {
        if let Some(sampled) = sampled {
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

    /// Adds a rate, from the counts of the whole measured time.
    pub(super) fn add_per_second<N: Copy + Into<u128>>(
        &mut self,
        measure: MetricKey,
        counts: &[N],
    ) {
        let seconds = self.measured_seconds();
        let rate = per_second(counts, seconds);
        self.add_rate(measure, rate, seconds * counts.len() as f64);
    }

    /// Adds a rate of events that all trials together have counted for this many seconds.
    pub(super) fn add_rate(
        &mut self,
        measure: MetricKey,
        rate: Option<SampledEstimate>,
        seconds: f64,
    ) {
        // Other events, such as fetches, are not thinned, so they are lighter than operations.
        let is_weighted = self.case.sample.is_some() && measure.name == MetricName::Throughput;
        let weight = self.weight_of(measure.op) / seconds;
        let weighted = |rate: SampledEstimate| {
            if is_weighted {
                rate.with_event_weight(weight)
            } else {
                rate
            }
        };
        self.add(measure, rate.map(weighted));
    }
}

/// Converts counts of `seconds` to a rate per second. Its `n` is the sum of the counts.
pub(super) fn per_second<N: Copy + Into<u128>>(
    counts: &[N],
    seconds: f64,
) -> Option<SampledEstimate> {
    let rates = per_trial(counts, |&count| (count.into() as f64 / seconds, 1));
    let mut sampled = sampled_ratio(&rates)?;

    let total: u128 = counts.iter().map(|&count| count.into()).sum();
    sampled.estimate.n = u64::try_from(total).unwrap_or(u64::MAX);
    Some(sampled)
}
