//! The library entry point for loading and running a scenario.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use edgelag_base::SourceFile;
use edgelag_report::{InputContent, ScenarioInput};
use edgelag_scenario::{Files, Scenario, is_scenario_file, load_with_policies};
use edgelag_sim::Execution;

use crate::edits::Edits;
use crate::error::Error;
use crate::options::Options;
use crate::pipeline::{MemoryStore, MemoryTrials, Pipeline, ResultDetail};
use crate::results::Results;

/// Runs the TOML scenario in `text`. This is the library equivalent of `edgelag run`.
///
/// The run covers every variant and `[sweep]` point. Unless the scenario sets `trials`, each case
/// runs until its result is conclusive or its budget is exhausted. Results are deterministic for a
/// given scenario, options, and seed, regardless of thread count.
///
/// # Errors
/// Fails if the scenario is invalid, a trial exceeds its limits, or the run is canceled during a
/// replica placement search or before any trial completes.
pub fn run(text: &str, options: &Options) -> Result<Results, Error> {
    let LoadedScenario { scenario, inputs } = load(text, options)?;

    let threads = options.thread_count();
    let progress = ProgressReporter::new(options, &scenario);
    let on_progress = |fraction| progress.advance(fraction);
    let reload =
        |edits: &Edits| load_scenario(text, options, edits, &|name| options.open_file(name));

    let base_pipeline = Pipeline::new(&scenario, Execution::Partitioned, threads)?;
    let trials = MemoryTrials::default();
    let assess = |step: &Pipeline, _: &Edits| {
        let mut store = MemoryStore::new(step.scenario(), &trials, threads, &on_progress);
        Ok(step.assess(&mut store)?)
    };
    let outcome = base_pipeline.search(&options.edits, reload, assess)?;
    let solved_scenario = outcome.map(|outcome| outcome.scenario);

    let pipeline = base_pipeline.for_step(solved_scenario.as_ref().unwrap_or(&scenario));
    let mut store = MemoryStore::new(pipeline.scenario(), &trials, threads, &on_progress);
    let completed_trials = pipeline.run_rounds(&mut store)?;
    if completed_trials.trial_count() == 0 {
        return Err(Error::Stopped);
    }
    let output = pipeline.aggregate(&completed_trials, &store, ResultDetail::Estimates)?;
    drop(store);
    Ok(Results::new(
        options,
        solved_scenario.unwrap_or(scenario),
        output,
        inputs,
    ))
}

/// A parsed scenario, plus the input file records to store in `run.json`.
pub(crate) struct LoadedScenario {
    pub(crate) scenario: Scenario,
    pub(crate) inputs: Vec<ScenarioInput>,
}

/// Loads a scenario using the overrides, files, and policies in `options`, and records the input
/// files it opens.
pub(crate) fn load(text: &str, options: &Options) -> Result<LoadedScenario, Error> {
    let opened_files: RefCell<BTreeMap<String, SourceFile>> = RefCell::default();
    let open = |name: &str| {
        let file = options.open_file(name)?;
        opened_files
            .borrow_mut()
            .insert(name.to_owned(), file.clone());
        Ok(file)
    };
    let scenario = load_scenario(text, options, &options.edits, &open)?;

    let mut inputs = Vec::new();
    for (name, file) in opened_files.into_inner() {
        // Referenced scenario files are already inlined in the merged scenario.
        if is_scenario_file(&name) {
            continue;
        }
        let content = InputContent::new(&name, &file).map_err(|error| Error::File {
            name: name.clone(),
            reason: error.to_string(),
        })?;
        inputs.push(ScenarioInput {
            variant: None,
            name,
            content,
        });
    }
    Ok(LoadedScenario { scenario, inputs })
}

fn load_scenario(
    text: &str,
    options: &Options,
    edits: &Edits,
    files: &Files,
) -> Result<Scenario, Error> {
    let name = options.file_name();
    let settings = edits.settings();
    let scenario = load_with_policies(&name, text.as_bytes(), &settings, files, &options.policies)?;
    Ok(edits.extend_cases(scenario))
}

/// Aggregates progress across worker threads and forwards it to the user's callback.
pub(crate) struct ProgressReporter<'a> {
    options: &'a Options<'a>,
    /// The trial count that corresponds to 100% progress. The run may finish sooner.
    total_trials: f64,
    state: Mutex<ProgressState>,
}

#[derive(Default)]
struct ProgressState {
    /// Trials completed so far, including partial progress on running trials.
    completed_trials: f64,
    /// Set once the callback returns `false`, after which it's never called again.
    is_stopped: bool,
}

impl<'a> ProgressReporter<'a> {
    fn new(options: &'a Options<'a>, scenario: &Scenario) -> ProgressReporter<'a> {
        /// Typical number of steps in a search.
        const SEARCH_STEPS: f64 = 10.0;

        let steps = scenario.search.as_ref().map_or(1.0, |_| SEARCH_STEPS);
        let trials = scenario.cases.iter().map(|case| case.plan.rounds.last());
        ProgressReporter::for_trials(options, steps * trials.map(f64::from).sum::<f64>())
    }

    pub(crate) fn for_trials(options: &'a Options<'a>, total_trials: f64) -> ProgressReporter<'a> {
        ProgressReporter {
            options,
            total_trials,
            state: Mutex::default(),
        }
    }

    /// Advances progress by `fraction` of a trial. Returns `false` if the run should stop.
    pub(crate) fn advance(&self, fraction: f64) -> bool {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        state.completed_trials += fraction;
        if !state.is_stopped {
            let progress = (state.completed_trials / self.total_trials).min(1.0);
            state.is_stopped = !self.options.report_progress(progress);
        }
        !state.is_stopped
    }
}
