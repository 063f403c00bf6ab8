//! `edgelag validate`: checks a scenario's predictions against real measurements.

mod prediction;
mod replay;

use std::path::PathBuf;
use std::process::ExitCode;

use edgelag_cli::args::ExecutionArgs;
use edgelag_cli::failure::{CliError, FAILED, INCONCLUSIVE};
use edgelag_cli::output::{print_document, print_json, print_message, print_results};
use edgelag_cli::progress::{Progress, ProgressDisplay};
use edgelag_cli::results_dir::OutputFile;
use edgelag_cli::signals::Signals;
use edgelag_cli::source::{self, InputScenario, LoadedScenario};
use edgelag_cli::terminal::results_width;
use edgelag_cli::{execution, input};
use edgelag_experiment::run;
use edgelag_model::case::Case;
use edgelag_scenario::Scenario;

use crate::args::{CardFormat, ValidateArgs, aliases};
use crate::card::{validation_chart, validation_json, validation_report};
use crate::commands::files::{is_history, print_warnings, read_measurements};
use crate::measurements::ReadPurpose;
use crate::observation::Observation;
use crate::observations::{Observations, observations};
use crate::validation::{Validation, ValidationStatus, predictor};
use prediction::{LocationResolver, Prediction};
use replay::Replay;

/// Prints measured and predicted values side by side and returns the verdict as an exit code.
pub(crate) fn validate(args: &ValidateArgs) -> Result<ExitCode, CliError> {
    let mut subject = InputScenario::read(&args.scenario, &args.edits)?;
    input::register(&args.files);
    let chart = args.force.claim_if_given(args.chart.as_deref())?;

    let scenario = &subject.loaded.scenario;
    let case = only_case(scenario)?;
    let aliases = aliases(&args.location);
    let mut resolver = LocationResolver::new(case, &aliases);

    let (histories, other_files): (Vec<PathBuf>, Vec<PathBuf>) = args
        .files
        .iter()
        .cloned()
        .partition(|path| is_history(path));
    let files = read_measurements(&other_files, ReadPurpose::Validation)?;
    let Observations {
        values: mut observations,
        warnings,
        omissions,
    } = observations(files, &aliases).map_err(CliError::user)?;
    for observation in &mut observations {
        // An empty location denotes an aggregate over all locations.
        if !observation.location.is_empty() {
            observation.location = resolver.resolve(&observation.location)?;
        }
    }

    let signals = Signals::listen()?.with_max_memory(scenario.max_memory);
    let progress = Progress::new(u64::from(case.plan.rounds.first()), ProgressDisplay::Bar);
    let mut replay = Replay {
        scenario,
        source: &mut subject.sources[0],
        overrides: &args.edits,
        resolver: &mut resolver,
    };

    let predict_all = || -> Result<Vec<Prediction>, CliError> {
        let mut predictions =
            predict_values(scenario, observations, &args.execution_args, &progress)?;
        for path in &histories {
            predictions.extend(replay.predict(path)?);
        }
        Ok(predictions)
    };
    let predictions = signals.exit_on_signal_during(predict_all, || {
        progress.finish();
        print_message("interrupted; nothing was compared");
    })?;
    progress.finish();
    let predictions = predictions?;

    print_warnings(&warnings);
    print_warnings(&resolver.warnings());
    let results = Validation {
        omissions,
        ..compare(predictions)?
    };
    write_report(args, chart.as_ref(), &subject.loaded, &results)?;
    Ok(exit_code(results.verdict()))
}

/// Returns the scenario's only case. Fails unless there is exactly one case and one namespace,
/// because measurements don't say which case or namespace they belong to.
fn only_case(scenario: &Scenario) -> Result<&Case, CliError> {
    match &scenario.cases[..] {
        [case] if case.namespaces.len() == 1 => Ok(case),
        _ => Err(CliError::user(
            "`validate` needs a scenario with one namespace and no sweep",
        )),
    }
}

/// Runs the scenario as written and pairs each observation with its prediction.
fn predict_values(
    scenario: &Scenario,
    observations: Vec<Observation>,
    args: &ExecutionArgs,
    progress: &Progress,
) -> Result<Vec<Prediction>, CliError> {
    if observations.is_empty() {
        return Ok(Vec::new());
    }

    let plan = execution::plan(args, scenario);
    let threads = execution::threads(args);
    let on_progress = |fraction| {
        progress.advance(fraction);
        true
    };
    let case_trials =
        run(plan.cases, threads, plan.execution, &on_progress).map_err(CliError::from_run)?;
    source::check_traces(scenario)?;

    let prediction_for = predictor(&case_trials[0]);
    let mut predictions = Vec::new();
    for measured in observations {
        predictions.push(Prediction {
            predicted: prediction_for(&measured),
            measured,
        });
    }
    Ok(predictions)
}

/// Compares each measurement with its prediction. Fails if the scenario predicts none of the
/// measured values.
fn compare(predictions: Vec<Prediction>) -> Result<Validation, CliError> {
    let mut results = Validation::default();
    for prediction in predictions {
        results.add(prediction.measured, prediction.predicted);
    }

    if results.values.is_empty() {
        let help = "add clients that run the measured operations at the measured locations";
        return Err(
            CliError::user("the files have no value that the scenario predicts").with_help(help),
        );
    }
    Ok(results)
}

/// Prints the validation report, and writes the chart if one was requested.
fn write_report(
    args: &ValidateArgs,
    chart: Option<&OutputFile>,
    loaded: &LoadedScenario,
    results: &Validation,
) -> Result<(), CliError> {
    if let Some(chart) = chart {
        chart.write(validation_chart(&loaded.scenario.title, results).to_svg())?;
    }

    let title = match args.format {
        CardFormat::Markdown if loaded.scenario.title.is_empty() => &loaded.name[..],
        CardFormat::Markdown => &loaded.scenario.title,
        _ => "",
    };
    let report = validation_report(title, results);
    match args.format {
        CardFormat::Human => print_results(&(report.to_text(results_width()) + "\n")),
        CardFormat::Json => print_json(&validation_json(results)),
        CardFormat::Markdown => print_document(&report.to_markdown()),
    }
}

fn exit_code(verdict: ValidationStatus) -> ExitCode {
    match verdict {
        ValidationStatus::Pass => ExitCode::SUCCESS,
        ValidationStatus::Fail => ExitCode::from(FAILED),
        ValidationStatus::Inconclusive => ExitCode::from(INCONCLUSIVE),
    }
}
