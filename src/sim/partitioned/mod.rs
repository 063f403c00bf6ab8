//! Partitioned execution speeds up a trial by splitting it into independent partitions that can run
//! in parallel. Results are byte-identical to sequential execution.
//!
//! If all writes can be simulated before any reads and their log fits in memory, the trial is
//! partitioned by location (`by_location/`). Otherwise, it's partitioned into key groups
//! (`Case::key_groups`), each running the regular event loop. Many cases have only one key group.

mod access;
pub(crate) mod by_location;

use edgelag_base::parallel;
use edgelag_model::case::Case;

use crate::client::selection::OpFilter;
use crate::context::budget::Budget;
use crate::counters::TrialResult;
use crate::trial::error::TrialError;
use crate::trial::{OnProgress, OpScope, Trial};
use crate::world::World;

/// Runs a trial. Returns `None` if it needed a version that had already been garbage collected.
pub(crate) fn run(
    trial: &Trial,
    threads: usize,
    on_progress: &OnProgress,
) -> Result<Option<TrialResult>, TrialError> {
    if !trial.case.needs_time_order() {
        return by_location::run(trial, Case::MAX_READS_BY_KEY, threads, on_progress).map(Some);
    }

    let group_count = trial.case.key_groups(threads) as u32;
    if group_count == 1 {
        return World::new(trial, OpScope::Everything).run_to_end(on_progress);
    }
    run_key_groups(trial, group_count, on_progress)
}

/// Runs `count` key groups in parallel and merges their results. Returns `None` if any group needed
/// a garbage-collected version.
fn run_key_groups(
    trial: &Trial,
    count: u32,
    on_progress: &OnProgress,
) -> Result<Option<TrialResult>, TrialError> {
    let groups: Vec<u32> = (0..count).collect();
    let results = parallel::map(&groups, |&group| {
        let filter = OpFilter::KeyGroup { group, count };
        let world = World::with_filter(trial, OpScope::Everything, filter);
        run_partition(world, &|done| on_progress(done / f64::from(count)))
    });

    let mut total: Option<TrialResult> = None;
    let mut budget_used = Budget::default();
    for result in results {
        let Some(part) = result? else {
            return Ok(None);
        };
        budget_used.merge(&part.budget_used);
        match &mut total {
            Some(total) => total.merge_partition(&part.result),
            None => total = Some(part.result),
        }
    }

    budget_used.check(trial, trial.case.plan.duration)?;
    Ok(total)
}

/// One partition's measurements and budget usage.
struct PartitionOutput {
    result: TrialResult,
    budget_used: Budget,
}

/// Runs one partition's event loop to completion. Returns `None` if it needed a garbage-collected
/// version.
fn run_partition(
    mut world: World,
    on_progress: &OnProgress,
) -> Result<Option<PartitionOutput>, TrialError> {
    world.run(on_progress)?;

    if world.needs_rerun() {
        return Ok(None);
    }
    Ok(Some(PartitionOutput {
        budget_used: std::mem::take(&mut world.context.budget),
        result: world.finish(),
    }))
}
