//! Checks that the trials were long enough, which the planner could only predict.
//!
//! | A trial is too short if | It lacks |
//! |---|---|
//! | a recovery is still under way at its end | calm time |
//! | its steady state is shorter than a timer that drives load | baseline |
//! | a steady metric is still moving, or a day ends with a backlog that it didn't start with | lead |
//!
//! The affected estimates lose the bound that they can't support. The caller may then run longer
//! trials.

use std::ops::Range;

use rustc_hash::FxHashMap;

use edgelag_base::{Duration, NamespaceIx, Probability, StationIx, Time};
use edgelag_model::case::{Case, Extension, MetricName, Namespace, OpLabel, SLICES, Unit};
use edgelag_model::price::CostItem;
use edgelag_plan::{DEFAULT_OPERATIONS, existence_settling_time, has_timeline};
use edgelag_sim::counters::NamespaceCounters;
use edgelag_stats::{InterimAnalyses, Outcomes, difference, estimate_ratio};

use super::cost::{billed_segments, slowest_billed_timer};
use super::row::{RowKey, SummaryRow};
use super::utilization::LoadSeries;
use crate::incidents::phases::Phases;
use crate::trials::{CaseTrials, per_trial};

/// A period that was too short becomes at least this many times as long.
const GROWTH: u32 = 4;

/// A trial lasts this many times as long as a duration that it has to observe.
const HEADROOM: f64 = 1.25;

/// The time to add to each part of a trial.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Shortfall {
    lead: Duration,
    baseline: Duration,
    calm: Duration,
    /// The time from the end of the last incident, or of the warm-up, to the end of the trial.
    observed: Duration,
}

impl Shortfall {
    /// Finds what `trials` lacked, and widens the affected `rows`.
    pub(super) fn find(rows: &mut [SummaryRow], trials: &CaseTrials, phases: &Phases) -> Shortfall {
        let plan = &trials.case.plan;
        let last_episode = phases.grid.episodes().last();
        let calm_from = last_episode.map_or(plan.warmup, |episode| episode.active.end);
        let mut shortfall = Shortfall {
            observed: plan.duration.since(calm_from),
            ..Shortfall::default()
        };

        shortfall.check_recoveries(phases);
        shortfall.check_bill(trials, phases);
        shortfall.check_timers(rows, trials, phases);
        shortfall.check_daily_backlog(rows, trials, phases);
        shortfall.check_drift(rows, trials);
        shortfall.check_existing_keys(rows, trials);
        shortfall
    }

    /// Asks for the time to see a duration pass `limit` seconds, if the end of the trial may have
    /// cut it short at `seconds`.
    pub(crate) fn outlast(&mut self, seconds: f64, limit: f64) {
        let observed = self.observed.as_secs_f64();
        if seconds * f64::from(GROWTH) >= observed && HEADROOM * limit > observed {
            self.observe(limit);
        }
    }

    pub(crate) fn added_to(self, extension: Extension) -> Extension {
        Extension {
            lead: extension.lead + self.lead,
            baseline: extension.baseline + self.baseline,
            calm: extension.calm + self.calm,
            ..extension
        }
    }

    /// Asks for more calm time, enough to observe a duration of at least `seconds`.
    fn observe(&mut self, seconds: f64) {
        let wanted =
            Duration::from_secs_f64((HEADROOM * seconds).ceil()).max(self.observed * GROWTH);
        self.calm = self.calm.max(wanted - self.observed);
    }

    /// Looks for recoveries that the trial's end cut short, as opposed to the next incident.
    fn check_recoveries(&mut self, phases: &Phases) {
        let recoveries = phases
            .aftermaths
            .iter()
            .flat_map(|aftermath| &aftermath.recoveries);
        let catch_ups = recoveries.filter_map(|recovery| recovery.catch_up);
        let last = phases
            .aftermaths
            .last()
            .into_iter()
            .flat_map(|aftermath| &aftermath.recoveries);

        for time in last.map(|recovery| recovery.time).chain(catch_ups) {
            if time.value.is_infinite()
                && let Some((low, _)) = time.interval
                && low.is_finite()
            {
                self.observe(low);
            }
        }
    }

    /// Asks for a steady state that covers the slowest timer on the bill.
    fn check_bill(&mut self, trials: &CaseTrials, phases: &Phases) {
        let case = trials.case;
        if phases.has_incidents() {
            let bins = phases.bins(&billed_segments(case, phases));
            let missing = slowest_billed_timer(case).as_secs_f64() - phases.grid.seconds_in(&bins);
            self.baseline = Duration::from_secs_f64(missing.max(0.0).ceil());
        }
    }

    /// Widens the rates and costs that depend on where in a timer's period the trials fall.
    fn check_timers(&mut self, rows: &mut [SummaryRow], trials: &CaseTrials, phases: &Phases) {
        /// With this many expected firings, only about 1 run in 3,000 (e^-8) sees none.
        const MIN_FIRINGS: f64 = 8.0;

        let case = trials.case;
        let trial_count = trials.trials.len() as f64;
        let normal = phases.has_incidents().then(|| phases.normal());
        let namespaces = case.namespaces.iter();
        let longest_period = namespaces.flat_map(Namespace::burst_periods).max();

        // A short phase can miss every firing, but the whole trial shows how large one can be.
        // Whole-trial rows come first.
        let mut whole_values: FxHashMap<RowKey, f64> = FxHashMap::default();
        for row in rows.iter_mut().filter(|row| is_driven_by_timers(row)) {
            let period = match row.namespace().and_then(|name| case.find_namespace(name)) {
                Some(index) => case.namespaces[index].burst_periods().into_iter().max(),
                None => longest_period,
            };
            let Some(period) = period.map(Duration::as_secs_f64) else {
                continue;
            };

            let is_bill = row.metric() == MetricName::Cost && phases.has_incidents();
            let bins = if is_bill {
                phases.bins(&billed_segments(case, phases))
            } else {
                phases.measured_bins(case, row.scope().phase())
            };
            let seconds = phases.grid.seconds_in(&bins);
            if seconds < period && normal.is_some() && row.scope().phase() == normal.as_ref() {
                self.baseline = self
                    .baseline
                    .max(Duration::from_secs_f64((period - seconds).ceil()));
            }

            let periods = seconds / period;
            let firings = periods * trial_count;
            let own = (periods >= 1.0 || firings >= MIN_FIRINGS).then_some(row.estimate.value);
            let whole_key = RowKey {
                scope: row.scope().clone().with_phase(None),
                ..row.key
            };
            let mean = own.or(whole_values.get(&whole_key).copied());
            if row.scope().phase().is_none() {
                whole_values.extend(own.map(|value| (whole_key, value)));
            }

            let is_whole_periods = (periods - periods.round()).abs() <= 0.01 * periods;
            match mean {
                None => row.update_estimate(|estimate| estimate.covering(f64::INFINITY)),
                Some(mean) if mean > 0.0 && !is_whole_periods => {
                    row.update_estimate(|estimate| estimate.with_observations(firings, mean));
                }
                Some(_) => {}
            }
        }
    }

    /// Checks that a trial of whole days began early enough to build the backlog that it ends with.
    fn check_daily_backlog(
        &mut self,
        rows: &mut [SummaryRow],
        trials: &CaseTrials,
        phases: &Phases,
    ) {
        let case = trials.case;
        let length = case.plan.duration.since(Time::ZERO);
        if !case.has_daily_curve()
            || case.starts_cold
            || !length.as_nanos().is_multiple_of(Duration::DAY.as_nanos())
        {
            return;
        }

        let lead = Time::ZERO.since(case.starts_at());
        for (station, _) in case.limited_stations() {
            let age = backlog_age(trials, phases, station);
            if age <= lead || age >= Duration::DAY {
                continue;
            }

            self.lead = self.lead.max(age);
            let serves = |name: &str| {
                case.find_namespace(name)
                    .is_none_or(|index| case.stations[station].serves(index))
            };
            for row in rows
                .iter_mut()
                .filter(|row| row.namespace().is_none_or(serves))
            {
                if row.unit() == Unit::Seconds || row.metric() == MetricName::ErrorRate {
                    remove_bound(row, Trend::Rising);
                }
            }
        }
    }

    /// Checks that the trials began early enough for the right keys to exist. That can take months,
    /// which no trial would show as a drift.
    fn check_existing_keys(&mut self, rows: &mut [SummaryRow], trials: &CaseTrials) {
        let case = trials.case;
        let rate = case.operations() / case.simulated_span().as_secs_f64();
        for index in case.namespace_indices() {
            // A longer lead would force a sample, which says less about all the other metrics. But if
            // a drift already asks for one, it might as well be enough.
            let needed = existence_settling_time(case, index);
            let is_worthwhile = rate * needed.as_secs_f64() <= DEFAULT_OPERATIONS
                || (self.lead > Duration::ZERO && needed != Duration::MAX);
            if has_unsettled_keys(case, index) && is_worthwhile {
                self.lead = self.lead.max(needed);
            }
        }

        for row in rows {
            let namespace = row.namespace().and_then(|name| case.find_namespace(name));
            if depends_on_unsettled_keys(case, namespace, row.metric()) {
                remove_bound(row, Trend::Rising);
                remove_bound(row, Trend::Falling);
            }
        }
    }

    /// Checks that a stationary case had reached its steady state. With a `duration` of its own, or
    /// with keys that are yet to be created, a scenario asks about its beginning instead.
    fn check_drift(&mut self, rows: &mut [SummaryRow], trials: &CaseTrials) {
        let case = trials.case;
        let namespaces = case.namespaces.iter();
        let mut fractions =
            namespaces.filter_map(|namespace| namespace.catalog.explicit_existing());
        let lacks_keys = fractions.any(|existing| existing != Probability::ONE);
        if has_timeline(case)
            || lacks_keys
            || !case.plan.is_auto_sized
            || case.plan.warmup > Time::ZERO
        {
            return;
        }

        for index in case.namespace_indices() {
            for gauge in Gauge::ALL {
                let Some(trend) = gauge.trend(trials, index) else {
                    continue;
                };

                // Lengthen the window, too, or a slow drift would no longer show within it.
                self.lead = case.plan.duration.since(case.starts_at()) * (GROWTH - 1);
                self.observe(0.0);
                let name = &case.namespaces[index].name;
                for row in rows.iter_mut().filter(|row| row.namespace() == Some(name)) {
                    if gauge.describes(row) {
                        remove_bound(row, trend);
                    }
                }
            }
        }
    }
}

/// Returns true if the trials began too late for the right keys of a namespace to exist.
fn has_unsettled_keys(case: &Case, index: NamespaceIx) -> bool {
    existence_settling_time(case, index) > Time::ZERO.since(case.plan.namespaces[index].starts_at)
}

/// Returns true if `metric` could take any value once the right keys exist in `namespace`, or in any
/// namespace if that is `None`.
pub(crate) fn depends_on_unsettled_keys(
    case: &Case,
    namespace: Option<NamespaceIx>,
    metric: MetricName,
) -> bool {
    let depends_on_caches = matches!(
        metric,
        MetricName::HitRatio
            | MetricName::StaleRate
            | MetricName::ErrorRate
            | MetricName::Latency
            | MetricName::OriginRequests
            | MetricName::OriginBytes
            | MetricName::Utilization
            | MetricName::Cost
    );

    let depends_on = |index: NamespaceIx| {
        let mut tiers = case.namespaces[index].tiers();
        let affects_caches = tiers.any(|tier| !tier.negative || tier.negative_ttl.is_some());
        (metric == MetricName::NotFound || (affects_caches && depends_on_caches))
            && has_unsettled_keys(case, index)
    };
    match namespace {
        Some(index) => depends_on(index),
        None => case.namespace_indices().any(depends_on),
    }
}

fn is_driven_by_timers(row: &SummaryRow) -> bool {
    let is_fixed_cost = matches!(
        row.op(),
        OpLabel::Cost(CostItem::Storage | CostItem::Machines | CostItem::Base)
    );
    match row.metric() {
        MetricName::Cost => !is_fixed_cost,
        MetricName::OriginRequests | MetricName::OriginBytes | MetricName::Polls => true,
        _ => false,
    }
}

/// Returns how long before the end of the trial the station's final backlog began to build: the
/// time over which demand most exceeds capacity (Lindley's recursion). Returns zero if there is none.
fn backlog_age(trials: &CaseTrials, phases: &Phases, station: StationIx) -> Duration {
    let case = trials.case;
    let bins = phases.measured_bins(case, None);
    let series = LoadSeries::new(trials, &phases.grid, station, &bins);
    let (mut largest, mut age) = (0.0, Duration::ZERO);
    for (position, &bin) in bins.iter().enumerate() {
        let window = position..bins.len();
        let load = series.load(&window);
        if load.demand - load.length > largest && series.lower_bound(&window) > 1.0 {
            largest = load.demand - load.length;
            age = case.plan.duration.since(phases.grid.bin_times(bin).start);
        }
    }
    age
}

#[derive(Clone, Copy)]
enum Trend {
    Rising,
    Falling,
}

/// Extends the row's interval as far as the metric could still move.
fn remove_bound(row: &mut SummaryRow, trend: Trend) {
    let limit = match (trend, row.unit()) {
        (Trend::Falling, _) => 0.0,
        (Trend::Rising, Unit::Fraction) => 1.0,
        (Trend::Rising, _) => f64::INFINITY,
    };
    if !row.variation.is_exact {
        row.update_estimate(|estimate| estimate.covering(limit));
    }
}

/// A metric that the timeline records.
#[derive(Clone, Copy)]
enum Gauge {
    StaleReads,
    Hits,
    Errors,
    Latency,
}

impl Gauge {
    const ALL: [Gauge; 4] = [
        Gauge::StaleReads,
        Gauge::Hits,
        Gauge::Errors,
        Gauge::Latency,
    ];

    fn describes(self, row: &SummaryRow) -> bool {
        match self {
            Gauge::StaleReads => row.metric() == MetricName::StaleRate,
            Gauge::Hits => row.metric() == MetricName::HitRatio,
            Gauge::Errors => row.metric() == MetricName::ErrorRate,
            Gauge::Latency => row.metric() == MetricName::Latency && row.op() == OpLabel::READ,
        }
    }

    /// Returns the gauge's numerator and denominator over some of a trial's slices.
    fn ratio(self, counters: &NamespaceCounters, slices: Range<usize>) -> (f64, u64) {
        let totals = counters.timeline.iter().map(|slice| slice.counts);
        let (mut sum, mut count) = (0.0, 0);
        for (reads, totals) in counters
            .all
            .timeline
            .iter()
            .zip(totals)
            .take(slices.end)
            .skip(slices.start)
        {
            let (value, operations) = match self {
                Gauge::StaleReads => (reads.stale.hits as f64, reads.stale.of),
                Gauge::Hits => (reads.cached.hits as f64, reads.cached.of),
                Gauge::Errors => (
                    totals.failed() as f64,
                    totals.failed() + totals.writes + reads.stale.of,
                ),
                Gauge::Latency => (reads.waited as f64, reads.stale.of),
            };
            sum += value;
            count += operations;
        }
        (sum, count)
    }

    /// Compares the two halves of the trials. Returns `None` unless they clearly differ.
    fn trend(self, trials: &CaseTrials, index: NamespaceIx) -> Option<Trend> {
        /// A smaller change isn't worth a longer trial.
        const MIN_CHANGE: f64 = 0.05;
        /// Makes false alarms rare, although every gauge of every case is tested in every round.
        const TESTS: InterimAnalyses = InterimAnalyses::new(100);

        let counters = trials.namespace_counters(index.index());
        let half = |slices: Range<usize>| {
            let ratios = per_trial(&counters, |trial| self.ratio(trial, slices.clone()));
            Some(estimate_ratio(&ratios)?.with_interim_interval(TESTS))
        };
        let (first, second) = (half(0..SLICES / 2)?, half(SLICES / 2..SLICES)?);

        let change = difference(&first, &second, Outcomes::MayDiffer);
        let (low, high) = change.interval?;
        let is_large =
            change.value.abs() > MIN_CHANGE * first.estimate.value.max(second.estimate.value);
        let trend = if change.value > 0.0 {
            Trend::Rising
        } else {
            Trend::Falling
        };
        (is_large && (low > 0.0 || high < 0.0)).then_some(trend)
    }
}
