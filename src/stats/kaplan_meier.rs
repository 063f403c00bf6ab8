//! Estimates a distribution from large samples of right-censored durations.
//!
//! A duration is *censored* if it's still in progress when its trial ends. The
//! redistribute-to-the-right algorithm spreads a censored duration's weight evenly over all longer
//! observations: if there are 20, each then counts 1.05 times. This yields the Kaplan-Meier
//! estimate (Efron, The two sample problem with censored data, Fifth Berkeley Symposium, 1967).
//!
//! The output is one ordinary histogram per trial, so means, percentiles, and intervals need no
//! special handling.

use serde::{Deserialize, Serialize};

use super::{Histogram, Resolution, SparseHistogram};

/// Minimum number of longer observations needed to redistribute a censored duration. Without this
/// floor, one duration that completed just before its trial ended could absorb all the censored
/// weight.
const MIN_AT_RISK: f64 = 10.0;

/// One trial's complete and censored durations, in nanoseconds.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct CensoredSample {
    /// Durations that completed during the trial.
    pub ended: SparseHistogram,
    /// Elapsed times for durations still in progress when the trial ended.
    pub censored: SparseHistogram,
}

/// A duration distribution pooled across trials, with censored weight redistributed to longer
/// durations.
#[derive(Clone, Debug)]
pub struct KaplanMeier {
    trials: usize,
    /// Reweighted groups, sorted by duration. A group that is still censored is *unresolved*: too
    /// few observations outlasted it, so its duration is only a lower bound.
    groups: Vec<DurationGroup>,
}

/// Equal durations from one trial. Groups sort by duration. In a tie, censored groups come last
/// because they were still in progress when the others completed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct DurationGroup {
    nanos: u64,
    is_censored: bool,
    trial: usize,
    count: u64,
}

impl KaplanMeier {
    /// Pools `trials` and redistributes their censored weight. `sampling_weight` is the number of
    /// times a typical duration was recorded, and must be at least 1.
    pub fn new(trials: &[&CensoredSample], sampling_weight: f64) -> KaplanMeier {
        let raw_groups = sorted_groups(trials);
        let mut at_risk: u64 = raw_groups.iter().map(|group| group.count).sum();

        let mut groups = Vec::with_capacity(raw_groups.len());
        let mut weight = 1.0;
        // Histogram counts are integers, so carry each group's rounding error into the next.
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

    /// Returns whether any censored durations are unresolved, meaning that too few observations
    /// outlasted them to estimate their length.
    pub fn has_unresolved(&self) -> bool {
        self.groups.iter().any(|group| group.is_censored)
    }

    /// Iterates over the durations in ascending order, in nanoseconds. Durations that remain
    /// censored yield their lower bound.
    pub fn durations(&self) -> impl Iterator<Item = u64> + '_ {
        self.groups.iter().map(|group| group.nanos)
    }

    /// Returns `(ended, total)` counts per trial, where `ended` counts the durations known to be at
    /// most `nanos`. The counts are exact if `nanos` is the top of a [`Resolution::Fine`] bucket.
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

    /// Replaces each still-censored duration with `nanos` or its censoring time, whichever is
    /// greater.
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

    /// Builds one histogram per trial. Durations that remain censored are recorded at their lower
    /// bound.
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

    /// Builds a sample with 40 copies of each duration, given in seconds.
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

    /// Reproduces Kaplan and Meier's example (JASA 53, 1958) with durations scaled by ten. Survival
    /// probabilities of 7/8, 0.7, 0.525, and 0.2625 mean that 40, 96, 152, and 236 of 320 durations
    /// have ended, leaving 84 unresolved.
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
