//! Measured values beside those that the simulation predicts.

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
    /// Whether measurements conform to a simulation, or a history to a guarantee. The greatest of
    /// several is the worst.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, serde::Serialize)]
    #[serde(rename_all = "lowercase")]
    pub enum ValidationStatus {
        /// They conform.
        Pass = "pass",
        /// The data do not decide it.
        Inconclusive = "inconclusive",
        /// They do not conform.
        Fail = "fail",
    }
}

impl ValidationStatus {
    /// A symbol for tables.
    pub(crate) fn symbol(self) -> &'static str {
        match self {
            ValidationStatus::Pass => "✓",
            ValidationStatus::Fail => "✗",
            ValidationStatus::Inconclusive => "?",
        }
    }
}

/// The tolerated difference of anything but a share, relative to the prediction.
const RELATIVE_TOLERANCE: f64 = 0.05;
const FRACTION_TOLERANCE: f64 = 0.005;
const LATENCY_TOLERANCE_SECONDS: f64 = 0.001;
/// Larger than that of latencies, because time passes between two reads.
const VISIBILITY_TOLERANCE_SECONDS: f64 = 0.05;

/// A measured value with its prediction.
#[derive(Clone, Debug, Serialize)]
pub struct ValidatedMetric {
    /// The measured value.
    pub measured: Observation,
    /// The predicted value.
    pub(crate) predicted: IntervalEstimate,
    /// The unit of both, as in `edgelag list metrics`.
    pub unit: Unit,
    /// Whether they agree; inconclusive if there are too few samples.
    pub verdict: ValidationStatus,
}

impl ValidatedMetric {
    /// Compares two values as `tools/validation` does: a difference of 1 ms or 5% for latencies,
    /// 50 ms or 5% for times to visibility, and 0.5 percentage points for shares is tolerated.
    /// They differ if the whole 99.9% interval of the difference is beyond that: users compare
    /// dozens of values at once. They agree if the difference is tolerated, or if their 95%
    /// intervals overlap.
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

/// The difference that does not matter, in the unit of the values.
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

/// Whether two estimates agree, if they may differ by `tolerance`.
fn compare_estimates(
    measured: &IntervalEstimate,
    predicted: &IntervalEstimate,
    tolerance: f64,
) -> ValidationStatus {
    /// The width of a 99.9% interval over ten trials, in that of a 95% interval.
    const INTERVAL_SCALE: f64 = 2.1;
    /// Agreement means little if the margin exceeds both this many tolerances and the value.
    const MAX_MARGIN_IN_TOLERANCES: f64 = 5.0;

    let measured_margin = margin_toward(measured, predicted.value);
    let predicted_margin = margin_toward(predicted, measured.value);

    // Percentiles hide how rare and long the longest times are. If the simulation is right, it
    // knows how much a mean of as many samples varies.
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

/// How far the interval of an estimate reaches in the direction of `other`; 0 if it has none.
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

/// Predicts a measured value; `None` if the simulation does not have it.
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

        // The interval is as wide as that of the simulated operations, whatever they stand for.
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
    // Access logs report the status of the cache that the client talked to.
    let operation = match metric {
        MetricName::HitRatio => trials.case.namespaces[0].first_tier().name(),
        _ => measured.operation,
    };
    let names = [operation, measured.metric, &measured.stat];

    let row = summary.metric_rows(metric).find(|row| {
        row.location().unwrap_or_default() == measured.location && row.metric_key().names() == names
    })?;

    // A mean of a single trial, or a maximum, says too little about the latency.
    if metric == MetricName::Latency && row.estimate.interval.is_none() {
        return None;
    }
    Some(row.estimate)
}

/// Summaries leave out what cannot vary, but a measurement can still contradict it: without caches
/// no read is a hit, and if nothing can fail, each request is answered.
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

/// A percentile of the latency, also one that the summary does not have, such as p75.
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

    // If too few operations were simulated, the percentile neither agrees nor differs. Only a
    // single trial is taken as it is, as for all other metrics.
    let mut estimate = nanos.estimate.in_unit(1e9);
    if estimate.interval.is_none() && estimate.trials > 1 {
        estimate.interval = Some((0.0, f64::INFINITY));
    }
    Some(estimate)
}

/// All that was measured, beside what the simulation predicts.
#[derive(Clone, Debug, Default)]
pub(crate) struct Validation {
    /// The values with a prediction. Those that are alike follow each other.
    pub values: Vec<ValidatedMetric>,
    /// The values without one, such as the latency at a location without clients.
    pub(crate) unpredicted: Vec<Observation>,
    /// What the files have measured besides.
    pub(crate) omissions: Vec<String>,
}

impl Validation {
    /// Compares a measured value with its prediction, if it has one.
    pub(crate) fn add(&mut self, measured: Observation, predicted: Option<IntervalEstimate>) {
        match predicted {
            Some(predicted) => self.values.push(ValidatedMetric::new(measured, predicted)),
            None => self.unpredicted.push(measured),
        }
    }

    /// A simulation fits if every measured value was compared, and agrees.
    pub(crate) fn verdict(&self) -> ValidationStatus {
        let is_complete = self.unpredicted.is_empty() && self.omissions.is_empty();
        match self.values.iter().map(|value| value.verdict).max() {
            Some(ValidationStatus::Fail) => ValidationStatus::Fail,
            Some(ValidationStatus::Pass) if is_complete => ValidationStatus::Pass,
            _ => ValidationStatus::Inconclusive,
        }
    }
}
