//! Decides whether a case meets a threshold, given that its metrics are noisy estimates.
//!
//! Passing and failing take equal evidence: the whole confidence interval must lie on one side of
//! the limit. With an upper limit of 100 ms, 80–95 ms passes, 105–120 ms fails, and 90–110 ms is
//! inconclusive.
//!
//! For a maximum, the interval runs from the largest observation to an analytic bound. An observed
//! zero counts as exact only if the configuration guarantees it.

use std::ops::RangeInclusive;

use itertools::Itertools;
use schemars::JsonSchema;
use serde::Serialize;

use edgelag_model::case::{Operator, Threshold};

use super::metrics::{CaseMetrics, MetricPart, MetricValue, MissingReason, UntestedReason};
use super::untested::{hinges_on_existing_keys, untested_reason};

edgelag_base::named! {
    /// The verdict on a threshold, ordered from best to worst.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, JsonSchema)]
    #[serde(rename_all = "lowercase")]
    pub enum Status {
        /// The entire confidence interval satisfies the threshold.
        Pass = "pass",
        /// Neither a pass nor a failure is established. See `InconclusiveReason`.
        Inconclusive = "inconclusive",
        /// The entire confidence interval violates the threshold.
        Fail = "fail",
    }
}

/// Why a threshold is inconclusive.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum InconclusiveReason {
    /// The confidence interval straddles the limit or couldn't be computed.
    TooFewSamples,
    /// No trial violated the threshold, but the scenario doesn't rule out a violation. This applies
    /// to thresholds that cap a maximum or require zero.
    NotGuaranteed,
    /// The metric is missing, or the run had no way to violate the threshold.
    NoValue(MissingReason),
}

impl InconclusiveReason {
    /// Returns the reason code used in `thresholds.csv`.
    pub(crate) fn name(self) -> &'static str {
        match self {
            InconclusiveReason::TooFewSamples => "too_few_samples",
            InconclusiveReason::NotGuaranteed => "not_guaranteed",
            InconclusiveReason::NoValue(missing) => missing.name(),
        }
    }
}

/// The result of checking one case against one threshold.
#[derive(Clone, PartialEq, Debug)]
pub struct Check {
    /// The threshold that was checked.
    pub threshold: Threshold,
    /// The measured value. If the threshold selects several namespaces or locations, this comes
    /// from the one with the worst status.
    pub value: Result<MetricValue, MissingReason>,
    /// Whether the value meets the threshold.
    pub status: Status,
    /// Why the check is inconclusive, or `None` if it passed or failed.
    pub inconclusive_reason: Option<InconclusiveReason>,
    /// How close the value is to the limit: below 1 within the limit, and above 1 past it. A
    /// missing value counts as infinity.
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

        // Drop checks where the metric doesn't apply, such as a read metric in a write-only
        // namespace, unless that would drop them all.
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

        if let Ok(measurement) = &value
            && decide(threshold, measurement) == Err(InconclusiveReason::TooFewSamples)
            && hinges_on_existing_keys(threshold, measurement, metrics)
        {
            value = Err(MissingReason::Untested(UntestedReason::ExistingKeys));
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

    /// Estimates the trial count multiplier (4, 16, or 64) needed to decide an inconclusive check,
    /// assuming that the point estimate doesn't move. Returns `None` if the value is missing or 64x
    /// isn't enough.
    pub fn effort_to_decide(&self) -> Option<f64> {
        const FACTORS: [f64; 3] = [4.0, 16.0, 64.0];
        const MIN_TRIALS: u32 = 4;

        let value = self.value.as_ref().ok()?;
        // With so few trials, the margin is dominated by the Student's t critical value, which
        // drops quickly as trials are added.
        if value.estimate.trials < MIN_TRIALS {
            return Some(FACTORS[0]);
        }

        let (low, high) = value.range();
        let distance = self.threshold.limit - value.value();
        let margin = if distance > 0.0 { high } else { low } - value.value();

        // Over n trials, the upper bound for an unobserved event shrinks as 1/n. Other margins
        // shrink as 1/√n.
        let required_factor = (margin / distance).powi(if value.value() == 0.0 { 1 } else { 2 });
        FACTORS
            .into_iter()
            .find(|&factor| factor >= required_factor)
    }

    /// Returns the confidence interval of `limit_usage`. Returns `None` for a maximum, whose interval
    /// ends at a derived bound.
    pub(super) fn limit_usage_interval(&self) -> Option<RangeInclusive<f64>> {
        let value = self.value.as_ref().ok()?;
        let (low, high) = value.confidence_interval()?;
        let [a, b] = [low, high].map(|end| compute_limit_usage(&self.threshold, end));
        (!self.threshold.selector.metric.is_maximum()).then(|| a.min(b)..=a.max(b))
    }

    /// Orders checks from best to worst by verdict, breaking ties by `limit_usage`.
    pub(super) fn cmp_severity(&self, other: &Check) -> std::cmp::Ordering {
        let by_status = self.status.cmp(&other.status);
        by_status.then(self.limit_usage.total_cmp(&other.limit_usage))
    }
}

/// Merges several maxima into one, keeping the largest observation and the highest upper bound,
/// which may come from different inputs. Errors pass through unchanged.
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

/// Returns pass or fail for `value`, or the reason that the check is inconclusive.
fn decide(threshold: &Threshold, value: &MetricValue) -> Result<Status, InconclusiveReason> {
    let is_exact = threshold.operator == Operator::Equal
        || (threshold.operator == Operator::LessOrEqual && threshold.limit == 0.0);
    if is_exact {
        // One counterexample disproves an `==` or `<= 0` threshold, but trials can never prove it.
        return match (threshold.allows(value.value()), value.is_guaranteed) {
            (false, _) => Ok(Status::Fail),
            (true, true) => Ok(Status::Pass),
            (true, false) => Err(InconclusiveReason::NotGuaranteed),
        };
    }

    let is_maximum = threshold.selector.metric.is_maximum();
    let (low, high) = match value.confidence_interval() {
        Some(interval) => interval,
        None if is_maximum => (value.value(), f64::INFINITY),
        None => return Err(InconclusiveReason::TooFewSamples),
    };
    match (threshold.allows(low), threshold.allows(high)) {
        (true, true) => Ok(Status::Pass),
        (false, false) => Ok(Status::Fail),
        _ if is_maximum => Err(InconclusiveReason::NotGuaranteed),
        _ => Err(InconclusiveReason::TooFewSamples),
    }
}

/// Computes `Check::limit_usage` for `value`.
fn compute_limit_usage(threshold: &Threshold, value: f64) -> f64 {
    // A ratio is meaningless here: zero limits and equality thresholds have no headroom.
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
