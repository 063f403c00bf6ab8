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
use crate::client::selection::Selection;
use crate::counters::Observations;
use crate::trial::{OnProgress, Part, Trial};
use crate::trial_error::TrialError;
use crate::world::World;

/// Runs a trial. Returns `None` if a freed version was needed after all.
pub(crate) fn run(
    trial: &Trial,
    threads: usize,
    on_progress: &OnProgress,
) -> Result<Option<Observations>, TrialError> {
    if !trial.case.needs_time_order() {
        return by_location::run(trial, Case::MAX_READS_BY_KEY, threads, on_progress).map(Some);
    }

    let group_count = trial.case.key_groups(threads) as u32;
    if group_count == 1 {
        return World::new(trial, Part::Everything).run_to_end(on_progress);
    }
    run_key_groups(trial, group_count, on_progress)
}

/// Runs `count` groups of keys in parallel. Returns `None` if any group needed a freed version.
fn run_key_groups(
    trial: &Trial,
    count: u32,
    on_progress: &OnProgress,
) -> Result<Option<Observations>, TrialError> {
    let groups: Vec<u32> = (0..count).collect();
    let results = parallel::map(&groups, |&group| {
        let selection = Selection::KeyGroup { group, count };
        let world = World::with_selection(trial, Part::Everything, selection);
        run_part(world, &|done| on_progress(done / f64::from(count)))
    });

    let mut total: Option<Observations> = None;
    let mut spent = Budget::default();
    for result in results {
        let Some(part) = result? else {
            return Ok(None);
        };
        spent.add_part(&part.spent);
        match &mut total {
            Some(total) => total.add_part(&part.observations),
            None => total = Some(part.observations),
        }
    }

    spent.check(trial, trial.case.duration)?;
    Ok(total)
}

/// What a world has measured and spent on its part of a trial.
struct FinishedPart {
    observations: Observations,
    spent: Budget,
}

/// Runs a world in order of time. Returns `None` if it needed a freed version.
fn run_part(
    mut world: World,
    on_progress: &OnProgress,
) -> Result<Option<FinishedPart>, TrialError> {
    world.run(on_progress)?;

    if world.has_given_up() {
        return Ok(None);
    }
    Ok(Some(FinishedPart {
        spent: std::mem::take(&mut world.context.budget),
        observations: world.finish(),
    }))
}
