//! Detects when errors, stale reads, backlog, and origin load return to baseline after an incident.
//!
//! Each signal is tracked with a CUSUM: its cumulative excess over the baseline, minus a tolerance.
//! The sum rises while the signal is elevated and falls afterward, so its peak marks the end of
//! recovery. For example, if a fault ends at 60 s and the sum peaks at 75 s, recovery took 15 s.
//!
//! `evidence` then corrects that time with the simulator's state, and bounds what the sum can miss.
//!
//! Latency isn't a signal, because a system that fails over to a slower leader has still recovered.

mod evidence;
mod overlap;

use std::collections::BTreeSet;
use std::ops::{Range, RangeInclusive};

use edgelag_base::{Duration, LocationIx, NamespaceIx, Time};
use edgelag_model::cache::Tier;
use edgelag_model::case::{Case, Episode, Incident, IncidentKind, TimeGrid};
use edgelag_model::faults::FaultEffect;
use edgelag_model::replication::ReplicaOpKind;
use edgelag_sim::counters::{HealthBin, Merge, Periods};
use edgelag_stats::{Baseline, Counts, IntervalEstimate, estimate_by_jackknife};

use super::{into_batches, leave_out};
use crate::trials::{CaseTrials, cache_lifetime};
use evidence::{Evidence, health, later_of, reaction_time};
use overlap::{Overlap, allow_for_failovers};

/// A signal within this fraction of its baseline is back to normal.
const RELATIVE_TOLERANCE: f64 = 0.1;

/// How far a signal may exceed its baseline due to sampling noise, in standard errors.
const STANDARD_ERRORS: f64 = 4.0;

/// To confirm recovery, a signal must stay normal for as long as it took to recover, plus this
/// margin.
const CONFIRMATION_MARGIN: Duration = Duration::from_secs(30);

/// A CUSUM that peaks later than this fraction of the calm period may still be rising.
const LATEST_PEAK: f64 = 0.9;

/// The maximum baseline length under a daily traffic curve. Older traffic isn't comparable.
const DAILY_BASELINE_WINDOW: Duration = Duration::from_secs(2 * 3_600);

/// Caps the baseline size to keep scenarios with thousands of bursts cheap to analyze.
const MAX_BASELINE_BINS: usize = 512;

/// The recovery analysis for one episode: a period with active incidents, plus the calm period
/// until the next episode or the trial's end.
pub(crate) struct Aftermath {
    /// The steady-state bins before the episode. Empty if the episode starts with the trial.
    pub(crate) baseline: Vec<usize>,
    /// The time from the episode's end to the next steady state, or [`Duration::MAX`] if none is
    /// reached.
    pub(crate) settling_time: Duration,
    /// The settling time of the fastest signal that left its baseline, if any did.
    pub(crate) first_settling_time: Option<Duration>,
    /// The settling time for errors and backlog alone.
    pub(crate) error_time: Duration,
    /// The recovery results, indexed by namespace.
    pub(crate) recoveries: Vec<Recovery>,
}

/// One namespace's recovery from an episode.
pub(crate) struct Recovery {
    /// The recovery time in seconds. If the calm period ends first, the estimate is right-censored:
    /// the value is infinite, and the lower bound is near the period's length. If the system
    /// [`never`] recovers, the lower bound is infinite, too.
    pub(crate) time: IntervalEstimate,
    /// When the error rate returned to baseline, or `None` if no recovery was observed.
    pub(crate) errors_end: Option<Time>,
    /// How long the replicas took to catch up, if they had to. Censored like `time`.
    pub(crate) catch_up: Option<IntervalEstimate>,
}

impl Recovery {
    /// Returns true if the system is known [`never`] to recover.
    pub(crate) fn is_impossible(&self) -> bool {
        self.time.interval.is_some_and(|(low, _)| low.is_infinite())
    }

    /// Returns true if the errors from `episode` persist as part of the new steady state.
    pub(crate) fn has_permanent_errors(&self, episode: &Episode) -> bool {
        self.is_pending_after_permanent_fault(episode) && self.errors_end.is_none()
    }

    fn is_pending_after_permanent_fault(&self, episode: &Episode) -> bool {
        episode.has_permanent_fault && !episode.is_nested() && self.time.value.is_infinite()
    }
}

/// Turns an unfinished recovery into one that is known never to finish.
pub(crate) fn never(time: IntervalEstimate) -> IntervalEstimate {
    IntervalEstimate {
        value: f64::INFINITY,
        ..time
    }
    .into_lower_bound()
}

/// Analyzes recovery from each episode in `grid`, in order.
pub(super) fn analyze_episodes(trials: &CaseTrials, grid: &TimeGrid) -> Vec<Aftermath> {
    let case = trials.case;
    let Some(first) = grid.episodes().first() else {
        return Vec::new();
    };
    let signals: Vec<Signals> = case
        .namespace_indices()
        .map(|index| signals(trials, grid, index))
        .collect();

    let incidents = case.timed_incidents();
    let faults = names_where(&incidents, |kind| matches!(kind, IncidentKind::Fault(_)));

    let peaks = names_where(&incidents, IncidentKind::is_peak);

    let mut steady_bins: Vec<usize> = grid.bins_in(case.plan.warmup..first.active.start).collect();
    let mut aftermaths: Vec<Aftermath> = Vec::new();
    for overlapping in grid
        .episodes()
        .split_inclusive(|episode| !episode.is_nested())
    {
        trim_baseline(&mut steady_bins, case, grid);
        let last = &overlapping[overlapping.len() - 1];
        let final_state = end_state_bins(case, grid, last);

        for episode in overlapping {
            let scan = Scan {
                grid,
                episode,
                baseline: if steady_bins.is_empty() {
                    &final_state
                } else {
                    &steady_bins
                },
                end_state: &end_state_bins(case, grid, episode),
                ends_fault: !episode.ended.is_disjoint(&faults),
                is_two_sided: false,
                max_rise: if is_recovery_deferred(episode, &peaks) {
                    f64::INFINITY
                } else {
                    case.max_peak_factor()
                },
            };
            let mut aftermath = scan.aftermath(&signals, trials, steady_bins.clone());
            if let Some(next) = grid.episodes().get(aftermaths.len() + 1)
                && !is_recovery_deferred(episode, &peaks)
            {
                scan.continue_through(next, &mut aftermath, &signals, trials);
            }
            if !is_recovery_deferred(episode, &peaks) {
                scan.weigh_evidence(&mut aftermath, &signals, trials);
            }
            aftermaths.push(aftermath);
        }

        if last.has_permanent_fault {
            steady_bins.clear();
        }
        let settled_at = last.active.end + aftermaths[aftermaths.len() - 1].settling_time;
        steady_bins.extend(grid.bins_in(settled_at..last.calm_until));
    }

    finish_interrupted_recoveries(&mut aftermaths, grid.episodes(), &peaks);
    for overlap in Overlap::find_all(&incidents) {
        extend_recoveries(&mut aftermaths, &overlap, grid, &signals, trials);
    }
    allow_for_failovers(&mut aftermaths, grid.episodes(), case);
    aftermaths
}

/// Extends each namespace's recovery time to account for `overlap`. Updates only the episode in
/// which the overlap starts.
fn extend_recoveries(
    aftermaths: &mut [Aftermath],
    overlap: &Overlap,
    grid: &TimeGrid,
    signals: &[Signals],
    trials: &CaseTrials,
) {
    if overlap.times.start < trials.case.plan.warmup {
        return;
    }

    let episodes = grid.episodes();
    let position_at = |time| episodes.partition_point(|episode| episode.active.end < time);
    let aftermath = &mut aftermaths[position_at(overlap.times.start)];
    let last = &episodes[position_at(overlap.times.end)];

    let end_state = &end_state_bins(trials.case, grid, last);
    let scan = Scan {
        grid,
        episode: last,
        baseline: if aftermath.baseline.is_empty() {
            end_state
        } else {
            &aftermath.baseline
        },
        end_state,
        ends_fault: true,
        is_two_sided: false,
        max_rise: trials.case.max_peak_factor(),
    };
    for (index, signals) in trials.case.namespace_indices().zip(signals) {
        let time = &mut aftermath.recoveries[index].time;
        overlap.extend_recovery(index, time, scan, signals, trials);
    }
}

fn names_where(incidents: &[Incident], has_kind: fn(IncidentKind) -> bool) -> BTreeSet<String> {
    incidents
        .iter()
        .filter(|incident| has_kind(incident.kind))
        .map(|incident| incident.name.clone())
        .collect()
}

/// Returns true if the recovery clock should start only after the incidents that outlast `episode`
/// have ended. Any degradation until then is attributed to those incidents.
///
/// An ongoing peak doesn't defer recovery from a fault or cold start, because a system must be able
/// to recover under any load.
fn is_recovery_deferred(episode: &Episode, peaks: &BTreeSet<String>) -> bool {
    episode.is_nested() && (!episode.ongoing.is_subset(peaks) || episode.ended.is_subset(peaks))
}

/// Treats each unfinished recovery as complete once the system recovers from the next episode.
fn finish_interrupted_recoveries(
    aftermaths: &mut [Aftermath],
    episodes: &[Episode],
    peaks: &BTreeSet<String>,
) {
    for (position, [episode, next]) in episodes.array_windows().enumerate().rev() {
        // After a permanent fault, the next episode has a different baseline.
        if episode.has_permanent_fault && !episode.is_nested() {
            continue;
        }

        let delay = if is_recovery_deferred(episode, peaks) {
            0.0
        } else {
            next.active.end.since(episode.active.end).as_secs_f64()
        };

        let (earlier, later) = aftermaths.split_at_mut(position + 1);
        for (recovery, next_recovery) in earlier[position]
            .recoveries
            .iter_mut()
            .zip(&later[0].recoveries)
        {
            if recovery.time.value.is_infinite() {
                recovery.time.value = next_recovery.time.value + delay;
                recovery.time.interval = next_recovery
                    .time
                    .interval
                    .map(|(low, high)| (low + delay, high + delay));

                // A catch-up can outlast the next episode without showing in its signals.
                if let Some(catch_up) = recovery.catch_up {
                    recovery.time = later_of(recovery.time, catch_up);
                }
            }
        }
    }
}

/// Returns the bins that represent the steady state after an episode.
///
/// Caches that fill together expire in waves. To average out the waves, the bins span a whole
/// number of TTLs, provided at least one TTL fits in the second half of the calm period.
fn end_state_bins(case: &Case, grid: &TimeGrid, episode: &Episode) -> Vec<usize> {
    let half = episode.calm_until.since(episode.active.end).half();
    let tiers = case
        .namespace_indices()
        .filter(|&index| !is_isolated(case, index))
        .flat_map(|index| Tier::ALL.map(|tier| case.namespaces[index].tier(tier)));
    let ttl = tiers
        .flatten()
        .map(|tier| tier.lifetimes().mean_fresh)
        .filter(|&ttl| ttl <= half)
        .max();

    let period = ttl.unwrap_or_default().as_nanos().max(1);
    let length = Duration::from_nanos(half.half().as_nanos().next_multiple_of(period));
    bins_before(grid, episode.calm_until, length).collect()
}

/// Returns the bins in the last quarter of an episode's calm period, which reflect the system's
/// final state.
pub(crate) fn final_bins(grid: &TimeGrid, episode: &Episode) -> Range<usize> {
    let quarter = episode.calm_until.since(episode.active.end).half().half();
    bins_before(grid, episode.calm_until, quarter)
}

fn bins_before(grid: &TimeGrid, end: Time, length: Duration) -> Range<usize> {
    if length == Duration::ZERO {
        return 0..0;
    }

    let start = end.earlier_by(length);
    grid.bin_at(start)..grid.bins_in(start..end).end
}

fn trim_baseline(bins: &mut Vec<usize>, case: &Case, grid: &TimeGrid) {
    bins.drain(..bins.len().saturating_sub(MAX_BASELINE_BINS));
    if let Some(&last) = bins.last()
        && case.has_daily_curve()
    {
        let oldest = grid.bin_times(last).end.earlier_by(DAILY_BASELINE_WINDOW);
        bins.retain(|&bin| grid.bin_times(bin).end > oldest);
    }
}

/// A namespace's health indicators.
struct Signals {
    errors: Signal,
    stale: Signal,
    origin_load: Signal,
    /// A store that acts as a look-aside cache reports its misses as not found.
    not_found: Signal,
    backlog: Signal,
}

impl Signals {
    fn iter(&self) -> impl Iterator<Item = &Signal> {
        let Signals {
            errors,
            stale,
            origin_load,
            not_found,
            backlog,
        } = self;
        [errors, stale, origin_load, not_found, backlog].into_iter()
    }
}

/// A time series for one health indicator, such as the error rate.
struct Signal {
    /// Event counts, indexed by trial batch and then by bin.
    batches: Vec<Vec<Counts>>,
    /// The absolute tolerance: smaller rate increases are ignored, even if the baseline is zero.
    floor: f64,
    /// The sampling weight of a typical simulated event.
    weight: f64,
    /// When the leader had moved in any trial, if that can raise the signal's normal level.
    failed_over: Periods,
    /// Whether the signal is a queue length, which can grow much faster than traffic.
    is_backlog: bool,
}

impl Signal {
    /// Estimates the signal's level over `bins`, leaving out trial batch `omitted`.
    fn level_in(&self, bins: &[usize], omitted: Option<usize>) -> Baseline {
        let counts: Vec<Counts> = leave_out(&self.batches, omitted)
            .map(|batch| bins.iter().map(|&bin| batch[bin]).sum())
            .collect();
        Baseline::new(&counts, self.weight)
    }

    fn counts_in(&self, bin: usize, omitted: Option<usize>) -> Counts {
        leave_out(&self.batches, omitted)
            .map(|batch| batch[bin])
            .sum()
    }
}

/// Returns the largest excess over `baseline` that still counts as normal, allowing for the
/// relative tolerance and sampling noise.
fn allowed_excess(baseline: Baseline, exposure: f64) -> f64 {
    RELATIVE_TOLERANCE * baseline.rate() * exposure
        + STANDARD_ERRORS * baseline.standard_error(exposure)
}

/// Returns true if no incident can affect the namespace, either directly or through a shared
/// resource.
pub(super) fn is_isolated(case: &Case, index: NamespaceIx) -> bool {
    let namespace = &case.namespaces[index];
    if case.faults.is_empty() || is_hit_by_fault(case, index) {
        return false;
    }

    let has_only_faults = case
        .incidents()
        .iter()
        .all(|incident| matches!(incident.kind, IncidentKind::Fault(_)));
    let has_limited_resources = |at| {
        let mut stations = case.stations.iter();
        case.bandwidth(at).is_some()
            || stations.any(|station| station.at == at && station.serves(index))
    };
    let may_share_resources = !namespace.limited_tiers.is_empty()
        || locations_on_paths(case, index).any(has_limited_resources);
    let follows_others = namespace.change_stream.is_some()
        || case
            .clients(index)
            .any(|clients| clients.step.is_some() || clients.fills_misses_for.is_some());

    has_only_faults && !may_share_resources && !follows_others
}

/// Yields every location that can handle a namespace's requests, possibly with repeats.
fn locations_on_paths(case: &Case, index: NamespaceIx) -> impl Iterator<Item = LocationIx> {
    let namespace = &case.namespaces[index];
    let placement = &namespace.placement;

    // A quorum's coordinator can be in a location without clients or replicas.
    let routes = namespace
        .policy
        .possible_routes(ReplicaOpKind::Write, placement.at[0], placement);
    let coordinators = routes
        .into_iter()
        .map(|possible| possible.route.coordinator());
    case.locations_used_by(index).chain(coordinators)
}

fn is_hit_by_fault(case: &Case, index: NamespaceIx) -> bool {
    let used: Vec<_> = locations_on_paths(case, index).collect();

    case.faults_affecting(index)
        .any(|(_, fault)| match &fault.effect {
            FaultEffect::Site { at, .. } | FaultEffect::Slow { at, .. } => {
                at.iter().any(|location| used.contains(location))
            }

            FaultEffect::Link { ends, .. } => {
                used.iter().any(|&at| ends.from[at]) && used.iter().any(|&at| ends.to[at])
            }
            _ => true,
        })
}

/// Builds a namespace's recovery signals.
fn signals(trials: &CaseTrials, grid: &TimeGrid, index: NamespaceIx) -> Signals {
    /// The smallest rate that summaries print.
    const ANOMALY_FLOOR: f64 = 1e-4;
    const MISS_FLOOR: f64 = 1e-3;

    let case = trials.case;
    let series = health(trials, index);
    let health = into_batches(series.iter().map(|series| &series.bins));

    // If no incident can affect this namespace, ignore its events so that noise can't shift the
    // phase boundaries.
    let is_isolated = is_isolated(case, index);
    let request_signal = |floor, fraction: fn(&HealthBin) -> (u64, u64)| {
        let counts = |(events, requests)| Counts {
            events: if is_isolated { 0.0 } else { events as f64 },
            exposure: requests as f64,
        };
        Signal {
            batches: health
                .iter()
                .map(|bins| bins.iter().map(fraction).map(counts).collect())
                .collect(),
            floor,
            weight: case.typical_weights(index).without_gaps().read_weight(),
            failed_over: Periods::default(),
            is_backlog: false,
        }
    };

    // A failover can permanently raise the stale read rate, because clients near the old leader then
    // read from a follower.
    let mut stale = request_signal(ANOMALY_FLOOR, |bin| (bin.stale, bin.reads));
    for series in &series {
        stale.failed_over.merge(&series.failed_over);
    }

    Signals {
        errors: request_signal(ANOMALY_FLOOR, |bin| (bin.disrupted, bin.requests)),
        stale,
        origin_load: request_signal(MISS_FLOOR, |bin| (bin.origin_requests, bin.reads)),
        not_found: request_signal(MISS_FLOOR, |bin| (bin.not_found, bin.reads)),
        backlog: backlog_signal(trials, grid, index, health.len()),
    }
}

/// Builds a namespace's backlog signal. Sums queue lengths across its stations, because a failover
/// shifts load between them.
fn backlog_signal(
    trials: &CaseTrials,
    grid: &TimeGrid,
    index: NamespaceIx,
    batch_count: usize,
) -> Signal {
    let case = trials.case;
    let mut batches: Vec<Vec<Counts>> = Vec::new();
    for batch in 0..batch_count {
        let size = (trials.trials.len() - batch).div_ceil(batch_count) as f64;
        let idle = |bin| Counts {
            events: 0.0,
            exposure: size * grid.bin_width(bin).as_secs_f64(),
        };
        batches.push((0..grid.bin_count()).map(idle).collect());
    }

    for (station, _) in case
        .limited_stations()
        .filter(|&(station, _)| case.stations[station].serves(index))
    {
        let loads = into_batches(
            trials
                .station_counters(station)
                .into_iter()
                .map(|counters| &counters.bins),
        );
        let machines = f64::from(case.stations[station].sharding.machines);
        for (counts, load) in batches.iter_mut().flatten().zip(loads.iter().flatten()) {
            counts.events += load.queued as f64 / 1e9 / machines;
        }
    }

    // A mean queue length below one request per machine doesn't count as a backlog.
    Signal {
        batches,
        floor: 1.0,
        weight: 0.0,
        failed_over: Periods::default(),
        is_backlog: true,
    }
}

/// A CUSUM scan that compares the calm period after an episode against a baseline.
#[derive(Clone, Copy)]
struct Scan<'a> {
    grid: &'a TimeGrid,
    episode: &'a Episode,
    baseline: &'a [usize],
    end_state: &'a [usize],
    /// Whether the recovery is from a fault, which can leave replicas behind or move the leader.
    ends_fault: bool,
    /// Whether a drop below the baseline also counts as abnormal.
    is_two_sided: bool,
    /// The largest factor by which ongoing incidents alone can raise a per-request signal.
    max_rise: f64,
}

impl<'a> Scan<'a> {
    /// Measures settling and recovery times from every namespace's `signals`. `steady_bins` is the
    /// baseline before the episode.
    fn aftermath(
        self,
        signals: &[Signals],
        trials: &CaseTrials,
        steady_bins: Vec<usize>,
    ) -> Aftermath {
        // A step change leads to a new steady state, which a signal can approach from below.
        let mut settling = self;
        if self.episode.is_step_change || self.episode.has_permanent_fault {
            settling.baseline = self.end_state;
            settling.is_two_sided = true;
        }

        Aftermath {
            baseline: steady_bins,
            settling_time: settling
                .max_time_to_baseline(signals.iter().flat_map(Signals::iter), None),
            first_settling_time: signals
                .iter()
                .flat_map(Signals::iter)
                .map(|signal| settling.time_to_baseline(signal, None))
                .filter(|&time| time > Duration::ZERO)
                .min(),
            error_time: settling.max_time_to_baseline(
                signals
                    .iter()
                    .flat_map(|signals| [&signals.errors, &signals.backlog]),
                None,
            ),
            recoveries: signals
                .iter()
                .map(|signals| self.recovery(signals, trials))
                .collect(),
        }
    }

    /// Corrects each namespace's recovery time with the simulator's state.
    fn weigh_evidence(self, aftermath: &mut Aftermath, signals: &[Signals], trials: &CaseTrials) {
        let Episode {
            active, calm_until, ..
        } = self.episode;
        let calm = calm_until.since(active.end);
        for (index, signals) in trials.case.namespace_indices().zip(signals) {
            let recovery = &mut aftermath.recoveries[index];
            let evidence = Evidence {
                scan: self,
                signals,
                trials,
                index,
            };
            evidence.correct(recovery);

            // The damage is final once nothing is left that could end it. Caches can renew entries
            // for a while longer, but that doesn't end errors.
            let mut remaining = reaction_time(trials.case, index);
            if recovery.errors_end.is_some() {
                remaining += cache_lifetime(&trials.case.namespaces[index]);
            }
            let is_final = recovery.is_pending_after_permanent_fault(self.episode)
                && calm.half() > remaining
                && self.time_to_baseline(&signals.backlog, None) < Duration::MAX
                && health(trials, index).iter().all(|health| {
                    let mut periods = health.catching_up.overlapping(active.end..*calm_until);
                    periods.all(|period| period.end < *calm_until)
                });
            if is_final {
                recovery.time = never(recovery.time);
            }
        }
    }

    /// Extends the scan for unfinished recoveries past the `next` episode and the calm period after
    /// it, since a system can keep recovering during a mild incident.
    fn continue_through(
        self,
        next: &Episode,
        aftermath: &mut Aftermath,
        signals: &[Signals],
        trials: &CaseTrials,
    ) {
        let extended = Scan {
            episode: &Episode {
                calm_until: next.calm_until,
                ongoing: next.ongoing.clone(),
                ..self.episode.clone()
            },
            end_state: &end_state_bins(trials.case, self.grid, next),
            ..self
        };
        for (recovery, signals) in aftermath.recoveries.iter_mut().zip(signals) {
            if recovery.time.value.is_infinite() {
                recovery.time = extended.recovery(signals, trials).time;
            }
        }
    }

    /// Returns the bins in which `signal` has the level that counts as recovered. An ongoing
    /// incident or a new leader can legitimately hold this above the baseline.
    fn normal_bins(self, signal: &Signal, omitted: Option<usize>) -> &'a [usize] {
        let baseline = signal.level_in(self.baseline, omitted);
        let latest = signal.level_in(self.end_state, omitted);

        let is_explained = signal.is_backlog
            || latest.rate()
                <= self.max_rise * ((1.0 + RELATIVE_TOLERANCE) * baseline.rate() + signal.floor);
        let Episode {
            active, calm_until, ..
        } = self.episode;
        let has_failed_over = self.ends_fault
            && signal
                .failed_over
                .overlapping(active.start..*calm_until)
                .next()
                .is_some();

        let may_stay_elevated = (self.episode.is_nested() && is_explained) || has_failed_over;
        if may_stay_elevated && latest.rate() > baseline.rate() {
            self.end_state
        } else {
            self.baseline
        }
    }

    fn recovery(self, signals: &Signals, trials: &CaseTrials) -> Recovery {
        let errors_end = self.errors_end(&signals.errors);
        let time = match errors_end {
            Some(_) => self.recovery_time(&signals.iter().collect::<Vec<_>>(), trials),
            None => self.censored_recovery_time(trials),
        };
        Recovery {
            time,
            errors_end,
            catch_up: None,
        }
    }

    fn recovery_time(self, signals: &[&Signal], trials: &CaseTrials) -> IntervalEstimate {
        let elapsed = self.max_time_to_baseline(signals.iter().copied(), None);
        if elapsed == Duration::MAX {
            return self.censored_recovery_time(trials);
        }

        let start = self.episode.active.end;
        let calm = self.episode.calm_until.since(start);
        let replicates: Vec<f64> = (0..signals[0].batches.len())
            .map(|omitted| {
                self.max_time_to_baseline(signals.iter().copied(), Some(omitted))
                    .min(calm)
                    .as_secs_f64()
            })
            .collect();

        estimate_by_jackknife(
            elapsed.as_secs_f64(),
            &replicates,
            self.resolution_at(elapsed),
            trials.trials.len(),
            trials.analyses,
        )
    }

    /// Returns the span of the bins on either side of `elapsed`, in seconds after the episode.
    fn resolution_at(self, elapsed: Duration) -> RangeInclusive<f64> {
        let start = self.episode.active.end;
        let bin = |time| self.grid.bin_times(self.grid.bin_at(time));

        let earlier = bin((start + elapsed).earlier_by(Duration::from_nanos(1)));
        let later = bin(start + elapsed);
        earlier.start.since(start).as_secs_f64()..=later.end.since(start).as_secs_f64()
    }

    /// Returns a right-censored estimate for a recovery that may be in progress at `calm_until`. It
    /// may also have ended just before, too late to be confirmed.
    fn censored_recovery_time(self, trials: &CaseTrials) -> IntervalEstimate {
        let calm = self.episode.calm_until.since(self.episode.active.end);
        let latest_peak = Duration::from_secs_f64(LATEST_PEAK * calm.as_secs_f64());

        let count = trials.trials.len();
        let mut time = IntervalEstimate::without_interval(f64::INFINITY, count, count as u64);
        time.interval = Some((*self.resolution_at(latest_peak).start(), f64::INFINITY));
        time
    }

    fn errors_end(self, errors: &Signal) -> Option<Time> {
        let elapsed = self.time_to_baseline(errors, None);
        if !self.episode.is_nested() {
            return (elapsed != Duration::MAX).then(|| self.episode.active.end + elapsed);
        }

        // An overlapping incident can cause errors at any time, so check only the final bins, or those
        // after the errors from this one.
        let baseline = errors.level_in(self.baseline, None);
        let is_normal = |bins: Range<usize>| {
            let counts: Counts = bins.map(|bin| errors.counts_in(bin, None)).sum();
            baseline.excess(counts)
                < allowed_excess(baseline, counts.exposure) + errors.floor * counts.exposure
        };
        let Episode {
            active, calm_until, ..
        } = self.episode;
        let has_ended = is_normal(final_bins(self.grid, self.episode))
            || (Duration::ZERO < elapsed
                && elapsed < Duration::MAX
                && is_normal(self.grid.bins_in(active.end + elapsed..*calm_until)));
        has_ended.then_some(*calm_until)
    }

    fn max_time_to_baseline<'s>(
        self,
        signals: impl Iterator<Item = &'s Signal>,
        omitted: Option<usize>,
    ) -> Duration {
        signals
            .map(|signal| self.time_to_baseline(signal, omitted))
            .max()
            .unwrap_or_default()
    }

    /// Returns how long `signal` takes to return to normal, or [`Duration::MAX`] if it doesn't
    /// recover before the next episode or the trial's end.
    fn time_to_baseline(self, signal: &Signal, omitted: Option<usize>) -> Duration {
        let baseline = signal.level_in(self.normal_bins(signal, omitted), omitted);
        let calm = self.episode.active.end..self.episode.calm_until;
        let (mut observed, mut negligible) = (Counts::default(), 0.0);
        let (mut peak, mut peak_time) = (0.0, Duration::ZERO);
        for bin in self.grid.bins_in(calm.clone()) {
            let counts = signal.counts_in(bin, omitted);
            observed = observed + counts;

            // Cap each bin's absolute tolerance at its actual deviation (or one event, if larger).
            // Otherwise, quiet bins would accumulate enough slack to mask a late catch-up burst.
            let needed = baseline.excess(counts).abs().max(signal.weight);
            negligible += needed.min(signal.floor * counts.exposure);

            let excess = baseline.excess(observed);
            let deviation = if self.is_two_sided {
                excess.abs()
            } else {
                excess
            };
            let score = deviation - negligible - allowed_excess(baseline, observed.exposure);

            let elapsed = self.grid.bin_times(bin).end.since(calm.start);
            if score > peak {
                (peak, peak_time) = (score, elapsed);
            } else if elapsed > peak_time + peak_time + CONFIRMATION_MARGIN {
                break;
            }
        }

        if peak_time.as_secs_f64() >= LATEST_PEAK * calm.end.since(calm.start).as_secs_f64() {
            return Duration::MAX;
        }
        peak_time
    }
}
