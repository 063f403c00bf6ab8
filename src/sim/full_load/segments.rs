//! Cuts the time of a trial where the measured load changes beyond doubt.
//!
//! Near the capacity, a load that is 2 % too high for a while looks like an overload. So all bins
//! share one estimate, unless some run of them differs from the rest by many standard errors. That
//! run is cut out, and all parts are searched again (circular binary segmentation; Olshen and
//! others, Biostatistics 5, 2004).

use std::ops::Range;

use crate::full_load::measured::Work;

/// The standard errors by which a run of bins must differ, by the number of its ends at which a
/// change is expected. There are thousands of runs without such an end, and few with two.
const STANDARD_ERRORS: [f64; 3] = [5.0, 4.5, 3.5];
/// The search takes quadratic time at worst, so no segment has more bins.
const MAX_BINS: usize = 2_048;
/// A burst is followed for this multiple of the time for which it stands out.
const FOLLOWED_LENGTHS: f64 = 16.0;
/// Each part of a burst is at least this share of the time since it began.
const GROWTH_OF_PARTS: f64 = 0.25;
/// Each part of a burst has at least this many times as much work as its standard error.
const ERRORS_IN_A_PART: f64 = 7.0;

/// What is known about one bin.
#[derive(Clone, Copy, Debug)]
pub(super) struct Evidence {
    pub(super) work: Work,
    /// If nothing changes, the expected work is in proportion to this; greater than 0.
    pub(super) exposure: f64,
    /// Whether an incident begins or ends at its start.
    pub(super) follows_change: bool,
}

/// The runs of bins in which the work follows the exposure, in order.
pub(super) fn segments(bins: &[Evidence]) -> Vec<Range<usize>> {
    let starts = (0..bins.len()).step_by(MAX_BINS);
    let mut unsearched: Vec<Range<usize>> = starts
        .map(|start| start..bins.len().min(start + MAX_BINS))
        .collect();

    let mut segments = Vec::new();
    while let Some(range) = unsearched.pop() {
        let Some(run) = Sums::new(&bins[range.clone()]).most_different_run() else {
            segments.push(range);
            continue;
        };

        let from = range.start + run.start;
        let until = range.start + run.end;
        let parts = [range.start..from, from..until, until..range.end];
        unsearched.extend(parts.into_iter().filter(|part| !part.is_empty()));
    }

    segments.sort_unstable_by_key(|segment| segment.start);
    follow_bursts(bins, &segments)
}

/// Cuts each burst that begins with an incident into parts that grow in length. A flood of
/// fetches is highest at once and fades slowly, so its mean would give too short a queue.
fn follow_bursts(bins: &[Evidence], segments: &[Range<usize>]) -> Vec<Range<usize>> {
    let sums = Sums::new(bins);
    let exposure = |run: Range<usize>| sums.of(&run)[2];
    let is_precise = |run: Range<usize>| {
        let [work, variance, _] = sums.of(&run);
        work > ERRORS_IN_A_PART * variance.max(0.0).sqrt()
    };

    let mut parts = Vec::new();
    let mut burst = 0..0;
    for segment in segments {
        if bins[segment.start].follows_change {
            let fades = bins.get(segment.end).is_some_and(|it| !it.follows_change);
            burst = if fades { segment.clone() } else { 0..0 };
        }

        let mut start = segment.start;
        for cut in segment.start + 1..segment.end {
            if exposure(burst.start..cut) > FOLLOWED_LENGTHS * exposure(burst.clone()) {
                break;
            }
            let is_long = exposure(start..cut) >= GROWTH_OF_PARTS * exposure(burst.start..start);
            if is_long && is_precise(start..cut) && is_precise(cut..segment.end) {
                parts.push(start..cut);
                start = cut;
            }
        }
        parts.push(start..segment.end);
    }
    parts
}

/// Some bins, with the sums of work, variance and exposure before each, and after the last.
struct Sums<'a> {
    bins: &'a [Evidence],
    before: Vec<[f64; 3]>,
}

impl<'a> Sums<'a> {
    fn new(bins: &'a [Evidence]) -> Sums<'a> {
        let mut sum = [0.0; 3];
        let mut before = vec![sum];
        for bin in bins {
            sum[0] += bin.work.seconds;
            sum[1] += bin.work.variance;
            sum[2] += bin.exposure;
            before.push(sum);
        }
        Sums { bins, before }
    }

    /// The work, variance and exposure of a run.
    fn of(&self, run: &Range<usize>) -> [f64; 3] {
        std::array::from_fn(|sum| self.before[run.end][sum] - self.before[run.start][sum])
    }

    /// The run that differs most from the other bins, if it does so beyond doubt.
    fn most_different_run(&self) -> Option<Range<usize>> {
        let count = self.bins.len();
        let mut best = None;
        let mut highest = 1.0;
        let mut consider = |run: Range<usize>| {
            let significance = self.significance(&run);
            if run.len() < count && significance > highest {
                highest = significance;
                best = Some(run);
            }
        };

        let mut length = 1;
        while length < count {
            for end in length..=count {
                consider(end - length..end);
            }
            length += length.div_ceil(2);
        }

        let mut last_change = 0;
        for position in 1..count {
            consider(0..position);
            if self.bins[position].follows_change {
                consider(last_change..position);
                last_change = position;
            }
        }
        best
    }

    /// The square of the difference between a run and the other bins, in units of the least
    /// difference that is beyond doubt.
    fn significance(&self, run: &Range<usize>) -> f64 {
        let [all_work, all_variance, all_exposure] = self.before[self.bins.len()];
        let [work, variance, exposure] = self.of(run);

        // The greater of the expected and the observed variance: neither a few heavy requests nor
        // their absence prove anything.
        let share = exposure / all_exposure;
        let rest = 1.0 - share;
        let expected = all_variance * share * rest;
        let observed = variance * rest * rest + (all_variance - variance) * share * share;

        let is_expected =
            |at: usize| at == 0 || self.bins.get(at).is_none_or(|it| it.follows_change);
        let needed = STANDARD_ERRORS
            [usize::from(is_expected(run.start)) + usize::from(is_expected(run.end))];
        let difference = work - all_work * share;
        difference * difference / (expected.max(observed) * needed * needed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Bins with these numbers of requests of weight 1.
    fn bins(requests: impl Iterator<Item = f64>) -> Vec<Evidence> {
        let bin = |seconds| Evidence {
            work: Work {
                seconds,
                variance: seconds,
            },
            exposure: 1.0,
            follows_change: false,
        };
        requests.map(bin).collect()
    }

    /// 100 requests have a standard error of 10, so 80 and 120 are noise, and 200 are not.
    #[test]
    fn a_burst_is_cut_out_but_noise_is_not() {
        let noise = |bin: u32| f64::from(80 + 40 * (bin % 2));
        assert_eq!(segments(&bins((0..100).map(noise))).len(), 1);

        let burst = |bin| if bin / 2 == 20 { 200.0 } else { noise(bin) };
        let found = segments(&bins((0..100).map(burst)));
        assert_eq!(found, [0..40, 40..42, 42..100]);
    }
}
