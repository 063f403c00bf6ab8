//! Converts per-trial counts into summary rows, accounting for sampling weights.

use edgelag_model::case::{Case, MetricKey, MetricName, OpLabel, Stat, TimeCoverage, Unit};
use edgelag_stats::{IntervalEstimate, TrialEstimate, estimate_ratio};

use super::row::SummaryRow;
use crate::faults::exposure::FaultExposure;
use crate::scope::Scope;
use crate::trials::{CaseTrials, EffectiveSample};

/// Trials record nanoseconds, but summary rows report seconds.
pub(super) const NANOS_PER_SECOND: f64 = 1e9;

/// A builder that collects one scope's rows in insertion order.
///
/// Slice arguments have one element per trial. The `add_*` methods skip the row if there is no
/// data, such as a fraction with a zero denominator.
pub(super) struct ScopeTable<'a> {
    case: &'a Case,
    scope: Scope,
    sample: EffectiveSample,
    measured_seconds: Vec<f64>,
    fault_exposure: FaultExposure,
    rows: Vec<SummaryRow>,
}

impl<'a> ScopeTable<'a> {
    pub(super) fn new(
        trials: &CaseTrials<'a>,
        scope: Scope,
        sample: EffectiveSample,
    ) -> ScopeTable<'a> {
        let namespace = scope
            .namespace()
            .and_then(|name| trials.case.find_namespace(name));
        ScopeTable {
            case: trials.case,
            fault_exposure: FaultExposure::new(trials, namespace),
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

    pub(super) fn fault_exposure(&self) -> FaultExposure {
        self.fault_exposure
    }

    /// Returns the typical sampling weight for `op`, or 1 if sampling is off.
    pub(super) fn op_weight(&self, op: OpLabel) -> f64 {
        self.sample.for_op(op).weight()
    }

    /// Returns the typical sampling weight for one observation of `metric`, or 1 if sampling is
    /// off.
    pub(super) fn metric_weight(&self, op: OpLabel, metric: MetricName) -> f64 {
        self.sample.for_metric(op, metric).weight()
    }

    /// Returns the statistics that `metric` reports in this scope.
    pub(super) fn stats_for(&self, metric: MetricName) -> &'static [Stat] {
        metric.definition().stats_at(self.scope.location())
    }

    /// Adds a row, unless `estimate` is `None` or this scope doesn't report `key`. The estimate
    /// must already be in the metric's unit.
    pub(super) fn add(&mut self, key: MetricKey, estimate: Option<TrialEstimate>) {
        // Some counters aren't tracked per phase and would show up as false zeros.
        let is_in_scope = self.scope.phase().is_none() || key.coverage() == TimeCoverage::Phase;
        if let Some(mut estimate) = estimate
            && is_in_scope
            && self.stats_for(key.name).contains(&key.stat)
        {
            // A maximum has its own bound, which already includes the faults.
            if key.unit() == Unit::Seconds && !key.is_maximum() {
                estimate =
                    with_unseen_faults(estimate, key.stat, self.fault_exposure.for_metric(key));
            }
            self.rows.push(SummaryRow::new(
                &self.case.label,
                self.scope.clone(),
                key,
                estimate,
            ));
        }
    }

    /// Adds a directly observed value, such as a maximum, with no per-trial variation.
    pub(super) fn add_observed(&mut self, key: MetricKey, estimate: IntervalEstimate) {
        self.add(key, Some(TrialEstimate::without_variation(estimate)));
    }

    /// Adds a fraction estimated from per-trial `(hits, total)` pairs.
    pub(super) fn add_fraction<N: Copy + Into<u128>>(&mut self, key: MetricKey, counts: &[(N, N)]) {
        let sample = self.sample.for_metric(key.op, key.name);
        self.add(key, sample.estimate_fraction(key.name, counts));
    }

    /// Adds a mean estimated from per-trial `(sum, count)` pairs.
    pub(super) fn add_mean(&mut self, key: MetricKey, sums: &[(f64, u64)]) {
        self.add(key, estimate_ratio(sums));
    }

    /// Adds the mean events per operation from per-trial `(events, operations)` pairs. Unlike
    /// [`ScopeTable::add_mean`], this yields an upper confidence bound even if no event occurred.
    pub(super) fn add_per_operation<N: Copy + Into<u128>>(
        &mut self,
        key: MetricKey,
        counts: &[(N, u64)],
    ) {
        let sample = self.sample.for_metric(key.op, key.name);
        self.add(key, sample.estimate_mean(key.name, counts));
    }

    /// Adds a per-second rate from per-trial event counts. The estimate's `n` is the total count.
    pub(super) fn add_per_second<N: Copy + Into<u128>>(&mut self, key: MetricKey, counts: &[N]) {
        self.add_sized_per_second(key, counts, 1.0);
    }

    /// Like [`ScopeTable::add_per_second`], for totals to which each event adds about `size`.
    pub(super) fn add_sized_per_second<N: Copy + Into<u128>>(
        &mut self,
        key: MetricKey,
        counts: &[N],
        size: f64,
    ) {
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

        // Fetches and other events aren't thinned by sampling, so they have a write's weight.
        let is_throughput = key.name == MetricName::Throughput;
        if total == 0 || (is_throughput && self.case.plan.sample.is_some()) {
            let weight = self.op_weight(if is_throughput {
                key.op
            } else {
                OpLabel::WRITE
            });
            let simulated_seconds = self.measured_seconds.iter().sum::<f64>() / weight;
            rate = rate.with_observations(simulated_seconds, size);
        }
        self.add(key, Some(rate));
    }
}

/// Widens the interval of a duration if the trials had an `exposure` below 1 to the random faults.
fn with_unseen_faults(duration: TrialEstimate, stat: Stat, exposure: f64) -> TrialEstimate {
    let IntervalEstimate {
        value, interval, ..
    } = duration.estimate;

    match interval {
        // A fault that was never seen could make anything take any time.
        _ if exposure == 0.0 => duration.covering(f64::INFINITY),
        // The few trials with a fault set the margin, which should grow with what they add to the mean.
        Some((_, high)) if exposure < 1.0 && stat == Stat::Mean => {
            duration.covering(value + (high - value) / exposure)
        }
        _ => duration,
    }
}
