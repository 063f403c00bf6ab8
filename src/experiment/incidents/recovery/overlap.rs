//! Times the recovery from an incident that ends while another fault is still active.
//!
//! Either one could be causing the damage from then on. Say a slowdown ends at 120 s, another fault
//! ends at 200 s, and the backlog is gone at 210 s. The trend just before 200 s decides:
//!
//! - If the backlog was falling, it's left over from the slowdown, and recovery took 90 s.
//! - If it was rising, the other fault was feeding it, and recovery took 10 s.
//! - If it was flat, the data can't tell, so the confidence interval covers both.

use std::ops::Range;

use edgelag_base::{Duration, Time};
use edgelag_model::case::{Episode, Incident};
use edgelag_stats::{Counts, Estimate};

use super::{Scan, Signal, allowed_excess};
use crate::trials::CaseTrials;

/// Damage that stops this soon after a fault ends was caused by that fault.
const PROMPT_SECONDS: f64 = 5.0;

/// The time from the end of an incident until the faults that outlast it have ended.
pub(super) struct Overlap {
    pub(super) times: Range<Time>,
    /// The next start of any incident, or [`Time::NEVER`].
    next_start: Time,
}

impl Overlap {
    /// Finds all overlaps. Permanent faults have none, because they lead to a new steady state.
    pub(super) fn find_all(incidents: &[Incident]) -> Vec<Overlap> {
        let temporary = incidents.iter().filter(|incident| !incident.is_permanent);
        let faults = temporary
            .clone()
            .filter(|incident| !incident.kind.is_peak())
            .flat_map(Incident::periods);

        let mut overlaps = Vec::new();
        for &Range { end, .. } in temporary.flat_map(Incident::periods) {
            let active = faults.clone().filter(|fault| fault.contains(&end));
            if let Some(last_end) = active.map(|fault| fault.end).max() {
                let starts = incidents
                    .iter()
                    .flat_map(Incident::periods)
                    .map(|period| period.start);
                overlaps.push(Overlap {
                    times: end..last_end,
                    next_start: starts
                        .filter(|&start| start > end)
                        .min()
                        .unwrap_or(Time::NEVER),
                });
            }
        }
        overlaps
    }

    /// Raises a namespace's recovery `time` by the damage that the ongoing faults don't explain.
    /// `last` scans the calm after those faults.
    pub(super) fn extend_recovery(
        &self,
        time: &mut Estimate,
        last: Scan,
        signals: &[Signal],
        trials: &CaseTrials,
    ) {
        let calm_until = |end: Time| Episode {
            active: self.times.start..self.times.start,
            calm_until: end,
            ..last.episode.clone()
        };
        let whole = calm_until(last.episode.calm_until);
        let undisturbed = calm_until(self.next_start.min(self.times.end));
        let [whole, undisturbed] = [&whole, &undisturbed].map(|episode| Scan { episode, ..last });

        let overlap_seconds = self.times.end.since(self.times.start).as_secs_f64();
        let is_worsening = signals
            .iter()
            .any(|signal| self.trend(signal, last) == Trend::Rising);
        for signal in signals {
            let own = std::slice::from_ref(signal);
            if undisturbed.time_to_baseline(signal, None) < Duration::MAX {
                keep_longer(time, undisturbed.recovery_time(own, trials));
                continue;
            }

            let from_own_end = whole.recovery_time(own, trials);
            if self.trend(signal, last) == Trend::Falling {
                keep_longer(time, from_own_end);
            } else if !is_worsening && (from_own_end.value - overlap_seconds).abs() > PROMPT_SECONDS
            {
                cover(time, from_own_end);
            }
        }
    }

    /// Compares the last two quarters of the overlap.
    fn trend(&self, signal: &Signal, scan: Scan) -> Trend {
        let end = self.times.end;
        let quarter = end.since(self.times.start).half().half();
        let middle = end.earlier_by(quarter);

        let earlier: Vec<usize> = scan
            .grid
            .bins_in(middle.earlier_by(quarter)..middle)
            .collect();
        let level = signal.level_in(&earlier, None);
        let later: Counts = scan
            .grid
            .bins_in(middle..end)
            .map(|bin| signal.counts_in(bin, None))
            .sum();

        let limit = allowed_excess(level, later.exposure) + signal.floor * later.exposure;
        match level.excess(later) {
            excess if excess > limit => Trend::Rising,
            excess if excess < -limit => Trend::Falling,
            _ => Trend::Flat,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Trend {
    Falling,
    Flat,
    Rising,
}

fn keep_longer(time: &mut Estimate, mut other: Estimate) {
    if other.value > time.value {
        std::mem::swap(time, &mut other);
    }
    cover(time, other);
}

/// Raises the upper confidence bound of `time` to that of `other`.
fn cover(time: &mut Estimate, other: Estimate) {
    if let (Some((_, high)), Some((_, other_high))) = (&mut time.interval, other.interval) {
        *high = high.max(other_high);
    }
}
