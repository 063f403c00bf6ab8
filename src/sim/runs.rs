//! Runs one trial: for its measurements, its history, or a trace of one key.

use edgelag_base::{GarbageCollection, KeyId, NamespaceIx, Time};
use edgelag_model::case::Case;
use edgelag_model::price::CostItem;

use crate::counters::{FaultPeriod, TrialResult};
use crate::execution::Execution;
use crate::faults::Faults;
use crate::observer::{HypotheticalRead, Observers, WhatIfQuery, isolated};
use crate::session::history::History;
use crate::session::recorder::Recorder;
use crate::trace::{KeyTrace, Tracer};
use crate::trial::{OnProgress, OpScope, Trial};
use crate::trial_error::TrialError;
use crate::world::World;
use crate::{partitioned, polls};

/// Runs one trial of a case. The direct execution uses up to `threads` threads of the pool if reads
/// cannot influence writes, or keys one another; otherwise only the current thread is used.
///
/// # Errors
/// If `on_progress` returns `false`, or if the trial exceeds a limit.
pub fn run_trial(
    case: &Case,
    trial: u32,
    execution: Execution,
    threads: usize,
    on_progress: &OnProgress,
) -> Result<TrialResult, TrialError> {
    let mut trial = Trial::new(case, trial, on_progress);
    trial.garbage_collection = GarbageCollection::WhenLarge;
    run_prepared(trial, execution, threads, on_progress)
}

/// As [`run_trial`], with the garbage collection that the trial has.
pub(crate) fn run_prepared(
    mut trial: Trial,
    execution: Execution,
    threads: usize,
    on_progress: &OnProgress,
) -> Result<TrialResult, TrialError> {
    let traffic_fraction = isolated::traffic_cpu_fraction(trial.case);
    let on_traffic = |progress: f64| on_progress(progress * traffic_fraction);
    let mut result = run_traffic(&mut trial, execution, threads, &on_traffic)?;

    let on_isolated_writes = |progress: f64| on_progress(progress * (1.0 - traffic_fraction));
    finalize(&trial, &mut result, &on_isolated_writes)?;
    Ok(result)
}

fn run_traffic(
    trial: &mut Trial,
    execution: Execution,
    threads: usize,
    on_progress: &OnProgress,
) -> Result<TrialResult, TrialError> {
    let first_attempt = match execution {
        Execution::Sequential => run_sequential(trial, on_progress)?,
        Execution::Partitioned => partitioned::run(trial, threads, on_progress)?,
    };
    if let Some(result) = first_attempt {
        return Ok(result);
    }

    // An attempt that gives up has reported all progress.
    trial.garbage_collection = GarbageCollection::Never;
    let rerun = run_sequential(trial, &|_| on_progress(0.0))?;
    Ok(rerun.expect("without garbage collection, a world never gives up"))
}

/// Returns `None` if a freed version was needed after all.
pub(crate) fn run_sequential(
    trial: &Trial,
    on_progress: &OnProgress,
) -> Result<Option<TrialResult>, TrialError> {
    World::new(trial, OpScope::Everything).run_to_end(on_progress)
}

/// Completes the measurements of the traffic with those that need no simulation of it.
fn finalize(
    trial: &Trial,
    result: &mut TrialResult,
    on_progress: &OnProgress,
) -> Result<(), TrialError> {
    spread_window_counts(trial, result);
    measure_storage(trial, result);
    polls::count_follower_polls(trial, result);
    if !isolated::draw(trial, result, on_progress) {
        return Err(TrialError::Canceled);
    }
    Ok(())
}

/// Spreads what a sample has counted in the window of each period over the whole period.
fn spread_window_counts(trial: &Trial, result: &mut TrialResult) {
    let Some(sample) = &trial.sample else {
        return;
    };

    // The same slices must not get the remainders in all trials.
    let draw = trial.rng_stream.named("remainders").bits();

    // A split key has nearly all its weight in one period of a pair.
    let chunk_size = if sample.plan.rare_writes.is_some() {
        2
    } else {
        1
    };
    for periods in sample.plan.periods.chunks(chunk_size) {
        let (first, last) = (&periods[0], &periods[chunk_size - 1]);
        if first.weight > 1 {
            result.even_out(
                &(first.slices.start..last.slices.end),
                &(first.times.start..last.times.end),
                draw,
            );
        }
    }
}

/// Runs one trial of a case by general execution, and records all operations of clients. The
/// measurements are those of [`run_trial`].
///
/// # Errors
/// If the trial exceeds a limit.
pub fn record_trial(case: &Case, trial: u32) -> Result<(TrialResult, History), TrialError> {
    record_trial_while(case, trial, &|| true)
}

/// As [`record_trial`], but asks regularly whether the recording `is_wanted`. Once that has
/// returned `false`, it must keep doing so.
///
/// # Errors
/// If `is_wanted` returns `false`, or if the trial exceeds a limit.
pub fn record_trial_while(
    case: &Case,
    trial: u32,
    should_continue: &(dyn Fn() -> bool + Sync),
) -> Result<(TrialResult, History), TrialError> {
    let recording = run_recorded(case, trial, None, should_continue)?;
    Ok((recording.result, recording.history))
}

/// The history of [`record_trial`] until a given time. Operations in progress have no end then.
pub fn record_trial_until(case: &Case, trial: u32, until: Time) -> History {
    let trial = Trial::new(case, trial, &|_| true);
    let mut world = recording_world(&trial);
    while world.context.now() < until && world.step() {}
    world.take_history()
}

/// A world that records all operations, and the flows that fail.
fn recording_world<'a>(trial: &'a Trial<'a>) -> World<'a> {
    let mut world = World::new(trial, OpScope::Everything);
    world.clients.recorder = Some(Recorder::for_all_operations(trial.case));
    world.clients.flows.log = Some(Box::default());
    world
}

/// Runs one trial of a case until a question is answered. Like probes, the reads fill no cache and
/// start no fetch that others could join, but they can join a fetch in progress.
pub fn run_what_if(case: &Case, trial: u32, query: WhatIfQuery) -> Vec<HypotheticalRead> {
    let trial = Trial::new(case, trial, &|_| true);
    let mut world = World::for_key(&trial, query.namespace, query.key);
    let reader_count = query.from.len();

    // The observers of the case have no influence on the result.
    world.observers = Some(Box::new(Observers::idle(&trial)));
    world.observe(|observers, _| observers.schedule_what_if(query));

    let is_waiting = |world: &World| {
        world
            .observers
            .as_ref()
            .is_some_and(|observers| observers.responses().len() < reader_count)
    };
    while is_waiting(&world) && world.step() {}
    world
        .observers
        .map_or_else(Vec::new, |observers| observers.responses().to_vec())
}

/// Everything that happens to one key in a trial.
pub struct TracedKey {
    /// All operations on the key.
    pub history: History,
    /// What messages, caches and replicas did with the key.
    pub trace: KeyTrace,
    /// The faults of the trial, sorted by start.
    pub faults: Vec<FaultPeriod>,
}

/// Runs one trial by general execution, and records everything that happens to one key. Leaves out
/// the reads of other keys if they cannot influence it, which is much faster.
///
/// # Errors
/// If the trial exceeds a limit.
pub fn trace_key(
    case: &Case,
    trial: u32,
    namespace: NamespaceIx,
    key: KeyId,
) -> Result<TracedKey, TrialError> {
    let trial = Trial::new(case, trial, &|_| true);
    let mut world = with_tracer(World::for_key(&trial, namespace, key), namespace, key);
    world.run(&|_| true)?;
    Ok(TracedKey::new(world, namespace, key))
}

/// As [`trace_key`], but ends the trial at a given time. Operations in progress have no end then.
pub fn trace_key_until(
    case: &Case,
    trial: u32,
    namespace: NamespaceIx,
    key: KeyId,
    until: Time,
) -> TracedKey {
    let trial = Trial::new(case, trial, &|_| true);
    let mut world = with_tracer(World::for_key(&trial, namespace, key), namespace, key);
    while world.context.now() < until && world.step() {}
    TracedKey::new(world, namespace, key)
}

/// As [`trace_key_until`], but without the load of other keys: their reads are left out. This
/// takes a small part of the time of a trial, but may differ from what the key encountered in it.
pub fn trace_key_alone(
    case: &Case,
    trial: u32,
    namespace: NamespaceIx,
    key: KeyId,
    until: Time,
) -> TracedKey {
    let trial = Trial::new(case, trial, &|_| true);
    let mut world = with_tracer(
        World::with_key_reads(&trial, namespace, key),
        namespace,
        key,
    );
    while world.context.now() < until && world.step() {}
    TracedKey::new(world, namespace, key)
}

/// Makes a world record everything that happens to one key.
fn with_tracer(mut world: World, namespace: NamespaceIx, key: KeyId) -> World {
    world.clients.recorder = Some(Recorder::for_all_operations(world.context.trial.case));
    world.context.tracer = Some(Box::new(Tracer::new(namespace, key)));
    world
}

impl TracedKey {
    fn new(mut world: World, namespace: NamespaceIx, key: KeyId) -> TracedKey {
        let mut history = world.take_history();
        history.retain_key(namespace, key);

        TracedKey {
            history,
            trace: take_trace(&mut world),
            faults: world
                .context
                .faults
                .as_deref()
                .map_or_else(Vec::new, Faults::periods),
        }
    }
}

/// The steps that the world has recorded; none if it traces no key.
fn take_trace(world: &mut World) -> KeyTrace {
    let steps = match world.context.tracer.take() {
        Some(tracer) => tracer.into_steps(),
        None => Vec::new(),
    };
    KeyTrace { steps }
}

/// The results of a trial whose operations were recorded.
pub struct TracedTrial {
    /// The same measurements as those of [`run_trial`].
    pub result: TrialResult,
    /// All operations of clients.
    pub history: History,
    /// Everything that happened to the traced key, if there was one.
    pub trace: KeyTrace,
}

/// Runs one trial by general execution, and records all operations of clients.
pub(crate) fn run_recorded(
    case: &Case,
    trial: u32,
    tracer: Option<Tracer>,
    should_continue: &(dyn Fn() -> bool + Sync),
) -> Result<TracedTrial, TrialError> {
    let on_progress = |_| should_continue();
    let trial = Trial::new(case, trial, &on_progress);
    let mut world = recording_world(&trial);
    world.context.tracer = tracer.map(Box::new);
    world.run(&on_progress)?;

    let trace = take_trace(&mut world);
    let history = world.take_history();
    let mut result = world.finish_with(&history);
    finalize(&trial, &mut result, &on_progress)?;
    Ok(TracedTrial {
        result,
        history,
        trace,
    })
}

/// Adds up the sizes of all values that exist at the start of the trial, for namespaces with a
/// price for storage.
fn measure_storage(trial: &Trial, result: &mut TrialResult) {
    for (index, counters) in trial.case.namespace_indices().zip(&mut result.namespaces) {
        let namespace = &trial.case.namespaces[index];
        let price = namespace.price.as_ref();
        if !price.is_some_and(|price| price.charges(CostItem::Storage)) {
            continue;
        }

        counters.total.stored_bytes = namespace
            .catalog
            .initial_bytes(trial.existence_stream(index));
    }
}
