//! Checks a threshold against the values of one case.
//!
//! The evidence is symmetric: a threshold passes if the whole interval is within its limit, and
//! fails if the whole interval is beyond it. The interval of a maximum reaches from the largest
//! value observed to a derived bound. Zero is exact only if the configuration guarantees it.

use itertools::Itertools;
use schemars::JsonSchema;
use serde::Serialize;

use edgelag_model::case::{Operator, Threshold};

use super::metrics::{CaseMetrics, Lack, MetricPart, MetricValue, Missing};
use super::untested::lack;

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
pub enum Doubt {
    /// The confidence interval contains the limit, or there is none.
    TooFewSamples,
    /// The threshold limits a maximum or demands zero. Nothing observed violates it, but the
    /// scenario does not guarantee it.
    NotGuaranteed,
    /// The case has no such metric, or none that could have failed the threshold.
    NoValue(Missing),
}

impl Doubt {
    /// Its name in `thresholds.csv`.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Doubt::TooFewSamples => "too_few_samples",
            Doubt::NotGuaranteed => "not_guaranteed",
            Doubt::NoValue(missing) => missing.name(),
        }
    }
}

/// How one case does against one threshold.
#[derive(Clone, PartialEq, Debug)]
pub struct Check {
    /// The limit, and the metric that it applies to.
    pub threshold: Threshold,
    /// The metric. Of several namespaces or locations, it is that of the worst status.
    pub value: Result<MetricValue, Missing>,
    /// Whether the value meets the threshold.
    pub status: Status,
    /// The reason if the threshold is inconclusive; otherwise `None`.
    pub doubt: Option<Doubt>,
    /// How much of the limit the value uses: 1 at the limit, more beyond it. Infinite without a
    /// value.
    pub used: f64,
}

impl Check {
    /// Checks the threshold in each namespace, location, and phase that it selects, and returns the
    /// worst result.
    pub(super) fn new(threshold: &Threshold, metrics: &CaseMetrics) -> Check {
        let mut parts = metrics.parts(&threshold.selection);
        if threshold.selection.metric.is_maximum() && !threshold.operator.sets_minimum() {
            parts = greatest_maximum(parts);
        }
        let mut checks: Vec<Check> = parts
            .into_iter()
            .map(|it| Check::from_part(threshold, it, metrics))
            .collect();

        // A namespace that is only written leaves the threshold to the others.
        let applies = |check: &Check| !matches!(check.value, Err(why) if why.is_inapplicable());
        if checks.iter().any(applies) {
            checks.retain(applies);
        }
        let worst = checks.into_iter().max_by(Check::by_gravity);
        worst.expect("a selection has at least one part")
    }

    fn from_part(threshold: &Threshold, part: MetricPart, metrics: &CaseMetrics) -> Check {
        let mut value =
            part.map(|value| metrics.among_locations(value, &threshold.selection.locations));
        if let Ok(known) = &value
            && threshold.allows(known.value())
            && let Some(lack) = lack(threshold, known, metrics)
        {
            value = Err(Missing::Untested(lack));
        }

        if metrics.summary().assumed_servers.is_some() {
            value = Err(Missing::Untested(Lack::Queue));
        }

        let (finding, used) = match &value {
            Ok(value) => (
                decide(threshold, value),
                share_of_limit(threshold, value.value()),
            ),
            Err(Missing::Overloaded) => (Ok(Status::Fail), f64::INFINITY),
            Err(missing) => (Err(Doubt::NoValue(*missing)), f64::INFINITY),
        };
        Check {
            threshold: threshold.clone(),
            value,
            status: finding.unwrap_or(Status::Inconclusive),
            doubt: finding.err(),
            used,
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
        let needed = (margin / distance).powi(if value.value() == 0.0 { 1 } else { 2 });
        FACTORS.into_iter().find(|&factor| factor >= needed)
    }

    /// The greater check has the worse status or, with the same status, uses more of its limit.
    pub(super) fn by_gravity(&self, other: &Check) -> std::cmp::Ordering {
        let by_status = self.status.cmp(&other.status);
        by_status.then(self.used.total_cmp(&other.used))
    }
}

/// Merges the values of a maximum. The one with the highest bound need not be the highest observed.
fn greatest_maximum(parts: Vec<MetricPart>) -> Vec<MetricPart> {
    let (values, missing): (Vec<_>, Vec<_>) = parts.into_iter().partition_result();
    let bound_of = |it: &MetricValue| it.estimate.interval.map_or(f64::INFINITY, |(_, high)| high);
    let bound = values.iter().map(bound_of).fold(0.0, f64::max);

    let greatest = MetricValue::worst(values, |value| value).map(|mut greatest| {
        if let Some((_, high)) = &mut greatest.estimate.interval {
            *high = bound;
        }
        Ok(greatest)
    });
    missing.into_iter().map(Err).chain(greatest).collect()
}

/// Whether the value meets or misses the threshold, or why that is open.
fn decide(threshold: &Threshold, value: &MetricValue) -> Result<Status, Doubt> {
    let is_exact = threshold.operator == Operator::Equal
        || (threshold.operator == Operator::LessOrEqual && threshold.limit == 0.0);
    if is_exact {
        // One event is enough to refute it, but no number of trials can prove it.
        return match (threshold.allows(value.value()), value.is_guaranteed) {
            (false, _) => Ok(Status::Fail),
            (true, true) => Ok(Status::Pass),
            (true, false) => Err(Doubt::NotGuaranteed),
        };
    }

    let is_maximum = threshold.selection.metric.is_maximum();
    let (low, high) = match value.estimate.interval {
        Some(interval) => interval,
        None if is_maximum => (value.value(), f64::INFINITY),
        None => (
            value.variation.lower_bound.ok_or(Doubt::TooFewSamples)?,
            f64::INFINITY,
        ),
    };
    match (threshold.allows(low), threshold.allows(high)) {
        (true, true) => Ok(Status::Pass),
        (false, false) => Ok(Status::Fail),
        _ if is_maximum => Err(Doubt::NotGuaranteed),
        _ => Err(Doubt::TooFewSamples),
    }
}

/// See [`Check::used`].
fn share_of_limit(threshold: &Threshold, value: f64) -> f64 {
    // These thresholds leave no room to take a share of.
    if threshold.limit == 0.0 || threshold.operator == Operator::Equal {
        if threshold.allows(value) {
            return 0.0;
        }
        return 1.0 + (value - threshold.limit).abs();
    }

    if threshold.operator.sets_minimum() {
        threshold.limit / value
    } else {
        value / threshold.limit
    }
}
