//! Drives the searches that decide which cases a run reports, and how long their trials are.
//!
//! A search is a sequence of steps, and each step is an ordinary run of the scenario with different
//! [`Edits`]. The caller decides where a step's trials run and where they're saved, so any search
//! can be resumed or run on remote machines.

use std::collections::BTreeMap;

use edgelag_experiment::{Assessment, PlacementSearch, SearchProgress};
use edgelag_model::case::{Case, Extension};
use edgelag_scenario::{Placements, Scenario, Search};
use edgelag_sim::OnProgress;

use super::{MemoryStore, MemoryTrials, Pipeline};
use crate::edits::Edits;
use crate::error::Error;

/// The result of a search: a scenario with the cases to report, and the edits used to load it.
pub struct SearchOutcome {
    pub edits: Edits,
    pub scenario: Scenario,
}

/// The result of one search step: an assessment for each case, or `Ok(None)` if any trials are
/// missing.
type StepResult<E> = Result<Option<Vec<Assessment>>, E>;

impl Pipeline<'_> {
    /// Searches for the best replica placements, then for the best value of the setting named in
    /// the objective, and extends every trial that proves too short. Returns `None` if the scenario
    /// needs none of this. `edits` must be the edits the scenario was loaded with.
    ///
    /// `load` reloads the scenario with a step's edits. `assess` runs that step, usually by calling
    /// [`Pipeline::assess`]. The setting search stops early if a step is missing trials.
    ///
    /// # Errors
    /// Propagates errors from `load` and `assess`. Returns [`Error::Stopped`] if the placement
    /// search is missing trials.
    pub fn search<E: From<Error>>(
        &self,
        edits: &Edits,
        load: impl Fn(&Edits) -> Result<Scenario, E>,
        assess: impl FnMut(&Pipeline, &Edits) -> StepResult<E>,
    ) -> Result<Option<SearchOutcome>, E> {
        let mut steps = Steps {
            start: self,
            load,
            assess,
            extensions: edits.extensions.clone(),
        };

        let mut placement = None;
        if let Some(placements) = self.scenario.pending_placements() {
            let finalists = choose_placements(placements, edits, |edits| steps.run(edits))?;
            placement = Some(steps.load(&finalists)?);
        }

        let (scenario, edits) = match &placement {
            Some(placement) => (&placement.scenario, &placement.edits),
            None => (self.scenario, edits),
        };
        if let Some(search) = &scenario.search {
            let tried = solve(search, &scenario.cases, edits, |edits| steps.run(edits))?;
            return steps.load(&tried).map(Some);
        }

        if !scenario.can_extend() {
            return Ok(placement);
        }
        let (extended, _) = steps.assess_and_extend(scenario, edits)?;
        Ok(extended.or(placement))
    }

    /// Like [`Pipeline::assess`], but runs the trials in this process and then discards them.
    ///
    /// # Errors
    /// Fails if a trial exceeds its limits.
    pub fn assess_unsaved(&self, threads: usize, on_progress: &OnProgress) -> StepResult<Error> {
        let trials = MemoryTrials::default();
        let mut store = MemoryStore::new(self.scenario, &trials, threads, on_progress);
        Ok(self.assess(&mut store)?)
    }
}

/// Loads and runs the steps of a search, and remembers their cases' extensions.
struct Steps<'p, Load, Assess> {
    start: &'p Pipeline<'p>,
    load: Load,
    assess: Assess,
    extensions: BTreeMap<String, Extension>,
}

impl<E, Load, Assess> Steps<'_, Load, Assess>
where
    Load: Fn(&Edits) -> Result<Scenario, E>,
    Assess: FnMut(&Pipeline, &Edits) -> StepResult<E>,
{
    fn load(&self, edits: &Edits) -> Result<SearchOutcome, E> {
        let edits = Edits {
            extensions: self.extensions.clone(),
            ..edits.clone()
        };
        (self.load)(&edits).map(|scenario| SearchOutcome { edits, scenario })
    }

    /// Returns `None` if some trials didn't complete.
    fn run(&mut self, edits: &Edits) -> Result<Option<FinishedStep>, E> {
        let step = self.load(edits)?;
        let (extended, assessments) = self.assess_and_extend(&step.scenario, &step.edits)?;
        Ok(assessments.map(|assessments| FinishedStep {
            scenario: extended.unwrap_or(step).scenario,
            assessments,
        }))
    }

    /// Assesses `scenario`, starting over with longer trials for as long as any case gets an
    /// extension. Returns the extended scenario, if there is one, and the last assessments.
    fn assess_and_extend(
        &mut self,
        scenario: &Scenario,
        edits: &Edits,
    ) -> Result<(Option<SearchOutcome>, Option<Vec<Assessment>>), E> {
        let mut extended: Option<SearchOutcome> = None;
        loop {
            let (scenario, edits) = match &extended {
                Some(step) => (&step.scenario, &step.edits),
                None => (scenario, edits),
            };
            let mut pipeline = self.start.for_step(scenario);
            pipeline.stops_for_extensions = true;
            let assessments = (self.assess)(&pipeline, edits)?;

            let mut is_extended = false;
            for assessment in assessments.iter().flatten() {
                if let Some(extension) = assessment.extension {
                    is_extended |= self.extensions.insert(assessment.case.clone(), extension)
                        != Some(extension);
                }
            }
            if !is_extended {
                return Ok((extended, assessments));
            }
            extended = Some(self.load(edits)?);
        }
    }
}

struct FinishedStep {
    scenario: Scenario,
    assessments: Vec<Assessment>,
}

/// Screens placements with one trial each, and returns the edits that select the finalists.
fn choose_placements<E: From<Error>>(
    placements: &Placements,
    edits: &Edits,
    mut run_step: impl FnMut(&Edits) -> Result<Option<FinishedStep>, E>,
) -> Result<Edits, E> {
    let mut search = PlacementSearch::new(placements);
    while let Some(shortlist) = search.next_step() {
        let screening = Edits {
            trials: Some(1),
            effort: None,
            shortlist,
            ..edits.clone()
        };
        let step = run_step(&screening)?.ok_or(Error::Stopped)?;
        search.record_step(screening.shortlist, &step.scenario, &step.assessments);
    }
    Ok(Edits {
        shortlist: search.finalists(),
        ..edits.clone()
    })
}

/// Searches for a setting's best passing value, and returns edits that create a case for every
/// value tried. Those cases keep their IDs, so the final run can reuse their trials.
fn solve<E>(
    search: &Search,
    cases: &[Case],
    edits: &Edits,
    mut run_step: impl FnMut(&Edits) -> Result<Option<FinishedStep>, E>,
) -> Result<Edits, E> {
    let (mut progress, mut values) = SearchProgress::start(search, cases);
    let mut tried_values = Vec::new();
    while !values.is_empty() {
        let step = run_step(&edits.with_search_values(&values))?;
        tried_values.append(&mut values);

        if let Some(step) = step {
            progress.record_step(&step.scenario, &step.assessments);
            values = progress.next_values();
        }
    }
    Ok(edits.with_search_values(&tried_values))
}
