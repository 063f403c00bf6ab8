//! Checks the recovery times from the CUSUM against the simulator's state and the amount of data.
//!
//! The CUSUM is a significance test, so finding nothing doesn't show that nothing happened. With
//! one write per hour, ten trials can miss five minutes of stale reads entirely. A recovery time
//! therefore starts no lower than the replicas' catch-up, and its upper bound reaches to the first
//! time at which the state or the data rules out a lasting effect.

use std::ops::Range;

use edgelag_base::math::hypot;
use edgelag_base::{Duration, NamespaceIx, Time};
use edgelag_model::case::{Case, Episode, IncidentTiming, MetricName, Namespace, Stage};
use edgelag_model::faults::{Fault, FaultEffect};
use edgelag_plan::guarantees::is_never_stale;
use edgelag_sim::counters::{HealthSeries, STALL_TIME};
use edgelag_stats::{Counts, IntervalEstimate, UNSEEN_EVENTS, estimate_ratio};

use super::{CONFIRMATION_MARGIN, Recovery, Scan, Signal, Signals, is_isolated};
use crate::trials::{CaseTrials, EffectiveSample, cache_lifetime, per_trial};

/// A signal that is shown to be within this fraction of its baseline is normal. It's twice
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
#[derive(Clone, Copy)]
struct CatchUp {
    /// The mean across trials.
    time: IntervalEstimate,
    /// The longest in any trial, rounded up to the end of its bin.
    latest: f64,
}

impl Evidence<'_> {
    /// Corrects the `recovery` that the CUSUM found.
    pub(super) fn correct(&self, recovery: &mut Recovery) {
        let mut time = recovery.time;
        if is_isolated(self.trials.case, self.index) && time.value == 0.0 {
            recovery.time.interval = time.interval.map(|_| (0.0, 0.0));
            return;
        }

        let catch_up = self.catch_up();
        let caught_up = catch_up.map_or(0.0, |catch_up| catch_up.time.value);
        if time.value.is_infinite() && recovery.errors_end.is_some() {
            time = self.time_without_stale_reads(caught_up).unwrap_or(time);
        }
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
            *high = high.max(self.seconds_without_requests());
            if self.scan.ends_fault {
                *high = self
                    .end_of_stale_reads(*high, caught_up)
                    .max(self.end_of_refill(*high));
            }
        }

        recovery.time = time;
        recovery.catch_up = catch_up.map(|catch_up| catch_up.time);
    }

    /// Returns the recovery time of the other signals, if the trial outlasts every stale value that a
    /// fault can have left. Stale reads that still look elevated then only have a lucky baseline, and
    /// a longer trial wouldn't change that.
    fn time_without_stale_reads(&self, caught_up: f64) -> Option<IntervalEstimate> {
        let episode = self.scan.episode;
        if !self.scan.ends_fault || episode.has_permanent_fault || episode.is_nested() {
            return None;
        }

        let signals = self.signals.iter();
        let others = signals.filter(|&signal| !std::ptr::eq(signal, &raw const self.signals.stale));
        let time = self
            .scan
            .recovery_time(&others.collect::<Vec<_>>(), self.trials);

        let calm = episode.calm_until.since(episode.active.end).as_secs_f64();
        let horizon = self.stale_horizon(caught_up.max(time.value));
        (horizon < super::LATEST_PEAK * calm).then_some(time)
    }

    /// Estimates how long after the episode the replicas have caught up. Returns `None` if they
    /// didn't have to.
    fn catch_up(&self) -> Option<CatchUp> {
        let case = self.trials.case;
        let Episode {
            active, calm_until, ..
        } = self.scan.episode;
        if !self.scan.ends_fault {
            return None;
        }

        // Random faults cause catch-ups of their own.
        let mut incidents = case.incidents().into_iter();
        let has_random_faults =
            incidents.any(|incident| matches!(incident.timing, IncidentTiming::Random));
        let is_part_of_recovery =
            |period: &Range<Time>| !has_random_faults || period.start <= active.end;
        let ends = per_trial(&health(self.trials, self.index), |health| {
            let periods = health.catching_up.overlapping(active.end..*calm_until);
            periods
                .filter(is_part_of_recovery)
                .last()
                .map_or(active.end, |period| period.end)
        });
        let last = ends.iter().copied().max().filter(|&end| end > active.end)?;

        // A transfer that was under way when the traffic stopped takes at least as long with it.
        let lengths = per_trial(&ends, |&end| {
            let end = if end == Time::NEVER {
                case.plan.duration
            } else {
                end
            };
            (end.since(active.end).as_secs_f64(), 1)
        });
        let mut mean = estimate_ratio(&lengths)?;
        if case.plan.sample.is_some() {
            // A catch-up ends with its slowest message, and a sample has fewer of them.
            let slowest = last.since(active.end).as_secs_f64();
            let limit = mean.estimate.value + STALL_TIME.as_secs_f64();
            mean = mean.covering(slowest.min(limit));
        }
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
        if !can_read_stale(case, self.index) {
            return earliest;
        }

        let horizon = self.stale_horizon(caught_up);
        let sample =
            EffectiveSample::new(self.trials, self.index.index()).in_stage(Stage::Recovery);
        let measured = case.plan.duration.since(case.plan.warmup).as_secs_f64();

        let signal = &self.signals.stale;
        self.first_normal_time(signal, earliest..horizon, |bins| {
            let counts = per_trial(&counts_by_batch(signal, bins), |sum| {
                (sum.events as u64, sum.exposure as u64)
            });
            let fraction = self.scan.grid.seconds_in(bins) / measured;
            sample
                .during(fraction)
                .fraction(MetricName::StaleRate, &counts)
        })
    }

    /// Returns the time by which no replica or cache can hold a value that a fault left stale, if the
    /// replicas have `caught_up` by then. Both are in seconds after the episode.
    fn stale_horizon(&self, caught_up: f64) -> f64 {
        if self.keeps_delaying_writes() {
            return f64::INFINITY;
        }
        let namespace = &self.trials.case.namespaces[self.index];
        caught_up + seconds(repair_time(namespace) + cache_lifetime(namespace))
    }

    /// Returns true if a permanent fault can go on keeping writes from replicas that serve reads. A
    /// replica that is down serves none.
    fn keeps_delaying_writes(&self) -> bool {
        let case = self.trials.case;
        let incidents = case.timed_incidents();
        let is_permanent = |fault: &Fault| {
            let mut permanent = incidents.iter().filter(|incident| incident.is_permanent);
            self.scan.episode.ended.contains(&fault.name)
                && permanent.any(|incident| incident.name == fault.name)
        };
        case.faults_affecting(self.index).any(|(_, fault)| {
            let can_delay = match fault.effect {
                FaultEffect::Link { .. }
                | FaultEffect::Slow { .. }
                | FaultEffect::Clock { .. }
                | FaultEffect::ChangeStreams { .. } => true,
                FaultEffect::Site { .. }
                | FaultEffect::Replicas { .. }
                | FaultEffect::StoreErrors { .. } => false,
            };
            can_delay && is_permanent(fault)
        })
    }

    /// Returns a time, from `earliest` seconds on, by which the caches have refilled after a fault.
    fn end_of_refill(&self, earliest: f64) -> f64 {
        let horizon = seconds(cache_lifetime(&self.trials.case.namespaces[self.index]));

        let signal = &self.signals.origin_load;
        self.first_normal_time(signal, earliest..horizon, |bins| {
            let counts = per_trial(&counts_by_batch(signal, bins), |sum| {
                (sum.events, sum.exposure as u64)
            });
            let load = estimate_ratio(&counts)?;
            let reads = load.estimate.n as f64 / signal.weight;
            Some(load.with_observations_if_zero(reads, 1.0).estimate)
        })
    }

    /// Returns the first time in `times`, in seconds after the episode, at which the data shows that
    /// `signal` is normal. Returns the end of `times` if there's none. `rate_in` estimates the signal
    /// over some bins.
    fn first_normal_time(
        &self,
        signal: &Signal,
        times: Range<f64>,
        rate_in: impl Fn(&[usize]) -> Option<IntervalEstimate>,
    ) -> f64 {
        let Scan { grid, episode, .. } = self.scan;
        let calm = episode.calm_until.since(episode.active.end).as_secs_f64();
        let normal = rate_in(self.scan.normal_bins(signal, None));

        let mut elapsed = times.start;
        while elapsed < times.end.min(calm) {
            // A longer window would dilute an effect that is fading.
            let start = episode.active.end + Duration::from_secs_f64(elapsed);
            let end = start
                + Duration::from_secs_f64(elapsed)
                    .half()
                    .max(CONFIRMATION_MARGIN);
            let bins: Vec<usize> = grid.bins_in(start..end.min(episode.calm_until)).collect();

            let rates = rate_in(&bins).zip(normal);
            if rates.is_some_and(|(rate, normal)| is_shown_normal(rate, normal, signal.floor)) {
                return elapsed;
            }
            elapsed = (1.25 * elapsed).max(elapsed + 1.0);
        }
        times.start.max(times.end)
    }
}

fn counts_by_batch(signal: &Signal, bins: &[usize]) -> Vec<Counts> {
    per_trial(&signal.batches, |batch| {
        bins.iter().map(|&bin| batch[bin]).sum()
    })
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

/// Returns how long replicas can keep missing a write after a fault and their catch-up, or
/// [`Duration::MAX`] if only new writes are sure to repair them.
fn repair_time(namespace: &Namespace) -> Duration {
    let policy = &namespace.policy;
    if policy.resends_missed() || policy.reads_are_fresh() {
        Duration::ZERO
    } else if policy.max_hint_delay() > Duration::ZERO {
        policy.max_hint_delay()
    } else {
        Duration::MAX
    }
}

fn seconds(time: Duration) -> f64 {
    if time == Duration::MAX {
        f64::INFINITY
    } else {
        time.as_secs_f64()
    }
}

/// Returns true if `rate` is confidently no more than a little above `normal`.
fn is_shown_normal(rate: IntervalEstimate, normal: IntervalEstimate, floor: f64) -> bool {
    let (Some((_, high)), Some((low, _))) = (rate.interval, normal.interval) else {
        return false;
    };
    let margin = hypot(high - rate.value, normal.value - low);
    rate.value + margin <= (1.0 + EQUIVALENCE_MARGIN) * normal.value + floor
}

/// Returns the maximum of two estimated times.
pub(super) fn later_of(a: IntervalEstimate, b: IntervalEstimate) -> IntervalEstimate {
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
