//! How stale reads are: the share of all reads up to some age, or some number of missed versions.
//! Each curve begins at 0 with the share of the fresh reads.

use std::collections::BTreeSet;
use std::iter::zip;

use edgelag_model::case::MetricName;
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{Fraction, LocationCounters, LogHistogram, NamespaceCounters};

use super::CurvePoint;
use super::grid::{GridPoint, counts_on_grid};
use crate::trials::{EffectiveSample, per_trial};

/// The share of the reads at all locations that are overdue by at most some seconds.
pub(super) fn overall_stale_by(
    trial_counters: &[&NamespaceCounters],
    sample: &EffectiveSample,
) -> Vec<CurvePoint> {
    let ages = per_trial(trial_counters, |counters| &counters.overdue);
    let mut by_age = counts_on_grid(&ages);
    let by_trial = per_trial(&ages, |trial| Fraction {
        hits: 0,
        of: trial.count(),
    });
    by_age.insert(0, GridPoint { nanos: 0, by_trial });

    let mut points = Vec::new();
    for GridPoint { nanos, by_trial } in by_age {
        let mut counts = Vec::with_capacity(trial_counters.len());
        for (counters, stale) in zip(trial_counters, by_trial) {
            let reads = checked_reads(&counters.all);
            let staler_reads = stale.of - stale.hits;
            counts.push((reads - staler_reads, reads));
        }
        points.extend(point(nanos as f64 / 1e9, &counts, sample));
    }
    points
}

/// Like [`overall_stale_by`] for one location, whose histogram has wider steps.
pub(super) fn location_stale_by(
    trial_counters: &[&LocationCounters],
    sample: &EffectiveSample,
) -> Vec<CurvePoint> {
    let fresh = per_trial(trial_counters, |counters| {
        let reads = checked_reads(counters);
        (reads - counters.overdue.count(), reads)
    });
    let mut points = Vec::from_iter(point(0.0, &fresh, sample));

    // The curve changes between a step with values and the one before it. Step 0 ends at 0 s,
    // where only fresh reads count.
    let mut steps = BTreeSet::new();
    for step in trial_counters
        .iter()
        .flat_map(|counters| counters.overdue.steps())
    {
        steps.insert(step.saturating_sub(1).max(1));
        steps.insert(step.max(1));
    }

    for step in steps {
        let counts = per_trial(trial_counters, |counters| {
            let reads = checked_reads(counters);
            let staler_reads = counters.overdue.count() - counters.overdue.count_up_to(step);
            (reads - staler_reads, reads)
        });
        let seconds = LogHistogram::upper_bound(step).as_secs_f64();
        points.extend(point(seconds, &counts, sample));
    }
    points
}

/// The share of the reads at all locations that are at most some versions behind.
pub(super) fn overall_versions_behind(
    trial_counters: &[&LocationCounters],
    sample: &EffectiveSample,
) -> Vec<CurvePoint> {
    (0..=max_versions_behind(trial_counters))
        .filter_map(|versions| at_most_behind(versions, trial_counters, sample))
        .collect()
}

/// Like [`overall_versions_behind`] for one location, at round numbers of versions and at the maximum.
pub(super) fn location_versions_behind(
    trial_counters: &[&LocationCounters],
    sample: &EffectiveSample,
) -> Vec<CurvePoint> {
    let max = max_versions_behind(trial_counters);
    let mut limits = vec![0, 1, 2, 5, 10, 20, 50, 100];
    limits.retain(|&versions| versions < max);
    limits.push(max);

    limits
        .into_iter()
        .filter_map(|versions| at_most_behind(versions, trial_counters, sample))
        .collect()
}

/// The greatest number of versions that any read was behind.
fn max_versions_behind(trial_counters: &[&LocationCounters]) -> usize {
    trial_counters
        .iter()
        .map(|counters| counters.max_versions_behind())
        .max()
        .unwrap_or(0)
}

fn at_most_behind(
    versions: usize,
    trial_counters: &[&LocationCounters],
    sample: &EffectiveSample,
) -> Option<CurvePoint> {
    let counts = per_trial(trial_counters, |counters| {
        (counters.behind_up_to(versions), checked_reads(counters))
    });
    point(versions as f64, &counts, sample)
}

fn checked_reads(counters: &LocationCounters) -> u64 {
    counters.op(OpKind::Read).checked.reads
}

/// A point from each trial's number of reads up to `at` and of all reads; `None` without reads.
fn point(at: f64, counts: &[(u64, u64)], sample: &EffectiveSample) -> Option<CurvePoint> {
    let estimate = sample.fraction(MetricName::StaleRate, counts)?;
    Some(CurvePoint { at, estimate })
}
