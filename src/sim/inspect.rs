//! Trials that expose internal state, for tests.

use edgelag_base::{GarbageCollection, KeyId, NamespaceIx, Version};
use edgelag_model::case::Case;

use crate::counters::TrialResult;
use crate::execution::Execution;
use crate::group::commits::Oracle;
use crate::oracle::Ledger;
use crate::partitioned::by_location;
use crate::runs::{run_prepared, run_recorded, run_sequential};
use crate::trace::Tracer;
use crate::trial::{OnProgress, OpScope, Trial};
use crate::trial_error::TrialError;
use crate::world::World;

pub use crate::runs::TracedTrial;

/// Runs one trial whose reads cannot influence writes by the direct execution. Simulates the reads
/// of all groups of locations either key by key or in order of time.
///
/// # Errors
/// If the trial exceeds a limit.
pub fn run_by_location(case: &Case, trial: u32, by_key: bool) -> Result<TrialResult, TrialError> {
    let trial = Trial::new(case, trial, &|_| true);
    let max_reads_by_key = if by_key { f64::INFINITY } else { -1.0 };
    by_location::run(&trial, max_reads_by_key, 1, &|_| true)
}

/// Runs one trial as [`run_trial`](crate::run_trial) does on one thread, with this garbage
/// collection.
///
/// # Errors
/// If the trial exceeds a limit.
pub fn run_with_garbage_collection(
    case: &Case,
    trial: u32,
    execution: Execution,
    garbage_collection: GarbageCollection,
) -> Result<TrialResult, TrialError> {
    let mut trial = Trial::new(case, trial, &|_| true);
    trial.garbage_collection = garbage_collection;
    run_prepared(trial, execution, 1, &|_| true)
}

/// The number of commits that the first trial frees; `None` if it needs one of them later.
///
/// # Errors
/// If the trial exceeds a limit.
pub fn freed_commits(
    case: &Case,
    garbage_collection: GarbageCollection,
) -> Result<Option<u64>, TrialError> {
    let mut trial = Trial::new(case, 0, &|_| true);
    trial.garbage_collection = garbage_collection;
    let mut world = World::new(&trial, OpScope::Everything);
    world.run(&|_| true)?;

    let ledgers = world
        .groups
        .iter()
        .filter_map(|group| group.commits.live_ledger());
    Ok((!world.needs_rerun()).then(|| ledgers.map(Ledger::freed).sum()))
}

/// Runs the traffic of one trial without a sample, but gives all keys this weight. Leaves out what
/// needs no simulation of the traffic: stored bytes, polls of followers and isolated writes.
///
/// # Errors
/// If `on_progress` returns `false`, or if the trial exceeds a limit.
pub fn run_with_weight(
    case: &Case,
    trial: u32,
    weight: u64,
    on_progress: &OnProgress,
) -> Result<TrialResult, TrialError> {
    let mut trial = Trial::new(case, trial, on_progress);
    trial.default_weight = weight;
    trial.garbage_collection = GarbageCollection::Never;

    // Like a sampled trial, it runs in order of time.
    Ok(run_sequential(&trial, on_progress)?.expect("nothing is freed"))
}

/// The versions of a key at the end of a trial.
#[derive(Clone, Debug)]
pub struct FinalVersions {
    /// The version at each replica.
    pub per_replica: Vec<Version>,
    /// Whether a newer version than that of the first replica has committed.
    pub is_outdated: bool,
}

/// Runs one trial and returns the final versions of all keys of the first namespace.
///
/// # Errors
/// If the trial exceeds a limit.
pub fn final_versions(case: &Case, trial: u32) -> Result<Vec<FinalVersions>, TrialError> {
    let trial = Trial::new(case, trial, &|_| true);
    let mut world = World::new(&trial, OpScope::Everything);
    world.run(&|_| true)?;

    let group = &world.groups[0];
    let Oracle::Live(ledger) = &group.commits.oracle else {
        unreachable!("a trial by general execution has a live ledger")
    };

    let mut versions = Vec::new();
    for key in (0..group.spec.catalog.count() as u32).map(KeyId) {
        let per_replica: Vec<Version> = group
            .placement
            .replicas()
            .filter(|&replica| !group.spec.policy.is_arbiter(replica))
            .map(|replica| group.replicas.latest_version(replica, key))
            .collect();
        let is_outdated = ledger.is_superseded(key, per_replica[0]);
        versions.push(FinalVersions {
            per_replica,
            is_outdated,
        });
    }
    Ok(versions)
}

/// Runs one trial as [`record_trial`](crate::record_trial) does, and also records everything that
/// happens to one key.
///
/// # Errors
/// If the trial exceeds a limit.
pub fn trace_trial(
    case: &Case,
    trial: u32,
    namespace: NamespaceIx,
    key: KeyId,
) -> Result<TracedTrial, TrialError> {
    let tracer = Tracer::new(namespace, key);
    run_recorded(case, trial, Some(tracer), &|| true)
}
