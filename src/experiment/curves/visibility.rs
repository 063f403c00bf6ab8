//! The probability that a read is fresh, by time since the commit.

use std::collections::BTreeMap;

use super::VisibilityPoint;
use super::grid::counts_on_grid;
use crate::trials::{EffectiveSample, per_trial};
use edgelag_core::case::{MetricName, Namespace};
use edgelag_core::observe::{Fraction, LocationTally, NamespaceTally, Thresholds};

/// For reads at all locations.
pub(super) fn everywhere(
    namespace: &Namespace,
    tallies: &[&NamespaceTally],
    sample: &EffectiveSample,
) -> Vec<VisibilityPoint> {
    let all = per_trial(tallies, |tally| &tally.all);
    let mut points = thresholds(namespace, tallies, sample);
    points.extend(probes(namespace, &all, sample));
    points.extend(by_age(
        &per_trial(&all, |tally| tally.by_age.iter().collect()),
        sample,
    ));
    points
}

/// For reads at one location.
pub(super) fn of_location(
    namespace: &Namespace,
    tallies: &[&LocationTally],
    sample: &EffectiveSample,
) -> Vec<VisibilityPoint> {
    let mut points = probes(namespace, tallies, sample);
    points.extend(by_age(
        &per_trial(tallies, |tally| tally.by_age.pairs().collect()),
        sample,
    ));
    points
}

fn probes(
    namespace: &Namespace,
    tallies: &[&LocationTally],
    sample: &EffectiveSample,
) -> Vec<VisibilityPoint> {
    let mut points = Vec::new();
    for (index, from) in ["own", "elsewhere"].into_iter().enumerate() {
        for (at, delay) in namespace.visibility.delays.iter().enumerate() {
            let probes = per_trial(tallies, |it| {
                it.probes.get(at).map_or((0, 0), |of| counts(of[index]))
            });
            points.extend(
                sample
                    .share(MetricName::FreshAtCommit, &probes)
                    .map(|fresh| VisibilityPoint {
                        source: "probe",
                        from,
                        at: delay.as_secs_f64(),
                        fresh,
                    }),
            );
        }
    }
    points
}

fn by_age(ages: &[Vec<(f64, Fraction)>], sample: &EffectiveSample) -> Vec<VisibilityPoint> {
    let mut points = Vec::new();
    for bin in 0..ages.first().map_or(0, Vec::len) {
        let reads: Vec<(u64, u64)> = ages.iter().map(|bins| counts(bins[bin].1)).collect();
        points.extend(
            sample
                .share(MetricName::FreshAtCommit, &reads)
                .map(|fresh| VisibilityPoint {
                    source: "reads",
                    from: "*",
                    at: ages[0][bin].0,
                    fresh,
                }),
        );
    }
    points
}

fn counts(fraction: Fraction) -> (u64, u64) {
    (fraction.hits, fraction.of)
}

/// Points at the configured delays, with enough points between them for a curve.
fn thresholds(
    namespace: &Namespace,
    tallies: &[&NamespaceTally],
    sample: &EffectiveSample,
) -> Vec<VisibilityPoint> {
    let thresholds = per_trial(tallies, |tally| &tally.thresholds);
    let counts = |up_to: &dyn Fn(&Thresholds) -> u64| {
        per_trial(&thresholds, |it| {
            (it.at_once + up_to(it), it.at_once + it.later.count())
        })
    };
    let later = per_trial(&thresholds, |thresholds| &thresholds.later);
    let with_those_at_once = |(nanos, counts): (u64, Vec<(u64, u64)>)| {
        let at_once = tallies.iter().map(|tally| tally.thresholds.at_once);
        (
            nanos,
            at_once
                .zip(counts)
                .map(|(at_once, (up_to, all))| (at_once + up_to, at_once + all))
                .collect(),
        )
    };
    let mut points: BTreeMap<u64, Vec<(u64, u64)>> = counts_on_grid(&later)
        .into_iter()
        .map(with_those_at_once)
        .collect();
    for (index, delay) in namespace.visibility.delays.iter().enumerate() {
        points.insert(
            delay.as_nanos(),
            counts(&|thresholds| thresholds.later_within(index)),
        );
    }
    points.insert(0, counts(&|_| 0));
    let sample = match namespace.visibility.isolated_writes {
        0 => *sample,
        isolated => sample.of_isolated_writes(isolated),
    };
    let point = |(nanos, counts): (u64, Vec<(u64, u64)>)| {
        let fresh = sample.share(MetricName::FreshAtCommit, &counts)?;
        Some(VisibilityPoint {
            source: "threshold",
            from: "*",
            at: nanos as f64 / 1e9,
            fresh,
        })
    };
    points.into_iter().filter_map(point).collect()
}
