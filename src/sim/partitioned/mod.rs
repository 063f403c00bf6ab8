//! Direct execution: splits a trial into independent parts, which threads can share. The results
//! have the same bytes as those of the general execution.
//!
//! If nothing couples reads and writes, the parts are locations (`by_location/`). Otherwise they are
//! groups of keys (`Case::key_groups`), each simulated with plain events. Often there is only one.

mod access;
pub(crate) mod by_location;

use edgelag_base::parallel;
use edgelag_model::case::Case;

use crate::budget::Budget;
use crate::client::selection::OpFilter;
use crate::counters::TrialResult;
use crate::trial::{OnProgress, OpScope, Trial};
use crate::trial_error::TrialError;
use crate::world::World;

/// Runs a trial. Returns `None` if a freed version was needed after all.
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

/// Runs `count` groups of keys in parallel. Returns `None` if any group needed a freed version.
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

    budget_used.check(trial, trial.case.duration)?;
    Ok(total)
}

/// What a world has measured and spent on its part of a trial.
struct PartitionOutput {
    result: TrialResult,
    budget_used: Budget,
}

/// Runs a world in order of time. Returns `None` if it needed a freed version.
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
