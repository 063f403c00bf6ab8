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
use edgelag_experiment::Plan;
use edgelag_memory::{allocated, max_allocated};
use edgelag_world::{Execution, TrialError, run_trial};

/// What a run needs.
#[derive(Clone, Copy, Debug)]
pub(super) struct Forecast {
    /// Time in seconds, without the report.
    pub(super) seconds: f64,
    /// Peak memory in bytes. Each thread holds the trials of one case; the results of all are kept.
    pub(super) bytes: f64,
}

/// Most cases of a run that are tried.
const CASES: usize = 6;
/// Time for all trials together.
const TIME: Duration = Duration::from_millis(1_500);
/// Each part of a trial is this many times as long as the one before.
const GROWTH: f64 = 3.0;
/// At least this many parts of a trial are tried, unless one is the whole trial.
const LEAST_PARTS: usize = 3;
/// Operations of the first part.
const FIRST_OPERATIONS: f64 = 4_000.0;
/// Memory that the allocator holds, relative to what is in use.
const HELD: f64 = 1.3;
/// The results and files of a case, relative to the measurements of one trial; measured with sweeps
/// of 40 and 200 cases.
const RESULTS: f64 = 0.2;
/// The program itself, in bytes.
const PROGRAM: f64 = 12e6;

/// Estimates the needs of a plan on this number of threads. Tries some of its cases with short
/// horizons, and extends their time and memory linearly.
pub(super) fn estimate(plan: &Plan, threads: usize) -> Forecast {
    let step = plan.cases.len().div_ceil(CASES).max(1);
    let tried: Vec<&Case> = plan.cases.iter().step_by(step).collect();
    let trials: usize = plan.cases.iter().map(|case| case.trials as usize).sum();
    let needs = tried
        .iter()
        .map(|case| TrialNeeds::of(case, plan.execution, TIME / tried.len() as u32));
    let needs: Vec<TrialNeeds> = needs.collect();
    let mean =
        |value: fn(&TrialNeeds) -> f64| needs.iter().map(value).sum::<f64>() / needs.len() as f64;
    let largest = needs.iter().map(|trial| trial.running).fold(0.0, f64::max);
    let running = threads.min(trials) as f64;
    let bytes = |kept: f64| {
        PROGRAM + HELD * (allocated() as f64 + running * largest + mean(|trial| trial.kept) * kept)
    };
    let cases = plan.cases.len() as f64;
    let held_trials = trials as f64 / cases * cases.min(threads as f64);
    Forecast {
        seconds: mean(|trial| trial.seconds) * trials as f64 / threads as f64,
        bytes: bytes(held_trials + RESULTS * cases),
    }
}

/// What one trial needs.
#[derive(Clone, Copy, Debug, Default)]
struct TrialNeeds {
    seconds: f64,
    /// Memory while it runs, in bytes.
    running: f64,
    /// Memory of its measurements, in bytes.
    kept: f64,
}

impl TrialNeeds {
    /// Runs ever longer parts of the first trial within `time`, and extends them to the whole
    /// trial.
    fn of(case: &Case, execution: Execution, time: Duration) -> TrialNeeds {
        let begun = Instant::now();
        let mut share = (FIRST_OPERATIONS / case.operations().max(1.0)).min(1.0);
        let mut parts = Vec::new();
        loop {
            let (needs, done) = TrialNeeds::measure(
                &shortened(case, share),
                execution,
                GROWTH * time.as_secs_f64(),
            );
            if done < 1.0 {
                let all = |value: f64| value / (share * done).max(1e-9);
                return TrialNeeds {
                    seconds: all(needs.seconds),
                    running: all(needs.running),
                    ..needs
                };
            }
            parts.push(needs);
            let next = begun.elapsed() + Duration::from_secs_f64(GROWTH * needs.seconds);
            if share >= 1.0 || parts.len() >= LEAST_PARTS && next > time {
                return TrialNeeds {
                    seconds: extended(&parts, share, |part| part.seconds),
                    running: extended(&parts, share, |part| part.running),
                    // Histograms hardly grow after the first operations.
                    kept: needs.kept,
                };
            }
            share = (GROWTH * share).min(1.0);
        }
    }

    /// Runs the first trial for at most this many seconds. Also returns the share that was
    /// simulated: few operations can cause endless events.
    fn measure(case: &Case, execution: Execution, seconds: f64) -> (TrialNeeds, f64) {
        let (begun, before, highest) = (Instant::now(), allocated(), max_allocated());
        let (peak, progress) = (AtomicUsize::new(0), Mutex::new(0.0));
        let on_progress = |part: f64| {
            peak.fetch_max(allocated(), Ordering::Relaxed);
            *progress.lock().unwrap_or_else(PoisonError::into_inner) += part;
            begun.elapsed().as_secs_f64() < seconds
        };
        let observations = run_trial(case, 0, execution, 1, &on_progress);
        let (seconds, kept) = (
            begun.elapsed().as_secs_f64(),
            allocated().saturating_sub(before),
        );
        let is_cancelled = matches!(observations, Err(TrialError::Cancelled));
        drop(observations);
        let done = if is_cancelled {
            progress.into_inner().unwrap_or_default()
        } else {
            1.0
        };
        // The highest value of the process includes the end of the trial, but earlier trials may
        // have needed more.
        let own = Some(max_allocated()).filter(|&now| now > highest);
        let peak = own
            .unwrap_or_else(|| peak.into_inner())
            .saturating_sub(before);
        (
            TrialNeeds {
                seconds,
                running: peak as f64,
                kept: kept as f64,
            },
            done,
        )
    }
}

/// The value for the whole trial, given its parts, of which the last one is `share` of the trial.
/// Each part is [`GROWTH`] times as long as the one before. Increases from part to part keep their
/// ratio, which is at most that of a linear increase.
fn extended(parts: &[TrialNeeds], share: f64, value: fn(&TrialNeeds) -> f64) -> f64 {
    let [.., first, second, last] = parts else {
        return parts.last().map_or(0.0, value);
    };
    let (before, mut increase) = (
        value(second) - value(first),
        (value(last) - value(second)).max(0.0),
    );
    let ratio = if before > 0.0 {
        (increase / before).clamp(0.0, GROWTH)
    } else {
        GROWTH
    };
    let (mut total, mut reached) = (value(last), share);
    while reached < 1.0 {
        increase *= ratio;
        let step = ((1.0 - reached) / (reached * (GROWTH - 1.0))).min(1.0);
        total += step * increase;
        reached *= GROWTH;
    }
    total
}

/// The case with this share of its time, before and after zero.
fn shortened(case: &Case, share: f64) -> Case {
    let part = |span: Span| Span::from_nanos_f64(share * span.as_nanos() as f64);
    let mut shortened = Case {
        uncertainty: Uncertainty::default(),
        ..case.clone()
    };
    shortened.warmup = Time::ZERO + part(case.warmup.since(Time::ZERO));
    shortened.horizon = Time::ZERO + part(case.horizon.since(Time::ZERO));
    for namespace in &mut shortened.namespaces {
        namespace.begins = Time::ZERO.earlier_by(part(Time::ZERO.since(namespace.begins)));
    }
    shortened
}
