//! Estimates the time and memory of a run from short trials.

#![expect(
    clippy::disallowed_methods,
    reason = "the estimate is shown to the user only"
)]

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use edgelag_core::base::{Span, Time};
use edgelag_core::case::{Case, Uncertainty};
use edgelag_core::model::workload::ArrivalProcess;
use edgelag_experiment::Plan;
use edgelag_memory::{allocated, max_allocated};
use edgelag_world::{Execution, TrialError, run_trial};

/// The most cases of a run that are tried.
const MAX_CASES: usize = 6;
/// The time for all short trials together.
const TIME_BUDGET: Duration = Duration::from_millis(1_500);
/// Each short trial of a case is this many times as long as the one before.
const GROWTH: f64 = 3.0;
/// The fewest short trials of a case, unless one has the full length. Three give two increases.
const MIN_SHORT_TRIALS: usize = 3;
/// The operations of the first short trial.
const FIRST_OPERATIONS: f64 = 4_000.0;
/// A trial that was stopped without any progress counts as having done this share.
const MIN_SHARE: f64 = 1e-9;

/// The memory that the allocator holds, relative to what is in use.
const ALLOCATOR_OVERHEAD: f64 = 1.3;
/// The results and files of a case, relative to the measurements of one trial; measured with sweeps
/// of 40 and 200 cases.
const RESULTS_PER_CASE: f64 = 0.2;
/// The memory of the program itself.
const PROGRAM_BYTES: f64 = 12e6;

/// What a run needs.
#[derive(Clone, Copy, Debug)]
pub(super) struct Forecast {
    /// Time in seconds, without the report.
    pub(super) seconds: f64,
    /// Peak memory in bytes. Each thread holds the trials of one case; the results of all are kept.
    pub(super) bytes: f64,
}

/// Estimates the needs of a plan on this number of threads. Tries some of its cases with short
/// horizons, and extrapolates their time and memory.
pub(super) fn estimate(plan: &Plan, threads: usize) -> Forecast {
    let needs = try_some_cases(plan);
    let tried = needs.len() as f64;
    let mean_seconds = needs.iter().map(|trial| trial.seconds).sum::<f64>() / tried;
    let mean_kept_bytes = needs.iter().map(|trial| trial.kept_bytes).sum::<f64>() / tried;
    let peak_bytes = needs
        .iter()
        .map(|trial| trial.peak_bytes)
        .fold(0.0, f64::max);

    let threads = threads as f64;
    let cases = plan.cases.len() as f64;
    let trials: f64 = plan.cases.iter().map(|case| f64::from(case.trials)).sum();

    let running_bytes = threads.min(trials) * peak_bytes;
    let held_trials = trials / cases * cases.min(threads);
    let kept_bytes = mean_kept_bytes * (held_trials + RESULTS_PER_CASE * cases);
    let bytes_in_use = allocated() as f64 + running_bytes + kept_bytes;

    Forecast {
        seconds: mean_seconds * trials / threads,
        bytes: PROGRAM_BYTES + ALLOCATOR_OVERHEAD * bytes_in_use,
    }
}

/// The needs of one trial each of cases that are spread evenly over the plan.
fn try_some_cases(plan: &Plan) -> Vec<TrialNeeds> {
    let step = plan.cases.len().div_ceil(MAX_CASES).max(1);
    let cases: Vec<&Case> = plan.cases.iter().step_by(step).collect();
    cases
        .iter()
        .map(|case| TrialNeeds::of(case, plan.execution, TIME_BUDGET / cases.len() as u32))
        .collect()
}

/// What one trial needs.
#[derive(Clone, Copy, Debug)]
struct TrialNeeds {
    seconds: f64,
    /// The memory while it runs.
    peak_bytes: f64,
    /// The memory of its measurements, which outlive it.
    kept_bytes: f64,
}

impl TrialNeeds {
    /// Runs ever longer versions of the first trial within `budget`, and extrapolates them to its
    /// full length.
    fn of(case: &Case, execution: Execution, budget: Duration) -> TrialNeeds {
        let started = Instant::now();
        let time_limit = budget.mul_f64(GROWTH);
        let mut share = (FIRST_OPERATIONS / case.operations().max(1.0)).min(1.0);
        let mut short_trials = Vec::new();

        loop {
            let Attempt { needs, progress } =
                Attempt::run(&shortened(case, share), execution, time_limit);
            if progress < 1.0 {
                return needs.scaled_from(share * progress);
            }
            short_trials.push(needs);

            let end_of_next = started.elapsed() + Duration::from_secs_f64(GROWTH * needs.seconds);
            let is_enough = short_trials.len() >= MIN_SHORT_TRIALS && end_of_next > budget;
            if share >= 1.0 || is_enough {
                return TrialNeeds {
                    seconds: extrapolate(&short_trials, share, |trial| trial.seconds),
                    peak_bytes: extrapolate(&short_trials, share, |trial| trial.peak_bytes),
                    // Histograms hardly grow after the first operations.
                    kept_bytes: needs.kept_bytes,
                };
            }
            share = (GROWTH * share).min(1.0);
        }
    }

    /// The needs of the whole trial, if these are those of a share of it and grow in proportion.
    fn scaled_from(self, share: f64) -> TrialNeeds {
        let share = share.max(MIN_SHARE);
        TrialNeeds {
            seconds: self.seconds / share,
            peak_bytes: self.peak_bytes / share,
            kept_bytes: self.kept_bytes,
        }
    }
}

/// A trial that ran with a limit of time: even few operations can cause endless events.
struct Attempt {
    needs: TrialNeeds,
    /// The share of the trial that was simulated; below 1 if the limit stopped it.
    progress: f64,
}

impl Attempt {
    fn run(case: &Case, execution: Execution, time_limit: Duration) -> Attempt {
        let started = Instant::now();
        let bytes_before = allocated();
        let earlier_record = max_allocated();

        let sampled_peak = AtomicUsize::new(0);
        let simulated = Mutex::new(0.0);
        let on_progress = |fraction: f64| {
            sampled_peak.fetch_max(allocated(), Ordering::Relaxed);
            *simulated.lock().unwrap_or_else(PoisonError::into_inner) += fraction;
            started.elapsed() < time_limit
        };
        let observations = run_trial(case, 0, execution, 1, &on_progress);

        // The observations are still alive here, so they count.
        let seconds = started.elapsed().as_secs_f64();
        let kept_bytes = allocated().saturating_sub(bytes_before);
        let progress = match observations {
            Err(TrialError::Cancelled) => simulated.into_inner().unwrap_or_default(),
            _ => 1.0,
        };

        // The record of the process includes the end of the trial, which the samples miss. But it
        // says nothing if an earlier trial has needed more.
        let record = max_allocated();
        let peak = if record > earlier_record {
            record
        } else {
            sampled_peak.into_inner()
        };

        let needs = TrialNeeds {
            seconds,
            peak_bytes: peak.saturating_sub(bytes_before) as f64,
            kept_bytes: kept_bytes as f64,
        };
        Attempt { needs, progress }
    }
}

/// A value for the whole trial, given short ones of which the last has `share` of its length.
///
/// Each short trial is [`GROWTH`] times as long as the one before. The increases from one to the
/// next keep their ratio, which is at most that of a linear increase.
fn extrapolate(short_trials: &[TrialNeeds], share: f64, value: fn(&TrialNeeds) -> f64) -> f64 {
    let [.., first, second, last] = short_trials else {
        return short_trials.last().map_or(0.0, value);
    };

    let earlier_increase = value(second) - value(first);
    let mut increase = (value(last) - value(second)).max(0.0);
    let ratio = if earlier_increase > 0.0 {
        (increase / earlier_increase).clamp(0.0, GROWTH)
    } else {
        GROWTH
    };

    let mut total = value(last);
    let mut reached = share;
    while reached < 1.0 {
        increase *= ratio;
        // The last step would pass the end of the trial, so only a part of it counts.
        let step_length = reached * (GROWTH - 1.0);
        let counted = ((1.0 - reached) / step_length).min(1.0);
        total += counted * increase;
        reached *= GROWTH;
    }
    total
}

/// The case with this share of its time, before and after zero.
fn shortened(case: &Case, share: f64) -> Case {
    let shorten = |span: Span| Span::from_nanos_f64(share * span.as_nanos() as f64);

    let mut short = case.clone();
    short.uncertainty = Uncertainty::default();
    short.warmup = Time::ZERO + shorten(case.warmup.since(Time::ZERO));
    short.horizon = Time::ZERO + shorten(case.horizon.since(Time::ZERO));
    for namespace in &mut short.namespaces {
        namespace.begins = Time::ZERO.earlier_by(shorten(Time::ZERO.since(namespace.begins)));
    }
    if share < 1.0 {
        spread_peaks(&mut short, case.horizon);
    }
    short
}

/// Spreads the operations of peaks, bursts and flash crowds evenly over time. A short trial would
/// end before them, although they may be nearly all of the work. `horizon` is that of the full
/// trial.
fn spread_peaks(case: &mut Case, horizon: Time) {
    for population in &mut case.populations {
        for stream in &mut population.streams {
            let is_peak = matches!(
                stream.process,
                ArrivalProcess::Peak { .. } | ArrivalProcess::Pulses { .. }
            );
            if is_peak {
                stream.process = ArrivalProcess::Steady(stream.process.per_second(horizon));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// By hand: the last minute has 3e9 operations, and the rest of the hour only 177,000.
    #[test]
    fn a_short_trial_has_its_share_of_a_late_peak() {
        let text = "horizon = '1h'\n\
                    namespace.kv = { keys.count = 9, replicas = ['IAD'], replication.single = {} }\n\
                    client.users = { at = 'IAD', namespace = 'kv', arrivals.poisson = '50/s' }\n\
                    peak.sale = { at = '59min', for = '1min', factor = 1e6 }\n\
                    trials = 4";
        let no_files = |_: &str| Err(String::new());
        let scenario = edgelag_scenario::load("s.toml", text.as_bytes(), &[], &no_files).unwrap();

        let short = shortened(&scenario.cases[0], 0.001);
        let streams = short.populations.iter().flat_map(|users| &users.streams);
        let rate: f64 = streams
            .map(|stream| stream.process.per_second(short.horizon))
            .sum();
        let operations = rate * short.horizon.as_secs_f64();
        assert!((2.9e6..3.1e6).contains(&operations), "{operations}");
    }
}
