//! Estimates a station's utilization: its expected load in the busiest minute.
//!
//! Taking the highest minute would mostly pick noise. Instead, windows of a minute and longer
//! compete, and the highest lower confidence bound wins. A steady load then reports its mean, and a
//! shorter window wins only if it's significantly busier.

use std::ops::Range;

use edgelag_base::StationIx;
use edgelag_model::case::{Stage, TimeGrid};
use edgelag_sim::counters::StationCounters;
use edgelag_stats::{IntervalEstimate, TrialEstimate, estimate_ratio};

use super::scope_table::NANOS_PER_SECOND;
use crate::trials::{CaseTrials, per_trial};

const MINUTE: f64 = 60.0 * NANOS_PER_SECOND;

/// A backlog is sustained if it lasts this many nanoseconds.
const MIN_BACKLOG_NANOS: f64 = 5.0 * NANOS_PER_SECOND;

/// A lower bound lies this many standard errors below the estimate. The margin is wide because
/// hundreds of windows compete.
const STANDARD_ERRORS: f64 = 5.0;

/// A station's load over a sequence of bins. Windows are ranges of positions in that sequence.
pub(super) struct LoadSeries<'a> {
    trial_counters: Vec<&'a StationCounters>,
    servers: f64,
    bins: &'a [usize],
    /// The totals before each position, and after the last.
    prefix_sums: Vec<Load>,
    /// The variance of the mean busy time per server, divided by that mean.
    dispersion: f64,
    /// The most work per server that closed-loop clients can queue up, in nanoseconds.
    max_closed_loop_backlog: f64,
    is_sampled: bool,
}

/// Totals for a window in nanoseconds, averaged over the trials.
#[derive(Clone, Copy, Default)]
pub(super) struct Load {
    pub(super) length: f64,
    /// Per server.
    pub(super) busy: f64,
    /// Per server.
    pub(super) demand: f64,
    /// Per machine.
    pub(super) queued: f64,
    /// Per server.
    background: f64,
    /// The length times the weight of its sampling window, which scales the variance.
    weighted_length: f64,
}

impl Load {
    fn work(self) -> f64 {
        if self.has_deferred_work() {
            self.demand
        } else {
            self.busy
        }
    }

    /// Returns true if busy time understates the load, because it stops at 100% and omits the
    /// writes that queue behind a catch-up.
    fn has_deferred_work(self) -> bool {
        self.demand > self.length || self.background > 0.0
    }
}

impl<'a> LoadSeries<'a> {
    pub(super) fn new(
        trials: &'a CaseTrials,
        grid: &TimeGrid,
        station: StationIx,
        bins: &'a [usize],
    ) -> LoadSeries<'a> {
        let trial_counters = trials.station_counters(station);
        let spec = &trials.case.stations[station];
        let machines = f64::from(spec.sharding.machines);
        let servers = machines * f64::from(spec.concurrency.unwrap_or(1));
        let trial_count = trial_counters.len() as f64;

        let mut sum = Load::default();
        let mut prefix_sums = vec![sum];
        for &bin in bins {
            let length = grid.bin_width(bin).as_nanos() as f64;
            let mut periods = trials.case.sample.iter().flat_map(|sample| &sample.periods);
            let period = periods.find(|period| period.times.contains(&grid.bin_times(bin).start));
            sum.length += length;
            sum.weighted_length += length * period.map_or(1.0, |period| period.weight as f64);

            for load in trial_counters.iter().map(|counters| counters.bins[bin]) {
                sum.busy += load.busy as f64 / servers / trial_count;
                sum.demand += load.demand as f64 / servers / trial_count;
                sum.background += load.background as f64 / servers / trial_count;
                sum.queued += load.queued as f64 / machines / trial_count;
            }
            prefix_sums.push(sum);
        }

        LoadSeries {
            dispersion: dispersion(&trial_counters) / servers / trial_count,
            max_closed_loop_backlog: trials.case.closed_loops().clients
                * dispersion(&trial_counters)
                / servers,
            is_sampled: trials.case.sample.is_some(),
            trial_counters,
            servers,
            bins,
            prefix_sums,
        }
    }

    pub(super) fn all(&self) -> Range<usize> {
        0..self.bins.len()
    }

    pub(super) fn load(&self, window: &Range<usize>) -> Load {
        let (start, end) = (self.prefix_sums[window.start], self.prefix_sums[window.end]);
        let length = end.length - start.length;

        // Closed-loop clients fill a queue once, and then slow down with the servers.
        let mut demand = end.demand - start.demand;
        if demand <= length + self.max_closed_loop_backlog {
            demand = demand.min(length);
        }

        Load {
            length,
            busy: end.busy - start.busy,
            demand,
            queued: end.queued - start.queued,
            background: end.background - start.background,
            weighted_length: end.weighted_length - start.weighted_length,
        }
    }

    /// Returns a utilization that the window reaches beyond doubt.
    pub(super) fn lower_bound(&self, window: &Range<usize>) -> f64 {
        let load = self.load(window);
        let variance = load.work() * self.dispersion * load.weighted_length / load.length;
        (load.work() - STANDARD_ERRORS * variance.sqrt()) / load.length
    }

    /// Estimates the utilization of the whole series, which covers a phase of this `stage`.
    pub(super) fn utilization(&self, stage: Option<Stage>) -> Option<TrialEstimate> {
        let busiest = self.estimate(&self.busiest_window(self.all()))?;
        let backlogs = self.backlogs(stage);
        if busiest.estimate.value >= 1.0 || backlogs.is_empty() {
            return Some(busiest);
        }

        let saturated = self.saturated()?;
        if !self.is_sampled {
            return Some(saturated);
        }

        // Sampling noise can look like a backlog, so the interval reaches down to what is certain.
        let (low, _) = busiest.estimate.interval.unwrap_or_default();
        let best_lower_bound = backlogs
            .iter()
            .map(|window| self.lower_bound(window))
            .fold(low, f64::max);
        Some(saturated.covering(best_lower_bound.min(1.0)))
    }

    /// Returns the utilization at each position, as a step function that peaks at
    /// [`LoadSeries::utilization`].
    pub(super) fn profile(&self, stage: Option<Stage>) -> Vec<Option<IntervalEstimate>> {
        let mut levels = vec![None; self.bins.len()];
        let mut pending: Vec<(Range<usize>, Option<IntervalEstimate>)> = vec![(self.all(), None)];
        while let Some((range, ceiling)) = pending.pop() {
            let window = self.busiest_window(range.clone());
            let Some(peak) = self.estimate(&window) else {
                continue;
            };

            // What is left beside a window can be shorter than a minute, and higher by chance.
            let level = ceiling
                .filter(|ceiling| ceiling.value < peak.estimate.value)
                .or(Some(peak.estimate));
            pending.extend([
                (range.start..window.start, level),
                (window.end..range.end, level),
            ]);
            levels[window].fill(level);
        }

        let saturated = self.saturated().map(|utilization| utilization.estimate);
        for position in self.backlogs(stage).into_iter().flatten() {
            levels[position] = levels[position]
                .filter(|level| level.value >= 1.0)
                .or(saturated);
        }
        levels
    }

    fn saturated(&self) -> Option<TrialEstimate> {
        estimate_ratio(&vec![(1.0, 1); self.trial_counters.len()])
    }

    /// Finds the sustained backlogs that an incident causes, which a one-minute average would hide.
    /// In a steady state, a backlog is a random excursion and not part of the expected load.
    fn backlogs(&self, stage: Option<Stage>) -> Vec<Range<usize>> {
        const MIN_BUSY: f64 = 0.99;
        const MIN_QUEUE_LENGTH: f64 = 10.0;

        if !matches!(stage, Some(Stage::During | Stage::Recovery)) {
            return Vec::new();
        }

        let is_backlogged = |window: &Range<usize>| {
            let load = self.load(window);
            let is_saturated = load.busy >= MIN_BUSY * load.length
                && load.queued >= MIN_QUEUE_LENGTH * load.length;
            is_saturated || self.lower_bound(window) > 1.0
        };
        self.windows(self.all(), MIN_BACKLOG_NANOS)
            .filter(is_backlogged)
            .collect()
    }

    fn busiest_window(&self, range: Range<usize>) -> Range<usize> {
        let total = self.load(&range);
        let lengths = std::iter::successors(Some(MINUTE), |length| Some(3.0 * length));
        let windows = lengths
            .take_while(|&length| length < total.length)
            .flat_map(|length| self.windows(range.clone(), length));

        let mut busiest = range.clone();
        for window in windows {
            // With few requests, every bound is negative except that of an idle window.
            let load = self.load(&window);
            let is_above_mean = load.work() / load.length > total.work() / total.length;
            if is_above_mean && self.lower_bound(&window) > self.lower_bound(&busiest) {
                busiest = window;
            }
        }
        busiest
    }

    /// Yields the shortest window from each position that spans at least `length` nanoseconds.
    fn windows(&self, range: Range<usize>, length: f64) -> impl Iterator<Item = Range<usize>> {
        range.clone().map_while(move |start| {
            let target = self.prefix_sums[start].length + length;
            let end = self.prefix_sums.partition_point(|sum| sum.length < target);
            (end <= range.end).then_some(start..end)
        })
    }

    fn estimate(&self, window: &Range<usize>) -> Option<TrialEstimate> {
        let load = self.load(window);
        let ratios = per_trial(&self.trial_counters, |counters| {
            let bins = self.bins[window.clone()]
                .iter()
                .map(|&bin| counters.bins[bin]);
            let work: u128 = bins
                .map(|bin| {
                    if load.has_deferred_work() {
                        bin.demand
                    } else {
                        bin.busy
                    }
                })
                .sum();
            (work as f64 / self.servers, load.length as u64)
        });

        let mut utilization = estimate_ratio(&ratios)?;
        utilization.estimate.n = ratios.len() as u64;
        Some(utilization)
    }
}

/// Returns the variance of a trial's busy time divided by its mean, in nanoseconds.
///
/// With Poisson arrivals and service times S, the work in a window is a compound Poisson sum, so
/// this is E(S²) / E(S). In a sample, the weights of keys and thinned reads are factors on S.
fn dispersion(trial_counters: &[&StationCounters]) -> f64 {
    const SQUARE_NANOS_PER_SQUARE_MICRO: f64 = 1e6;

    let squares: f64 = trial_counters
        .iter()
        .map(|counters| counters.busy_squares as f64)
        .sum();
    let busy: f64 = trial_counters
        .iter()
        .map(|counters| counters.busy as f64)
        .sum();
    SQUARE_NANOS_PER_SQUARE_MICRO * squares / busy.max(1.0)
}
