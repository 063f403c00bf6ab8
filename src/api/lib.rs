//! The public interface of the library.

#![warn(missing_docs)]

mod document;
mod error;
mod estimate;
mod goal_check;
mod options;
mod query;
mod results;

#[doc(hidden)]
pub use document::results_schema;
#[doc(hidden)]
pub use document::{RESULTS_SCHEMA, ResultsDocument};
pub use edgelag_core::case::{MetricName as Metric, Stat};
pub use edgelag_core::model::price::CostItem as CostPart;
pub use edgelag_core::model::replication::{Operation, ReplicationPolicy};
pub use edgelag_core::model::workload::OpKind as Op;
pub use edgelag_experiment::Status;
pub use error::Error;
pub use estimate::Estimate;
pub use goal_check::GoalCheck;
pub use options::Options;
pub use query::Query;
pub use results::Results;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use edgelag_core::base::SourceFile;
use edgelag_core::base::parallel::Pool;
use edgelag_experiment::{self as experiment, Order, Plan, RunError, keep_common_trials, run_plan};
use edgelag_report::{InputContent, ScenarioInput};
use edgelag_scenario::{self as scenario, Scenario};
use edgelag_world::{Execution, OnProgress};

/// Runs the scenario in `text`.
///
/// This includes all points of a `[sweep]` and all variants, as with `edgelag sweep` and
/// `edgelag compare`. Results depend on the scenario, the edits and the seed only, not on the
/// number of threads.
///
/// # Errors
/// The scenario is wrong, a trial exceeds its limits, or the run stops before its first trial ends.
pub fn run(text: &str, options: &Options) -> Result<Results, Error> {
    let opened = RefCell::new(BTreeMap::new());
    let files = |name: &str| {
        let file = options.file_named(name)?;
        opened.borrow_mut().insert(name.to_owned(), file.clone());
        Ok(file)
    };
    let name = format!("{}.toml", options.scenario_name());
    let loaded = scenario::load_with_policies(
        &name,
        text.as_bytes(),
        &options.settings(),
        &files,
        &options.policies,
    );
    let scenario = loaded.map_err(|failure| Error::Scenario(failure.to_string()))?;
    let inputs = inputs(opened.into_inner()).map_err(Error::Scenario)?;
    let is_compared = !scenario.variants.is_empty();
    let order = if is_compared {
        Order::Trials
    } else {
        Order::Cases
    };
    let plan = Plan {
        cases: &scenario.cases,
        execution: Execution::Direct,
        until: None,
    };
    let progress = Progress {
        options,
        trials: trial_count(&scenario),
        state: Mutex::default(),
    };
    let on_progress: &OnProgress = &|fraction| progress.add(fraction);
    let mut outcomes = run_plan(plan, order, options.thread_count(), on_progress, &|_| {})?;
    let partial = progress.is_stopped();
    if outcomes.is_empty() && partial {
        return Err(Error::Stopped);
    }
    if is_compared {
        keep_common_trials(&mut outcomes, scenario.cases.len());
    }
    let pool = Pool::new(options.thread_count()).map_err(RunError::from)?;
    let results = pool.install(|| experiment::Results::of(&outcomes));
    let comparison = is_compared.then(|| experiment::compare(&outcomes, &results.summary));
    drop(outcomes);
    Ok(Results::new(
        options,
        scenario,
        (results, comparison),
        partial,
        inputs,
    ))
}

/// What `run.json` stores of the files that the scenario names. Other scenarios are part of its
/// merged text.
fn inputs(files: BTreeMap<String, SourceFile>) -> Result<Vec<ScenarioInput>, String> {
    let files = files
        .into_iter()
        .filter(|(name, _)| !edgelag_scenario::is_scenario_file(name));
    let input = |(name, file): (String, SourceFile)| {
        let content = InputContent::of(&name, &file)
            .map_err(|reason| format!("cannot read {name}: {reason}"))?;
        Ok(ScenarioInput {
            variant: None,
            name,
            content,
        })
    };
    files.map(input).collect()
}

fn trial_count(scenario: &Scenario) -> f64 {
    scenario
        .cases
        .iter()
        .map(|case| f64::from(case.trials))
        .sum()
}

/// Reports progress from all threads to the caller's function.
struct Progress<'a> {
    options: &'a Options<'a>,
    trials: f64,
    /// The number of finished trials, with fractions; whether the caller has stopped the run.
    state: Mutex<(f64, bool)>,
}

impl Progress<'_> {
    /// Adds a fraction of a trial; returns whether to continue.
    fn add(&self, fraction: f64) -> bool {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        state.0 += fraction;
        state.1 = state.1
            || !self
                .options
                .report_progress((state.0 / self.trials).min(1.0));
        !state.1
    }

    fn is_stopped(&self) -> bool {
        self.state.lock().unwrap_or_else(PoisonError::into_inner).1
    }
}
