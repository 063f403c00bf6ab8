//! Estimates a station's utilization, defined as its expected load in the busiest minute.
//!
//! The maximum over all minutes is biased upward, because it mostly selects noise. This module
//! instead scans windows of a minute or longer and picks the one with the highest lower confidence
//! bound. A steady load therefore reports its mean, and a short window wins only if it's
//! significantly busier.

use std::ops::Range;

use edgelag_base::StationIx;
use edgelag_model::case::{Plateau, Stage, TimeGrid};
use edgelag_sim::counters::StationCounters;
use edgelag_stats::{IntervalEstimate, TrialEstimate, estimate_ratio};

use super::scope_table::NANOS_PER_SECOND;
use crate::trials::{CaseTrials, per_trial};

const MINUTE: f64 = 60.0 * NANOS_PER_SECOND;

/// Minimum duration of a sustained backlog, in nanoseconds.
const MIN_BACKLOG_NANOS: f64 = 5.0 * NANOS_PER_SECOND;

/// The number of standard errors between an estimate and its lower confidence bound. The wide
/// margin corrects for multiple comparisons across hundreds of windows.
const STANDARD_ERRORS: f64 = 5.0;

/// A time series of one station's load. A window is a range of indices into `bins`.
pub(super) struct LoadSeries<'a> {
    trial_counters: Vec<&'a StationCounters>,
    servers: f64,
    bins: &'a [usize],
    /// Element `i` is the total load in `bins[..i]`.
    prefix_sums: Vec<Load>,
    /// Variance-to-mean ratio of the trial-averaged busy time per server.
    dispersion: f64,
    /// The work that one simulated request typically represents, in nanoseconds per server.
    request_work: f64,
    /// Maximum work that closed-loop clients can enqueue, in nanoseconds per server.
    max_closed_loop_backlog: f64,
    is_sampled: bool,
}

/// One window's load totals in nanoseconds, averaged across trials.
#[derive(Clone, Copy, Default)]
pub(super) struct Load {
    pub(super) length: f64,
    /// Time spent serving requests, per server.
    pub(super) busy: f64,
    /// Offered load per server: the busy time if no request were delayed or rejected.
    pub(super) demand: f64,
    /// Total queueing time, per machine.
    pub(super) queued: f64,
    /// Time spent on background catch-up, per server.
    pub(super) background: f64,
    /// `length` multiplied by the time-sampling weight (10 if a tenth of the time is simulated).
    /// Scales the variance.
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

    /// Returns true if busy time may underestimate the load. Busy time saturates at 100%, and it
    /// excludes writes that are waiting for background catch-up.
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
            let mut periods = trials
                .case
                .plan
                .sample
                .iter()
                .flat_map(|sample| &sample.periods);
            let start = grid.bin_times(bin).start;
            let period = periods.find(|period| period.times.contains(&start));
            sum.length += length;
            let skip = trials.case.plan.fast_forward.as_ref();
            let plateau = skip.and_then(|skip| Some(&skip.plateaus[skip.plateau_at(start)?]));
            let repeats = plateau.map_or(1, Plateau::repeats);
            sum.weighted_length += length * period.map_or(repeats, |period| period.weight) as f64;

            for load in trial_counters.iter().map(|counters| counters.bins[bin]) {
                sum.busy += load.busy as f64 / servers / trial_count;
                sum.demand += load.demand as f64 / servers / trial_count;
                sum.background += load.background as f64 / servers / trial_count;
                sum.queued += load.queued as f64 / machines / trial_count;
            }
            prefix_sums.push(sum);
        }

        let weight = trials.case.max_typical_weights().write_weight();
        LoadSeries {
            request_work: weight * spec.typical_service() * NANOS_PER_SECOND / servers,
            dispersion: dispersion(&trial_counters) / servers / trial_count,
            max_closed_loop_backlog: trials.case.closed_loops().clients
                * dispersion(&trial_counters)
                / servers,
            is_sampled: trials.case.plan.sample.is_some(),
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

        // Closed-loop clients are subject to backpressure, so their one-time backlog isn't an
        // overload.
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

    /// Returns a conservative lower confidence bound on the utilization in `window`.
    pub(super) fn lower_bound(&self, window: &Range<usize>) -> f64 {
        let load = self.load(window);
        (load.work() - STANDARD_ERRORS * self.standard_error(window)) / load.length
    }

    /// Returns the standard error of the work in `window`, in nanoseconds per server.
    pub(super) fn standard_error(&self, window: &Range<usize>) -> f64 {
        let load = self.load(window);
        (load.work() * self.dispersion * load.weighted_length / load.length).sqrt()
    }

    /// Estimates peak utilization over a series that must lie within one phase. Pass that phase's
    /// `stage`, or `None` to ignore backlogs caused by incidents.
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

        // The backlog may be sampling noise, so extend the interval below 100%, down to the highest
        // lower bound among the busiest and backlogged windows.
        let (low, _) = busiest.estimate.interval.unwrap_or_default();
        let best_lower_bound = backlogs
            .iter()
            .map(|window| self.lower_bound(window))
            .fold(low, f64::max);
        Some(saturated.covering(best_lower_bound.min(1.0)))
    }

    /// Returns per-bin utilization as a step function whose maximum is [`LoadSeries::utilization`].
    pub(super) fn profile(&self, stage: Option<Stage>) -> Vec<Option<IntervalEstimate>> {
        let mut levels = vec![None; self.bins.len()];
        let mut pending: Vec<(Range<usize>, Option<IntervalEstimate>)> = vec![(self.all(), None)];
        while let Some((range, ceiling)) = pending.pop() {
            let window = self.busiest_window(range.clone());
            let Some(peak) = self.estimate(&window) else {
                continue;
            };

            // The ranges on either side of a peak can be shorter than a minute and therefore noisy,
            // so don't let their utilization exceed the peak's.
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

    /// Returns the utilization of the whole series, unless it is within noise of `level`.
    pub(super) fn if_different(&self, level: f64) -> Option<IntervalEstimate> {
        let all = self.all();
        let load = self.load(&all);
        let own = self.estimate(&all)?.estimate;

        // The noise to rule out is that of the higher of the two.
        let work = own.value.max(level) * load.length;
        let error = (work * self.dispersion * load.weighted_length / load.length).sqrt();
        ((own.value - level).abs() * load.length > STANDARD_ERRORS * error).then_some(own)
    }

    fn saturated(&self) -> Option<TrialEstimate> {
        estimate_ratio(&vec![(1.0, 1); self.trial_counters.len()])
    }

    /// Finds windows with a sustained backlog caused by an incident, which one-minute averages
    /// would hide. Ignores steady-state backlogs, which are random excursions rather than expected
    /// load.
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
            // Under light traffic, the lower confidence bound on load is negative except in idle
            // windows. Require above-average load so that an idle window can't win.
            let load = self.load(&window);
            let is_above_mean = load.work() / load.length > total.work() / total.length;
            if is_above_mean && self.lower_bound(&window) > self.lower_bound(&busiest) {
                busiest = window;
            }
        }
        busiest
    }

    /// Yields sliding windows over `range`, each with just enough bins to span `length`
    /// nanoseconds.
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
        let per_request = self.request_work / load.length;
        Some(utilization.with_observations_if_zero(ratios.len() as f64, per_request))
    }
}

/// Returns the index of dispersion (variance over mean) of a trial's busy time, in nanoseconds.
///
/// Under Poisson arrivals with service time S, total work is a compound Poisson sum, so the index
/// is E(S²) / E(S). With sampling, S is scaled by the key and read-thinning weights.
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
