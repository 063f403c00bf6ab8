//! Measures recovery from an incident that ends while another fault is still active.
//!
//! Later degradation could come from either incident. Suppose a slowdown ends at 120 s, another
//! fault ends at 200 s, and the backlog clears at 210 s. Attribution depends on the backlog's trend
//! just before 200 s:
//!
//! - Falling: the backlog is left over from the slowdown, and recovery took 90 s.
//! - Rising: the other fault was feeding it, and recovery took 10 s.
//! - Flat: the cause is ambiguous, so the confidence interval covers both.
//!
//! Degradation that ends while the system may still be failing over is ambiguous, too.

use std::ops::Range;

use edgelag_base::{Duration, NamespaceIx, Time};
use edgelag_model::case::{Case, Episode, Incident, IncidentKind};
use edgelag_stats::{Counts, IntervalEstimate};

use super::evidence::reaction_time;
use super::{Aftermath, Scan, Signal, Signals, allowed_excess};
use crate::trials::CaseTrials;

/// Degradation that stops within this time of a fault's end is attributed to that fault.
const ATTRIBUTION_WINDOW: Duration = Duration::from_secs(5);

/// The interval from an incident's end to the end of the last fault that was still active then.
pub(super) struct Overlap {
    pub(super) times: Range<Time>,
    /// The next incident's start time, or [`Time::NEVER`] if there is none.
    next_start: Time,
    /// Whether an overlapping fault started during the incident. The resulting failover can be
    /// mistaken for recovery.
    has_new_fault: bool,
    /// When the last of the overlapping faults started.
    last_fault_start: Time,
}

impl Overlap {
    /// Finds all overlaps among `incidents`. Skips permanent faults, which lead to a new steady
    /// state.
    pub(super) fn find_all(incidents: &[Incident]) -> Vec<Overlap> {
        let temporary = incidents.iter().filter(|incident| !incident.is_permanent);
        let faults = temporary
            .clone()
            .filter(|incident| !incident.kind.is_peak())
            .flat_map(Incident::periods);

        let mut overlaps = Vec::new();
        for &Range { start, end } in temporary.flat_map(Incident::periods) {
            let active = faults.clone().filter(|fault| fault.contains(&end));
            if let Some(last_end) = active.clone().map(|fault| fault.end).max() {
                let starts = incidents
                    .iter()
                    .flat_map(Incident::periods)
                    .map(|period| period.start);
                overlaps.push(Overlap {
                    times: end..last_end,
                    has_new_fault: active.clone().any(|fault| fault.start >= start),
                    last_fault_start: active.fold(Time::MIN, |last, fault| last.max(fault.start)),
                    next_start: starts
                        .filter(|&start| start > end)
                        .min()
                        .unwrap_or(Time::NEVER),
                });
            }
        }
        overlaps
    }

    /// Extends a namespace's recovery `time` to cover degradation not caused by the faults that
    /// outlast the incident. `last_scan` covers the period after those faults end.
    pub(super) fn extend_recovery(
        &self,
        index: NamespaceIx,
        time: &mut IntervalEstimate,
        last_scan: Scan,
        signals: &Signals,
        trials: &CaseTrials,
    ) {
        let calm_until = |end: Time| Episode {
            active: self.times.start..self.times.start,
            calm_until: end,
            ..last_scan.episode.clone()
        };
        let whole = calm_until(last_scan.episode.calm_until);
        let undisturbed = calm_until(self.next_start.min(self.times.end));
        let [whole, undisturbed] = [&whole, &undisturbed].map(|episode| Scan {
            episode,
            ..last_scan
        });

        let is_worsening = signals
            .iter()
            .any(|signal| self.trend(signal, last_scan, self.times.end) == Trend::Rising);
        let failover_end = latest_failover_end(trials.case, index, self.last_fault_start);
        for signal in signals.iter() {
            let is_undisturbed = undisturbed.time_to_baseline(signal, None) < Duration::MAX;
            let scan = if is_undisturbed { undisturbed } else { whole };
            let signal_recovery = scan.recovery_time(&[signal], trials);
            let recovered_at = self.times.start + scan.time_to_baseline(signal, None);

            let is_leftover = (is_undisturbed && !self.has_new_fault)
                || self.trend(signal, last_scan, recovered_at.min(self.times.end))
                    == Trend::Falling;
            let is_explained = recovered_at + ATTRIBUTION_WINDOW >= self.times.end
                && (is_worsening || recovered_at <= self.times.end + ATTRIBUTION_WINDOW);
            if is_leftover && recovered_at > failover_end {
                keep_longer(time, signal_recovery);
            } else if is_leftover || !is_explained {
                raise_upper_bound(time, signal_recovery);
            }
        }
    }

    /// Classifies the trend in `signal`. Splits `self.times.start..end` into quarters and compares
    /// the last two.
    fn trend(&self, signal: &Signal, scan: Scan, end: Time) -> Trend {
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

/// Widens the interval of each recovery that ends while the system may still be failing over from
/// an ongoing fault. The degradation could be that fault's alone, so the interval must also cover the
/// next episode's recovery.
pub(super) fn allow_for_failovers(aftermaths: &mut [Aftermath], episodes: &[Episode], case: &Case) {
    let mut faults = case.timed_incidents();
    faults.retain(|incident| matches!(incident.kind, IncidentKind::Fault(_)));

    for (position, episode) in episodes.iter().enumerate().rev().skip(1) {
        let starts = faults
            .iter()
            .filter(|fault| episode.ongoing.contains(&fault.name))
            .flat_map(Incident::periods)
            .map(|period| period.start);
        let Some(fault_start) = starts.filter(|&start| start <= episode.active.end).max() else {
            continue;
        };

        for index in case.namespace_indices() {
            let failover_end = latest_failover_end(case, index, fault_start);
            let next = aftermaths[position + 1].recoveries[index].time;
            let time = &mut aftermaths[position].recoveries[index].time;

            if time.value <= failover_end.since(episode.active.end).as_secs_f64()
                && let (Some((low, _)), Some((next_low, _))) = (&mut time.interval, next.interval)
            {
                *low = low.min(next_low);
            }
        }
    }
}

/// Returns the last time at which a namespace's failover from a fault can be what ends degradation.
fn latest_failover_end(case: &Case, index: NamespaceIx, fault_start: Time) -> Time {
    fault_start + reaction_time(case, index) + ATTRIBUTION_WINDOW
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Trend {
    Falling,
    Flat,
    Rising,
}

fn keep_longer(time: &mut IntervalEstimate, mut other: IntervalEstimate) {
    if other.value > time.value {
        std::mem::swap(time, &mut other);
    }
    raise_upper_bound(time, other);
}

/// Raises `time`'s upper confidence bound to match `other`'s, if `other`'s is higher.
fn raise_upper_bound(time: &mut IntervalEstimate, other: IntervalEstimate) {
    if let (Some((_, high)), Some((_, other_high))) = (&mut time.interval, other.interval) {
        *high = high.max(other_high);
    }
}
