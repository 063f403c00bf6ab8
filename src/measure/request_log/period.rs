//! Determines how much time a log actually covers, which is the denominator for its request rates.
//!
//! The span from first to last timestamp is too long if files are missing or one line is old. For
//! example, a stray line from 23 hours before a one-hour log would understate rates 24-fold. This
//! module detects such gaps and excludes them.

use std::ops::Range;

use edgelag_base::Duration;
use edgelag_base::words::pluralize;

use crate::text::number::rounded;

pub(super) const HOURS_PER_DAY: usize = 24;
const HOUR: f64 = 3600.0;
const DAY: f64 = 86_400.0;

/// Minimum sample size for distinguishing a gap from random noise.
const MIN_REQUESTS_FOR_GAPS: usize = 20;
/// To count as a gap, a pause must exceed this fraction of the log's duration, excluding any longer
/// gaps.
const MIN_GAP_FRACTION: f64 = 0.1;
/// To count as a gap, a pause must exceed this multiple of the mean interarrival time. In a Poisson
/// process, only one pause in 500 million does.
const MIN_GAP_IN_MEANS: f64 = 20.0;
/// Shorter pauses are ignored because they're normal for any server and during load generator
/// startup.
const MIN_PAUSE_SECONDS: f64 = 2.0;
/// Minimum sample size for distinguishing a rate change from random noise.
pub(super) const MIN_REQUESTS_FOR_RATES: usize = 100;

pub(super) fn hour_of_day(at: f64) -> usize {
    (at / HOUR) as usize % HOURS_PER_DAY
}

/// The time a log covers, as segments separated by gaps. All times are in seconds.
pub(super) struct Period {
    /// Sorted by time and never empty.
    segments: Vec<Segment>,
    /// Timestamp granularity: 1 if all timestamps are whole seconds, each representing a one-second
    /// interval, and 0 otherwise.
    resolution: f64,
}

struct Segment {
    time: Range<f64>,
    /// Total duration of all earlier segments.
    recorded_before: f64,
}

impl Period {
    /// Builds a period from sorted request timestamps. Returns `None` if there are none.
    pub(super) fn new(timestamps: &[f64]) -> Option<Period> {
        timestamps.first()?;
        let is_in_whole_seconds = timestamps.iter().all(|at| at.fract() == 0.0);
        let resolution = if is_in_whole_seconds { 1.0 } else { 0.0 };

        let mut ends = find_gaps(timestamps, resolution);
        ends.push(timestamps.len());

        let mut segments = Vec::new();
        let mut first = 0;
        let mut recorded_before = 0.0;
        for end in ends {
            let time = timestamps[first]..timestamps[end - 1] + resolution;
            let length = time.end - time.start;
            segments.push(Segment {
                time,
                recorded_before,
            });
            recorded_before += length;
            first = end;
        }
        Some(Period {
            segments,
            resolution,
        })
    }

    /// Returns the duration excluding gaps. May be 0 if all requests have the same timestamp.
    pub(super) fn seconds(&self) -> f64 {
        self.recorded_until(self.last_segment().time.end)
    }

    /// Returns the seconds from the start of the log to the request timestamp `at`, excluding gaps.
    pub(super) fn recorded_until(&self, at: f64) -> f64 {
        let started_count = self
            .segments
            .partition_point(|segment| segment.time.start <= at);
        let segment = &self.segments[started_count.saturating_sub(1)];
        segment.recorded_before + (at - segment.time.start)
    }

    fn last_segment(&self) -> &Segment {
        &self.segments[self.segments.len() - 1]
    }

    /// Returns how many hours of data the log has for each UTC hour of the day, or `None` if any
    /// hour has less than 30 minutes of data.
    pub(super) fn recorded_hours(&self) -> Option<[f64; HOURS_PER_DAY]> {
        let mut hours = [0.0; HOURS_PER_DAY];
        for (hour, coverage) in hours.iter_mut().enumerate() {
            for segment in &self.segments {
                *coverage += hour_occurrences(hour, segment.time.end)
                    - hour_occurrences(hour, segment.time.start);
            }
        }
        hours.iter().all(|&hours| hours >= 0.5).then_some(hours)
    }

    /// Returns warnings about gaps, peaks, or bursts that make the mean request rate misleading.
    pub(super) fn warnings(&self, timestamps: &[f64]) -> impl Iterator<Item = String> + use<> {
        let gap_warning = self.describe_gaps(timestamps.len());
        let peak_warning = self.describe_peak(timestamps);
        let rate_warning = peak_warning.or_else(|| self.describe_bursts(timestamps));
        gap_warning.into_iter().chain(rate_warning)
    }

    fn describe_gaps(&self, requests: usize) -> Option<String> {
        let gaps = self.segments.len() - 1;
        if gaps == 0 || self.seconds() == 0.0 {
            return None;
        }

        let total_span = self.last_segment().time.end - self.segments[0].time.start;
        Some(format!(
            "the log has {} without requests, {} in all, which the rates exclude: {}/s instead \
             of {}/s",
            pluralize(gaps, "gap"),
            Duration::from_nanos_f64((total_span - self.seconds()).round() * 1e9),
            rounded(requests as f64 / self.seconds()),
            rounded(requests as f64 / total_span)
        ))
    }

    /// Returns a warning if the peak rate is significantly above the mean. The peak is the shortest
    /// interval containing half the requests.
    fn describe_peak(&self, timestamps: &[f64]) -> Option<String> {
        const MIN_EXCESS: f64 = 0.1;
        /// The peak-to-mean warning limit includes a sampling noise margin of
        /// `NOISE_FACTOR / √requests`.
        const NOISE_FACTOR: f64 = 4.0;
        /// Keeps the rate finite if half the requests share a timestamp.
        const MIN_PEAK_SECONDS: f64 = 0.001;

        if timestamps.len() < MIN_REQUESTS_FOR_RATES {
            return None;
        }
        let half = timestamps.len() / 2;
        let mut shortest = f64::INFINITY;
        for (&first, &last) in timestamps.iter().zip(&timestamps[half..]) {
            shortest = shortest.min(self.recorded_until(last) - self.recorded_until(first));
        }

        let requests = timestamps.len() as f64;
        let mean_rate = requests / self.seconds();
        let peak_rate = half as f64 / (shortest + self.resolution).max(MIN_PEAK_SECONDS);
        let is_uneven = peak_rate > mean_rate * (1.0 + MIN_EXCESS + NOISE_FACTOR / requests.sqrt());
        if !is_uneven {
            return None;
        }
        Some(format!(
            "the traffic is uneven: half of the requests came at {}/s, but the mean is {}/s",
            rounded(peak_rate),
            rounded(mean_rate)
        ))
    }

    /// Returns a warning if traffic is bursty. Pauses too short to count as gaps can still add up
    /// to most of the period.
    fn describe_bursts(&self, timestamps: &[f64]) -> Option<String> {
        /// The minimum length of a pause between bursts, as a multiple of the mean interarrival
        /// time. A Poisson process spends only 0.05% of its time in longer pauses.
        const MIN_PAUSE_IN_MEANS: f64 = 10.0;
        const MIN_IDLE_FRACTION: f64 = 0.25;

        if timestamps.len() < MIN_REQUESTS_FOR_RATES {
            return None;
        }
        let requests = timestamps.len() as f64;
        let min_pause = MIN_PAUSE_SECONDS.max(MIN_PAUSE_IN_MEANS * self.seconds() / requests);

        let mut pauses = 0;
        let mut idle = 0.0;
        for (&before, &after) in timestamps.iter().zip(&timestamps[1..]) {
            let pause = self.recorded_until(after) - self.recorded_until(before) - self.resolution;
            if pause > min_pause {
                pauses += 1;
                idle += pause;
            }
        }

        let busy = self.seconds() - idle;
        if idle < MIN_IDLE_FRACTION * self.seconds() || busy <= 0.0 {
            return None;
        }
        Some(format!(
            "the traffic is uneven: between {}, the requests came at {}/s, but the mean is {}/s",
            pluralize(pauses, "pause"),
            rounded(requests / busy),
            rounded(requests / self.seconds())
        ))
    }
}

/// Detects gaps and returns the index of the first request after each, in ascending order.
fn find_gaps(timestamps: &[f64], resolution: f64) -> Vec<usize> {
    if timestamps.len() < MIN_REQUESTS_FOR_GAPS {
        return Vec::new();
    }
    let pause_before = |index: usize| timestamps[index] - timestamps[index - 1] - resolution;

    let mut candidates: Vec<usize> = (1..timestamps.len())
        .filter(|&index| pause_before(index) > MIN_PAUSE_SECONDS)
        .collect();
    candidates.sort_by(|&a, &b| pause_before(b).total_cmp(&pause_before(a)));

    let mut remaining = timestamps[timestamps.len() - 1] - timestamps[0] + resolution;
    let mut gaps = Vec::new();
    for index in candidates {
        let pause = pause_before(index);
        let mean_pause = (remaining - pause) / timestamps.len() as f64;
        let is_gap = pause > MIN_GAP_FRACTION * remaining && pause > MIN_GAP_IN_MEANS * mean_pause;
        if !is_gap || mean_pause <= 0.0 {
            break;
        }
        remaining -= pause;
        gaps.push(index);
    }

    gaps.sort_unstable();
    gaps
}

/// Counts how many times the given hour of the day elapsed between the Unix epoch and `at`,
/// including a fraction for an hour in progress.
fn hour_occurrences(hour: usize, at: f64) -> f64 {
    let today = (at % DAY) / HOUR - hour as f64;
    (at / DAY).floor() + today.clamp(0.0, 1.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rates_are_finite_if_requests_share_timestamps() {
        let two_bursts = [vec![0.5; 100], vec![100.5; 100]].concat();
        let steady = (1..=90).map(|tenths| 0.5 + f64::from(tenths) / 10.0);
        let burst_then_steady = [vec![0.5; 110], steady.collect()].concat();

        for timestamps in [two_bursts, burst_then_steady] {
            let period = Period::new(&timestamps).expect("there are requests");
            for warning in period.warnings(&timestamps) {
                assert!(!warning.contains("inf"), "{warning}");
            }
        }
    }
}
