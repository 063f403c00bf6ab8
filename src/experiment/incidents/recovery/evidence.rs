//! Checks the recovery times from the CUSUM against the simulator's state and the amount of data.
//!
//! The CUSUM is a significance test, so finding nothing doesn't show that nothing happened. With
//! one write per hour, ten trials can miss five minutes of stale reads entirely. A recovery time
//! therefore starts no lower than the replicas' catch-up, and its upper bound reaches to the first
//! time at which the state or the data rules out a lasting effect.

use std::ops::Range;

use edgelag_base::math::hypot;
use edgelag_base::{Duration, NamespaceIx, Time};
use edgelag_model::case::{Case, Episode, IncidentTiming, MetricName, Stage, TimeGrid};
use edgelag_plan::guarantees::is_never_stale;
use edgelag_sim::counters::HealthSeries;
use edgelag_stats::{Counts, IntervalEstimate, UNSEEN_EVENTS, estimate_ratio};

use super::{ANOMALY_FLOOR, CONFIRMATION_MARGIN, Scan, Signal, Signals, is_isolated};
use crate::trials::{CaseTrials, EffectiveSample, per_trial};

/// A stale-read rate that is shown to be within this fraction of its baseline is normal. It's twice
/// the CUSUM's tolerance, so that enough trials always settle one of the two tests.
const EQUIVALENCE_MARGIN: f64 = 2.0 * super::RELATIVE_TOLERANCE;

/// What the trials show about one namespace after one episode.
pub(super) struct Evidence<'a> {
    pub(super) scan: Scan<'a>,
    pub(super) signals: &'a Signals,
    pub(super) trials: &'a CaseTrials<'a>,
    pub(super) index: NamespaceIx,
}

/// How long the replicas take to catch up after an episode, in seconds.
struct CatchUp {
    /// The mean across trials.
    time: IntervalEstimate,
    /// The longest in any trial, rounded up to the end of its bin.
    latest: f64,
}

impl Evidence<'_> {
    /// Corrects `time`, the recovery time according to the CUSUM.
    pub(super) fn correct(&self, mut time: IntervalEstimate) -> IntervalEstimate {
        if is_isolated(self.trials.case, self.index) && time.value == 0.0 {
            time.interval = time.interval.map(|_| (0.0, 0.0));
            return time;
        }

        let catch_up = self.catch_up();
        if let Some(catch_up) = &catch_up {
            // The pooled signals follow the slowest trial, and only to the end of a bin.
            let is_explained = time.value <= catch_up.latest;
            time = if is_explained {
                catch_up.time
            } else {
                later_of(time, catch_up.time)
            };
        }
        if let Some((_, high)) = &mut time.interval
            && high.is_finite()
        {
            let caught_up = catch_up.map_or(0.0, |catch_up| catch_up.time.value);
            *high = high.max(self.seconds_without_requests());
            *high = self.end_of_stale_reads(*high, caught_up);
        }
        time
    }

    /// Estimates how long after the episode the replicas have caught up. Returns `None` if they
    /// didn't have to, or if a random fault could be the reason.
    fn catch_up(&self) -> Option<CatchUp> {
        /// A catch-up that starts later than this many times its own length is a separate event.
        const MAX_DELAY_RATIO: u32 = 10;
        let case = self.trials.case;
        let Episode {
            active, calm_until, ..
        } = self.scan.episode;
        let is_random = |timing| matches!(timing, IncidentTiming::Random);
        if !self.scan.ends_fault
            || case
                .incidents()
                .into_iter()
                .any(|incident| is_random(incident.timing))
        {
            return None;
        }

        // A failback long after the fault also makes replicas catch up, but only for a moment.
        let is_part_of_recovery = |period: &Range<Time>| {
            period.end.since(period.start) * MAX_DELAY_RATIO >= period.start.since(active.end)
        };
        let ends = per_trial(&health(self.trials, self.index), |health| {
            let periods = health.catching_up.overlapping(active.end..*calm_until);
            periods
                .filter(is_part_of_recovery)
                .last()
                .map_or(active.end, |period| period.end)
        });
        let last = ends.iter().copied().max().filter(|&end| end > active.end)?;

        // A transfer that was under way when the traffic stopped takes at least as long with it.
        let seconds = per_trial(&ends, |&end| {
            let end = if end == Time::NEVER {
                case.plan.duration
            } else {
                end
            };
            (end.since(active.end).as_secs_f64(), 1)
        });
        let mean = estimate_ratio(&seconds)?;
        let mut time = mean.with_interim_interval(self.trials.analyses).estimate;
        if last >= case.plan.duration {
            let low = time.interval.map_or(time.value, |(low, _)| low);
            time.value = f64::INFINITY;
            time.interval = Some((low, f64::INFINITY));
        }

        let grid = self.scan.grid;
        let bin_end = grid.bin_times(grid.bin_at(last.min(*calm_until))).end;
        Some(CatchUp {
            time,
            latest: bin_end.since(active.end).as_secs_f64(),
        })
    }

    /// Returns how long it takes until the trials have simulated enough requests to notice that all
    /// of them fail.
    fn seconds_without_requests(&self) -> f64 {
        let Scan { grid, episode, .. } = self.scan;
        let errors = &self.signals.errors;

        let mut requests = 0.0;
        for bin in grid.bins_in(episode.active.end..episode.calm_until) {
            requests += errors.counts_in(bin, None).exposure / errors.weight;
            if requests >= UNSEEN_EVENTS {
                return grid
                    .bin_times(bin)
                    .end
                    .since(episode.active.end)
                    .as_secs_f64();
            }
        }
        f64::INFINITY
    }

    /// Returns a time, from `earliest` seconds on, by which a fault has stopped causing stale reads.
    fn end_of_stale_reads(&self, earliest: f64, caught_up: f64) -> f64 {
        let case = self.trials.case;
        if !self.scan.ends_fault || !can_read_stale(case, self.index) {
            return earliest;
        }

        let Scan { grid, episode, .. } = self.scan;
        let horizon = caught_up + stale_horizon(case, self.index).as_secs_f64();
        let calm = episode.calm_until.since(episode.active.end).as_secs_f64();
        let normal_bins = self.scan.normal_bins(&self.signals.stale, None);
        let sample = EffectiveSample::new(self.trials, self.index.index());
        let normal = self.stale_rate(sample, normal_bins);

        let mut elapsed = earliest;
        while elapsed < horizon.min(calm) {
            let start = episode.active.end + Duration::from_secs_f64(elapsed);
            let end = start + Duration::from_secs_f64(elapsed) + CONFIRMATION_MARGIN;
            let bins: Vec<usize> = grid.bins_in(start..end.min(episode.calm_until)).collect();
            let rate = self.stale_rate(sample.in_stage(Stage::Recovery), &bins);
            if rate
                .zip(normal)
                .is_some_and(|(rate, normal)| is_shown_normal(rate, normal))
            {
                return elapsed;
            }
            elapsed = (1.25 * elapsed).max(elapsed + 1.0);
        }

        let is_endless = horizon >= Duration::MAX.as_secs_f64();
        earliest.max(if is_endless { f64::INFINITY } else { horizon })
    }

    fn stale_rate(&self, sample: EffectiveSample, bins: &[usize]) -> Option<IntervalEstimate> {
        let plan = &self.trials.case.plan;
        let Signal { batches, .. } = &self.signals.stale;

        let counts = per_trial(batches, |batch| {
            let sum: Counts = bins.iter().map(|&bin| batch[bin]).sum();
            (sum.events as u64, sum.exposure as u64)
        });
        let fraction =
            seconds_in(self.scan.grid, bins) / plan.duration.since(plan.warmup).as_secs_f64();
        sample
            .during(fraction)
            .fraction(MetricName::StaleRate, &counts)
    }
}

/// Returns each trial's health series for a namespace.
pub(super) fn health<'a>(trials: &'a CaseTrials, index: NamespaceIx) -> Vec<&'a HealthSeries> {
    let counters = trials.namespace_counters(index.index()).into_iter();
    counters
        .filter_map(|counters| counters.health.as_deref())
        .collect()
}

/// Returns how long after a permanent fault the system could still react to it, by detecting it,
/// replacing the leader, or restarting the replica.
pub(super) fn reaction_time(case: &Case, index: NamespaceIx) -> Duration {
    let namespace = &case.namespaces[index];
    let faults = case.faults_affecting(index);
    let detection = faults.map(|(_, fault)| fault.detection_time).max();
    let election = namespace
        .policy
        .election()
        .map(|election| election.timeout * 2);

    [detection, election, namespace.restart_after]
        .into_iter()
        .flatten()
        .fold(Duration::ZERO, |sum, time| sum + time)
}

fn can_read_stale(case: &Case, index: NamespaceIx) -> bool {
    let has_reads = case
        .clients(index)
        .any(|clients| clients.reads_per_second() > 0.0);
    has_reads && case.write_rate(index) > 0.0 && !is_never_stale(case, index)
}

/// Returns how long a fault's stale data can outlast the replicas' catch-up, or [`Duration::MAX`]
/// if only new writes are sure to replace it.
fn stale_horizon(case: &Case, index: NamespaceIx) -> Duration {
    let namespace = &case.namespaces[index];
    let policy = &namespace.policy;
    let repair = if policy.resends_missed() || policy.reads_are_fresh() {
        Duration::ZERO
    } else if policy.max_hint_delay() > Duration::ZERO {
        policy.max_hint_delay()
    } else {
        return Duration::MAX;
    };

    let lifetimes = namespace
        .tiers()
        .map(|tier| tier.lifetimes().max_until_renewal());
    lifetimes.fold(repair, |sum, lifetime| sum + lifetime)
}

/// Returns true if `rate` is confidently no more than a little above `normal`.
fn is_shown_normal(rate: IntervalEstimate, normal: IntervalEstimate) -> bool {
    let (Some((_, high)), Some((low, _))) = (rate.interval, normal.interval) else {
        return false;
    };
    let margin = hypot(high - rate.value, normal.value - low);
    rate.value + margin <= (1.0 + EQUIVALENCE_MARGIN) * normal.value + ANOMALY_FLOOR
}

/// Returns the maximum of two estimated times.
fn later_of(a: IntervalEstimate, b: IntervalEstimate) -> IntervalEstimate {
    let interval = match (a.interval, b.interval) {
        (Some((a_low, a_high)), Some((b_low, b_high))) => {
            Some((a_low.max(b_low), a_high.max(b_high)))
        }
        (only, None) | (None, only) => only.filter(|(_, high)| high.is_infinite()),
    };
    IntervalEstimate {
        value: a.value.max(b.value),
        interval,
        ..a
    }
}

fn seconds_in(grid: &TimeGrid, bins: &[usize]) -> f64 {
    bins.iter()
        .map(|&bin| grid.bin_width(bin).as_secs_f64())
        .sum()
}
