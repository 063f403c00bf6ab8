//! `edgelag run` and `edgelag compare`.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use super::args::{CompareArgs, ExecutionArgs, OutputArgs, OverrideArgs, RunArgs, UntilArg};
use super::execution;
use super::failure::CliError;
use super::output::{display_path, print_message};
use super::progress::Progress;
use super::rerun;
use super::signals::Signals;
use super::source::{self, Loaded};
use super::until;
use super::writer::ResultsWriter;
use edgelag_experiment::{
    self as experiment, CaseTrials, FailureMetrics, Order, Plan, Results, is_precise,
};
use edgelag_report::Bundle;
use edgelag_scenario::Workloads;

pub(super) fn run(args: &RunArgs) -> Result<ExitCode, CliError> {
    let loaded = source::scenario(&args.scenario)?;
    if !loaded.scenario.variants.is_empty() {
        let compare = rerun::suggestion("compare", &args.scenario.scenario, &args.scenario.edits);
        print_message(&format!(
            "note: `run` does not compare the variants; to compare them: {compare}"
        ));
    }
    let paths = [args.scenario.scenario.as_path()];
    let command = rerun::command("run", &paths, &args.scenario.edits, &loaded.scenario);
    run_and_write(
        &loaded,
        Task::Run,
        command,
        &args.execution_args,
        (&args.until, &args.results),
    )
}

pub(super) fn compare(args: &CompareArgs) -> Result<ExitCode, CliError> {
    let workloads = if args.allow_different_workloads {
        Workloads::Any
    } else {
        Workloads::Equal
    };
    let loaded = match &args.scenarios[..] {
        [path] if !args.on.is_empty() => source::on_systems(path, &args.on, &args.edits)?,
        _ if !args.on.is_empty() => {
            return Err(CliError::user(
                "`--on` needs exactly one scenario, which defines the workload",
            ));
        }
        [path] => {
            let loaded = source::single(path, &args.edits)?;
            if loaded.scenario.variants.is_empty() {
                return Err(nothing_to_compare(path, &args.edits));
            }
            loaded
        }
        several => source::several(several, &args.edits, workloads)?,
    };
    let paths: Vec<&Path> = args.scenarios.iter().map(PathBuf::as_path).collect();
    let mut command = rerun::command("compare", &paths, &args.edits, &loaded.scenario);
    command += &rerun::comparison_options(&args.on, args.allow_different_workloads);
    run_and_write(
        &loaded,
        Task::Compare,
        command,
        &args.execution_args,
        (&args.until, &args.results),
    )
}

fn nothing_to_compare(path: &Path, edits: &OverrideArgs) -> CliError {
    let compare = rerun::suggestion("compare", path, edits);
    let path = display_path(path);
    CliError::user(format!(
        "{path} has no variants to compare\n  = help: add another scenario or preset: {compare} \
         OTHER.toml\n  = help: or run its workload on several systems: {compare} --on \
         workers-kv,etcd\n  = help: or define two variants with changes by dotted key: \
         [variant.NAME] \"namespace.kv.cache.edge.ttl\" = \"30s\""
    ))
}

/// The command that uses the trials.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Task {
    Run,
    Compare,
}

/// Runs all trials and writes the results.
fn run_and_write(
    loaded: &Loaded,
    task: Task,
    command: String,
    execution_args: &ExecutionArgs,
    (until, args): (&UntilArg, &OutputArgs),
) -> Result<ExitCode, CliError> {
    let (scenario, command) = (&loaded.scenario, until.add_to(command));
    let until = until.precision(scenario)?;
    let plan = Plan {
        until: until.as_ref(),
        ..execution::plan(execution_args, scenario)
    };
    let mut writer = ResultsWriter::open(loaded, command, args, args.out.clone())?;
    let signals = Signals::listen()?.with_max_memory(scenario.max_memory);
    let trials = scenario
        .cases
        .iter()
        .map(|case| u64::from(plan.max_trials(case)))
        .sum();
    let progress = Progress::new(trials, args.no_progress, args.quiet);
    let on_progress = |fraction| {
        progress.add(fraction);
        signals.exit_code().is_none()
    };
    let on_trial_finished = |outcomes: &[CaseTrials]| progress.show(outcomes);
    let order = if task == Task::Compare {
        Order::Trials
    } else {
        Order::Cases
    };
    let threads = execution::threads(execution_args);
    let mut outcomes = experiment::run_plan(plan, order, threads, &on_progress, &on_trial_finished)
        .map_err(CliError::from_run)?;
    progress.finish();
    source::check_traces(scenario)?;
    if task == Task::Compare {
        experiment::keep_common_trials(&mut outcomes, scenario.cases.len());
    }
    let partial = signals.exit_code();
    if let Some(until) = until.as_ref().filter(|_| partial.is_none()) {
        let imprecise = outcomes
            .iter()
            .filter(|outcome| !is_precise(until, outcome))
            .count();
        let trials = outcomes.first().map_or(0, |outcome| outcome.trials.len());
        until::report(trials, (imprecise, outcomes.len()), args.quiet);
    }
    if partial.is_some() && outcomes.is_empty() {
        print_message("interrupted before the first trial finished; no results written");
    } else {
        let exit_code = execution::on_threads(threads, || {
            let mut results = Results::of(&outcomes);
            if args.each_trial {
                let failure_metrics = FailureMetrics::of(&outcomes);
                for outcome in &outcomes {
                    results.summary.add_trials(outcome, &failure_metrics);
                }
            }
            let comparison =
                (task == Task::Compare).then(|| experiment::compare(&outcomes, &results.summary));
            let (comparison, partial) = (comparison.as_ref(), partial.is_some());
            writer.write(Bundle {
                comparison,
                partial,
                ..Bundle::new(scenario, &results)
            })
        })??;
        if partial.is_none() {
            return Ok(exit_code);
        }
        print_message("interrupted: the results are partial");
    }
    Ok(partial.map_or(ExitCode::SUCCESS, ExitCode::from))
}
