//! Estimates t-visibility: the probability that a read is fresh `t` seconds after a commit.

use std::collections::BTreeMap;

use edgelag_base::Duration;
use edgelag_model::case::{Case, MetricName};
use edgelag_sim::counters::{
    Fraction, LocationCounters, NamespaceCounters, ProbeOrigin, TimeToVisibility,
};

use super::VisibilityPoint;
use super::grid::counts_on_grid;
use crate::trials::{EffectiveSample, per_trial};

/// Returns namespace-wide t-visibility points from all three sources: time to visibility, probes,
/// and client reads.
pub(super) fn overall(
    case: &Case,
    index: usize,
    trial_counters: &[&NamespaceCounters],
    sample: &EffectiveSample,
) -> Vec<VisibilityPoint> {
    let totals = per_trial(trial_counters, |counters| &counters.all);
    let ages = per_trial(&totals, |counters| counters.by_age.iter().collect());

    let delays = &case.plan.namespaces[index].observation.delays;
    let isolated_writes = case.namespaces[index].visibility.isolated_writes;
    let mut points = from_time_to_visibility(delays, isolated_writes, trial_counters, sample);
    points.extend(from_probes(delays, &totals, sample));
    points.extend(from_reads(&ages, sample));
    points
}

/// Returns one location's t-visibility points, from probes and client reads.
pub(super) fn for_location(
    delays: &[Duration],
    trial_counters: &[&LocationCounters],
    sample: &EffectiveSample,
) -> Vec<VisibilityPoint> {
    let ages = per_trial(trial_counters, |counters| counters.by_age.pairs().collect());

    let mut points = from_probes(delays, trial_counters, sample);
    points.extend(from_reads(&ages, sample));
    points
}

/// Estimates t-visibility from probe reads at each configured delay. Points for the writer's
/// location come first.
fn from_probes(
    delays: &[Duration],
    trial_counters: &[&LocationCounters],
    sample: &EffectiveSample,
) -> Vec<VisibilityPoint> {
    let mut points = Vec::new();
    for (origin, from) in [
        (ProbeOrigin::Writer, "own"),
        (ProbeOrigin::Elsewhere, "elsewhere"),
    ] {
        for (index, delay) in delays.iter().enumerate() {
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

/// Estimates t-visibility from client reads.
///
/// `ages` holds one list of bins per trial, and all trials must use the same binning. Each bin
/// pairs the latest write's age, in seconds, with the fraction of reads that were fresh.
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

/// Evaluates the time-to-visibility CDF at the configured delays, plus enough grid points to draw a
/// smooth curve.
fn from_time_to_visibility(
    delays: &[Duration],
    isolated_writes: u64,
    trial_counters: &[&NamespaceCounters],
    sample: &EffectiveSample,
) -> Vec<VisibilityPoint> {
    let visibility_times = per_trial(trial_counters, |counters| &counters.time_to_visibility);
    let sample = match isolated_writes {
        0 => sample.for_tracked_writes(),
        isolated => sample.for_isolated_writes(isolated),
    };

    let mut points = Vec::new();
    for (nanos, counts) in fresh_by_delay(delays, &visibility_times) {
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

/// Maps each delay, in nanoseconds, to per-trial (fresh reads, total reads) pairs.
fn fresh_by_delay(
    delays: &[Duration],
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

    // The configured delays have exact counts, which take precedence over the histogram's.
    for (index, delay) in delays.iter().enumerate() {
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
