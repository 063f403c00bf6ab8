//! The search for a placement of replicas, which comes before the run and chooses its cases.

use edgelag_experiment::PlacementSearch;
use edgelag_scenario::{Scenario, Shortlist};
use edgelag_sim::{Execution, OnProgress};

use super::{MemoryStore, MemoryTrials, Pipeline};
use crate::edits::Edits;
use crate::error::Error;

/// The edits that give a scenario the best placements as its cases; `None` if it has no such search.
///
/// Each placement gets one trial, which is not kept. `load` loads the scenario with other edits than
/// `edits`. All threads call `on_progress` with increments of progress, in trials.
///
/// # Errors
/// Those of `load`; a trial exceeds its limits; or `on_progress` stops the work.
pub fn choose_placements<E: From<Error>>(
    start: &Scenario,
    edits: &Edits,
    load: impl Fn(&Edits) -> Result<Scenario, E>,
    threads: usize,
    on_progress: &OnProgress,
) -> Result<Option<Edits>, E> {
    let Some(placements) = &start.placements else {
        return Ok(None);
    };
    let with = |shortlist: Shortlist| Edits {
        shortlist,
        ..edits.clone()
    };

    let pipeline = Pipeline::new(start, Execution::Direct, threads)?;
    let mut search = PlacementSearch::new(placements);
    while let Some(step) = search.next_step() {
        let scenario = load(&Edits {
            trials: Some(1),
            effort: None,
            ..with(step.clone())
        })?;

        let trials = MemoryTrials::default();
        let mut store = MemoryStore::new(&scenario, &trials, threads, on_progress);
        let assessments = pipeline
            .for_step(&scenario)
            .assess(&mut store)
            .map_err(Error::from)?;
        search.add(step, &scenario, &assessments.ok_or(Error::Stopped)?);
    }
    Ok(Some(with(search.finalists())))
}
