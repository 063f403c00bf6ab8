//! Entry points for running a single trial to get its metrics, operation history, or key trace.
//!
//! For a fast-forwarded case, only [`run_trial`] reports true times. The others describe
//! [`Case::simulated`].

pub(crate) mod execution;
#[doc(hidden)]
pub mod inspect;
pub(crate) mod live;

use std::collections::BTreeMap;
use std::sync::Arc;

use edgelag_base::{GarbageCollection, KeyId, NamespaceIx, Time, Version};
use edgelag_model::case::Case;
use edgelag_model::price::CostItem;

use crate::counters::{FaultPeriod, TrialResult};
use crate::faults::Faults;
use crate::meter::polls;
use crate::observer::{HypotheticalRead, Observers, WhatIfQuery, isolated};
use crate::partitioned;
use crate::run::execution::Execution;
use crate::session::history::History;
use crate::session::recorder::Recorder;
use crate::trace::{KeyTrace, StepKind, Tracer};
use crate::trial::error::TrialError;
use crate::trial::{OnProgress, OpScope, Trial};
use crate::world::World;

/// Runs one trial of a case.
///
/// Partitioned execution uses up to `threads` pool threads if reads can't affect writes or if keys
/// are independent. Otherwise, the trial runs on the calling thread.
///
/// # Errors
/// Fails if `on_progress` returns `false` or the trial exceeds a limit.
pub fn run_trial(
    case: &Case,
    trial: u32,
    execution: Execution,
    threads: usize,
    on_progress: &OnProgress,
) -> Result<TrialResult, TrialError> {
    let mut trial = Trial::new(case, trial, on_progress);
    trial.garbage_collection = GarbageCollection::WhenLarge;
    let grid = Arc::clone(&trial.grid);

    let mut result = run_prepared(trial, execution, threads, on_progress)?;
    if let Some(fast_forward) = &case.plan.fast_forward {
        result.stretch(case, fast_forward, &grid);
    }
    Ok(result)
}

/// Runs an existing `Trial` like [`run_trial`], keeping its garbage collection mode.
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

    // A version was freed too early, so rerun without garbage collection. The rerun reports no
    // progress, because the first run already reported 100%.
    trial.garbage_collection = GarbageCollection::Never;
    let rerun = run_sequential(trial, &|_| on_progress(0.0))?;
    Ok(rerun.expect("without garbage collection, a world never gives up"))
}

/// Simulates a trial's traffic in time order. Returns `None` if garbage collection freed a version
/// that was needed later.
pub(crate) fn run_sequential(
    trial: &Trial,
    on_progress: &OnProgress,
) -> Result<Option<TrialResult>, TrialError> {
    World::new(trial, OpScope::Everything).run_to_end(on_progress)
}

/// Finalizes `result` by adding the metrics that are computed outside the traffic simulation.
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

/// Spreads each sampling window's counts evenly over the period it represents.
fn spread_window_counts(trial: &Trial, result: &mut TrialResult) {
    let Some(sample) = &trial.sample else {
        return;
    };

    // Counts rarely divide evenly. Randomize which timeline slices get the remainders, to avoid a
    // systematic bias across trials.
    let draw = trial.rng_stream.named("remainders").bits();

    // When rare writes are oversampled, periods come in pairs, and one period can get nearly all of
    // a key's weight. Spread the counts over both.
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

/// Runs a trial sequentially and records every client operation. The metrics match [`run_trial`].
///
/// # Errors
/// Fails if the trial exceeds a limit.
pub fn record_trial(case: &Case, trial: u32) -> Result<(TrialResult, History), TrialError> {
    record_trial_while(case, trial, &|| true)
}

/// Records a trial like [`record_trial`], polling `should_continue` for cancellation. Once the
/// callback returns `false`, it must always return `false`.
///
/// # Errors
/// Fails if `should_continue` returns `false` or the trial exceeds a limit.
pub fn record_trial_while(
    case: &Case,
    trial: u32,
    should_continue: &(dyn Fn() -> bool + Sync),
) -> Result<(TrialResult, History), TrialError> {
    let recording = run_recorded(case, trial, None, should_continue)?;
    Ok((recording.result, recording.history))
}

/// Records a trial's history like [`record_trial`], but stops at `until`. Operations still in
/// flight have no end time.
pub fn record_trial_until(case: &Case, trial: u32, until: Time) -> History {
    let trial = Trial::new(case, trial, &|_| true);
    let mut world = recording_world(&trial);
    while world.context.now() < until && world.step() {}
    world.take_history()
}

/// Creates a world that records every operation and every failed flow.
fn recording_world<'a>(trial: &'a Trial<'a>) -> World<'a> {
    let mut world = World::new(trial, OpScope::Everything);
    world.clients.recorder = Some(Recorder::for_all_operations(trial.case));
    world.clients.flows.log = Some(Box::default());
    world
}

/// Runs a trial just long enough to evaluate a what-if query. The query's reads behave like probes:
/// they can join an in-flight fetch, but never fill a cache or start a fetch that others can join.
pub fn run_what_if(case: &Case, trial: u32, query: WhatIfQuery) -> Vec<HypotheticalRead> {
    let trial = Trial::new(case, trial, &|_| true);
    let mut world = World::for_key(&trial, query.namespace, query.key);
    let reader_count = query.from.len();

    // Disable the case's regular observers, which can't affect the result.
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

/// A complete record of one key's activity during a trial.
pub struct TracedKey {
    /// All operations on the key.
    pub history: History,
    /// The network, cache, and replica events for the key.
    pub trace: KeyTrace,
    /// The trial's faults, sorted by start time.
    pub faults: Vec<FaultPeriod>,
    /// For each version that a replica stored, how many writes it includes from each replica. Empty
    /// unless the replicas merge concurrent writes.
    pub version_vectors: BTreeMap<Version, Vec<u32>>,
}

/// Runs a trial sequentially and traces every event for `key`. Skips reads of other keys when they
/// can't affect it, which is much faster.
///
/// # Errors
/// Fails if the trial exceeds a limit.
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

/// Traces a key like [`trace_key`], but stops at `until`. Operations still in flight have no end
/// time.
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

/// Traces a key like [`trace_key_until`], but always skips reads of other keys. This is much faster
/// than a full trial, but the missing load may change what happens to the key.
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

/// Enables history recording and attaches a tracer for `key`.
fn with_tracer(mut world: World, namespace: NamespaceIx, key: KeyId) -> World {
    world.clients.recorder = Some(Recorder::for_all_operations(world.context.trial.case));
    world.context.tracer = Some(Box::new(Tracer::new(namespace, key)));
    world
}

impl TracedKey {
    fn new(mut world: World, namespace: NamespaceIx, key: KeyId) -> TracedKey {
        let mut history = world.take_history();
        history.retain_key(namespace, key);

        let trace = take_trace(&mut world);
        let replicas = &world.groups[namespace].for_key(key).replicas;
        let mut version_vectors = BTreeMap::new();
        for step in &trace.steps {
            if let StepKind::Applied { stored_version, .. } = step.kind
                && let vector @ [_, ..] = replicas.version_vector(stored_version)
            {
                version_vectors.insert(stored_version, vector.to_vec());
            }
        }

        TracedKey {
            history,
            trace,
            version_vectors,
            faults: world
                .context
                .faults
                .as_deref()
                .map_or_else(Vec::new, Faults::periods),
        }
    }
}

/// Takes the trace out of `world`. The trace is empty if tracing is off.
fn take_trace(world: &mut World) -> KeyTrace {
    let steps = match world.context.tracer.take() {
        Some(tracer) => tracer.into_steps(),
        None => Vec::new(),
    };
    KeyTrace { steps }
}

/// A trial's metrics, operation history, and key trace.
pub struct TracedTrial {
    /// The metrics, identical to what [`run_trial`] returns.
    pub result: TrialResult,
    /// Every client operation.
    pub history: History,
    /// The events for the traced key. Empty if no key was traced.
    pub trace: KeyTrace,
}

/// Runs a trial sequentially, recording every client operation and optionally tracing one key.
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

/// Records the total size of the initial values in each namespace that bills for storage.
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
