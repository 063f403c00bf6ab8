//! Estimates the time and memory of a run from short trials, or from the beginning of sampled ones.

use std::sync::{Mutex, PoisonError};

use edgelag_core::base::{Span, Time};
use edgelag_core::case::{Case, Namespace, Population, Sample};
use edgelag_core::model::workload::ArrivalProcess;
use edgelag_core::observe::Observations;
use edgelag_experiment::{CaseId, CaseTrials, Plan, Results, decode, encode};
use edgelag_memory::{allocated, max_allocated};
use edgelag_report::Bundle;
use edgelag_scenario::Scenario;
use edgelag_world::{Excess, Execution, TrialError, run_trial};

use super::cpu_time::cpu_seconds;
use super::extrapolation::{self, GROWTH, ShortTrial};
use super::futures::futures_to_try;
use super::sampled::{self, Traffic};

/// The most cases of a run that are tried.
const MAX_CASES: usize = 6;
/// The CPU seconds for the short trials of all cases together, unless fixed costs hide their growth.
const TIME_BUDGET: f64 = 3.0;
/// A trial is stopped after this many CPU seconds, unless the one before it was long, too.
const MAX_SECONDS: f64 = 7.5;
/// It may always take this many times as long as the one before.
const MAX_GROWTH_OF_TIME: f64 = 5.0;
/// The most operations of the first short trial.
const FIRST_OPERATIONS: f64 = 6_000.0;
/// The most operations of the trial that shows what the results of a sampled case need.
const OPERATIONS_FOR_RESULTS: f64 = 50_000.0;
/// About the time of an operation. It only helps to choose the lengths of trials.
const USUAL_SECONDS_PER_OPERATION: f64 = 5e-7;
/// About the least time between two checkpoints of a trial.
const CHECKPOINT_SECONDS: f64 = 0.005;
/// A trial that was stopped without any progress counts as having done this share.
const MIN_SHARE: f64 = 1e-9;
/// The results of a case are computed from at most this many copies of a trial.
const MAX_COPIES: u32 = 20;

/// The memory that the allocator holds, relative to what is in use.
const ALLOCATOR_OVERHEAD: f64 = 1.2;
/// The memory of the program itself.
const PROGRAM_BYTES: f64 = 12e6;
/// What replicas and the record of commits keep of a write.
const BYTES_PER_WRITE: f64 = 100.0;

/// What a run needs.
#[derive(Clone, Copy, Debug)]
pub(super) struct Forecast {
    /// Time in seconds, if nothing else uses the processors.
    pub(super) seconds: f64,
    /// Peak memory in bytes. Each thread holds the trials of one case; the results of all are kept.
    pub(super) bytes: f64,
}

/// Estimates the needs of a plan on this number of threads. Tries some of its cases with short
/// horizons, and extrapolates their time and memory.
///
/// # Errors
/// The timers or closed loops of a short trial already exceed their limit.
pub(super) fn estimate(
    scenario: &Scenario,
    plan: &Plan,
    threads: usize,
) -> Result<Forecast, TrialError> {
    let seconds_of_loading = cpu_seconds();
    let bytes_of_cases = allocated() as f64;

    let step = plan.cases.len().div_ceil(MAX_CASES).max(1);
    let tried = plan.cases.iter().step_by(step);
    let budget = TIME_BUDGET / tried.len() as f64;
    let mut needs = Vec::new();
    for case in tried {
        needs.push(CaseNeeds::of_futures(case, scenario, plan, budget)?);
    }

    let cases = plan.cases.len() as f64;
    let mean =
        |value: fn(&CaseNeeds) -> f64| needs.iter().map(value).sum::<f64>() / needs.len() as f64;
    let busy_threads = busy_threads(plan, threads) as f64;
    let cases_at_once = cases.min(threads as f64);
    let seconds = cases * mean(|case| case.seconds_of_trials) / busy_threads
        + cases * mean(|case| case.results.seconds) / cases_at_once;

    // Trials are saved in a file, and results are computed when all have ended.
    let trials: f64 = plan.cases.iter().map(|case| f64::from(case.trials)).sum();
    let peak_bytes = needs.iter().map(|case| case.peak_bytes).fold(0.0, f64::max);
    let while_running = trials.min(threads as f64) * peak_bytes;
    let afterwards =
        cases_at_once * mean(|case| case.bytes_of_trials) + cases * mean(|case| case.results.bytes);

    Ok(Forecast {
        seconds: seconds_of_loading + seconds,
        bytes: PROGRAM_BYTES
            + ALLOCATOR_OVERHEAD * (bytes_of_cases + while_running.max(afterwards)),
    })
}

/// How many of the threads the trials can keep busy.
fn busy_threads(plan: &Plan, threads: usize) -> usize {
    let mut busy = 0;
    for case in plan.cases {
        let per_trial = match plan.execution {
            Execution::General => 1,
            Execution::Direct if case.needs_time_order() => case.key_groups(threads),
            Execution::Direct => case.location_groups().len().max(1),
        };

        busy += per_trial * case.trials as usize;
        if busy >= threads {
            return threads;
        }
    }
    busy
}

/// What one case needs.
#[derive(Clone, Copy, Debug, Default)]
struct CaseNeeds {
    /// The time to run and save all its trials, and to read them again.
    seconds_of_trials: f64,
    /// The memory while one trial runs.
    peak_bytes: f64,
    /// The memory of the measurements of all its trials.
    bytes_of_trials: f64,
    /// Its estimates and their tables.
    results: Cost,
}

/// The time of some work, and the memory of what it has made.
#[derive(Clone, Copy, Debug, Default)]
struct Cost {
    seconds: f64,
    bytes: f64,
}

impl Cost {
    fn of<T>(work: impl FnOnce() -> T) -> (T, Cost) {
        let started = cpu_seconds();
        let bytes_before = allocated();
        let made = work();
        let cost = Cost {
            seconds: cpu_seconds() - started,
            bytes: allocated().saturating_sub(bytes_before) as f64,
        };
        (made, cost)
    }
}

impl CaseNeeds {
    /// Tries some futures of a case for about `budget` seconds in all. Times are means over all
    /// futures; the peak memory is that of the largest.
    fn of_futures(
        case: &Case,
        scenario: &Scenario,
        plan: &Plan,
        budget: f64,
    ) -> Result<CaseNeeds, TrialError> {
        let futures = futures_to_try(case);
        let budget = budget / futures.len() as f64;

        let mut total = CaseNeeds::default();
        for future in futures {
            let needs = match &future.case.sample {
                Some(sample) => CaseNeeds::of_sample(future.case, sample, scenario, plan, budget)?,
                None => CaseNeeds::of(future.case, scenario, plan, budget)?,
            };
            total.seconds_of_trials += future.share_of_work * needs.seconds_of_trials;
            total.peak_bytes = total.peak_bytes.max(needs.peak_bytes);
            total.bytes_of_trials += future.share * needs.bytes_of_trials;
            total.results.seconds += future.share * needs.results.seconds;
            total.results.bytes += future.share * needs.results.bytes;
        }
        Ok(total)
    }

    /// Runs ever longer versions of the first trial for about `budget` seconds, and extrapolates
    /// them to its full length.
    fn of(
        case: &Case,
        scenario: &Scenario,
        plan: &Plan,
        budget: f64,
    ) -> Result<CaseNeeds, TrialError> {
        let started = cpu_seconds();
        let operations = case.operations();
        let trials = f64::from(case.trials);

        let mut divisor = divisor_for(FIRST_OPERATIONS, operations);
        let mut short_trials: Vec<ShortTrial> = Vec::new();
        loop {
            let short = shortened(case, divisor);
            let before = short_trials.last().map_or(0.0, |trial| trial.seconds);
            let max_seconds = MAX_SECONDS.max(MAX_GROWTH_OF_TIME * before);
            let attempt = Attempt::run(&short, plan.execution, max_seconds, max_seconds)?;

            let Some(observations) = attempt.observations else {
                let share = (attempt.progress / divisor).max(MIN_SHARE);
                return Ok(CaseNeeds {
                    seconds_of_trials: trials * attempt.seconds / share,
                    peak_bytes: attempt.peak_bytes / share,
                    ..CaseNeeds::default()
                });
            };
            short_trials.push(ShortTrial {
                share: 1.0 / divisor,
                seconds: attempt.seconds,
                peak_bytes: attempt.peak_bytes,
            });

            let is_late = cpu_seconds() - started + GROWTH * attempt.seconds > budget;
            if divisor <= 1.0 || (is_late && extrapolation::shows_growth(&short_trials)) {
                let mut needs = CaseNeeds::of_results(&short, &observations, scenario, plan);
                needs.seconds_of_trials +=
                    trials * extrapolation::seconds(&short_trials, operations);
                let settles_at =
                    seconds_until_memory_settles(case) / case.simulated_span().as_secs_f64();
                needs.peak_bytes = peak_bytes(case, plan.execution, &short_trials, settles_at);
                return Ok(needs);
            }

            // The first trial has little but fixed costs. Skip lengths that would not add to them.
            divisor /= GROWTH;
            if short_trials.len() == 1 {
                let noticeable = attempt.seconds / USUAL_SECONDS_PER_OPERATION / GROWTH;
                divisor = divisor.min(divisor_for(noticeable, operations));
            }
        }
    }

    /// Runs the first trial of a sampled case for about `budget` seconds, and extrapolates the rest.
    /// Shorter stretches would save little: each begins by filling the caches of all hot keys.
    fn of_sample(
        case: &Case,
        sample: &Sample,
        scenario: &Scenario,
        plan: &Plan,
        budget: f64,
    ) -> Result<CaseNeeds, TrialError> {
        let trials = f64::from(case.trials);
        let attempt = Attempt::run(case, plan.execution, budget, MAX_SECONDS)?;
        if let Some(observations) = &attempt.observations {
            let mut needs = CaseNeeds::of_results(case, observations, scenario, plan);
            needs.seconds_of_trials += trials * attempt.seconds;
            needs.peak_bytes = attempt.peak_bytes;
            return Ok(needs);
        }

        // The size of the measurements hardly depends on the operations behind them.
        let short = shortened(case, divisor_for(OPERATIONS_FOR_RESULTS, case.operations()));
        let measured = Attempt::run(&short, plan.execution, budget, MAX_SECONDS)?;
        let mut needs = match &measured.observations {
            Some(observations) => CaseNeeds::of_results(&short, observations, scenario, plan),
            None => CaseNeeds::default(),
        };

        let traffic = Traffic::of(case, sample);
        let mut checkpoints = attempt.checkpoints;
        for checkpoint in &mut checkpoints {
            checkpoint.share = traffic.share_of_arrivals(checkpoint.share).max(MIN_SHARE);
        }
        let parts = extrapolation::growing_parts(&checkpoints);

        let seconds_of_pass = extrapolation::seconds(&parts, sample.operations);
        needs.seconds_of_trials += trials * sampled::passes(case) * seconds_of_pass;
        let settles_at = seconds_until_memory_settles(case) / traffic.seconds();
        needs.peak_bytes = peak_bytes(case, plan.execution, &parts, settles_at);
        Ok(needs)
    }

    /// What a case needs besides its simulation, if all its trials have such measurements.
    fn of_results(case: &Case, trial: &Observations, scenario: &Scenario, plan: &Plan) -> Self {
        let trials = f64::from(case.trials);
        let (saved, saving) = Cost::of(|| encode(CaseId::of(scenario.content, 0), 0, trial));
        let (read, reading) = Cost::of(|| decode(&saved));
        let trial = read.as_ref().map_or(trial, |read| &read.observations);

        // Intervals cost the same for any number of trials, but need two. The rest grows with it.
        let cost_with = |count| cost_of_results(case, trial, count, scenario, plan);
        let mut results = cost_with(case.trials.min(2));
        if case.trials > MAX_COPIES {
            let more = cost_with(MAX_COPIES);
            let factor = (trials - 2.0) / f64::from(MAX_COPIES - 2);
            results.seconds += factor * (more.seconds - results.seconds).max(0.0);
            results.bytes += factor * (more.bytes - results.bytes).max(0.0);
        }

        CaseNeeds {
            // A run reads each trial twice: first for the kinds of failures in all cases.
            seconds_of_trials: trials * (saving.seconds + 2.0 * reading.seconds),
            peak_bytes: 0.0,
            bytes_of_trials: trials * reading.bytes,
            results,
        }
    }
}

/// Computes the results and tables of a case from `count` copies of a trial.
fn cost_of_results(
    case: &Case,
    trial: &Observations,
    count: u32,
    scenario: &Scenario,
    plan: &Plan,
) -> Cost {
    let mut outcome = CaseTrials::new(case, plan);
    for number in 0..count {
        outcome.add(number, trial.clone());
    }

    let (_, cost) = Cost::of(|| {
        let results = Results::of(std::slice::from_ref(&outcome));
        let mut tables = Bundle::new(scenario, &results).report().tables();
        for (_, content) in &mut tables {
            content.shrink_to_fit();
        }
        (results, tables)
    });
    cost
}

/// The peak memory of a whole trial, whose caches stop growing after the share `settles_at` of it.
fn peak_bytes(
    case: &Case,
    execution: Execution,
    short_trials: &[ShortTrial],
    settles_at: f64,
) -> f64 {
    let tried_share = short_trials.last().map_or(1.0, |trial| trial.share);
    if settles_at <= tried_share || settles_at >= 1.0 {
        return extrapolation::peak_bytes(short_trials, 1.0);
    }

    // Short trials have seen caches fill, but not that they stop. Afterwards only writes add.
    let logs_writes = execution == Execution::Direct && !case.needs_time_order();
    let rate = case.populations.iter().map(Population::writes_per_second);
    let mut writes = rate.sum::<f64>() * case.simulated_span().as_secs_f64() * (1.0 - settles_at);
    if !logs_writes {
        writes = writes.min(case.simulated_keys() as f64);
    }
    extrapolation::peak_bytes(short_trials, settles_at) + BYTES_PER_WRITE * writes
}

/// The simulated time after which caches free as many entries as they add; it can be infinite.
fn seconds_until_memory_settles(case: &Case) -> f64 {
    /// Expired entries are not freed at once.
    const LIFETIMES: f64 = 2.0;

    // Sessions record all operations.
    if case.session_clients().next().is_some() {
        return f64::INFINITY;
    }

    let mut lifetime = Span::ZERO;
    for tier in case.namespaces.iter().flat_map(Namespace::tiers) {
        if tier.keeps_entries_forever() {
            return f64::INFINITY;
        }
        lifetime = lifetime.max(tier.max_serving_time());
    }
    LIFETIMES * lifetime.as_secs_f64()
}

/// A trial that ran with a limit of time: even few operations can cause endless events.
struct Attempt {
    seconds: f64,
    peak_bytes: f64,
    /// `None` if it was stopped, or if its queues exceeded their limit.
    observations: Option<Observations>,
    /// The share of the trial that was simulated; below 1 if the limit stopped it.
    progress: f64,
    /// What it had needed whenever it reported progress.
    checkpoints: Vec<ShortTrial>,
}

impl Attempt {
    /// Runs the first trial until `budget` seconds after its first progress, which leaves out the
    /// time to set it up, but for at most `max_seconds` in all.
    ///
    /// A load that is too high is no error here, because a short trial has another one.
    fn run(
        case: &Case,
        execution: Execution,
        budget: f64,
        max_seconds: f64,
    ) -> Result<Attempt, TrialError> {
        let started = cpu_seconds();
        let bytes_before = allocated();
        let earlier_record = max_allocated();

        let checkpoints: Mutex<Vec<ShortTrial>> = Mutex::default();
        let on_progress = |fraction: f64| {
            let mut checkpoints = checkpoints.lock().unwrap_or_else(PoisonError::into_inner);
            let bytes = allocated().saturating_sub(bytes_before) as f64;
            let last = checkpoints.last().copied().unwrap_or_default();
            let now = ShortTrial {
                share: last.share + fraction,
                seconds: cpu_seconds() - started,
                peak_bytes: last.peak_bytes.max(bytes),
            };
            add_checkpoint(&mut checkpoints, now);

            let setting_up = checkpoints.partition_point(|it| it.share <= 0.0);
            let begun = checkpoints.get(setting_up).unwrap_or(&now);
            now.seconds < max_seconds.min(begun.seconds + budget)
        };
        let result = run_trial(case, 0, execution, 1, &on_progress);
        if let Err(error @ TrialError::Overrun(overrun)) = &result
            && !matches!(overrun.excess, Excess::Load { .. })
        {
            return Err(error.clone());
        }

        let seconds = cpu_seconds() - started;
        let checkpoints = checkpoints.into_inner().unwrap_or_default();
        let last = checkpoints.last().copied().unwrap_or_default();
        let progress = match result {
            Err(TrialError::Cancelled) => last.share,
            _ => 1.0,
        };

        // The record of the process includes the end of the trial, which the checkpoints miss. But it
        // says nothing if an earlier trial has needed more.
        let record = max_allocated();
        let peak_bytes = if record > earlier_record {
            record.saturating_sub(bytes_before) as f64
        } else {
            last.peak_bytes
        };

        Ok(Attempt {
            seconds,
            peak_bytes,
            checkpoints,
            observations: result.ok(),
            progress,
        })
    }
}

/// The least power of [`GROWTH`] that divides `operations` down to `at_most`.
fn divisor_for(at_most: f64, operations: f64) -> f64 {
    let mut divisor = 1.0;
    while operations / divisor > at_most.max(1.0) {
        divisor *= GROWTH;
    }
    divisor
}

/// Some loops report very often, and checkpoints count as memory of the trial. So a new one replaces
/// the last if both follow closely on the one before.
fn add_checkpoint(checkpoints: &mut Vec<ShortTrial>, new: ShortTrial) {
    if let [.., before, _] = checkpoints[..]
        && new.seconds - before.seconds < CHECKPOINT_SECONDS
    {
        checkpoints.pop();
    }
    checkpoints.push(new);
}

/// The case without a sample, and with the time in which traffic runs divided by `divisor`, a
/// whole number.
fn shortened(case: &Case, divisor: f64) -> Case {
    let shorten = |span: Span| Span::from_nanos_f64((span.as_nanos() as f64 / divisor).ceil());

    let mut short = case.clone();
    short.sample = None;
    if divisor <= 1.0 {
        return short;
    }

    for namespace in &mut short.namespaces {
        namespace.begins = Time::ZERO.earlier_by(shorten(Time::ZERO.since(namespace.begins)));
    }
    short.warmup = Time::ZERO + shorten(case.warmup.since(Time::ZERO));
    short.horizon = short.warmup + shorten(case.horizon.since(case.warmup));
    spread_peaks(&mut short, case.horizon);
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
                    sample = 'off'\n\
                    namespace.kv = { keys.count = 9, replicas = ['IAD'], replication.single = {} }\n\
                    client.users = { at = 'IAD', namespace = 'kv', arrivals.poisson = '50/s' }\n\
                    peak.sale = { at = '59min', for = '1min', factor = 1e6 }\n\
                    trials = 4";
        let no_files = |_: &str| Err(String::new());
        let scenario = edgelag_scenario::load("s.toml", text.as_bytes(), &[], &no_files).unwrap();

        let short = shortened(&scenario.cases[0], 1_000.0);
        let streams = short.populations.iter().flat_map(|users| &users.streams);
        let rate: f64 = streams
            .map(|stream| stream.process.per_second(short.horizon))
            .sum();
        let operations = rate * short.horizon.as_secs_f64();
        assert!((2.9e6..3.1e6).contains(&operations), "{operations}");
    }
}
