//! Divides the time of a trial into the stages before, during and after its incidents.

use std::fmt;
use std::ops::Range;

use edgelag_base::{Duration, Time};

/// Where an instant lies, relative to one or several incidents.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Stage {
    /// None has begun yet.
    Before,
    /// At least one is active.
    During,
    /// One has ended, and none is active. This includes the time between two incidents.
    After,
}

impl Stage {
    /// All stages, in order of time.
    pub const ALL: [Stage; 3] = [Stage::Before, Stage::During, Stage::After];

    /// `before`, `during` or `after`.
    pub const fn name(self) -> &'static str {
        match self {
            Stage::Before => "before",
            Stage::During => "during",
            Stage::After => "after",
        }
    }
}

impl fmt::Display for Stage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// A value for each stage, in the order of [`Stage::ALL`].
pub type ByStage<T> = [T; Stage::ALL.len()];

/// The times at which at least one incident of a group is active.
#[derive(Clone, Debug, Default)]
pub struct ActiveTimes {
    /// In order of time. They are not empty, and neither overlap nor touch.
    periods: Vec<Range<Time>>,
}

impl ActiveTimes {
    /// The union of periods, which may overlap and come in any order.
    pub(crate) fn new(mut periods: Vec<Range<Time>>) -> ActiveTimes {
        periods.retain(|period| !period.is_empty());
        periods.sort_unstable_by_key(|period| period.start);

        let mut joined: Vec<Range<Time>> = Vec::new();
        for period in periods {
            match joined.last_mut() {
                Some(last) if period.start <= last.end => last.end = last.end.max(period.end),
                _ => joined.push(period),
            }
        }
        ActiveTimes { periods: joined }
    }

    /// The stage of an instant.
    #[inline]
    pub fn stage_at(&self, time: Time) -> Stage {
        let begun = self.periods.partition_point(|period| period.start <= time);
        match self.periods[..begun].last() {
            None => Stage::Before,
            Some(period) if time < period.end => Stage::During,
            Some(_) => Stage::After,
        }
    }

    /// How much of an interval lies in each stage.
    pub fn split(&self, interval: &Range<Time>) -> ByStage<Duration> {
        let first_start = self
            .periods
            .first()
            .map_or(Time::NEVER, |first| first.start);
        let before = interval.end.min(first_start).since(interval.start);

        let ended = self
            .periods
            .partition_point(|period| period.end <= interval.start);
        let mut during = Duration::ZERO;
        for period in &self.periods[ended..] {
            if period.start >= interval.end {
                break;
            }
            let overlap_end = period.end.min(interval.end);
            during += overlap_end.since(period.start.max(interval.start));
        }

        let after = interval.end.since(interval.start) - before - during;
        [before, during, after]
    }
}

/// When the incidents of one trial are active.
#[derive(Clone, Debug, Default)]
pub struct PhaseTimes {
    /// First all incidents together, then each group that has results of its own.
    groups: Vec<ActiveTimes>,
    /// When single incidents begin and end, in order of time.
    changes: Vec<Time>,
    warmup: Time,
    duration: Time,
}

impl PhaseTimes {
    /// `all` has the periods of all incidents, cut at the end of the trial. `named` has the groups
    /// of incidents that get results of their own.
    pub fn new(
        all: Vec<Range<Time>>,
        named: Vec<ActiveTimes>,
        measured: Range<Time>,
    ) -> PhaseTimes {
        let mut changes: Vec<Time> = all
            .iter()
            .flat_map(|period| [period.start, period.end])
            .collect();
        changes.sort_unstable();
        changes.dedup();

        let mut groups = vec![ActiveTimes::new(all)];
        groups.extend(named);

        PhaseTimes {
            groups,
            changes,
            warmup: measured.start,
            duration: measured.end,
        }
    }

    pub fn groups(&self) -> &[ActiveTimes] {
        &self.groups
    }

    /// When single incidents begin and end, in order of time.
    pub fn changes(&self) -> &[Time] {
        &self.changes
    }

    /// The time from the end of the warm-up to that of the trial.
    pub fn measured(&self) -> Range<Time> {
        self.warmup..self.duration
    }

    /// The instant before the end of the trial. What happens later belongs to its phases, because
    /// the incidents are cut at the end of the trial only to let the last operations end.
    pub fn last_instant(&self) -> Time {
        self.duration.earlier_by(Duration::from_nanos(1))
    }

    /// When the last incident ends; `None` if none occurs in this trial.
    pub fn last_end(&self) -> Option<Time> {
        let last = self.groups.first()?.periods.last()?;
        Some(last.end)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(nanos: u64) -> Time {
        Time::ZERO + Duration::from_nanos(nanos)
    }

    /// Splitting an interval gives the same as asking for the stage of each of its instants.
    #[test]
    fn lengths_agree_with_the_stages_of_instants() {
        let periods = vec![at(15)..at(25), at(10)..at(20), at(3)..at(3), at(30)..at(32)];
        let active = ActiveTimes::new(periods);
        assert_eq!(
            active.split(&(at(0)..at(40))).map(Duration::as_nanos),
            [10, 17, 13]
        );

        for start in 0..40 {
            for end in start..40 {
                let mut counted = [0; 3];
                for instant in start..end {
                    counted[active.stage_at(at(instant)) as usize] += 1;
                }
                let split = active.split(&(at(start)..at(end)));
                assert_eq!(split.map(Duration::as_nanos), counted);
            }
        }
    }
}
