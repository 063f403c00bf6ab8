//! Finds when errors, stale reads, backlog, and origin load are back at their baseline.
//!
//! Each signal gets a CUSUM: the running total of its excess over the baseline, less a tolerance.
//! That total climbs while the signal is elevated and falls afterward, so its peak marks the end
//! of recovery. Latency is not a signal, because a failover to a slower leader still recovers.

use std::ops::Range;

use edgelag_base::{Duration, NamespaceIx, Time};
use edgelag_model::case::{Case, Episode, IncidentKind, TimeGrid};
use edgelag_sim::counters::HealthBin;
use edgelag_stats::{Baseline, Counts, Estimate, jackknife_margin};

use super::{into_batches, leave_out};
use crate::trials::CaseTrials;

/// A signal within this fraction of its baseline is back to normal.
const RELATIVE_TOLERANCE: f64 = 0.1;

/// An excess counts only beyond this many standard errors.
const STANDARD_ERRORS: f64 = 4.0;

/// Recovery is over once a signal has been normal for as long as it was elevated, plus this.
const CONFIRMATION: Duration = Duration::from_nanos(30_000_000_000);

/// Under a daily curve, older traffic is too different to serve as a baseline.
const DAILY_BASELINE: Duration = Duration::from_nanos(2 * 3_600_000_000_000);

/// Bounds the work for scenarios with thousands of bursts.
const MAX_BASELINE_BINS: usize = 512;

/// What followed one episode.
pub(crate) struct Aftermath {
    /// The steady bins before the episode. Empty if the trial starts with it.
    pub(crate) baseline: Vec<usize>,
    /// The time from the end of the episode to the next steady state, or [`Duration::MAX`].
    pub(crate) settling_time: Duration,
    /// The part of that time in which errors haven't settled.
    pub(crate) error_time: Duration,
    /// Indexed by namespace.
    pub(crate) recoveries: Vec<Recovery>,
}

/// How one namespace recovered from an episode.
pub(crate) struct Recovery {
    /// The recovery time in seconds. If the calm ended first, the value is infinite and the
    /// interval starts at the length of that calm.
    pub(crate) time: Estimate,
    /// When errors were back at their baseline, unless the calm ended first.
    pub(crate) errors_end: Option<Time>,
}

/// Analyzes each episode of `grid`, in order.
pub(super) fn aftermaths(trials: &CaseTrials, grid: &TimeGrid) -> Vec<Aftermath> {
    let case = trials.case;
    let Some(first) = grid.episodes().first() else {
        return Vec::new();
    };
    let signals: Vec<Vec<Signal>> = case
        .namespace_indices()
        .map(|index| signals(trials, grid, index))
        .collect();

    let mut steady: Vec<usize> = grid.bins_in(case.warmup..first.active.start).collect();
    let incidents = case.timed_incidents();
    let mut aftermaths = Vec::new();
    for episode in grid.episodes() {
        forget_old_bins(&mut steady, case, grid);
        let end_state: Vec<usize> = final_bins(grid, episode).collect();
        let to_baseline = Scan {
            grid,
            episode,
            baseline: if steady.is_empty() {
                &end_state
            } else {
                &steady
            },
            end_state: &end_state,
            may_fail_over: incidents.iter().any(|incident| {
                matches!(incident.kind, IncidentKind::Fault(_))
                    && episode.names.contains(&incident.name)
            }),
            is_two_sided: false,
        };

        // A step change leads to a new steady state, which a signal can approach from below.
        let to_steady_state = if episode.is_step_change() {
            Scan {
                baseline: &end_state,
                is_two_sided: true,
                ..to_baseline
            }
        } else {
            to_baseline
        };
        let settling_time = to_steady_state.slowest(signals.iter().flatten(), None);

        aftermaths.push(Aftermath {
            baseline: steady.clone(),
            settling_time,
            error_time: to_steady_state.slowest(signals.iter().map(|signals| &signals[0]), None),
            recoveries: signals
                .iter()
                .map(|signals| to_baseline.recovery(signals, trials))
                .collect(),
        });

        if episode.has_permanent_fault {
            steady.clear();
        }
        steady.extend(grid.bins_in(episode.active.end + settling_time..episode.calm_until));
    }

    finish_interrupted_recoveries(&mut aftermaths, grid.episodes());
    aftermaths
}

/// A recovery that the next episode interrupts ends when the system recovers from that one.
fn finish_interrupted_recoveries(aftermaths: &mut [Aftermath], episodes: &[Episode]) {
    for next in (1..episodes.len()).rev() {
        // After a permanent fault, the next episode has a different baseline.
        if episodes[next - 1].has_permanent_fault {
            continue;
        }

        let delay = episodes[next]
            .active
            .end
            .since(episodes[next - 1].active.end)
            .as_secs_f64();
        let (earlier, later) = aftermaths.split_at_mut(next);
        for (own, resumed) in earlier[next - 1]
            .recoveries
            .iter_mut()
            .zip(&later[0].recoveries)
        {
            if own.time.value.is_infinite() {
                own.time.value = resumed.time.value + delay;
                own.time.interval = resumed
                    .time
                    .interval
                    .map(|(low, high)| (low + delay, high + delay));
            }
        }
    }
}

/// Returns the last quarter of the calm after an episode, which shows where the system ended up.
pub(crate) fn final_bins(grid: &TimeGrid, episode: &Episode) -> Range<usize> {
    let quarter = episode.calm_until.since(episode.active.end).half().half();
    if quarter == Duration::ZERO {
        return 0..0;
    }

    let start = episode.calm_until.earlier_by(quarter);
    grid.bin_at(start)..grid.bins_in(start..episode.calm_until).end
}

fn forget_old_bins(bins: &mut Vec<usize>, case: &Case, grid: &TimeGrid) {
    bins.drain(..bins.len().saturating_sub(MAX_BASELINE_BINS));
    if let Some(&last) = bins.last()
        && case.has_daily_curve()
    {
        let oldest = grid.bin_times(last).end.earlier_by(DAILY_BASELINE);
        bins.retain(|&bin| grid.bin_times(bin).end > oldest);
    }
}

/// One rate over time.
struct Signal {
    /// Indexed by batch of trials, then by bin.
    batches: Vec<Vec<Counts>>,
    /// An excess rate below this is negligible, even on a baseline of zero.
    floor: f64,
    /// How much a typical simulated event counts.
    weight: f64,
    /// Whether a failover can raise its normal level for good.
    follows_leader: bool,
}

/// Returns the signals of a namespace, starting with its errors.
fn signals(trials: &CaseTrials, grid: &TimeGrid, index: NamespaceIx) -> Vec<Signal> {
    /// The smallest rate that summaries print.
    const ANOMALY_FLOOR: f64 = 1e-4;
    const MISS_FLOOR: f64 = 1e-3;

    let case = trials.case;
    let tallies = trials.namespace_tallies(index.index());
    let health = into_batches(
        tallies
            .iter()
            .filter_map(|tally| Some(&tally.health.as_ref()?.bins)),
    );
    let request_signal = |floor, fraction: fn(&HealthBin) -> (u64, u64)| {
        let counts = |(events, requests)| Counts {
            events: events as f64,
            exposure: requests as f64,
        };
        Signal {
            batches: health
                .iter()
                .map(|bins| bins.iter().map(fraction).map(counts).collect())
                .collect(),
            floor,
            weight: case.typical_weights(index).without_gaps().of_read(),
            follows_leader: false,
        }
    };

    let policy = &case.namespaces[index].policy;
    vec![
        request_signal(ANOMALY_FLOOR, |bin| (bin.disrupted, bin.requests)),
        // Clients next to the old leader now read from a follower.
        Signal {
            follows_leader: policy.promotes() || policy.election().is_some(),
            ..request_signal(ANOMALY_FLOOR, |bin| (bin.stale, bin.reads))
        },
        request_signal(MISS_FLOOR, |bin| (bin.origin_requests, bin.reads)),
        // A store that acts as a look-aside cache reports its misses as not found.
        request_signal(MISS_FLOOR, |bin| (bin.not_found, bin.reads)),
        backlog(trials, grid, index, health.len()),
    ]
}

/// Sums the queues of a namespace's stations, because a failover moves load between them.
fn backlog(trials: &CaseTrials, grid: &TimeGrid, index: NamespaceIx, batch_count: usize) -> Signal {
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
                .station_tallies(station)
                .into_iter()
                .map(|tally| &tally.bins),
        );
        for (counts, load) in batches.iter_mut().flatten().zip(loads.iter().flatten()) {
            counts.events += load.queued as f64 / 1e9;
        }
    }

    // An average of less than one waiting request is no backlog.
    Signal {
        batches,
        floor: 1.0,
        weight: 0.0,
        follows_leader: false,
    }
}

/// Compares the calm after an episode with a baseline.
#[derive(Clone, Copy)]
struct Scan<'a> {
    grid: &'a TimeGrid,
    episode: &'a Episode,
    baseline: &'a [usize],
    end_state: &'a [usize],
    /// Whether the episode includes a fault.
    may_fail_over: bool,
    /// Whether a signal below its baseline is abnormal, too.
    is_two_sided: bool,
}

impl Scan<'_> {
    fn recovery(self, signals: &[Signal], trials: &CaseTrials) -> Recovery {
        let start = self.episode.active.end;
        let calm = self.episode.calm_until.since(start);
        let errors = &signals[0];
        let count = trials.trials.len();

        let elapsed = self.slowest(signals.iter(), None);
        let mut time = Estimate::without_interval(elapsed.as_secs_f64(), count, count as u64);
        if elapsed == Duration::MAX {
            time.value = f64::INFINITY;
            time.interval = Some((calm.as_secs_f64(), f64::INFINITY));
        } else {
            let replicates: Vec<f64> = (0..errors.batches.len())
                .map(|omitted| {
                    self.slowest(signals.iter(), Some(omitted))
                        .min(calm)
                        .as_secs_f64()
                })
                .collect();
            let resolution = self
                .grid
                .bin_width(self.grid.bin_at(start + elapsed))
                .as_secs_f64();
            let margin =
                jackknife_margin(&replicates, trials.analyses).map(|margin| margin + resolution);
            time.interval =
                margin.map(|margin| ((time.value - margin).max(0.0), time.value + margin));
        }

        let error_time = self.time_to_baseline(errors, None);
        Recovery {
            time,
            errors_end: (error_time != Duration::MAX).then(|| start + error_time),
        }
    }

    fn slowest<'s>(
        self,
        signals: impl Iterator<Item = &'s Signal>,
        omitted: Option<usize>,
    ) -> Duration {
        signals
            .map(|signal| self.time_to_baseline(signal, omitted))
            .max()
            .unwrap_or_default()
    }

    /// Returns [`Duration::MAX`] if the signal is still abnormal when the calm ends.
    fn time_to_baseline(self, signal: &Signal, omitted: Option<usize>) -> Duration {
        /// A peak after this fraction of the calm can't be told from a total that keeps climbing.
        const LATEST_PEAK: f64 = 0.9;

        let level_in = |steady: &[usize]| {
            let counts: Vec<Counts> = leave_out(&signal.batches, omitted)
                .map(|bins| steady.iter().map(|&bin| bins[bin]).sum())
                .collect();
            Baseline::new(&counts, signal.weight)
        };
        let mut baseline = level_in(self.baseline);
        if signal.follows_leader
            && self.may_fail_over
            && level_in(self.end_state).rate() > baseline.rate()
        {
            baseline = level_in(self.end_state);
        }

        let tolerance = RELATIVE_TOLERANCE * baseline.rate() + signal.floor;

        let calm = self.episode.active.end..self.episode.calm_until;
        let mut observed = Counts::default();
        let (mut peak, mut peak_time) = (0.0, Duration::ZERO);
        for bin in self.grid.bins_in(calm.clone()) {
            observed = observed
                + leave_out(&signal.batches, omitted)
                    .map(|bins| bins[bin])
                    .sum();
            let excess = baseline.excess(observed);
            let deviation = if self.is_two_sided {
                excess.abs()
            } else {
                excess
            };
            let score = deviation
                - tolerance * observed.exposure
                - STANDARD_ERRORS * baseline.standard_error(observed.exposure);

            let elapsed = self.grid.bin_times(bin).end.since(calm.start);
            if score > peak {
                (peak, peak_time) = (score, elapsed);
            } else if elapsed > peak_time + peak_time + CONFIRMATION {
                break;
            }
        }

        if peak_time.as_secs_f64() >= LATEST_PEAK * calm.end.since(calm.start).as_secs_f64() {
            return Duration::MAX;
        }
        peak_time
    }
}
