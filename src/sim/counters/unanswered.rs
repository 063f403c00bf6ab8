//! The longest time in which clients asked and got no response.
//!
//! Such a time lies between two successive responses. It covers the time in which an operation
//! waits, and the time from one failure to the next. It does not cover a pause in which nobody
//! asks.
//!
//! Operations are reported in any order, and by several threads, and there are too many to keep.
//! So *checkpoints* divide the time into windows, and each window keeps only its extreme
//! operations. That finds every gap between responses that contains a checkpoint. Checkpoints are
//! dense after the start and the end of each incident, where short gaps begin, and evenly spread
//! elsewhere. The result uses only real operations, so it is never too long.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use edgelag_base::{Duration, LocationIx, Time, nanos};
use edgelag_model::case::PhaseTimes;

use super::Merge;

/// The number of checkpoints that are spread evenly over the measured time.
const EVEN_CHECKPOINTS: u64 = 256;

/// Only this many starts and ends of incidents get checkpoints of their own, to bound the memory.
const MAX_CHANGES: usize = 64;

/// The time from the start or the end of an incident to the next checkpoint. It doubles for each
/// further one.
const FIRST_DELAY: Duration = Duration::from_nanos(1_000_000);

/// An outage: a time without a response.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct UnansweredTime {
    /// How long it was seen to last.
    #[serde(with = "nanos")]
    pub length: Duration,
    /// Whether it lasted until the end of the trial, so that `length` is only a lower bound.
    pub is_open: bool,
}

/// The time from the start of an operation to its response or its failure.
#[derive(Clone, Copy, Debug)]
pub(super) struct Wait {
    pub(super) began: Time,
    pub(super) ended: Time,
}

/// How a sample has thinned the operations of a tally.
#[derive(Clone, Copy, Debug)]
pub struct ThinTraffic<'a> {
    /// The instants at which the measured time is interrupted.
    pub(crate) cuts: &'a [Time],
    /// The length of the measured time.
    pub(crate) measured: Duration,
    /// The mean weight of an operation within that time.
    pub(crate) weight: f64,
}

impl ThinTraffic<'_> {
    /// The seconds below which an outage may only be due to the operations that the
    /// sample lacks, if simulated ones with this mean `weight` arrive every `pause` seconds.
    pub fn blind_seconds(pause: f64, weight: f64) -> f64 {
        /// If every second operation fails, one in a million begins a run of this many failures.
        const UNLUCKY_OPERATIONS: f64 = 20.0;

        UNLUCKY_OPERATIONS * (pause - pause / weight)
    }
}

/// How an operation ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Outcome {
    Answered,
    Failed,
}

/// Finds the longest outage for one kind of operations.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct UnansweredTally {
    /// The longest time at any one location, or at all locations together; `None` without
    /// operations. It is set when the trial has ended.
    pub longest: Option<UnansweredTime>,
    #[serde(skip)]
    checkpoints: Arc<[Time]>,
    /// The duration, if an incident lasts until then. Later responses do not count, because they
    /// come only from cutting the incident short.
    #[serde(skip)]
    cutoff: Option<Time>,
    /// For each location, its windows in order of time; none if it has no operations.
    #[serde(skip)]
    windows: Vec<Vec<Window>>,
}

impl Merge for UnansweredTally {
    fn merge(&mut self, other: &UnansweredTally) {
        let UnansweredTally {
            longest,
            windows,
            checkpoints: _,
            cutoff: _,
        } = other;

        self.longest = self.longest.max(*longest);
        self.windows.merge(windows);
    }
}

impl UnansweredTally {
    pub(super) fn new(times: &PhaseTimes) -> UnansweredTally {
        let duration = times.measured().end;

        UnansweredTally {
            longest: None,
            checkpoints: checkpoints(times).into(),
            cutoff: times.last_end().filter(|&end| end >= duration),
            windows: Vec::new(),
        }
    }

    pub(super) fn count(&mut self, location: LocationIx, wait: Wait, outcome: Outcome) {
        if location.index() >= self.windows.len() {
            self.windows.resize(location.index() + 1, Vec::new());
        }
        let windows = &mut self.windows[location];
        if windows.is_empty() {
            windows.resize(self.checkpoints.len() + 1, Window::default());
        }

        let index = self.checkpoints.partition_point(|&time| time <= wait.ended);
        let window = &mut windows[index];
        window.operations += 1;
        match outcome {
            Outcome::Answered => Extremes::add(&mut window.answered, Extremes::from_wait(wait)),
            Outcome::Failed => Extremes::add(&mut window.failed, Extremes::from_wait(wait)),
        }
    }

    /// Sets `longest`, and frees the windows. Without further operations, another call changes
    /// nothing.
    pub(crate) fn conclude(&mut self, thin: Option<ThinTraffic>) {
        // A single location shows that it is cut off. All locations together have more operations,
        // so they show more exactly when a general outage begins and ends.
        let mut together = Vec::new();
        for windows in std::mem::take(&mut self.windows) {
            together.merge(&windows);
            self.longest = self.longest.max(self.longest_in(windows, thin));
        }
        self.longest = self.longest.max(self.longest_in(together, thin));
    }

    fn longest_in(
        &self,
        mut windows: Vec<Window>,
        thin: Option<ThinTraffic>,
    ) -> Option<UnansweredTime> {
        let thin = match thin {
            Some(thin) if !windows.is_empty() => thin,
            _ => return longest_time(&windows, self.cutoff),
        };

        // Only calm time is left out, and operations would have been answered in it.
        for &cut in thin.cuts {
            let index = self.checkpoints.partition_point(|&time| time <= cut);
            let response = Wait {
                began: cut,
                ended: cut,
            };
            Extremes::add(&mut windows[index].answered, Extremes::from_wait(response));
        }

        let operations: u64 = windows.iter().map(|window| window.operations).sum();
        let pause = thin.measured.as_secs_f64() / operations as f64;
        let mut longest = longest_time(&windows, self.cutoff)?;
        if longest.length.as_secs_f64() < ThinTraffic::blind_seconds(pause, thin.weight) {
            longest.length = Duration::ZERO;
        }
        Some(longest)
    }
}

/// The checkpoints of a trial, in order of time.
fn checkpoints(times: &PhaseTimes) -> Vec<Time> {
    let measured = times.measured();
    let measured_nanos = measured.end.since(measured.start).as_nanos();
    let spacing = Duration::from_nanos(measured_nanos / EVEN_CHECKPOINTS);

    let mut checkpoints = vec![measured.end];
    for step in 1..EVEN_CHECKPOINTS {
        checkpoints.push(measured.start + Duration::from_nanos(step * spacing.as_nanos()));
    }

    let measured_changes = times
        .changes()
        .iter()
        .filter(|change| measured.contains(change));
    for &change in measured_changes.take(MAX_CHANGES) {
        checkpoints.push(change);

        let mut delay = FIRST_DELAY;
        while delay < spacing {
            checkpoints.push(change + delay);
            delay = delay + delay;
        }
    }

    checkpoints.sort_unstable();
    checkpoints.dedup();
    checkpoints
}

/// The operations that ended between two checkpoints.
#[derive(Clone, Copy, Debug, Default)]
struct Window {
    answered: Option<Extremes>,
    failed: Option<Extremes>,
    /// The number of simulated ones.
    operations: u64,
}

impl Merge for Window {
    fn merge(&mut self, other: &Window) {
        let Window {
            answered,
            failed,
            operations,
        } = *other;

        self.operations += operations;
        if let Some(answered) = answered {
            Extremes::add(&mut self.answered, answered);
        }
        if let Some(failed) = failed {
            Extremes::add(&mut self.failed, failed);
        }
    }
}

/// What a window keeps of its operations. It does not depend on their order.
#[derive(Clone, Copy, Debug)]
struct Extremes {
    /// The operation that began first; of several, the one that ended last.
    oldest: Wait,
    first_end: Time,
    last_end: Time,
}

impl Extremes {
    fn from_wait(wait: Wait) -> Extremes {
        Extremes {
            oldest: wait,
            first_end: wait.ended,
            last_end: wait.ended,
        }
    }

    fn add(sum: &mut Option<Extremes>, other: Extremes) {
        let Extremes {
            oldest,
            first_end,
            last_end,
        } = other;

        let sum = sum.get_or_insert(other);
        sum.first_end = sum.first_end.min(first_end);
        sum.last_end = sum.last_end.max(last_end);

        let began_earlier = oldest.began < sum.oldest.began;
        let waited_longer = oldest.began == sum.oldest.began && oldest.ended > sum.oldest.ended;
        if began_earlier || waited_longer {
            sum.oldest = oldest;
        }
    }

    /// Parts of real waits: the oldest operation, and the instants of the first and the last end.
    fn waits(self) -> [Wait; 3] {
        let instant = |time| Wait {
            began: time,
            ended: time,
        };
        [self.oldest, instant(self.first_end), instant(self.last_end)]
    }
}

/// The time between two successive responses.
struct Gap {
    /// The earlier response; [`Time::MIN`] before the first one.
    start: Time,
    /// The later response; [`Time::NEVER`] after the last one.
    end: Time,
    /// The earliest start of the operations that still wait at `end`; [`Time::NEVER`] if none does.
    waiting_since: Time,
    /// From the earliest start to the last end of the operations that fail within the gap.
    failing: Option<Wait>,
}

impl Gap {
    /// Takes an operation into account that failed before the end of the gap, or later.
    fn add_failure(&mut self, failure: Wait) {
        if failure.ended <= self.start {
            return;
        }
        if failure.ended >= self.end {
            self.waiting_since = self.waiting_since.min(failure.began);
            return;
        }

        let failing = self.failing.get_or_insert(failure);
        failing.began = failing.began.min(failure.began);
        failing.ended = failing.ended.max(failure.ended);
    }

    /// The longest part of the gap in which clients asked; `None` if they did not.
    fn unanswered(&self, cutoff: Option<Time>) -> Option<UnansweredTime> {
        let cutoff = cutoff.unwrap_or(Time::NEVER);
        if self.start >= cutoff {
            return None;
        }
        let time_between = |from: Time, until: Time| UnansweredTime {
            length: until.min(cutoff).since(from.max(self.start)),
            is_open: self.end >= cutoff,
        };

        let mut longest = None;
        let mut waiting_since = self.waiting_since;
        if let Some(failing) = self.failing {
            longest = Some(time_between(failing.began, failing.ended));

            // Without a pause between the failures and the waiting, both form one time.
            if waiting_since <= failing.ended {
                waiting_since = waiting_since.min(failing.began);
            }
        }
        if waiting_since != Time::NEVER {
            longest = longest.max(Some(time_between(waiting_since, self.end)));
        }
        longest
    }
}

/// The longest outage in these windows. It goes through them backwards, so that it
/// knows which operations end later.
fn longest_time(windows: &[Window], cutoff: Option<Time>) -> Option<UnansweredTime> {
    let mut longest = None;
    // The earliest start of the operations in the windows seen so far.
    let mut later_since = Time::NEVER;
    // The end of the current gap, the operations that wait then, and the failures before it.
    let mut end = Time::NEVER;
    let mut waiting_since = Time::NEVER;
    let mut failures: Vec<Wait> = Vec::new();

    let before_first = Window {
        answered: Some(Extremes::from_wait(Wait {
            began: Time::MIN,
            ended: Time::MIN,
        })),
        ..Window::default()
    };
    for window in windows.iter().rev().chain([&before_first]) {
        let failures_in_window = window.failed.into_iter().flat_map(Extremes::waits);
        failures.extend(failures_in_window.clone());

        if let Some(answered) = window.answered {
            let mut gap = Gap {
                start: answered.last_end,
                end,
                waiting_since,
                failing: None,
            };
            for failure in failures.drain(..) {
                gap.add_failure(failure);
            }
            longest = longest.max(gap.unanswered(cutoff));

            // The failures of this window may also lie in the gap before its first response.
            failures.extend(failures_in_window);
            later_since = later_since.min(answered.oldest.began);
            waiting_since = later_since;
            end = answered.first_end;
        }
        if let Some(failed) = window.failed {
            later_since = later_since.min(failed.oldest.began);
        }
    }
    longest
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use super::Outcome::{Answered, Failed};
    use super::*;

    fn second(seconds: u64) -> Time {
        Time::ZERO + Duration::from_nanos(seconds * 1_000_000_000)
    }

    /// The longest time in seconds, and whether it is open, in a trial of 100 s with an incident
    /// from 20 s on. Each operation has its start, its end and its outcome.
    fn longest(incident_ends: u64, operations: &[(u64, u64, Outcome)]) -> (f64, bool) {
        let incident = second(20)..second(incident_ends);
        let times = PhaseTimes::new(vec![incident], Vec::new(), second(0)..second(100));

        let mut tally = UnansweredTally::new(&times);
        for &(began, ended, outcome) in operations {
            let wait = Wait {
                began: second(began),
                ended: second(ended),
            };
            tally.count(LocationIx(0), wait, outcome);
        }
        tally.conclude(None);

        let longest = tally.longest.unwrap();
        (longest.length.as_secs_f64(), longest.is_open)
    }

    /// The longest time of a sample with one operation in each of these seconds.
    fn longest_of_sample(seconds: &[u64], failing: Range<u64>, thin: ThinTraffic) -> f64 {
        let times = PhaseTimes::new(Vec::new(), Vec::new(), second(0)..second(100));
        let mut tally = UnansweredTally::new(&times);
        for &at in seconds {
            let outcome = if failing.contains(&at) {
                Failed
            } else {
                Answered
            };
            let wait = Wait {
                began: second(at),
                ended: second(at),
            };
            tally.count(LocationIx(0), wait, outcome);
        }

        tally.conclude(Some(thin));
        tally.longest.unwrap().length.as_secs_f64()
    }

    /// Failures at 9 s and at 90 s have no response between them only because nothing was
    /// simulated.
    #[test]
    fn the_gap_of_a_sample_is_no_time_without_an_answer() {
        let thin = ThinTraffic {
            cuts: &[second(10), second(89)],
            measured: second(21).since(second(0)),
            weight: 1.0,
        };
        assert_eq!(longest_of_sample(&[7, 8, 9, 90, 91], 8..91, thin), 1.0);
    }

    /// Three of a hundred operations in a row can fail by chance, fifty cannot.
    #[test]
    fn thin_traffic_shows_only_long_times() {
        let seconds: Vec<u64> = (0..100).collect();
        let thin = ThinTraffic {
            cuts: &[],
            measured: second(100).since(second(0)),
            weight: 1_000.0,
        };
        assert_eq!(longest_of_sample(&seconds, 20..23, thin), 0.0);
        assert_eq!(longest_of_sample(&seconds, 20..70, thin), 49.0);
    }

    #[test]
    fn pauses_do_not_count() {
        let operations = [(0, 1, Answered), (20, 22, Failed), (80, 81, Answered)];
        assert_eq!(longest(30, &operations), (2.0, false));
    }

    #[test]
    fn failures_and_the_waiting_after_them_form_one_time() {
        let operations = [
            (21, 21, Failed),
            (26, 28, Failed),
            (27, 33, Answered),
            (30, 31, Answered),
        ];
        assert_eq!(longest(30, &operations), (10.0, false));
    }

    #[test]
    fn answers_to_others_interrupt_a_wait() {
        let operations = [(20, 30, Answered), (23, 24, Answered)];
        assert_eq!(longest(30, &operations), (6.0, false));
    }

    #[test]
    fn a_time_that_lasts_until_the_end_is_open() {
        let waits = [(0, 1, Answered), (21, 102, Answered)];
        assert_eq!(longest(100, &waits), (79.0, true));

        let fails = [(0, 1, Answered), (21, 22, Failed), (90, 91, Failed)];
        assert_eq!(longest(30, &fails), (70.0, true));
    }
}
