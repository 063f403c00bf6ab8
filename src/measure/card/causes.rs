//! Suggests why a simulation doesn't match the measurements.
//!
//! The heuristics look for patterns across percentiles, locations, and operations. For example, an
//! extra 20 ms at every percentile in just one location points to a wrong round-trip time.

use std::ops::Range;

use indexmap::IndexMap;
use itertools::Itertools;

use edgelag_model::case::{MetricName, Stat};
use edgelag_report::text::numbers::seconds;

use super::groups::{ComparedPercentiles, MetricGroup, quantile_level};
use crate::validation::{ValidatedMetric, ValidationStatus};

/// Latency differences below this many seconds are treated as noise.
const NOISE_FLOOR: f64 = 0.001;
/// The plausible range for measured median / predicted median. A ratio outside this range suggests
/// a unit mix-up.
const PLAUSIBLE_RATIOS: Range<f64> = 0.003..300.0;
/// A latency that is off by this factor in either direction suggests that a different location
/// served the request.
const OTHER_LOCATION_FACTOR: f64 = 2.0;

/// Describes each mismatch and the scenario assumption that likely caused it. At least one group
/// must differ from its prediction.
pub(super) fn diagnose(groups: &[MetricGroup]) -> Vec<String> {
    if let Some(queue) = SharedQueue::detect(groups) {
        return queue.describe();
    }

    let mismatches: Vec<MetricGroup> = groups
        .iter()
        .copied()
        .filter(|group| group.differs())
        .collect();
    let names = mismatches.iter().map(|group| group.name()).join(", ");
    let verdict = if is_single_location(&mismatches) && !is_single_location(groups) {
        format!("The simulation differs in only one location: {names}.")
    } else {
        format!("The simulation does not fit: {names}.")
    };

    let mut names_by_cause: IndexMap<String, Vec<String>> = IndexMap::new();
    for group in mismatches {
        let names = names_by_cause
            .entry(likely_cause(group, groups))
            .or_default();
        names.push(group.name());
    }

    let mut sentences = vec![verdict];
    let has_one_cause = names_by_cause.len() == 1;
    for (cause, names) in names_by_cause {
        if has_one_cause {
            sentences.push(cause);
        } else {
            sentences.push(format!("{}: {cause}", names.join(", ")));
        }
    }
    sentences
}

fn is_single_location(groups: &[MetricGroup]) -> bool {
    groups.iter().map(|group| group.location()).all_equal()
}

/// A queue in the real store that the scenario doesn't model. Queueing delay varies per request,
/// but its mean is the same for every location and operation.
struct SharedQueue {
    /// The lowest mean queueing delay of any location and operation, in seconds.
    shortest_wait: f64,
    /// The highest mean queueing delay across groups, in seconds.
    longest_wait: f64,
    /// Whether `shortest_wait` exceeds the lowest predicted latency.
    is_saturated: bool,
}

impl SharedQueue {
    /// Detects a shared queue: all latency groups show a similar queueing delay, and at least one
    /// fails validation.
    fn detect(groups: &[MetricGroup]) -> Option<SharedQueue> {
        let mut any_differs = false;
        let mut shortest_wait = f64::INFINITY;
        let mut longest_wait = 0.0;
        let mut fastest_prediction = f64::INFINITY;
        for &group in groups {
            if !group.has_metric(MetricName::Latency) {
                continue;
            }

            let percentiles = group.percentiles()?;
            let typical = group.stat(Stat::Mean).unwrap_or(percentiles.median);
            let wait = excess(typical);
            if !looks_like_queueing(&percentiles, wait) {
                return None;
            }

            any_differs |= group.differs();
            shortest_wait = wait.min(shortest_wait);
            longest_wait = wait.max(longest_wait);
            fastest_prediction = typical.predicted.value.min(fastest_prediction);
        }

        if !any_differs || longest_wait >= 2.0 * shortest_wait {
            return None;
        }
        Some(SharedQueue {
            shortest_wait,
            longest_wait,
            is_saturated: shortest_wait > fastest_prediction,
        })
    }

    fn describe(&self) -> Vec<String> {
        let load = if self.is_saturated {
            "saturated"
        } else {
            "busy"
        };
        let shortest = seconds(self.shortest_wait);
        let longest = seconds(self.longest_wait);
        let wait = if shortest == longest {
            shortest
        } else {
            format!("{shortest} to {longest}")
        };
        vec![
            format!("The store was {load} while you measured, so the simulation does not fit."),
            format!("Requests waited there for {wait} on average."),
            "Measure with less traffic, or give the scenario that traffic and the real number of \
             `concurrency`."
                .to_owned(),
        ]
    }
}

/// Checks for the signature of queueing: no request gets faster, most get slower, and the added
/// delay varies.
fn looks_like_queueing(percentiles: &ComparedPercentiles, mean_wait: f64) -> bool {
    let fastest_excess = excess(percentiles.lowest);
    let slowest_excess = excess(percentiles.highest);

    let none_is_faster = fastest_excess > -NOISE_FLOOR;
    let most_wait = excess(percentiles.median) > mean_wait / 10.0;
    let waits_vary = fastest_excess < mean_wait / 2.0 || slowest_excess > 2.0 * mean_wait;
    mean_wait > NOISE_FLOOR && none_is_faster && most_wait && waits_vary
}

/// Describes the likely cause of a group's mismatch and which scenario settings to check.
fn likely_cause(group: MetricGroup, groups: &[MetricGroup]) -> String {
    if group.has_metric(MetricName::Latency)
        && let Some(percentiles) = group.percentiles()
    {
        return likely_latency_cause(group, &percentiles, groups);
    }

    if group.has_metric(MetricName::StaleRate) || group.has_metric(MetricName::TVisibility) {
        "Writes propagate at a different speed: check `replication`, `network` and the TTLs."
            .to_owned()
    } else if group.has_metric(MetricName::ErrorRate) {
        "The error rate differs: check the faults (`fault`), timeouts and retries.".to_owned()
    } else {
        "Check the cache TTLs and keys (`cache`, `keys`).".to_owned()
    }
}

/// Diagnoses a latency mismatch. Tries the heuristics from most to least specific and returns the
/// first match.
fn likely_latency_cause(
    group: MetricGroup,
    percentiles: &ComparedPercentiles,
    groups: &[MetricGroup],
) -> String {
    let operation = group.operation();
    let median = percentiles.median;
    // Collect the leading run of percentiles that are much faster than predicted.
    let much_faster: Vec<&ValidatedMetric> = percentiles
        .all
        .iter()
        .copied()
        .take_while(|value| ratio(value) < 1.0 / OTHER_LOCATION_FACTOR)
        .collect();

    let is_predicted_nearby = if much_faster.is_empty() {
        let lowest = percentiles.lowest;
        lowest.verdict == ValidationStatus::Fail && lowest.predicted.value == 0.0
    } else {
        ratio(median) > OTHER_LOCATION_FACTOR
    };
    if is_predicted_nearby {
        return format!(
            "The simulation serves these {operation}s from a nearby cache or replica, but your \
             system does not: check `cache` and `replicas`."
        );
    }

    if !PLAUSIBLE_RATIOS.contains(&ratio(median)) {
        return "Wrong unit? Add the unit to the column names, such as `p50_us` or `p50_s`."
            .to_owned();
    }

    if let Some(last) = much_faster.last()
        && much_faster.len() < percentiles.all.len()
    {
        let percent = &last.measured.stat["p".len()..];
        return format!(
            "Something closer serves some of the {operation}s, {percent}% or more: a cache or \
             a replica that the scenario lacks."
        );
    }

    if median.verdict != ValidationStatus::Fail {
        return "Only the slowest requests differ: check rare delays, such as pauses, lost packets \
                and retries."
            .to_owned();
    }

    let shift = excess(median);
    if !is_shifted_by(percentiles, shift) {
        return "The shape of their distribution differs: check the service times (`service`)."
            .to_owned();
    }

    let direction = if shift > 0.0 { "longer" } else { "shorter" };
    let advice = if fits_only_elsewhere(group.location(), groups) {
        "check the round trips from there (`network`)"
    } else {
        "check the store's service time (`service`)"
    };
    format!("They take {direction} than predicted: {advice}.")
}

/// Returns `true` if every percentile through p90 is offset from its prediction by about `shift`
/// seconds. Higher percentiles are too noisy to use.
fn is_shifted_by(percentiles: &ComparedPercentiles, shift: f64) -> bool {
    let tolerance = (shift.abs() / 4.0).max(NOISE_FLOOR);
    percentiles
        .all
        .iter()
        .filter(|value| quantile_level(value).is_some_and(|q| q <= 0.9))
        .all(|value| (excess(value) - shift).abs() < tolerance)
}

/// Returns `true` if all metric groups at `location` fail validation, but at least one elsewhere
/// doesn't fail.
fn fits_only_elsewhere(location: &str, groups: &[MetricGroup]) -> bool {
    let matching_locations: Vec<&str> = groups
        .iter()
        .filter(|group| !group.differs())
        .map(|group| group.location())
        .collect();
    !matching_locations.is_empty() && !matching_locations.contains(&location)
}

/// Returns measured minus predicted latency, in seconds.
fn excess(value: &ValidatedMetric) -> f64 {
    value.measured.estimate.value - value.predicted.value
}

/// Returns measured latency divided by predicted latency.
fn ratio(value: &ValidatedMetric) -> f64 {
    value.measured.estimate.value / value.predicted.value
}
