//! The distribution of many durations, of which some had not ended when their trial did.
//!
//! Such a *censored* duration is like those that lasted longer, so it passes its weight on to them
//! in equal parts. This gives the estimate of Kaplan and Meier (Efron, The two sample problem with
//! censored data, Fifth Berkeley Symposium, 1967). The result is one ordinary histogram for each
//! trial, so means, percentiles and their intervals are computed like all others.

use serde::{Deserialize, Serialize};

use super::{Histogram, Resolution, SparseHistogram};

/// A censored duration passes its weight on only if this many lasted longer. Otherwise a single
/// duration that happened to end just before its trial did could stand for all that outlived it.
const MIN_AT_RISK: f64 = 10.0;

/// The durations of one trial, in nanoseconds.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct CensoredSample {
    /// Those that ended within the trial.
    pub ended: SparseHistogram,
    /// For the others, how long they had lasted at its end.
    pub censored: SparseHistogram,
}

/// The durations of several trials, after the censored ones have passed on their weight.
#[derive(Clone, Debug)]
pub struct KaplanMeier {
    trials: usize,
    /// In ascending order, each counted as often as its weight says. Those that are still censored
    /// are *hidden*: too few others outlasted them, so only a lower bound is known.
    groups: Vec<DurationGroup>,
}

/// Durations of one trial that count as equal. They are ordered by length, the censored ones
/// second: they were still running when the others ended.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct DurationGroup {
    nanos: u64,
    is_censored: bool,
    trial: usize,
    count: u64,
}

impl KaplanMeier {
    /// Redistributes over all trials together. A typical duration was counted `copies` times, at
    /// least once.
    pub fn new(trials: &[&CensoredSample], sampling_weight: f64) -> KaplanMeier {
        let raw_groups = sorted_groups(trials);
        let mut at_risk: u64 = raw_groups.iter().map(|group| group.count).sum();

        let mut groups = Vec::with_capacity(raw_groups.len());
        let mut weight = 1.0;
        // Histograms count whole values, so the fraction that is left goes to the next group.
        let mut remainder = 0.0;
        for group in raw_groups {
            at_risk -= group.count;
            if group.is_censored && at_risk as f64 >= MIN_AT_RISK * sampling_weight {
                weight *= (at_risk + group.count) as f64 / at_risk as f64;
                continue;
            }

            let exact = weight * group.count as f64 + remainder;
            let count = exact.round() as u64;
            remainder = exact - count as f64;
            groups.push(DurationGroup { count, ..group });
        }

        KaplanMeier {
            trials: trials.len(),
            groups,
        }
    }

    /// Whether the length of some durations cannot be estimated, because too few lasted longer.
    pub fn has_unresolved(&self) -> bool {
        self.groups.iter().any(|group| group.is_censored)
    }

    /// The lengths that occur, in ascending order; of hidden durations, the part that was seen.
    pub fn durations(&self) -> impl Iterator<Item = u64> + '_ {
        self.groups.iter().map(|group| group.nanos)
    }

    /// For each trial, the number of durations that are known to end within `nanos`, and the number
    /// of all. It is exact if `nanos` is the end of a bucket of [`Resolution::Fine`].
    pub fn ended_within(&self, nanos: u64) -> Vec<(u64, u64)> {
        let mut counts = vec![(0, 0); self.trials];
        for group in &self.groups {
            let (ended, total) = &mut counts[group.trial];
            *total += group.count;
            if !group.is_censored && group.nanos <= nanos {
                *ended += group.count;
            }
        }
        counts
    }

    /// Lets the hidden durations end after `nanos`, or when they were last seen if that is later.
    #[must_use]
    pub fn impute_unresolved(mut self, nanos: u64) -> KaplanMeier {
        for group in &mut self.groups {
            if group.is_censored {
                group.nanos = group.nanos.max(nanos);
                group.is_censored = false;
            }
        }

        self.groups.sort_unstable();
        self
    }

    /// One histogram for each trial. Hidden durations count with the part that was seen.
    pub fn histograms(&self, resolution: Resolution) -> Vec<Histogram> {
        let mut trials = vec![Histogram::new(resolution); self.trials];
        for group in &self.groups {
            trials[group.trial].record_times(group.nanos, group.count);
        }
        trials
    }
}

fn sorted_groups(trials: &[&CensoredSample]) -> Vec<DurationGroup> {
    let mut groups = Vec::new();
    for (trial, sample) in trials.iter().enumerate() {
        for (histogram, is_censored) in [(&sample.ended, false), (&sample.censored, true)] {
            groups.extend(histogram.buckets().map(|bucket| DurationGroup {
                nanos: bucket.value,
                is_censored,
                trial,
                count: bucket.count,
            }));
        }
    }

    groups.sort_unstable();
    groups
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000_000;

    /// Each of the durations, in seconds, occurs 40 times.
    fn sample(ended: &[u64], censored: &[u64]) -> CensoredSample {
        let mut sample = CensoredSample::default();
        for seconds in ended {
            sample.ended.record_times(seconds * SECOND, 40);
        }
        for seconds in censored {
            sample.censored.record_times(seconds * SECOND, 40);
        }
        sample
    }

    /// The example of Kaplan and Meier's paper (JASA 53, 1958), times ten. Survival is 7/8, 0.7,
    /// 0.525 and 0.2625, so 40, 96, 152 and 236 of 320 have ended, and 84 are hidden.
    #[test]
    fn redistribution_matches_published_example() {
        let sample = sample(&[8, 31, 54, 92], &[10, 27, 70, 121]);
        let result = KaplanMeier::new(&[&sample], 1.0);

        for (seconds, ended) in [(8, 40), (31, 96), (54, 152), (92, 236), (200, 236)] {
            assert_eq!(result.ended_within(seconds * SECOND), [(ended, 320)]);
        }
    }

    #[test]
    fn single_late_completion_absorbs_no_censored_weight() {
        let mut sample = sample(&[], &[68]);
        sample.ended.record_times(69 * SECOND, 1);
        let result = KaplanMeier::new(&[&sample], 1.0);

        assert_eq!(result.ended_within(70 * SECOND), [(1, 41)]);
    }

    #[test]
    fn weighted_late_completion_absorbs_no_censored_weight() {
        let result = KaplanMeier::new(&[&sample(&[69], &[68])], 40.0);

        assert_eq!(result.ended_within(70 * SECOND), [(40, 80)]);
    }
}
