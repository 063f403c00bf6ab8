//! `edgelag solve`: finds the best point of a sweep; finished trials are saved.

use std::path::Path;
use std::process::ExitCode;

use super::results::case_trials;
use super::trials::Runner;
use crate::args::SolveArgs;
use crate::failure::CliError;
use crate::output::display_path;
use crate::source::{self, Loaded};
use crate::writer::ResultsWriter;
use crate::{execution, rerun};
use edgelag_core::case::Objective;
use edgelag_experiment::{Search, TrialId};
use edgelag_scenario::why_no_value;

/// Finds the best point of a sweep that meets all goals.
pub(crate) fn solve(args: &SolveArgs) -> Result<ExitCode, CliError> {
    let loaded = source::scenario(&args.scenario)?;
    let objective = objective(&loaded, &args.scenario.scenario)?;
    let command = rerun::command(
        "solve",
        &[&args.scenario.scenario],
        &args.scenario.edits,
        &loaded.scenario,
    );
    let plan = execution::plan(&args.runner.execution_args, &loaded.scenario);
    let writer = ResultsWriter::open(
        &loaded,
        command,
        &args.runner.results,
        args.runner.results.out.clone(),
    )?;
    let mut runner = Runner::start(writer, &plan, None, &args.runner)?;
    let mut search = Search::new(&plan, objective);
    // Each round runs the missing trials, then analyses one point at a time.
    while let Some(trials) = search.next_trials()
        && runner.run(&trials.concat())?
    {
        search.analyse(|jobs| case_trials(std::slice::from_ref(&runner.journal), &plan, jobs))?;
    }
    if let Some(code) = runner.interruption()? {
        return Ok(code);
    }
    let solved = search.finish();
    let point_trials =
        |(case, trials): (usize, u32)| (0..trials).map(move |trial| TrialId { case, trial });
    let trials = solved.trials.iter().copied().enumerate();
    runner.finish(
        &trials.flat_map(point_trials).collect::<Vec<_>>(),
        Some(&solved),
    )
}

/// The objective, which is the same for all points.
fn objective<'l>(loaded: &'l Loaded, path: &Path) -> Result<&'l Objective, CliError> {
    let scenario = &loaded.scenario;
    let file = display_path(path);
    if scenario.axes.is_empty() {
        return Err(CliError::user(format!(
            "{file} has no [sweep] table\n  = help: add lists or ranges of values: [sweep] \
             \"namespace.kv.cache.edge.ttl\" = [\"10s\", \"60s\"]"
        )));
    }
    let Some(objective) = &scenario.cases[0].objective else {
        return Err(CliError::user(format!(
            "{file} has no objective\n  = help: add one, e.g. minimise = \"read.p99\""
        )));
    };
    let reasons = scenario
        .cases
        .iter()
        .map(|case| why_no_value(case, &objective.selection));
    match reasons.collect::<Option<Vec<_>>>() {
        Some(reasons) => Err(CliError::user(format!(
            "the objective `{}` in {file} is not reported for any point: {}",
            objective.text, reasons[0]
        ))),
        None => Ok(objective),
    }
}
