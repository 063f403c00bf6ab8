//! Measures, for each fault of a trial, how long errors, stale reads, latency and origin requests
//! take to return to their baseline.
//!
//! The baseline is the time before a fault, from the end of the warm-up or of the previous fault.
//! The recovery period lasts until the next fault or the duration. A fault is ignored if another
//! fault is active when it ends, or if no operation started in its baseline.

use rustc_hash::FxHashSet;

use edgelag_base::{NamespaceIx, Time};
use edgelag_model::case::{Case, TypicalWeights};
use edgelag_sim::counters::{FaultPeriod, FineSlice, FineTimeline, Fraction, Merge, Observations};
use edgelag_stats::CensoredDuration;

use crate::trials::unless_luck;

/// Rates are evaluated over this many fine slices, which have the length of a slice of the
/// timeline.
const WINDOW: usize = FineTimeline::PER_SLICE;

/// A rate is back at its baseline if it exceeds it by at most this many standard errors.
const STANDARD_ERRORS: f64 = 2.0;

/// Latency and origin requests are back at their baseline if they exceed its highest window by at
/// most this factor. Their noise has no simple formula, but the baseline shows it.
const TOLERANCE: f64 = 1.05;

/// The recovery of one namespace from one occurrence of a fault.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) struct FaultRecovery {
    /// The position of the fault in the case's list.
    pub(super) fault: usize,
    /// The time from the end of the fault until the failure rate is back to the baseline.
    pub(super) failures: CensoredDuration,
    /// The same for the rate of stale reads.
    pub(super) stale: CensoredDuration,
    /// The same for the mean latency and the requests to the replicas, which are high while queues
    /// drain and caches fill.
    load: CensoredDuration,
    /// `None` if the baseline is shorter than a window.
    pub(super) origin_peaks: Option<OriginPeaks>,
}

/// The most read requests to the replicas in one window, before a fault and after it.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) struct OriginPeaks {
    pub(super) before: u64,
    pub(super) after: u64,
}

impl FaultRecovery {
    /// The time until everything is back to the baseline.
    pub(super) fn time(&self) -> CensoredDuration {
        let later = |a, b| match (a, b) {
            (CensoredDuration::Complete(a), CensoredDuration::Complete(b)) => {
                CensoredDuration::Complete(a.max(b))
            }
            (censored, CensoredDuration::Complete(_)) | (_, censored) => censored,
        };
        later(later(self.failures, self.stale), self.load)
    }
}

/// A fine slice with its start.
struct StartedSlice<'a> {
    start: Time,
    counts: &'a FineSlice,
}

/// The recoveries of a namespace from the faults that affect it in one trial.
pub(super) fn fault_recoveries(
    case: &Case,
    trial: &Observations,
    namespace: NamespaceIx,
) -> Vec<FaultRecovery> {
    let Some(timeline) = &trial.namespaces[namespace].fine_timeline else {
        return Vec::new();
    };
    let slices: Vec<StartedSlice> = timeline
        .iter()
        .map(|(start, counts)| StartedSlice { start, counts })
        .collect();

    let affecting: FxHashSet<usize> = case
        .faults_affecting(namespace)
        .map(|(position, _)| position)
        .collect();
    let mut periods = trial.faults.clone();
    periods.retain(|period| affecting.contains(&usize::from(period.fault)));

    let adjacent = AdjacentFaults::new(&periods);
    let weights = case.typical_weights(namespace);
    periods
        .iter()
        .filter_map(|period| recovery_from(period, &adjacent, &slices, case, weights))
        .collect()
}

fn recovery_from(
    period: &FaultPeriod,
    adjacent: &AdjacentFaults,
    slices: &[StartedSlice],
    case: &Case,
    weights: TypicalWeights,
) -> Option<FaultRecovery> {
    let previous_end = adjacent.previous_end(period.from).unwrap_or(0);
    let next_start = adjacent.next_start(period.until).unwrap_or(u64::MAX);
    let baseline_start = previous_end.max(case.warmup.as_nanos());
    let recovery_end = next_start.min(case.duration.as_nanos());

    let before = slices_within(slices, baseline_start, period.from);
    let after = slices_within(slices, period.until, recovery_end);
    let baseline = sum(before);
    if failed_share(&baseline).of == 0 || after.len() < WINDOW {
        return None;
    }

    let time_of_share = |share: fn(&FineSlice) -> Fraction| {
        time_until(after, |window| {
            is_at_baseline(share(window), share(&baseline), weights)
        })
    };
    let highest = |measure: fn(&FineSlice) -> f64| {
        let windows = before.windows(WINDOW).map(|window| measure(&sum(window)));
        TOLERANCE * windows.reduce(f64::max).unwrap_or(f64::INFINITY)
    };
    let (usual_latency, usual_requests) = (highest(mean_latency), highest(origin_requests));

    Some(FaultRecovery {
        fault: usize::from(period.fault),
        failures: time_of_share(failed_share),
        stale: time_of_share(stale_share),
        load: time_until(after, |window| {
            mean_latency(window) <= usual_latency && origin_requests(window) <= usual_requests
        }),
        origin_peaks: origin_peaks(before, after, weights),
    })
}

/// The slices that lie completely within a period, whose ends are in nanoseconds.
fn slices_within<'a>(slices: &'a [StartedSlice], from: u64, until: u64) -> &'a [StartedSlice<'a>] {
    let first = slices.partition_point(|slice| slice.start.as_nanos() < from);

    // A slice ends where the next one starts.
    let begun = slices.partition_point(|slice| slice.start.as_nanos() <= until);
    let end = begun.saturating_sub(1);

    &slices[first.min(end)..end]
}

fn sum(slices: &[StartedSlice]) -> FineSlice {
    let mut sum = FineSlice::default();
    for slice in slices {
        sum.merge(slice.counts);
    }
    sum
}

fn failed_share(counts: &FineSlice) -> Fraction {
    Fraction {
        hits: counts.failed,
        of: counts.answered + counts.failed,
    }
}

fn stale_share(counts: &FineSlice) -> Fraction {
    Fraction {
        hits: counts.stale,
        of: counts.reads,
    }
}

fn mean_latency(counts: &FineSlice) -> f64 {
    counts.latency as f64 / counts.answered.max(1) as f64
}

fn origin_requests(counts: &FineSlice) -> f64 {
    counts.origin as f64
}

/// The start of the first window that is normal. Times count from the first slice, which can start
/// slightly after the end of the fault. `after` has at least one window.
fn time_until(after: &[StartedSlice], is_normal: impl Fn(&FineSlice) -> bool) -> CensoredDuration {
    let mut seconds = 0.0;
    for window in after.windows(WINDOW) {
        seconds = window[0].start.since(after[0].start).as_secs_f64();
        if is_normal(&sum(window)) {
            return CensoredDuration::Complete(seconds);
        }
    }
    CensoredDuration::Censored(seconds)
}

fn is_at_baseline(current: Fraction, baseline: Fraction, weights: TypicalWeights) -> bool {
    if current.of == 0 {
        return baseline.of == 0;
    }

    let expected = baseline.hits as f64 / baseline.of.max(1) as f64;
    // A sample has no gaps in the time after a fault.
    let operations = current.of as f64 / weights.without_gaps().of_read();
    let standard_error = (expected * (1.0 - expected) / operations).sqrt();
    current.hits as f64 / current.of as f64 <= expected + STANDARD_ERRORS * standard_error
}

fn origin_peaks(
    before: &[StartedSlice],
    after: &[StartedSlice],
    weights: TypicalWeights,
) -> Option<OriginPeaks> {
    // Both periods get the same length, because a maximum grows with the number of windows.
    let length = before.len().min(after.len());

    Some(OriginPeaks {
        before: origin_peak(&before[before.len() - length..], weights)?,
        after: origin_peak(&after[..length], weights)?,
    })
}

fn origin_peak(slices: &[StartedSlice], weights: TypicalWeights) -> Option<u64> {
    let requests = slices.windows(WINDOW).map(|window| sum(window).origin);
    let greatest = requests.max()?;

    let mean = sum(slices).origin as f64 * WINDOW as f64 / slices.len() as f64;
    Some(unless_luck(
        greatest,
        mean.round() as u64,
        weights.without_gaps().of_read(),
    ))
}

/// Finds the previous and the next fault of a trial in logarithmic time. Times are in nanoseconds.
struct AdjacentFaults {
    /// One for each fault, in order of time.
    ends: Vec<FaultEnd>,
}

struct FaultEnd {
    until: u64,
    /// The earliest start of all faults that end then or later.
    earliest_start: u64,
}

impl AdjacentFaults {
    fn new(faults: &[FaultPeriod]) -> AdjacentFaults {
        let mut ends: Vec<FaultEnd> = faults
            .iter()
            .map(|fault| FaultEnd {
                until: fault.until,
                earliest_start: fault.from,
            })
            .collect();
        ends.sort_unstable_by_key(|end| end.until);

        let mut earliest = u64::MAX;
        for end in ends.iter_mut().rev() {
            earliest = earliest.min(end.earliest_start);
            end.earliest_start = earliest;
        }
        AdjacentFaults { ends }
    }

    /// The end of the last fault that has ended by `time`.
    fn previous_end(&self, time: u64) -> Option<u64> {
        let ended = self.ends.partition_point(|end| end.until <= time);
        self.ends[..ended].last().map(|end| end.until)
    }

    /// The earliest start of the faults that have not ended by `time`.
    fn next_start(&self, time: u64) -> Option<u64> {
        let ended = self.ends.partition_point(|end| end.until <= time);
        self.ends.get(ended).map(|end| end.earliest_start)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Faults from 10 to 20, 15 to 40, 30 to 35 (within the second) and 50 to 60.
    #[test]
    fn adjacent_faults_are_found_among_overlapping_ones() {
        let fault = |(from, until)| FaultPeriod {
            fault: 0,
            from,
            until,
        };
        let adjacent = AdjacentFaults::new(&[(10, 20), (15, 40), (30, 35), (50, 60)].map(fault));
        let before = [10, 15, 30, 50].map(|from| adjacent.previous_end(from));
        assert_eq!(before, [None, None, Some(20), Some(40)]);
        let after = [20, 40, 35, 60].map(|until| adjacent.next_start(until));
        assert_eq!(after, [Some(15), Some(50), Some(15), None]);
    }

    /// Long trials have 200,000 faults; comparing all pairs would take minutes.
    #[test]
    fn adjacent_faults_are_found_quickly_among_many() {
        let fault = |n: u64| FaultPeriod {
            fault: 0,
            from: 10 * n + 1,
            until: 10 * n + 5,
        };
        let faults: Vec<FaultPeriod> = (0..200_000).map(fault).collect();
        let adjacent = AdjacentFaults::new(&faults);
        for (earlier, later) in faults.iter().zip(&faults[1..]) {
            assert_eq!(adjacent.previous_end(later.from), Some(earlier.until));
            assert_eq!(adjacent.next_start(earlier.until), Some(later.from));
        }
    }
}
