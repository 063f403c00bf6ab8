//! Test hooks for controlling and inspecting a trial's internals.

use edgelag_base::{GarbageCollection, KeyId, NamespaceIx, Version};
use edgelag_model::case::Case;

use crate::counters::TrialResult;
use crate::group::ReplicaGroups;
use crate::group::commits::Oracle;
use crate::oracle::Ledger;
use crate::partitioned::by_location;
use crate::run::execution::Execution;
use crate::run::{run_prepared, run_recorded, run_sequential};
use crate::trace::Tracer;
use crate::trial::error::TrialError;
use crate::trial::{OnProgress, OpScope, Trial};
use crate::world::World;

pub use crate::run::TracedTrial;

/// Runs a trial partitioned by location, which is valid only if reads can't affect writes. Each
/// location group simulates its reads one key at a time if `by_key` is set, and in time order
/// otherwise.
///
/// # Errors
/// Fails if the trial exceeds a limit.
pub fn run_by_location(case: &Case, trial: u32, by_key: bool) -> Result<TrialResult, TrialError> {
    let trial = Trial::new(case, trial, &|_| true);
    let max_reads_by_key = if by_key { f64::INFINITY } else { -1.0 };
    by_location::run(&trial, max_reads_by_key, 1, &|_| true)
}

/// Runs a trial like single-threaded [`run_trial`](crate::run_trial), but with the given garbage
/// collection mode.
///
/// # Errors
/// Fails if the trial exceeds a limit.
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

/// Runs trial 0 and returns how many commits were garbage collected, or `None` if any was freed too
/// early.
///
/// # Errors
/// Fails if the trial exceeds a limit.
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
        .flat_map(ReplicaGroups::iter)
        .filter_map(|group| group.commits.live_ledger());
    Ok((!world.needs_rerun()).then(|| ledgers.map(Ledger::freed).sum()))
}

/// Simulates an unsampled trial's traffic, forcing every key's weight to `weight`. Skips the
/// metrics that are computed separately: stored bytes, follower polls, and isolated writes.
///
/// # Errors
/// Fails if `on_progress` returns `false` or the trial exceeds a limit.
pub fn run_with_weight(
    case: &Case,
    trial: u32,
    weight: u64,
    on_progress: &OnProgress,
) -> Result<TrialResult, TrialError> {
    let mut trial = Trial::new(case, trial, on_progress);
    trial.default_weight = weight;
    trial.garbage_collection = GarbageCollection::Never;

    // Use sequential execution, as a sampled trial would.
    Ok(run_sequential(&trial, on_progress)?.expect("nothing is freed"))
}

/// One key's replica state at the end of a trial.
#[derive(Clone, Debug)]
pub struct FinalVersions {
    /// The latest version on each replica, excluding arbiters.
    pub per_replica: Vec<Version>,
    /// Whether a later commit supersedes the first replica's version.
    pub is_outdated: bool,
}

/// Runs a trial and returns the final versions of every key in the first namespace.
///
/// # Errors
/// Fails if the trial exceeds a limit.
pub fn final_versions(case: &Case, trial: u32) -> Result<Vec<FinalVersions>, TrialError> {
    let trial = Trial::new(case, trial, &|_| true);
    let mut world = World::new(&trial, OpScope::Everything);
    world.run(&|_| true)?;

    let groups = &world.groups[0];
    let mut versions = Vec::new();
    for key in (0..groups.spec.catalog.count() as u32).map(KeyId) {
        let group = groups.for_key(key);
        let Oracle::Live(ledger) = &group.commits.oracle else {
            unreachable!("a sequential trial has a live ledger")
        };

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

/// Records a trial like [`record_trial`](crate::record_trial), and also traces every event for
/// `key`.
///
/// # Errors
/// Fails if the trial exceeds a limit.
pub fn trace_trial(
    case: &Case,
    trial: u32,
    namespace: NamespaceIx,
    key: KeyId,
) -> Result<TracedTrial, TrialError> {
    let tracer = Tracer::new(namespace, key);
    run_recorded(case, trial, Some(tracer), &|| true)
}
