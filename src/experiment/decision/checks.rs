//! Checks a threshold against the values of one case.
//!
//! The evidence is symmetric: a threshold passes if the whole interval is within its limit, and
//! fails if the whole interval is beyond it. The interval of a maximum reaches from the largest
//! value observed to a derived bound. Zero is exact only if the configuration guarantees it.

use itertools::Itertools;
use schemars::JsonSchema;
use serde::Serialize;

use edgelag_model::case::{Operator, Threshold};

use super::metrics::{CaseMetrics, MetricPart, MetricValue, MissingReason, UntestedReason};
use super::untested::untested_reason;

edgelag_base::named! {
    /// Whether a case meets a threshold. The greatest of several is the worst.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, JsonSchema)]
    #[serde(rename_all = "lowercase")]
    pub enum Status {
        /// The whole confidence interval is within the limit.
        Pass = "pass",
        /// The interval contains the limit, or there is no value.
        Inconclusive = "inconclusive",
        /// The whole confidence interval is beyond the limit.
        Fail = "fail",
    }
}

/// Why a threshold is inconclusive.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum InconclusiveReason {
    /// The confidence interval contains the limit, or there is none.
    TooFewSamples,
    /// The threshold limits a maximum or demands zero. Nothing observed violates it, but the
    /// scenario does not guarantee it.
    NotGuaranteed,
    /// The case has no such metric, or none that could have failed the threshold.
    NoValue(MissingReason),
}

impl InconclusiveReason {
    /// Its name in `thresholds.csv`.
    pub(crate) fn name(self) -> &'static str {
        match self {
            InconclusiveReason::TooFewSamples => "too_few_samples",
            InconclusiveReason::NotGuaranteed => "not_guaranteed",
            InconclusiveReason::NoValue(missing) => missing.name(),
        }
    }
}

/// How one case does against one threshold.
#[derive(Clone, PartialEq, Debug)]
pub struct Check {
    /// The limit, and the metric that it applies to.
    pub threshold: Threshold,
    /// The metric. Of several namespaces or locations, it is that of the worst status.
    pub value: Result<MetricValue, MissingReason>,
    /// Whether the value meets the threshold.
    pub status: Status,
    /// The reason if the threshold is inconclusive; otherwise `None`.
    pub inconclusive_reason: Option<InconclusiveReason>,
    /// How much of the limit the value uses: 1 at the limit, more beyond it. Infinite without a
    /// value.
    pub limit_usage: f64,
}

impl Check {
    /// Checks the threshold in each namespace, location, and phase that it selects, and returns the
    /// worst result.
    pub(super) fn new(threshold: &Threshold, metrics: &CaseMetrics) -> Check {
        let mut parts = metrics.parts(&threshold.selector);
        if threshold.selector.metric.is_maximum() && !threshold.operator.is_lower_bound() {
            parts = merge_maxima(parts);
        }
        let mut checks: Vec<Check> = parts
            .into_iter()
            .map(|part| Check::from_part(threshold, part, metrics))
            .collect();

        // A namespace that is only written leaves the threshold to the others.
        let applies =
            |check: &Check| !matches!(check.value, Err(reason) if reason.is_inapplicable());
        if checks.iter().any(applies) {
            checks.retain(applies);
        }
        let worst = checks.into_iter().max_by(Check::cmp_severity);
        worst.expect("a selection has at least one part")
    }

    fn from_part(threshold: &Threshold, part: MetricPart, metrics: &CaseMetrics) -> Check {
        let mut value =
            part.map(|value| metrics.correct_for_selection(value, &threshold.selector.locations));
        if let Ok(measurement) = &value
            && threshold.allows(measurement.value())
            && let Some(reason) = untested_reason(threshold, measurement, metrics)
        {
            value = Err(MissingReason::Untested(reason));
        }

        if metrics.summary().assumed_servers.is_some() {
            value = Err(MissingReason::Untested(UntestedReason::Queue));
        }

        let (verdict, limit_usage) = match &value {
            Ok(value) => (
                decide(threshold, value),
                compute_limit_usage(threshold, value.value()),
            ),
            Err(MissingReason::Overloaded) => (Ok(Status::Fail), f64::INFINITY),
            Err(missing) => (Err(InconclusiveReason::NoValue(*missing)), f64::INFINITY),
        };
        Check {
            threshold: threshold.clone(),
            value,
            status: verdict.unwrap_or(Status::Inconclusive),
            inconclusive_reason: verdict.err(),
            limit_usage,
        }
    }

    /// Returns the factor on the effort that would decide an inconclusive check if its value stayed
    /// the same, or `None` if that would take unreasonably long.
    pub fn effort_to_decide(&self) -> Option<f64> {
        const FACTORS: [f64; 3] = [4.0, 16.0, 64.0];
        const MIN_TRIALS: u32 = 4;

        let value = self.value.as_ref().ok()?;
        // With fewer trials, most of the margin comes from Student's t, which soon shrinks.
        if value.estimate.trials < MIN_TRIALS {
            return Some(FACTORS[0]);
        }

        let (low, high) = value.range();
        let distance = self.threshold.limit - value.value();
        let margin = if distance > 0.0 { high } else { low } - value.value();

        // The bound on an unseen event shrinks with the number of trials, and any other margin with
        // its square root.
        let required_factor = (margin / distance).powi(if value.value() == 0.0 { 1 } else { 2 });
        FACTORS
            .into_iter()
            .find(|&factor| factor >= required_factor)
    }

    /// The greater check has the worse status or, with the same status, uses more of its limit.
    pub(super) fn cmp_severity(&self, other: &Check) -> std::cmp::Ordering {
        let by_status = self.status.cmp(&other.status);
        by_status.then(self.limit_usage.total_cmp(&other.limit_usage))
    }
}

/// Merges the values of a maximum. The one with the highest bound need not be the highest observed.
fn merge_maxima(parts: Vec<MetricPart>) -> Vec<MetricPart> {
    let (values, missing): (Vec<_>, Vec<_>) = parts.into_iter().partition_result();
    let upper_bound = |value: &MetricValue| {
        value
            .estimate
            .interval
            .map_or(f64::INFINITY, |(_, high)| high)
    };
    let bound = values.iter().map(upper_bound).fold(0.0, f64::max);

    let maximum = MetricValue::worst(values, |value| value).map(|mut maximum| {
        if let Some((_, high)) = &mut maximum.estimate.interval {
            *high = bound;
        }
        Ok(maximum)
    });
    missing.into_iter().map(Err).chain(maximum).collect()
}

/// Whether the value meets or misses the threshold, or why that is open.
fn decide(threshold: &Threshold, value: &MetricValue) -> Result<Status, InconclusiveReason> {
    let is_exact = threshold.operator == Operator::Equal
        || (threshold.operator == Operator::LessOrEqual && threshold.limit == 0.0);
    if is_exact {
        // One event is enough to refute it, but no number of trials can prove it.
        return match (threshold.allows(value.value()), value.is_guaranteed) {
            (false, _) => Ok(Status::Fail),
            (true, true) => Ok(Status::Pass),
            (true, false) => Err(InconclusiveReason::NotGuaranteed),
        };
    }

    let is_maximum = threshold.selector.metric.is_maximum();
    let (low, high) = match value.estimate.interval {
        Some(interval) => interval,
        None if is_maximum => (value.value(), f64::INFINITY),
        None => (
            value
                .variation
                .lower_bound
                .ok_or(InconclusiveReason::TooFewSamples)?,
            f64::INFINITY,
        ),
    };
    match (threshold.allows(low), threshold.allows(high)) {
        (true, true) => Ok(Status::Pass),
        (false, false) => Ok(Status::Fail),
        _ if is_maximum => Err(InconclusiveReason::NotGuaranteed),
        _ => Err(InconclusiveReason::TooFewSamples),
    }
}

/// See [`Check::limit_usage`].
fn compute_limit_usage(threshold: &Threshold, value: f64) -> f64 {
    // These thresholds leave no room to take a share of.
    if threshold.limit == 0.0 || threshold.operator == Operator::Equal {
        if threshold.allows(value) {
            return 0.0;
        }
        return 1.0 + (value - threshold.limit).abs();
    }

    if threshold.operator.is_lower_bound() {
        threshold.limit / value
    } else {
        value / threshold.limit
    }
}
