//! Decides whether a simulation's predictions match real measurements.
//!
//! Both sides are noisy, so each comparison allows for a tolerance and for sampling error. For
//! example, a predicted latency of 100 ms has a 5 ms tolerance, and a measured 120 ms fails only if
//! noise can't explain the other 15 ms.

use serde::Serialize;

use edgelag_base::NamespaceIx;
use edgelag_base::dist::PercentileKey;
use edgelag_base::math::hypot;
use edgelag_experiment::{CaseSummary, CaseTrials, FailureMetrics, per_trial};
use edgelag_model::case::{MetricDefinition, MetricName, OpLabel, Unit};
use edgelag_model::workload::OpKind;
use edgelag_stats::{IntervalEstimate, weighted_quantiles};

use crate::observation::Observation;

edgelag_base::named! {
    /// The result of checking measurements against a simulation, or a history against a guarantee.
    /// Variants are ordered by severity, so `max` picks the worst.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, serde::Serialize)]
    #[serde(rename_all = "lowercase")]
    pub enum ValidationStatus {
        /// The data matches the prediction or guarantee.
        Pass = "pass",
        /// The data is insufficient to decide.
        Inconclusive = "inconclusive",
        /// The data contradicts the prediction or guarantee.
        Fail = "fail",
    }
}

impl ValidationStatus {
    /// Returns the symbol shown in tables.
    pub(crate) fn symbol(self) -> &'static str {
        match self {
            ValidationStatus::Pass => "✓",
            ValidationStatus::Fail => "✗",
            ValidationStatus::Inconclusive => "?",
        }
    }
}

/// The allowed error relative to the prediction. Fractions use `FRACTION_TOLERANCE` instead.
const RELATIVE_TOLERANCE: f64 = 0.05;
const FRACTION_TOLERANCE: f64 = 0.005;
const LATENCY_TOLERANCE_SECONDS: f64 = 0.001;
/// Looser than the latency tolerance, because a measured time to visibility is only as precise as
/// the interval between reads.
const VISIBILITY_TOLERANCE_SECONDS: f64 = 0.05;

/// The result of comparing one measured value with its prediction.
#[derive(Clone, Debug, Serialize)]
pub struct ValidatedMetric {
    /// The value observed in the real system.
    pub measured: Observation,
    /// The simulation's estimate.
    pub(crate) predicted: IntervalEstimate,
    /// The unit for both values, as shown by `edgelag list metrics`.
    pub unit: Unit,
    /// Whether the values agree. Inconclusive if there are too few samples.
    pub verdict: ValidationStatus,
}

impl ValidatedMetric {
    /// Compares a measurement with its prediction, using rules based on `tools/validation`.
    ///
    /// The tolerance is 5% of the prediction, with a floor of 1 ms for latency and 50 ms for time
    /// to visibility. For fractions, it is 0.5 percentage points.
    ///
    /// The comparison fails if the difference's approximate 99.9% confidence interval lies entirely
    /// outside the tolerance. The high confidence level corrects for multiple comparisons, since
    /// users check dozens of values at once. Sufficiently precise estimates pass if they are within
    /// tolerance or their 95% intervals overlap.
    pub fn new(measured: Observation, predicted: IntervalEstimate) -> ValidatedMetric {
        let tolerance = tolerance(&measured, &predicted);
        ValidatedMetric {
            unit: measured.unit(),
            verdict: compare_estimates(&measured.estimate, &predicted, tolerance),
            measured,
            predicted,
        }
    }
}

/// Returns the largest acceptable difference, in the metric's unit.
fn tolerance(measured: &Observation, predicted: &IntervalEstimate) -> f64 {
    let relative = RELATIVE_TOLERANCE * predicted.value;
    match measured.unit() {
        Unit::Fraction => FRACTION_TOLERANCE,
        Unit::Seconds if measured.metric == MetricName::Latency.name() => {
            relative.max(LATENCY_TOLERANCE_SECONDS)
        }
        Unit::Seconds => relative.max(VISIBILITY_TOLERANCE_SECONDS),
        _ => relative,
    }
}

/// Tests whether two estimates agree to within `tolerance`, allowing for sampling error.
fn compare_estimates(
    measured: &IntervalEstimate,
    predicted: &IntervalEstimate,
    tolerance: f64,
) -> ValidationStatus {
    /// Scales a 95% confidence interval to 99.9%, assuming ten trials.
    const INTERVAL_SCALE: f64 = 2.1;
    /// A comparison is too noisy to pass if its margin of error exceeds both the predicted value
    /// and this multiple of the tolerance.
    const MAX_MARGIN_IN_TOLERANCES: f64 = 5.0;

    let measured_margin = margin_toward(measured, predicted.value);
    let predicted_margin = margin_toward(predicted, measured.value);

    // The measurement's margin of error can be too small when it's derived from percentiles, which
    // miss the extreme tail. For a second estimate, assume the simulation is right (the null
    // hypothesis) and scale its margin to the measured sample size. Use the larger of the two.
    let expected_margin = if measured.n > 0 {
        predicted_margin * (predicted.n as f64 / measured.n as f64).sqrt()
    } else {
        0.0
    };
    let joint_margin =
        INTERVAL_SCALE * hypot(measured_margin.max(expected_margin), predicted_margin);

    let difference = (measured.value - predicted.value).abs();
    if difference > tolerance + joint_margin {
        return ValidationStatus::Fail;
    }

    let max_margin = (MAX_MARGIN_IN_TOLERANCES * tolerance).max(predicted.value);
    let is_precise = joint_margin <= max_margin && is_bounded(measured) && is_bounded(predicted);
    if is_precise && difference <= tolerance.max(measured_margin + predicted_margin) {
        ValidationStatus::Pass
    } else {
        ValidationStatus::Inconclusive
    }
}

/// Returns the margin of error on the side facing `other`, or 0 if `estimate` has no interval.
fn margin_toward(estimate: &IntervalEstimate, other: f64) -> f64 {
    let Some((low, high)) = estimate.interval else {
        return 0.0;
    };
    if other < estimate.value {
        estimate.value - low
    } else {
        high - estimate.value
    }
}

fn is_bounded(estimate: &IntervalEstimate) -> bool {
    estimate.interval.is_none_or(|(_, high)| high.is_finite())
}

/// Returns a function that maps each measurement to its prediction, or to `None` if the simulation
/// doesn't produce that value.
pub(crate) fn predictor(trials: &CaseTrials) -> impl Fn(&Observation) -> Option<IntervalEstimate> {
    let summary = CaseSummary::new(trials, &FailureMetrics::new(std::slice::from_ref(trials)));

    let weights = trials.case.typical_weights(NamespaceIx(0));

    move |measured| {
        let mut estimate = match PercentileKey::parse(&measured.stat) {
            Some(PercentileKey::At(q)) if measured.metric == MetricName::Latency.name() => {
                latency_percentile(trials, measured, q)
            }
            _ => summary_estimate(trials, &summary, measured)
                .or_else(|| structural_zero(trials, &summary, measured)),
        }?;

        // Undo the sampling weights: the interval width depends on how many operations were
        // actually simulated.
        let op = op_kind(measured).map_or(OpLabel::All, OpLabel::Op);
        estimate.n = (estimate.n as f64 / weights.weight_for(op)).ceil() as u64;
        Some(estimate)
    }
}

fn op_kind(measured: &Observation) -> Option<OpKind> {
    OpKind::ALL
        .into_iter()
        .find(|op| op.name() == measured.operation)
}

fn summary_estimate(
    trials: &CaseTrials,
    summary: &CaseSummary,
    measured: &Observation,
) -> Option<IntervalEstimate> {
    let metric = MetricDefinition::from_name(measured.metric)?.id;
    // An access log only reports the status of the client-facing cache tier.
    let operation = match metric {
        MetricName::HitRatio => trials.case.namespaces[0].first_tier().name(),
        _ => measured.operation,
    };
    let names = [operation, measured.metric, &measured.stat];

    let row = summary.metric_rows(metric).find(|row| {
        row.location().unwrap_or_default() == measured.location && row.metric_key().names() == names
    })?;

    // Single-trial means and maximums have no interval and are too noisy to compare.
    if metric == MetricName::Latency && row.estimate.interval.is_none() {
        return None;
    }
    Some(row.estimate)
}

/// Returns 0 for a metric that is zero by construction: the hit ratio without caches, or the error
/// rate when nothing can fail. The summary omits these metrics, but a measurement can still
/// contradict them.
fn structural_zero(
    trials: &CaseTrials,
    summary: &CaseSummary,
    measured: &Observation,
) -> Option<IntervalEstimate> {
    let metric = MetricDefinition::from_name(measured.metric)?.id;
    let value = match metric {
        MetricName::HitRatio if !trials.case.namespaces[0].has_caches() => 0.0,
        MetricName::ErrorRate if summary.metric_rows(metric).next().is_none() => 0.0,
        _ => return None,
    };
    Some(IntervalEstimate::without_interval(
        value,
        trials.trials.len(),
        0,
    ))
}

/// Estimates the latency at quantile `q`. Unlike the summary, this supports any percentile, such as
/// p75.
fn latency_percentile(
    trials: &CaseTrials,
    measured: &Observation,
    q: f64,
) -> Option<IntervalEstimate> {
    let op = op_kind(measured)?;

    let case = trials.case;
    let location = case
        .locations
        .iter()
        .position(|location| location.name == measured.location);
    let trial_counters = match location {
        Some(location) => trials.location_counters(0, location)?,
        None => per_trial(&trials.trials, |trial| &trial.namespaces[0].all),
    };

    let latencies = per_trial(&trial_counters, |counters| &counters.op(op).latency);
    let weight = case
        .typical_weights(NamespaceIx(0))
        .weight_for(OpLabel::Op(op));
    let nanos = weighted_quantiles(&latencies, weight, &[q]).pop()?;

    // With multiple trials, a missing interval means too few simulated operations, so use an
    // unbounded interval to keep the comparison from passing. A single trial is taken at face
    // value, as it is for other metrics.
    let mut estimate = nanos.estimate.in_unit(1e9);
    if estimate.interval.is_none() && estimate.trials > 1 {
        estimate.interval = Some((0.0, f64::INFINITY));
    }
    Some(estimate)
}

/// The result of comparing every measurement with the simulation.
#[derive(Clone, Debug, Default)]
pub(crate) struct Validation {
    /// Measurements that have a prediction. Values that share a metric, location, operation, and
    /// row are adjacent.
    pub values: Vec<ValidatedMetric>,
    /// Measurements that have no prediction, such as latency at a location with no clients.
    pub(crate) unpredicted: Vec<Observation>,
    /// Messages describing input data that was left out of the comparison.
    pub(crate) omissions: Vec<String>,
}

impl Validation {
    /// Records a measurement and compares it with its prediction, if any.
    pub(crate) fn add(&mut self, measured: Observation, predicted: Option<IntervalEstimate>) {
        match predicted {
            Some(predicted) => self.values.push(ValidatedMetric::new(measured, predicted)),
            None => self.unpredicted.push(measured),
        }
    }

    /// Returns the overall verdict. A pass requires that every measurement was compared and passed.
    pub(crate) fn verdict(&self) -> ValidationStatus {
        let is_complete = self.unpredicted.is_empty() && self.omissions.is_empty();
        match self.values.iter().map(|value| value.verdict).max() {
            Some(ValidationStatus::Fail) => ValidationStatus::Fail,
            Some(ValidationStatus::Pass) if is_complete => ValidationStatus::Pass,
            _ => ValidationStatus::Inconclusive,
        }
    }
}
