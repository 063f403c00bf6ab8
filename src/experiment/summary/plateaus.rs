//! Checks that each window of a fast-forwarded trial can stand for its plateau, and removes the
//! results that it can't support.
//!
//! Steadiness is judged on the simulator's state, because the metrics can look steady until a queue
//! reaches the timeout, a token bucket empties, or a timer fires.

use std::ops::Range;

use edgelag_base::{Duration, StationIx, Time};
use edgelag_model::case::{MetricKey, MetricName, Phase, Plateau, Settling, Stage, TimeCoverage};
use edgelag_sim::counters::{
    Merge, NamespaceCounters, Segmented, Transient, Transients, TrialResult,
};
use edgelag_stats::TrialEstimate;

use super::row::SummaryRow;
use super::utilization::LoadSeries;
use crate::incidents::phases::Phases;
use crate::incidents::recovery::Aftermath;
use crate::trials::CaseTrials;

/// The state of the system during a window.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Steadiness {
    Steady,
    /// A backlog is growing or a quota is draining, so the rest of the plateau is no better.
    Worsening,
    Unsettled,
}

/// What a fast-forwarded trial shows about one value.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Support {
    Full,
    LowerBound,
    /// It depends on a plateau that wasn't steady.
    Unsteady,
    /// It depends on the writes that a replica would have missed in the skipped time.
    MissedWrites,
}

/// The limits on what a case's trials show because they skipped time. Empty if they didn't.
#[derive(Clone, Debug, Default)]
pub(crate) struct SkippedTime {
    /// When each phase ends.
    phase_ends: Vec<(Phase, Time)>,
    /// The first plateau that wasn't steady.
    unsteady: Option<Plateau>,
    /// When the system may stop getting worse after that.
    worsens_until: Option<Time>,
    /// The metrics that can't improve until then.
    worsening_metrics: Vec<MetricName>,
    misses_writes_from: Option<Time>,
    shows_lost_writes: bool,
    catch_up: Option<CatchUp>,
    /// Whether a recovery was still under way when a plateau began.
    recovers_in_plateau: bool,
}

/// A catch-up that should take longer than it does in the trials.
#[derive(Clone, Copy, Debug)]
struct CatchUp {
    starts_at: Time,
    /// Whether requests can fail or wait until it's done.
    holds_up_requests: bool,
    /// The longest that a request queued while the servers were storing missed writes, in seconds.
    queue_wait: f64,
}

impl SkippedTime {
    pub(super) fn new(trials: &CaseTrials, phases: &Phases) -> SkippedTime {
        let Some(fast_forward) = &trials.case.plan.fast_forward else {
            return SkippedTime::default();
        };
        let plateaus = &fast_forward.plateaus;

        let states =
            (0..plateaus.len()).map(|position| steadiness(trials, phases, plateaus, position));
        let mut from_first = plateaus
            .iter()
            .zip(states)
            .skip_while(|&(_, state)| state == Steadiness::Steady)
            .peekable();
        let unsteady = from_first.peek().map(|&(plateau, _)| plateau.clone());
        let turning_point = from_first.find(|&(_, state)| state != Steadiness::Worsening);

        let phase_end = |phase: &Phase| {
            let last_bin = *phases.bins(phases.segments(phase)).last()?;
            Some((phase.clone(), phases.grid.bin_times(last_bin).end))
        };
        let first_rejection = first_rejection(trials, phases);
        SkippedTime {
            shows_lost_writes: fast_forward.shows_lost_writes && first_rejection.is_none(),
            phase_ends: phases.iter().filter_map(phase_end).collect(),
            unsteady,
            worsens_until: turning_point.map(|(plateau, _)| plateau.times.start),
            worsening_metrics: worsening_metrics(trials),
            misses_writes_from: fast_forward
                .misses_writes_from
                .into_iter()
                .chain(first_rejection)
                .min(),
            catch_up: fast_forward
                .misses_writes_from
                .and_then(|_| CatchUp::find(trials, phases)),
            recovers_in_plateau: plateaus.iter().any(|plateau| {
                recovering_times(phases, |aftermath| aftermath.settling_time)
                    .any(|times| times.contains(&plateau.times.start))
            }),
        }
    }

    /// Returns what the trials show about `metric` in `phase`, where `None` is the whole run.
    pub(crate) fn support(&self, metric: MetricKey, phase: Option<&Phase>) -> Support {
        // These describe normal operation.
        if metric.coverage() == TimeCoverage::Case && metric.definition().counts_traffic {
            return Support::Full;
        }

        let phase = phase.filter(|_| metric.coverage() == TimeCoverage::Phase);
        let lasts_past = |time: Option<Time>| time.is_some_and(|time| time < self.end_of(phase));

        if self.is_cut_by_catch_up(metric) {
            return Support::LowerBound;
        }
        let blocking = self.catch_up.filter(|catch_up| catch_up.holds_up_requests);
        if lasts_past(blocking.map(|catch_up| catch_up.starts_at))
            && metric != MetricKey::UTILIZATION
            || lasts_past(self.misses_writes_from)
                && metric.depends_on_missed_writes(self.shows_lost_writes)
        {
            return Support::MissedWrites;
        }
        if !lasts_past(self.unsteady.as_ref().map(|plateau| plateau.times.start)) {
            let is_cut_short = self.recovers_in_plateau && metric == MetricKey::RECOVERY;
            return if is_cut_short {
                Support::Unsteady
            } else {
                Support::Full
            };
        }

        let only_worsens = phase
            .is_some_and(|phase| matches!(phase.stage, Stage::Before | Stage::During))
            && !lasts_past(self.worsens_until);
        if only_worsens && self.worsening_metrics.contains(&metric.name) {
            Support::LowerBound
        } else {
            Support::Unsteady
        }
    }

    /// Returns true if `metric` is an incident's total, to which only a longer catch-up could add.
    pub(crate) fn is_cut_by_catch_up(&self, metric: MetricKey) -> bool {
        matches!(
            metric.name,
            MetricName::LongestOutage | MetricName::FailedRequests
        ) && self.is_steady()
            && self
                .catch_up
                .is_some_and(|catch_up| catch_up.holds_up_requests)
    }

    fn end_of(&self, phase: Option<&Phase>) -> Time {
        let mut ends = self.phase_ends.iter();
        let end = ends.find(|(other, _)| Some(other) == phase);
        end.map_or(Time::NEVER, |&(_, end)| end)
    }

    /// Drops the `rows` that the trials don't support, or widens them.
    pub(super) fn restrict(&self, rows: &mut Vec<SummaryRow>) {
        let support = |row: &SummaryRow| self.support(row.metric_key(), row.scope().phase());
        rows.retain(|row| matches!(support(row), Support::Full | Support::LowerBound));

        for row in rows {
            if support(row) == Support::LowerBound {
                let mut bound = row.estimate;
                bound.value = bound.interval.map_or(bound.value, |(low, _)| low);
                row.update_estimate(|_| TrialEstimate::without_variation(bound.into_lower_bound()));
            } else if let Some(catch_up) = self.catch_up
                && row.metric() == MetricName::Latency
                && catch_up.starts_at < self.end_of(row.scope().phase())
            {
                // The true catch-up fills a phase of its own, while this one hides among calm seconds.
                let slowed = row.estimate.value + catch_up.queue_wait;
                row.update_estimate(|estimate| estimate.covering(slowed));
            }
        }
    }

    /// Returns true if every plateau was steady.
    pub(crate) fn is_steady(&self) -> bool {
        self.unsteady.is_none()
    }

    /// Returns true if replicas may miss fewer writes than they should.
    pub(crate) fn misses_writes(&self) -> bool {
        self.misses_writes_from.is_some()
    }

    /// Returns how long to let the system settle next time, if `current` was too short.
    pub(crate) fn longer_settling(&self, current: Settling) -> Option<Settling> {
        self.unsettled_stage().map(|stage| current.longer(stage))
    }

    /// Returns a settling that skips only what came before the first plateau that wasn't steady, if
    /// that shows as much as a full trial would.
    pub(crate) fn without_unsteady_plateaus(&self, current: Settling) -> Option<Settling> {
        let stage = self.unsettled_stage().filter(|_| !self.misses_writes())?;
        Some(current.never_from(stage))
    }

    fn unsettled_stage(&self) -> Option<Stage> {
        match &self.unsteady {
            Some(plateau) => Some(plateau.stage),
            None => (self.recovers_in_plateau && !self.misses_writes()).then_some(Stage::After),
        }
    }
}

/// Returns the metrics that only rise while backlogs grow and quotas drain.
fn worsening_metrics(trials: &CaseTrials) -> Vec<MetricName> {
    let namespaces = &trials.case.namespaces;

    let mut metrics = vec![MetricName::ErrorRate];
    // Throttling takes load off the servers.
    if namespaces.iter().all(|namespace| namespace.quota.is_none()) {
        metrics.extend([
            MetricName::Utilization,
            MetricName::QueueWait,
            MetricName::QueueLength,
        ]);
    }
    // Once the slowest requests fail, those that succeed are faster.
    if !namespaces.iter().any(|namespace| namespace.may_fail) {
        metrics.push(MetricName::Latency);
    }
    metrics
}

fn steadiness(
    trials: &CaseTrials,
    phases: &Phases,
    plateaus: &[Plateau],
    position: usize,
) -> Steadiness {
    let plateau = &plateaus[position];
    let is_last = plateau.next_change == trials.case.plan.duration;

    let mut transients = Transients::default();
    for trial in &trials.trials {
        transients.merge(&trial.transients);
    }
    if transients.drains_retry_budget(position) {
        return Steadiness::Unsettled;
    }

    let mut states: Vec<Steadiness> = transients
        .in_plateau(position)
        .map(|transient| match transient {
            Transient::DrainingQuota if plateau.stage == Stage::During => Steadiness::Worsening,
            // It throttles nothing, and no later incident needs its tokens.
            Transient::RefillingQuota if is_last => Steadiness::Steady,
            Transient::DrainingQuota
            | Transient::RefillingQuota
            | Transient::Timer
            | Transient::LinkBacklog => Steadiness::Unsettled,
        })
        .collect();
    let stations = trials.case.limited_stations();
    states
        .extend(stations.map(|(station, _)| station_steadiness(trials, phases, plateau, station)));

    let state = states.into_iter().max().unwrap_or(Steadiness::Steady);
    let is_recovering = recovering_times(phases, |aftermath| aftermath.error_time)
        .any(|times| times.contains(&plateau.times.start));
    let is_cut_off = !is_last
        && trials
            .trials
            .iter()
            .any(|trial| outlasts_tail(trial, phases, plateau));
    if is_recovering || (is_cut_off && state == Steadiness::Steady) {
        return Steadiness::Unsettled;
    }
    state
}

/// Judges a station by its busiest machine.
fn station_steadiness(
    trials: &CaseTrials,
    phases: &Phases,
    plateau: &Plateau,
    station: StationIx,
) -> Steadiness {
    /// A queue has had time to settle if one trial's load is this many standard deviations below
    /// capacity. The window then spans about 8 relaxation times.
    const DEVIATIONS: f64 = 4.0;
    /// A backlog that changes by less than this fraction of the window's capacity isn't draining.
    const TOLERANCE: f64 = 0.02;

    let bins: Vec<usize> = phases.grid.bins_in(plateau.times.clone()).collect();
    let series = LoadSeries::new(trials, &phases.grid, station, &bins);
    let all = series.all();
    let load = series.load(&all);

    let deviation = series.standard_error(&all) * (trials.trials.len() as f64).sqrt();
    let keeps_up = (load.busy + load.background - load.demand).abs() <= TOLERANCE * load.length;
    if keeps_up && load.demand + DEVIATIONS * deviation < load.length {
        Steadiness::Steady
    } else if series.lower_bound(&all) > 1.0 {
        Steadiness::Worsening
    } else {
        Steadiness::Unsettled
    }
}

/// Returns true if a request from the window was still waiting at the next change, which may have
/// ended its wait early.
fn outlasts_tail(trial: &TrialResult, phases: &Phases, plateau: &Plateau) -> bool {
    let bins = phases.grid.bins_in(plateau.times.clone());
    let health = trial
        .namespaces
        .iter()
        .filter_map(|counters| counters.health.as_deref());

    plateau.stage == Stage::During
        && health
            .flat_map(|health| health.reads.iter().chain(&health.writes))
            .filter_map(|series| series.disruption_in(bins.clone()))
            .any(|disruption| disruption.ended >= plateau.next_change)
}

/// Iterates over the times after each episode until it has recovered, in the sense of `length`.
fn recovering_times(
    phases: &Phases,
    length: fn(&Aftermath) -> Duration,
) -> impl Iterator<Item = Range<Time>> {
    let episodes = phases.grid.episodes().iter().zip(&phases.aftermaths);
    episodes
        // An incident that continues has its own effects, and its own recovery.
        .filter(|(episode, _)| !episode.is_nested())
        .map(move |(episode, aftermath)| {
            episode.active.end..(episode.active.end + length(aftermath)).min(episode.calm_until)
        })
}

/// Returns when a full queue first rejected a request. If it was a write, the replica may never get it.
fn first_rejection(trials: &CaseTrials, phases: &Phases) -> Option<Time> {
    let case = trials.case;
    if case
        .namespace_indices()
        .all(|index| case.write_rate(index) == 0.0)
    {
        return None;
    }

    let stations = || trials.trials.iter().flat_map(|trial| &trial.stations);
    let bin = (0..phases.grid.bin_count()).find(|&bin| {
        stations()
            .filter_map(|station| in_bin(station, phases, bin))
            .any(|counters| counters.refused > 0)
    })?;
    Some(phases.grid.bin_times(bin).start)
}

/// Returns the counters of the segment that `bin` belongs to.
fn in_bin<'a, T>(counters: &'a Segmented<T>, phases: &Phases, bin: usize) -> Option<&'a T> {
    counters.segments[phases.grid.bin_segment(bin)?].as_deref()
}

impl CatchUp {
    /// Describes what happens once the first replica that was down returns, if any does.
    fn find(trials: &CaseTrials, phases: &Phases) -> Option<CatchUp> {
        let case = trials.case;
        let outages = case
            .faults
            .iter()
            .filter(|fault| fault.effect.stops_replicas());
        let starts_at = outages
            .filter_map(|fault| fault.schedule.fixed_period())
            .map(|times| times.end)
            .min()?;
        let bins = phases.grid.bins_in(starts_at..case.plan.duration);

        let holds_up = |counters: &Segmented<NamespaceCounters>| {
            let mut segments = bins.clone().filter_map(|bin| in_bin(counters, phases, bin));
            let health = counters.health.iter();
            let mut series = health.flat_map(|health| health.reads.iter().chain(&health.writes));

            segments.any(|segment| segment.all.routing.waiting > 0)
                || series.any(|series| series.disruption_in(bins.clone()).is_some())
        };
        let mut namespaces = trials.trials.iter().flat_map(|trial| &trial.namespaces);
        let stays_out = case
            .namespaces
            .iter()
            .any(|namespace| !namespace.catch_up.serves);

        let mut queue_wait = 0;
        for station in trials.trials.iter().flat_map(|trial| &trial.stations) {
            let busy_bins = bins.clone().filter(|&bin| station.bins[bin].background > 0);
            let waits = busy_bins.filter_map(|bin| in_bin(station, phases, bin)?.waits.max());
            queue_wait = waits.fold(queue_wait, u64::max);
        }

        (!bins.is_empty()).then(|| CatchUp {
            starts_at,
            holds_up_requests: stays_out || namespaces.any(holds_up),
            queue_wait: Duration::from_nanos(queue_wait).as_secs_f64(),
        })
    }
}
