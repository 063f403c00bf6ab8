//! The shares of reads and of writes in a few classes of latency, whose ends are round times.

use std::ops::RangeInclusive;

use edgelag_model::case::{MetricName, WRITE_KINDS};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::LocationTally;
use edgelag_stats::Estimate;

use crate::trials::EffectiveSample;

/// As many as a narrow chart can label.
const MAX_CLASSES: usize = 7;
/// The end of the lowest class in nanoseconds. Answers show shorter times as "<0.1 ms".
const FIRST_END: u64 = 100_000;
/// From 0.1 ms to 500 s. Longer times are in a class without an end.
const DECADES: u32 = 7;
/// The ends within a decade.
const MULTIPLES: [u64; 3] = [1, 2, 5];
/// So few operations at either end of the distribution get no classes of their own.
const TAIL: f64 = 0.001;

/// The answered operations that take longer than those of the class before, and at most `up_to`.
#[derive(Clone, PartialEq, Debug)]
pub struct LatencyClass {
    /// In seconds; `None` if the class has no end.
    pub up_to: Option<f64>,
    /// The share of the reads; `None` if none was answered.
    pub reads: Option<Estimate>,
    /// The share of the writes, updates and deletes; `None` if none was answered.
    pub writes: Option<Estimate>,
}

/// For each trial, the operations that take at most each of some times, and then all of them.
struct Cumulative {
    trials: Vec<Vec<u64>>,
}

/// Classes that suit reads and writes together; none if no operation was answered.
pub(super) fn classes(tallies: &[&LocationTally], sample: &EffectiveSample) -> Vec<LatencyClass> {
    let decades = (0..DECADES).map(|decade| FIRST_END * 10_u64.pow(decade));
    let ends: Vec<u64> = decades
        .flat_map(|start| MULTIPLES.map(|times| times * start))
        .collect();
    let reads = Cumulative::count(tallies, &[OpKind::Read], &ends);
    let writes = Cumulative::count(tallies, &WRITE_KINDS, &ends);

    let mut classes = Vec::new();
    let mut previous = None;
    for end in choose_ends(&reads, &writes, ends.len()) {
        classes.push(LatencyClass {
            up_to: ends.get(end).map(|&nanos| nanos as f64 / 1e9),
            reads: reads.share_between(previous, end, sample),
            writes: writes.share_between(previous, end, sample),
        });
        previous = Some(end);
    }
    classes
}

/// Positions among the possible ends; `open` is that of the class without an end.
fn choose_ends(reads: &Cumulative, writes: &Cumulative, open: usize) -> Vec<usize> {
    let reaching = |share: f64| {
        [reads, writes]
            .into_iter()
            .filter_map(move |kind| kind.end_reaching(share))
    };
    let Some((first, last)) = reaching(TAIL).min().zip(reaching(1.0 - TAIL).max()) else {
        return Vec::new();
    };
    let lowest_median = reaching(0.5).min().unwrap_or(first);
    let longest = reaching(1.0).max().unwrap_or(last);

    // Whole decades are coarse, but better than a first class that swallows a median.
    let fine = ends_in_steps(1, first..=last, longest, open);
    if fine[0] <= lowest_median {
        return fine;
    }
    ends_in_steps(MULTIPLES.len(), first..=last, longest, open)
}

/// Every `step`-th end across the `bulk` of the latencies, and `open` if `longest` is beyond it.
fn ends_in_steps(
    step: usize,
    bulk: RangeInclusive<usize>,
    longest: usize,
    open: usize,
) -> Vec<usize> {
    let from = bulk.start().next_multiple_of(step).min(open);
    let to = bulk.end().next_multiple_of(step).min(open);
    let mut ends: Vec<usize> = (from..=to).step_by(step).collect();
    if ends.last().is_some_and(|&end| end < longest) {
        ends.push(open);
    }

    // The lowest classes become one.
    ends.drain(..ends.len().saturating_sub(MAX_CLASSES));
    ends
}

impl Cumulative {
    fn count(tallies: &[&LocationTally], kinds: &[OpKind], ends: &[u64]) -> Cumulative {
        let mut trials = Vec::new();
        for tally in tallies {
            let mut sums = vec![0; ends.len() + 1];
            for &kind in kinds {
                let latency = &tally.op(kind).latency;
                let counts = latency
                    .count_up_to_each(ends)
                    .into_iter()
                    .chain([latency.count()]);
                for (sum, count) in sums.iter_mut().zip(counts) {
                    *sum += count;
                }
            }
            trials.push(sums);
        }
        Cumulative { trials }
    }

    /// The first end by which this share of the operations is done; `None` without operations.
    fn end_reaching(&self, share: f64) -> Option<usize> {
        let done_by = |end: usize| self.trials.iter().map(|trial| trial[end]).sum::<u64>();
        let open = self.trials.first()?.len() - 1;
        let all = done_by(open);
        if all == 0 {
            return None;
        }
        (0..=open).find(|&end| done_by(end) as f64 >= share * all as f64)
    }

    fn share_between(
        &self,
        from: Option<usize>,
        to: usize,
        sample: &EffectiveSample,
    ) -> Option<Estimate> {
        let mut counts = Vec::new();
        for trial in &self.trials {
            let earlier = from.map_or(0, |from| trial[from]);
            counts.push((trial[to] - earlier, trial[trial.len() - 1]));
        }
        sample.share(MetricName::Latency, &counts)
    }
}
