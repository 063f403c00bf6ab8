//! Builds CDFs of how stale reads are, in seconds and in missed versions.
//!
//! The CDFs cover all reads, so the value at 0 is the fraction of reads that were fresh.

use std::collections::BTreeSet;
use std::iter::zip;

use edgelag_model::case::MetricName;
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::{Fraction, LocationCounters, LogHistogram, NamespaceCounters};

use super::CurvePoint;
use super::grid::{GridPoint, counts_on_grid};
use crate::trials::{EffectiveSample, per_trial};

/// Returns the namespace-wide CDF of read staleness, in seconds.
pub(super) fn overall_stale_by(
    trial_counters: &[&NamespaceCounters],
    sample: &EffectiveSample,
) -> Vec<CurvePoint> {
    let ages = per_trial(trial_counters, |counters| &counters.stale_by);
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

/// Returns one location's CDF of read staleness, in seconds. Per-location histograms are coarser
/// than the namespace-wide one.
pub(super) fn location_stale_by(
    trial_counters: &[&LocationCounters],
    sample: &EffectiveSample,
) -> Vec<CurvePoint> {
    let fresh = per_trial(trial_counters, |counters| {
        let reads = checked_reads(counters);
        (reads - counters.stale_by.count(), reads)
    });
    let mut points = Vec::from_iter(point(0.0, &fresh, sample));

    // The CDF is flat across empty buckets, so evaluate it only at the edges of nonempty ones. Skip
    // bucket 0: it ends at 0 s, and the point at 0 s must count only fresh reads.
    let mut steps = BTreeSet::new();
    for step in trial_counters
        .iter()
        .flat_map(|counters| counters.stale_by.steps())
    {
        steps.insert(step.saturating_sub(1).max(1));
        steps.insert(step.max(1));
    }

    for step in steps {
        let counts = per_trial(trial_counters, |counters| {
            let reads = checked_reads(counters);
            let staler_reads = counters.stale_by.count() - counters.stale_by.count_up_to(step);
            (reads - staler_reads, reads)
        });
        let seconds = LogHistogram::upper_bound(step).as_secs_f64();
        points.extend(point(seconds, &counts, sample));
    }
    points
}

/// Returns the namespace-wide CDF of missed versions per read.
pub(super) fn overall_versions_behind(
    trial_counters: &[&LocationCounters],
    sample: &EffectiveSample,
) -> Vec<CurvePoint> {
    (0..=max_versions_behind(trial_counters))
        .filter_map(|versions| at_most_behind(versions, trial_counters, sample))
        .collect()
}

/// Returns one location's CDF of missed versions per read, evaluated only at round numbers and at
/// the maximum.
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

/// Estimates the CDF at `at` from per-trial (cumulative reads, total reads) pairs. Returns `None`
/// if there were no reads.
fn point(at: f64, counts: &[(u64, u64)], sample: &EffectiveSample) -> Option<CurvePoint> {
    let estimate = sample.fraction(MetricName::StaleRate, counts)?;
    Some(CurvePoint { at, estimate })
}
