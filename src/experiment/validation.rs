//! Measured values beside those that the simulation predicts.

use serde::Serialize;

use crate::summary::{CaseSummary, FailureMetrics};
use crate::trials::CaseTrials;
use edgelag_core::base::math::hypot;
use edgelag_core::case::{Metric, MetricName, MetricUnit};
use edgelag_core::dist::PercentileKey;
use edgelag_core::model::workload::OpKind;
use edgelag_core::stats::{Estimate, Histogram, pooled_quantiles};
use edgelag_measurements::Observation;

edgelag_core::named! {
    /// Whether measurements conform to a simulation, or a history to a guarantee. The greatest of
    /// several is the worst.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, serde::Serialize)]
    #[serde(rename_all = "lowercase")]
    pub enum Conformity {
        /// They conform.
        Pass = "pass",
        /// The data do not decide it.
        Inconclusive = "inconclusive",
        /// They do not conform.
        Fail = "fail",
    }
}

impl Conformity {
    /// A symbol for tables.
    pub fn symbol(self) -> &'static str {
        match self {
            Conformity::Pass => "✓",
            Conformity::Fail => "✗",
            Conformity::Inconclusive => "?",
        }
    }
}

/// A measured value with its prediction.
#[derive(Clone, Debug, Serialize)]
pub struct Validated {
    /// The measured value.
    pub measured: Observation,
    /// The predicted value.
    pub predicted: Estimate,
    /// The unit of both, as in `edgelag list metrics`.
    pub unit: MetricUnit,
    /// Whether they agree; inconclusive if there are too few samples.
    pub verdict: Conformity,
}

impl Validated {
    /// Compares two values as `tools/validation` does: a difference of 1 ms or 5 % for latencies,
    /// 50 ms or 5 % for times to visibility, and 0.5 percentage points for shares is tolerated.
    /// They differ if the whole 99.9 % interval of the difference is beyond that: users compare
    /// dozens of values at once. They agree if the difference is tolerated, or if their 95 %
    /// intervals overlap.
    pub fn new(measured: Observation, predicted: Estimate) -> Validated {
        /// The width of a 99.9 % interval over ten trials, in that of a 95 % interval.
        const WIDER: f64 = 2.1;
        let unit =
            Metric::from_name(measured.metric).map_or(MetricUnit::Seconds, |metric| metric.unit);
        let tolerance = match (unit, measured.metric) {
            (MetricUnit::Number, _) => 0.005,
            (MetricUnit::Seconds, "latency") => (0.05 * predicted.value).max(0.001),
            // Time passes between two reads.
            (MetricUnit::Seconds, _) => (0.05 * predicted.value).max(0.05),
            _ => 0.05 * predicted.value,
        };
        let (own, difference) = (
            &measured.estimate,
            measured.estimate.value - predicted.value,
        );
        // The side of the interval that is towards the other value.
        let side = |estimate: &Estimate, is_greater: bool| {
            let (low, high) = estimate
                .interval
                .unwrap_or((estimate.value, estimate.value));
            if is_greater {
                estimate.value - low
            } else {
                high - estimate.value
            }
        };
        let (half, other) = (
            side(own, difference > 0.0),
            side(&predicted, difference < 0.0),
        );
        // Percentiles hide how rare and long the longest times are. If the simulation is right, it
        // knows how much a mean of as many samples varies.
        let by_size = if own.n > 0 {
            other * (predicted.n as f64 / own.n as f64).sqrt()
        } else {
            0.0
        };
        let joint = WIDER * hypot(half.max(by_size), other);
        let has_end =
            |estimate: &Estimate| estimate.interval.is_none_or(|(_, high)| high.is_finite());
        let is_clear =
            joint <= (5.0 * tolerance).max(predicted.value) && has_end(own) && has_end(&predicted);
        let verdict = match difference.abs() {
            difference if difference > tolerance + joint => Conformity::Fail,
            difference if is_clear && difference <= tolerance.max(half + other) => Conformity::Pass,
            _ => Conformity::Inconclusive,
        };
        Validated {
            measured,
            predicted,
            unit,
            verdict,
        }
    }
}

/// Predicts a measured value; `None` if the simulation does not have it.
pub fn predict(outcome: &CaseTrials) -> impl Fn(&Observation) -> Option<Estimate> {
    let summary = CaseSummary::of(outcome, &FailureMetrics::of(std::slice::from_ref(outcome)));
    move |measured| {
        let location = Some(measured.location.as_str()).filter(|name| !name.is_empty());
        let names = [measured.operation, measured.metric, &measured.stat];
        let metric = Metric::from_name(measured.metric)?.id;
        let row = summary
            .of_metric(metric)
            .find(|row| row.location() == location && row.measure().names() == names)
            .filter(|row| row.estimate.interval.is_some() || metric != MetricName::Latency);
        row.map_or_else(|| latency(outcome, measured), |row| Some(row.estimate))
    }
}

/// A percentile of the latency, which may not be in the summary.
fn latency(outcome: &CaseTrials, measured: &Observation) -> Option<Estimate> {
    let Some(PercentileKey::At(share)) = PercentileKey::parse(&measured.stat) else {
        return None;
    };
    let operation = OpKind::ALL
        .into_iter()
        .find(|op| op.name() == measured.operation)?;
    let at = outcome
        .case
        .locations
        .iter()
        .position(|location| location.name == measured.location);
    let trials = outcome.trials.iter().map(|trial| match at {
        Some(at) => trial.namespaces[0].locations[at].as_deref(),
        None => Some(&trial.namespaces[0].all),
    });
    let trials: Vec<&Histogram> = trials
        .map(|tally| Some(&tally?.op(operation).latency))
        .collect::<Option<_>>()?;
    Some(pooled_quantiles(&trials, &[share]).pop()?.in_unit(1e9))
}

/// The verdict on all values. A simulation fits if nothing differs, and if at least half of the
/// values of each metric, operation and location have enough samples.
pub fn overall(values: &[Validated]) -> Conformity {
    let is_clear = |group: &[Validated]| {
        2 * group
            .iter()
            .filter(|value| value.verdict == Conformity::Pass)
            .count()
            >= group.len()
    };
    match values {
        _ if values.iter().any(|value| value.verdict == Conformity::Fail) => Conformity::Fail,
        [] => Conformity::Inconclusive,
        _ if values
            .chunk_by(|a, b| a.measured.is_alike(&b.measured))
            .all(is_clear) =>
        {
            Conformity::Pass
        }
        _ => Conformity::Inconclusive,
    }
}
