//! How busy the servers of a station are: on average, in each phase, and at their peak.
//!
//! The peak is the utilization in the busiest period. The plain maximum over the slices of the
//! timeline would be too high, because it picks the slice with the most luck, and the more so the
//! shorter the slices are. So periods of several lengths compete, up to the whole measured time,
//! and the one with the highest lower confidence bound wins. A steady load then has its mean as its
//! peak, and a shorter period wins only if it is busier beyond doubt. Incidents are few and known
//! in advance, so they need less evidence.
//!
//! Slices widen with the duration, and would dilute the burst with which an incident begins or
//! ends. So the seconds after those times compete as well.

use std::ops::Range;

use edgelag_base::StationIx;
use edgelag_model::case::{Case, MetricKey, SLICES, Stage};
use edgelag_sim::counters::StationTally;
use edgelag_stats::{SampledEstimate, sampled_ratio};

use super::scope_table::{NANOS_PER_SECOND, ScopeTable};
use crate::trials::phases::CountedPhase;
use crate::trials::{CaseTrials, per_trial};

/// The lengths of the periods that compete for the peak, in slices of the timeline or in seconds.
const PERIOD_SLICES: [usize; 3] = [10, 3, 1];

/// A period's lower bound lies this many standard errors below its utilization. With a steady load,
/// one of the 170 shorter periods then wins in about 2 of 100 runs.
const STANDARD_ERRORS: f64 = 5.0;

/// [`STANDARD_ERRORS`] for the time of an incident, which is fixed in advance, and not the busiest
/// of many periods. The margin only keeps out incidents that last for a few requests.
const STANDARD_ERRORS_OF_INCIDENTS: f64 = 2.0;

/// The servers of a station in one trial.
pub(super) struct ServerTrial<'a> {
    tally: &'a StationTally,
    /// Their number.
    servers: f64,
}

/// The servers of a station in each trial.
pub(super) fn server_trials<'a>(
    outcome: &'a CaseTrials,
    station: StationIx,
    servers: u32,
) -> Vec<ServerTrial<'a>> {
    let servers = f64::from(servers);
    per_trial(&outcome.station_tallies(station), |&tally| ServerTrial {
        tally,
        servers,
    })
}

pub(super) fn add_mean_and_peak(table: &mut ScopeTable, trials: &[ServerTrial]) {
    let case = table.case();
    table.add(
        MetricKey::UTILIZATION,
        BusyPeriod::whole(case, trials).estimate(),
    );

    let peak = busiest_period(case, trials);
    table.add(MetricKey::PEAK_UTILIZATION, peak.estimate());
}

/// Adds the mean in a phase.
pub(super) fn add_phase(table: &mut ScopeTable, trials: &[ServerTrial], counted: &CountedPhase) {
    let period = BusyPeriod::for_phase(trials, counted.group, counted.phase.stage);
    table.add(MetricKey::UTILIZATION, period.estimate());
}

/// A part of the measured time.
struct BusyPeriod {
    /// For each trial that has the period: the busy time of an average server, and the length of
    /// the period, both in nanoseconds.
    trials: Vec<(f64, u64)>,
    /// For how many instants a measured one stands, on average; 1 unless time is sampled.
    time_weight: f64,
}

impl BusyPeriod {
    /// No time yet. Incidents, and the seconds after them, are simulated without gaps.
    const NEAR_INCIDENT: BusyPeriod = BusyPeriod {
        trials: Vec::new(),
        time_weight: 1.0,
    };

    fn whole(case: &Case, trials: &[ServerTrial]) -> BusyPeriod {
        let length = case.duration.since(case.warmup).as_nanos();
        BusyPeriod {
            trials: per_trial(trials, |trial| {
                (trial.tally.busy as f64 / trial.servers, length)
            }),
            time_weight: time_weight(case, 0..SLICES),
        }
    }

    fn for_phase(trials: &[ServerTrial], group: usize, stage: Stage) -> BusyPeriod {
        let mut period = BusyPeriod::NEAR_INCIDENT;
        for trial in trials {
            let Some(stages) = trial.tally.phases.get(group) else {
                continue;
            };

            let phase = stages[stage as usize];
            let length = phase.length.as_nanos();
            if length > 0 {
                let busy = phase.busy as f64 / trial.servers;
                period.trials.push((busy, length));
            }
        }
        period
    }

    /// Successive seconds after the start or end of an incident, as far as they were measured.
    fn for_seconds(trials: &[ServerTrial], change: usize, run: Range<usize>) -> BusyPeriod {
        let mut period = BusyPeriod::NEAR_INCIDENT;
        for trial in trials {
            let seconds = trial.tally.seconds_after_changes().nth(change);
            let Some(seconds) = seconds.and_then(|seconds| seconds.get(run.clone())) else {
                continue;
            };

            let length: u64 = seconds.iter().map(|second| second.length.as_nanos()).sum();
            if length > 0 {
                let busy: u128 = seconds.iter().map(|second| second.busy).sum();
                period.trials.push((busy as f64 / trial.servers, length));
            }
        }
        period
    }

    fn estimate(&self) -> Option<SampledEstimate> {
        let mut sampled = sampled_ratio(&self.trials)?;
        sampled.estimate.n = self.trials.len() as u64;
        if let Some((low, high)) = &mut sampled.estimate.interval {
            *low = low.max(0.0);
            *high = high.min(sampled.estimate.value.max(1.0));
        }
        Some(sampled)
    }

    /// A utilization that the period reaches beyond doubt. `dispersion` is the variance of the busy
    /// time of an average server divided by its mean, in nanoseconds.
    fn lower_bound(&self, standard_errors: f64, dispersion: f64) -> f64 {
        let busy: f64 = self.trials.iter().map(|&(busy, _)| busy).sum();
        let length: f64 = self.trials.iter().map(|&(_, length)| length as f64).sum();
        if length == 0.0 {
            return f64::NEG_INFINITY;
        }

        (busy - standard_errors * (busy * dispersion * self.time_weight).sqrt()) / length
    }

    fn utilization(&self) -> f64 {
        self.lower_bound(0.0, 0.0)
    }
}

/// Among the whole measured time and runs of slices or seconds, the period with the highest lower
/// bound; or the time of an incident, if that is busier. Incidents may be shorter than a second.
fn busiest_period(case: &Case, trials: &[ServerTrial]) -> BusyPeriod {
    let dispersion = dispersion(trials);

    let mut busiest = BusyPeriod::whole(case, trials);
    let mut highest_bound = busiest.lower_bound(STANDARD_ERRORS, dispersion);
    let mut periods = runs_of_slices(case, trials);
    periods.extend(runs_of_seconds(trials));

    // With few requests all bounds are negative, except that of an idle period.
    periods.retain(|period| period.utilization() > busiest.utilization());
    for period in periods {
        let bound = period.lower_bound(STANDARD_ERRORS, dispersion);
        if bound > highest_bound {
            highest_bound = bound;
            busiest = period;
        }
    }

    let groups = trials.first().map_or(0, |trial| trial.tally.phases.len());
    for group in 0..groups {
        let during = BusyPeriod::for_phase(trials, group, Stage::During);
        let bound = during.lower_bound(STANDARD_ERRORS_OF_INCIDENTS, dispersion);
        if bound > highest_bound && during.utilization() > busiest.utilization() {
            busiest = during;
        }
    }
    busiest
}

/// The variance of the busy time of an average server divided by its mean, in nanoseconds.
///
/// With Poisson arrivals and service times S, the work in a period is a compound Poisson sum, whose
/// variance divided by its mean is E(S²) / E(S). In a sample, the weights of keys and of thinned
/// reads count as factors on S.
fn dispersion(trials: &[ServerTrial]) -> f64 {
    const SQUARE_NANOS_PER_SQUARE_MICRO: f64 = 1e6;

    let mut squares = 0.0;
    let mut busy = 0.0;
    for ServerTrial { tally, servers } in trials {
        squares += tally.busy_squares as f64 * SQUARE_NANOS_PER_SQUARE_MICRO / (servers * servers);
        busy += tally.busy as f64 / servers;
    }

    if busy > 0.0 { squares / busy } else { 0.0 }
}

/// The mean weight of the sampling windows in which some slices of the timeline are measured.
fn time_weight(case: &Case, slices: Range<usize>) -> f64 {
    let Some(sample) = &case.sample else {
        return 1.0;
    };

    let mut sum = 0.0;
    for period in &sample.periods {
        let shared = slices.start.max(period.slices.start)..slices.end.min(period.slices.end);
        sum += shared.len() as f64 * period.weight as f64;
    }
    sum / slices.len() as f64
}

/// All runs of successive seconds after the starts and ends of incidents that have one of the
/// lengths [`PERIOD_SLICES`]. Each is a period of all trials: with random faults, one that only
/// some trials have would win by the luck of those.
fn runs_of_seconds(trials: &[ServerTrial]) -> Vec<BusyPeriod> {
    let Some(first) = trials.first() else {
        return Vec::new();
    };

    let mut periods = Vec::new();
    for (change, seconds) in first.tally.seconds_after_changes().enumerate() {
        for length in PERIOD_SLICES {
            for end in length..=seconds.len() {
                let period = BusyPeriod::for_seconds(trials, change, end - length..end);
                if period.trials.len() == trials.len() {
                    periods.push(period);
                }
            }
        }
    }
    periods
}

/// All runs of successive slices after the warm-up that have one of the lengths [`PERIOD_SLICES`].
fn runs_of_slices(case: &Case, trials: &[ServerTrial]) -> Vec<BusyPeriod> {
    let Some(first_slice) = trials
        .first()
        .and_then(|trial| trial.tally.timeline().next())
    else {
        return Vec::new();
    };
    let slice_nanos = ((first_slice.to - first_slice.from) * NANOS_PER_SECOND).round() as u64;
    let in_warmup = case.warmup.as_nanos().div_ceil(slice_nanos.max(1)) as usize;

    let busy_by_trial: Vec<Vec<f64>> = per_trial(trials, |trial| {
        let measured = trial.tally.timeline().skip(in_warmup);
        measured
            .map(|slice| slice.counts.busy as f64 / trial.servers)
            .collect()
    });
    let slice_count = busy_by_trial[0].len();

    // Servers are fully busy for moments under any load, and no monitor would call that a peak.
    let lasts_a_second = |&slices: &usize| slices as f64 * slice_nanos as f64 >= NANOS_PER_SECOND;

    let mut periods = Vec::new();
    for slices in PERIOD_SLICES.into_iter().filter(lasts_a_second) {
        for end in slices..=slice_count {
            let trials = per_trial(&busy_by_trial, |busy| {
                let sum: f64 = busy[end - slices..end].iter().sum();
                (sum, slices as u64 * slice_nanos)
            });
            periods.push(BusyPeriod {
                trials,
                time_weight: time_weight(case, in_warmup + end - slices..in_warmup + end),
            });
        }
    }
    periods
}
