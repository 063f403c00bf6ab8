//! Curves of a run: distributions, visibility, propagation, causes and timelines, over all
//! locations and, with fewer points, for each location.

mod propagation;
mod timeline;
mod visibility;

use std::collections::BTreeSet;

use crate::scope::Scope;
use crate::trials::{CaseTrials, EffectiveSample, per_trial};
use edgelag_core::base::math::{log10, pow};
use edgelag_core::case::{MetricName, MetricUnit, Namespace};
use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::{LocationTally, LogHistogram, NamespaceTally};
use edgelag_core::stats::{Estimate, Histogram, Resolution, pooled_quantiles};
use edgelag_core::truth::Cause;
use propagation::Propagation;

/// The curves of one namespace of one case.
#[derive(Clone, Debug)]
pub struct Curves {
    /// The label of the case; empty if there is only one.
    pub case: String,
    /// The namespace.
    pub namespace: String,
    /// The location; `None` for all together.
    pub location: Option<String>,
    /// By operation: the latency in seconds (`estimate`) at a quantile (`at`).
    pub latency: Vec<(OpKind, Vec<CurvePoint>)>,
    /// The share of reads that are overdue by at most `at` seconds.
    pub overdue: Vec<CurvePoint>,
    /// The share of reads that are at most `at` versions behind.
    pub behind: Vec<CurvePoint>,
    /// The probability that a read is fresh, by time since the commit.
    pub visibility: Vec<VisibilityPoint>,
    /// The share of (write, location) pairs for which the location serves the write `at` seconds
    /// after its commit; for a single location, the share of writes.
    pub propagation: Vec<CurvePoint>,
    /// Stale reads by cause.
    pub causes: Vec<CausePoint>,
    /// Metrics over simulated time.
    pub timeline: Vec<TimelinePoint>,
    /// The propagation of a typical write and of the slowest of a sample.
    pub spread: Vec<SpreadPoint>,
    /// The curves of each location with data; their own `locations` are empty.
    pub locations: Vec<Curves>,
}

impl Curves {
    /// The scope of the rows of the summary that belong to these curves.
    pub fn scope(&self) -> Scope {
        let scope = Scope::of_namespace(&self.namespace);
        match &self.location {
            Some(location) => scope.at(location),
            None => scope,
        }
    }
}

/// One point of a curve.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct CurvePoint {
    /// The position on the horizontal axis.
    pub at: f64,
    /// The estimate at this position.
    pub estimate: Estimate,
}

/// One point of t-visibility.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct VisibilityPoint {
    /// The source of the estimate: `threshold`, `probe` or `reads`.
    pub source: &'static str,
    /// The location of the read: `own` (that of the write), `elsewhere` or `*`.
    pub from: &'static str,
    /// Seconds since the commit.
    pub at: f64,
    /// Probability that a read is fresh.
    pub fresh: Estimate,
}

/// Stale reads of one cause.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct CausePoint {
    /// The cause.
    pub cause: Cause,
    /// The share of all reads.
    pub of_reads: Estimate,
    /// The share of all stale reads.
    pub of_stale: Option<Estimate>,
    /// The number of stale reads.
    pub count: u64,
}

edgelag_core::named! {
    /// A metric of `timeline.csv`. Single locations have only the first three, and servers the last
    /// two.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub enum TimelineMetric {
        /// The share of answered reads that are stale.
        StaleRate = "stale_rate",
        /// The share of the requests to edge caches that were answered from an entry.
        HitRatio = "hit_ratio",
        /// The mean latency of reads.
        ReadLatencyMean = "read_latency_mean",
        /// The 99th percentile of the latency of reads.
        ReadLatencyP99 = "read_latency_p99",
        /// Reads per second.
        Reads = "reads",
        /// Writes per second.
        Writes = "writes",
        /// Failed operations per second; only if any failed.
        Failures = "failures",
        /// The share of reads that failed; only if any operation failed.
        FailedReads = "failed_reads",
        /// The share of writes, updates and deletes that failed; only if any operation failed.
        FailedWrites = "failed_writes",
        /// Reads that reached the replicas, per second; only with faults or peaks.
        OriginRequests = "origin_requests",
        /// The share of the time that the servers of a location were busy.
        Utilisation = "utilisation",
        /// The mean number of requests that waited for a server.
        QueueLength = "queue_length",
    }
}

impl TimelineMetric {
    /// The unit of its values.
    pub fn unit(self) -> MetricUnit {
        match self {
            Self::StaleRate
            | Self::HitRatio
            | Self::FailedReads
            | Self::FailedWrites
            | Self::Utilisation
            | Self::QueueLength => MetricUnit::Number,
            Self::ReadLatencyMean | Self::ReadLatencyP99 => MetricUnit::Seconds,
            Self::Reads | Self::Writes | Self::Failures | Self::OriginRequests => {
                MetricUnit::PerSecond
            }
        }
    }
}

/// One metric in one interval of simulated time.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct TimelinePoint {
    /// The start of the interval in seconds.
    pub from: f64,
    /// The end of the interval in seconds.
    pub to: f64,
    /// What was measured, which also determines the unit.
    pub metric: TimelineMetric,
    /// The value.
    pub estimate: Estimate,
}

/// When one location starts to serve one write.
#[derive(Clone, PartialEq, Debug)]
pub struct SpreadPoint {
    /// `typical` or `slowest`: the sampled write of the first trial with the median or the longest
    /// time until all locations serve it.
    pub pick: &'static str,
    /// The number of the trial, from 0.
    pub trial: u32,
    /// The name of the key in its trace, or its number in the namespace, from 0.
    pub key: String,
    /// The version number.
    pub version: u32,
    /// The location of the write.
    pub from: String,
    /// When the client started the write (an update: its get), in seconds since the start of the
    /// trial. If the client had timed out, when the coordinator started it.
    pub began: f64,
    /// When the write committed, in seconds since the start of the trial.
    pub committed: f64,
    /// The serving location.
    pub location: String,
    /// The time in seconds from the commit until the location permanently serves the write or a
    /// newer one; 0 if it does so from the commit.
    pub after: f64,
}

/// The curves of all namespaces of an outcome.
pub fn curves(outcome: &CaseTrials) -> Vec<Curves> {
    let namespaces = outcome.case.namespaces.iter().enumerate();
    namespaces
        .map(|(index, namespace)| {
            let tallies = outcome.namespace_tallies(index);
            let all = per_trial(&tallies, |tally| &tally.all);
            let sample = EffectiveSample::of(outcome, index);
            let propagation = Propagation::new(outcome, index);
            let locations =
                outcome
                    .case
                    .locations
                    .iter()
                    .enumerate()
                    .filter_map(|(at, location)| {
                        let location_tallies = outcome.location_tallies(index, at)?;
                        let place = (&*outcome.case.label, namespace, &*location.name);
                        let sample = sample.at(&location_tallies);
                        let spread = propagation.of_location(at, &sample);
                        Some(of_location(
                            place,
                            &location_tallies,
                            sample,
                            &tallies,
                            spread,
                        ))
                    });
            Curves {
                case: outcome.case.label.clone(),
                namespace: namespace.name.clone(),
                location: None,
                latency: latency(&all, PER_NINE),
                overdue: overdue(&tallies, &sample),
                behind: behind(&all, &sample, 1..=max_behind(&all)),
                visibility: visibility::everywhere(namespace, &tallies, &sample),
                propagation: propagation.of_pairs(&sample),
                causes: causes(&all, &sample),
                timeline: timeline::everywhere(&tallies, &sample),
                spread: propagation::typical_and_slowest(outcome, index),
                locations: locations.collect(),
            }
        })
        .collect()
}

/// Points of the latency curves per nine (90 %, 99 %, ...): over all locations, and for a single
/// location.
const PER_NINE: f64 = 25.0;
const PER_NINE_OF_A_LOCATION: f64 = 4.0;

/// The curves of one location.
fn of_location(
    (case, namespace, location): (&str, &Namespace, &str),
    location_tallies: &[&LocationTally],
    sample: EffectiveSample,
    tallies: &[&NamespaceTally],
    propagation: Vec<CurvePoint>,
) -> Curves {
    let mut causes = causes(location_tallies, &sample);
    causes.retain(|point| point.count > 0);
    let max_behind = max_behind(location_tallies);
    let versions = [1, 2, 5, 10, 20, 50, 100]
        .into_iter()
        .filter(|&versions| versions < max_behind);
    Curves {
        case: case.to_owned(),
        namespace: namespace.name.clone(),
        location: Some(location.to_owned()),
        latency: latency(location_tallies, PER_NINE_OF_A_LOCATION),
        overdue: overdue_of_location(location_tallies, &sample),
        behind: behind(
            location_tallies,
            &sample,
            versions.chain((max_behind > 0).then_some(max_behind)),
        ),
        visibility: visibility::of_location(namespace, location_tallies, &sample),
        propagation,
        causes,
        timeline: timeline::of_location(location_tallies, &tallies[0].timeline, &sample),
        spread: Vec::new(),
        locations: Vec::new(),
    }
}

fn latency(tallies: &[&LocationTally], per_nine: f64) -> Vec<(OpKind, Vec<CurvePoint>)> {
    let mut all = Vec::new();
    for op in OpKind::ALL {
        let trials: Vec<&Histogram> = tallies.iter().map(|tally| &tally.op(op).latency).collect();
        let n: u64 = trials.iter().map(|trial| trial.count()).sum();
        if n == 0 {
            continue;
        }
        let quantiles = tail_quantiles(n, per_nine);
        let points = quantiles
            .iter()
            .zip(pooled_quantiles(&trials, &quantiles))
            .map(|(&at, nanos)| CurvePoint {
                at,
                estimate: nanos.in_unit(1e9),
            });
        all.push((op, points.collect()));
    }
    all
}

/// Quantiles evenly spaced in nines, −log10(1 − p), as far as `n` values allow: ten values lie
/// beyond the last one.
fn tail_quantiles(n: u64, per_nine: f64) -> Vec<f64> {
    let nines = (log10(n as f64) - 1.0).max(0.3);
    (0..=(nines * per_nine) as u32)
        .map(|step| 1.0 - pow(10.0, -f64::from(step) / per_nine))
        .collect()
}

/// Logarithmically spaced points from the smallest positive value to the largest, over at most six
/// decades. They lie at the ends of histogram buckets, so cumulative counts are exact there.
fn grid(trials: &[&Histogram]) -> Vec<u64> {
    const PER_DECADE: f64 = 30.0;
    const DECADES: f64 = 6.0;
    let Some(max) = trials.iter().filter_map(|trial| trial.max()).max() else {
        return Vec::new();
    };
    let smallest = trials
        .iter()
        .filter_map(|trial| trial.buckets().find(|&(value, _)| value >= 1_000));
    let smallest = smallest.map(|(value, _)| value).min().unwrap_or(1_000);
    let steps_up_to = |nanos: u64| log10(nanos.max(1_000) as f64) * PER_DECADE;
    let high = steps_up_to(max).ceil();
    let low = steps_up_to(smallest)
        .floor()
        .max(high - DECADES * PER_DECADE);
    let at = |step: i64| Resolution::Fine.bucket_max(pow(10.0, step as f64 / PER_DECADE) as u64);
    let mut points: Vec<u64> = (low as i64..=high as i64).map(at).collect();
    points.dedup();
    points
}

/// A point of a cumulative distribution.
fn point(at: f64, estimate: Option<Estimate>) -> Option<CurvePoint> {
    estimate.map(|estimate| CurvePoint { at, estimate })
}

fn overdue(tallies: &[&NamespaceTally], sample: &EffectiveSample) -> Vec<CurvePoint> {
    let trials: Vec<&Histogram> = tallies.iter().map(|tally| &tally.overdue).collect();
    let reads: Vec<u64> = tallies
        .iter()
        .map(|tally| tally.all.op(OpKind::Read).judged.reads)
        .collect();
    let share = |nanos: u64, counts: &[(u64, u64)]| {
        let fresh_enough =
            |(&reads, &(up_to, all)): (&u64, &(u64, u64))| (reads - (all - up_to), reads);
        let counts: Vec<(u64, u64)> = reads.iter().zip(counts).map(fresh_enough).collect();
        point(
            nanos as f64 / 1e9,
            sample.share(MetricName::StaleRate, &counts),
        )
    };
    let none: Vec<(u64, u64)> = trials.iter().map(|trial| (0, trial.count())).collect();
    let later = counts_on_grid(&trials);
    std::iter::once((0, none))
        .chain(later)
        .filter_map(|(nanos, counts)| share(nanos, &counts))
        .collect()
}

/// For each point of the grid, the number of values up to it and of all values, for each trial.
fn counts_on_grid(trials: &[&Histogram]) -> Vec<(u64, Vec<(u64, u64)>)> {
    let grid = grid(trials);
    let by_trial = per_trial(trials, |trial| {
        (trial.count_up_to_each(&grid), trial.count())
    });
    let at = |(index, &nanos)| {
        (
            nanos,
            by_trial
                .iter()
                .map(|(up_to, all)| (up_to[index], *all))
                .collect(),
        )
    };
    grid.iter().enumerate().map(at).collect()
}

fn overdue_of_location(tallies: &[&LocationTally], sample: &EffectiveSample) -> Vec<CurvePoint> {
    let share_at = |step: Option<usize>| {
        let counts = per_trial(tallies, |tally| {
            let up_to = step.map_or(0, |step| tally.overdue.count_up_to(step));
            let reads = tally.op(OpKind::Read).judged.reads;
            (reads - (tally.overdue.count() - up_to), reads)
        });
        let at = step.map_or(0.0, |step| LogHistogram::upper_bound(step).as_secs_f64());
        point(at, sample.share(MetricName::StaleRate, &counts))
    };
    // Only fresh reads are counted at 0.
    let steps: BTreeSet<usize> = steps(tallies).iter().map(|&step| step.max(1)).collect();
    std::iter::once(None)
        .chain(steps.into_iter().map(Some))
        .filter_map(share_at)
        .collect()
}

/// The histogram steps with values and the steps before them, which is where the curve changes.
fn steps(tallies: &[&LocationTally]) -> BTreeSet<usize> {
    let steps = tallies.iter().flat_map(|tally| tally.overdue.steps());
    steps
        .flat_map(|step| step.saturating_sub(1)..=step)
        .collect()
}

/// The maximum number of versions that any read was behind.
fn max_behind(tallies: &[&LocationTally]) -> usize {
    tallies
        .iter()
        .map(|tally| tally.max_versions_behind())
        .max()
        .unwrap_or(0)
}

/// The shares of reads that are 0 versions behind, and at most as many versions as each of
/// `limits`.
fn behind(
    tallies: &[&LocationTally],
    sample: &EffectiveSample,
    limits: impl Iterator<Item = usize>,
) -> Vec<CurvePoint> {
    let share_at = |versions: usize| {
        let counts = per_trial(tallies, |it| {
            (it.behind_up_to(versions), it.op(OpKind::Read).judged.reads)
        });
        point(
            versions as f64,
            sample.share(MetricName::StaleRate, &counts),
        )
    };
    std::iter::once(0)
        .chain(limits)
        .filter_map(share_at)
        .collect()
}

fn causes(tallies: &[&LocationTally], sample: &EffectiveSample) -> Vec<CausePoint> {
    Cause::ALL
        .into_iter()
        .filter_map(|cause| {
            // These causes need failures or local caches, which few scenarios have.
            let is_rare = matches!(
                cause,
                Cause::StaleIfError | Cause::LocalCache | Cause::LostWrite | Cause::ChangeStream
            );
            if is_rare
                && tallies
                    .iter()
                    .all(|tally| tally.causes[cause as usize] == 0)
            {
                return None;
            }
            let reads = per_trial(tallies, |it| {
                (it.causes[cause as usize], it.op(OpKind::Read).judged.reads)
            });
            let stale = per_trial(tallies, |it| {
                (it.causes[cause as usize], it.op(OpKind::Read).judged.stale)
            });
            Some(CausePoint {
                cause,
                of_reads: sample.share(MetricName::StaleRate, &reads)?,
                of_stale: sample.share(MetricName::StaleRate, &stale),
                count: reads.iter().map(|&(count, _)| count).sum(),
            })
        })
        .collect()
}
