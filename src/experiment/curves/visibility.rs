//! The probability that a read is fresh, by time since the commit.

use std::collections::BTreeMap;

use edgelag_model::case::{MetricName, Namespace};
use edgelag_sim::counters::{
    Fraction, LocationCounters, NamespaceCounters, ProbeOrigin, TimeToVisibility,
};

use super::VisibilityPoint;
use super::grid::counts_on_grid;
use crate::trials::{EffectiveSample, per_trial};

/// For reads at all locations.
pub(super) fn overall(
    namespace: &Namespace,
    trial_counters: &[&NamespaceCounters],
    sample: &EffectiveSample,
) -> Vec<VisibilityPoint> {
    let totals = per_trial(trial_counters, |counters| &counters.all);
    let ages = per_trial(&totals, |counters| counters.by_age.iter().collect());

    let mut points = from_time_to_visibility(namespace, trial_counters, sample);
    points.extend(from_probes(namespace, &totals, sample));
    points.extend(from_reads(&ages, sample));
    points
}

/// For reads at one location.
pub(super) fn for_location(
    namespace: &Namespace,
    trial_counters: &[&LocationCounters],
    sample: &EffectiveSample,
) -> Vec<VisibilityPoint> {
    let ages = per_trial(trial_counters, |counters| counters.by_age.pairs().collect());

    let mut points = from_probes(namespace, trial_counters, sample);
    points.extend(from_reads(&ages, sample));
    points
}

/// Points at the configured delays: first for probes where the write was made, then for the others.
fn from_probes(
    namespace: &Namespace,
    trial_counters: &[&LocationCounters],
    sample: &EffectiveSample,
) -> Vec<VisibilityPoint> {
    let mut points = Vec::new();
    for (origin, from) in [
        (ProbeOrigin::Writer, "own"),
        (ProbeOrigin::Elsewhere, "elsewhere"),
    ] {
        for (index, delay) in namespace.visibility.delays.iter().enumerate() {
            let probes = per_trial(trial_counters, |counters| {
                match counters.probes.get(index) {
                    Some(by_origin) => by_origin[origin as usize].as_pair(),
                    None => (0, 0),
                }
            });
            let Some(fresh) = sample
                .for_probes()
                .fraction(MetricName::FreshAtCommit, &probes)
            else {
                continue;
            };

            points.push(VisibilityPoint {
                source: "probe",
                from,
                at: delay.as_secs_f64(),
                fresh,
            });
        }
    }
    points
}

/// Points from the reads of clients. `ages` has, for each trial, the same bins: an age of the
/// newest write in seconds, and the fresh reads at that age.
fn from_reads(ages: &[Vec<(f64, Fraction)>], sample: &EffectiveSample) -> Vec<VisibilityPoint> {
    let Some(bins) = ages.first() else {
        return Vec::new();
    };

    let mut points = Vec::new();
    for (bin, &(age, _)) in bins.iter().enumerate() {
        let mut reads = Vec::new();
        for trial in ages {
            let (_, fresh_reads) = trial[bin];
            reads.push(fresh_reads.as_pair());
        }
        let Some(fresh) = sample.fraction(MetricName::FreshAtCommit, &reads) else {
            continue;
        };

        points.push(VisibilityPoint {
            source: "reads",
            from: "*",
            at: age,
            fresh,
        });
    }
    points
}

/// Points at the configured delays, with enough points between them for a curve.
fn from_time_to_visibility(
    namespace: &Namespace,
    trial_counters: &[&NamespaceCounters],
    sample: &EffectiveSample,
) -> Vec<VisibilityPoint> {
    let visibility_times = per_trial(trial_counters, |counters| &counters.thresholds);
    let sample = match namespace.visibility.isolated_writes {
        0 => sample.for_tracked_writes(),
        isolated => sample.for_isolated_writes(isolated),
    };

    let mut points = Vec::new();
    for (nanos, counts) in fresh_by_delay(namespace, &visibility_times) {
        let Some(fresh) = sample.fraction(MetricName::FreshAtCommit, &counts) else {
            continue;
        };
        points.push(VisibilityPoint {
            source: "threshold",
            from: "*",
            at: nanos as f64 / 1e9,
            fresh,
        });
    }
    points
}

/// For delays in nanoseconds: how many reads of each trial are fresh by then, and of how many.
fn fresh_by_delay(
    namespace: &Namespace,
    visibility_times: &[&TimeToVisibility],
) -> BTreeMap<u64, Vec<(u64, u64)>> {
    let mut by_delay = BTreeMap::new();

    let later = per_trial(visibility_times, |trial| &trial.later);
    for point in counts_on_grid(&later) {
        let mut counts = Vec::new();
        for (fresh, trial) in point.by_trial.iter().zip(visibility_times) {
            counts.push((fresh.hits + trial.at_once, fresh.of + trial.at_once));
        }
        by_delay.insert(point.nanos, counts);
    }

    // These counts are exact, so they replace those of the histogram.
    for (index, delay) in namespace.visibility.delays.iter().enumerate() {
        let counts = per_trial(visibility_times, |trial| {
            (
                trial.at_once + trial.later_within(index),
                total_reads(trial),
            )
        });
        by_delay.insert(delay.as_nanos(), counts);
    }
    by_delay.insert(
        0,
        per_trial(visibility_times, |trial| {
            (trial.at_once, total_reads(trial))
        }),
    );

    by_delay
}

fn total_reads(visibility_times: &TimeToVisibility) -> u64 {
    visibility_times.at_once + visibility_times.later.count()
}
