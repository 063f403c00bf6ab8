//! Runs a scenario from its text.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use edgelag_base::SourceFile;
use edgelag_experiment::Plan;
use edgelag_report::{InputContent, ScenarioInput};
use edgelag_scenario::{Scenario, is_scenario_file, load_with_policies};
use edgelag_sim::Execution;

use crate::error::Error;
use crate::options::Options;
use crate::pipeline::{Detail, MemoryStore, Pipeline};
use crate::results::Results;

/// Runs the scenario in `text`, as `edgelag run` does.
///
/// This includes all points of a `[sweep]` and all variants. Unless the scenario fixes `trials`,
/// each case runs until its result is clear or its budget is spent. Results depend on the scenario,
/// the options and the seed only, not on the number of threads.
///
/// # Errors
/// The scenario is wrong, a trial exceeds its limits, or the run stops before its first trial ends.
pub fn run(text: &str, options: &Options) -> Result<Results, Error> {
    let Loaded { scenario, inputs } = load(text, options)?;

    let threads = options.thread_count();
    let pipeline = Pipeline::new(&scenario, Execution::Direct, threads)?;
    let progress = Progress::new(options, &pipeline.plan());
    let on_progress = |fraction| progress.add(fraction);
    let mut store = MemoryStore::new(pipeline.plan(), threads, &on_progress);

    let allotment = pipeline.allot(&mut store)?;
    if allotment.trial_count() == 0 {
        return Err(Error::Stopped);
    }
    let findings = pipeline.findings(&allotment, &store, Detail::Estimates)?;
    drop(store);
    Ok(Results::new(options, scenario, findings, inputs))
}

/// A scenario, and what `run.json` stores of the files that it names.
pub(crate) struct Loaded {
    pub(crate) scenario: Scenario,
    pub(crate) inputs: Vec<ScenarioInput>,
}

/// Loads a scenario with the edits, files and policies of the options.
pub(crate) fn load(text: &str, options: &Options) -> Result<Loaded, Error> {
    let opened: RefCell<BTreeMap<String, SourceFile>> = RefCell::default();
    let open = |name: &str| {
        let file = options.file_named(name)?;
        opened.borrow_mut().insert(name.to_owned(), file.clone());
        Ok(file)
    };
    let scenario = load_with_policies(
        &options.file_name(),
        text.as_bytes(),
        &options.edits.settings(),
        &open,
        &options.policies,
    )?;

    let mut inputs = Vec::new();
    for (name, file) in opened.into_inner() {
        // Other scenarios are part of the merged text.
        if is_scenario_file(&name) {
            continue;
        }
        let content = InputContent::of(&name, &file).map_err(|error| Error::File {
            name: name.clone(),
            reason: error.to_string(),
        })?;
        inputs.push(ScenarioInput {
            variant: None,
            name,
            content,
        });
    }
    Ok(Loaded { scenario, inputs })
}

/// Reports progress from all threads to the caller's function.
pub(crate) struct Progress<'a> {
    options: &'a Options<'a>,
    /// The most trials that the run can have.
    trials: f64,
    state: Mutex<ProgressState>,
}

#[derive(Default)]
struct ProgressState {
    /// The number of finished trials, with fractions.
    finished: f64,
    /// Whether the caller has stopped the run. Its function is then not called again.
    is_stopped: bool,
}

impl<'a> Progress<'a> {
    fn new(options: &'a Options<'a>, plan: &Plan) -> Progress<'a> {
        let trials = plan.cases.iter().map(|case| case.rounds.last());
        Progress::of_trials(options, trials.map(f64::from).sum())
    }

    pub(crate) fn of_trials(options: &'a Options<'a>, trials: f64) -> Progress<'a> {
        Progress {
            options,
            trials,
            state: Mutex::default(),
        }
    }

    /// Adds a fraction of a trial; returns whether to continue.
    pub(crate) fn add(&self, fraction: f64) -> bool {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        state.finished += fraction;
        if !state.is_stopped {
            let share = (state.finished / self.trials).min(1.0);
            state.is_stopped = !self.options.report_progress(share);
        }
        !state.is_stopped
    }
}
