//! `edgelag validate`.

use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use serde_json::json;

use super::calibrate::{measurements, text};
use crate::args::{CardFormat, OverrideArgs, TrialArgs, ValidateArgs};
use crate::execution;
use crate::failure::{CliError, exit_code};
use crate::folder::write_named;
use crate::history::export::{as_history, read_history, record};
use crate::output::{display_path, print_document, print_json, print_message, print_results};
use crate::progress::Progress;
use crate::signals::Signals;
use crate::source::{self, Loaded, Source};
use crate::terminal::results_width;
use crate::why::ExplainInput;
use edgelag_core::case::{Case, Population};
use edgelag_core::stats::Estimate;
use edgelag_experiment::{Validated, overall_validation, predict, run};
use edgelag_measurements::{Observation, Places, judged, location, observations};
use edgelag_report::{WriteEnd, measured_name, validation, validation_chart, validation_json};
use edgelag_scenario::{Scenario, quoted};

/// Compares the results of a scenario with measurements.
pub(crate) fn validate(args: &ValidateArgs) -> Result<ExitCode, CliError> {
    let ExplainInput {
        loaded,
        mut sources,
        ..
    } = ExplainInput::read(&args.scenario, &args.edits)?;
    let case = match &loaded.scenario.cases[..] {
        [case] if case.namespaces.len() == 1 => case,
        _ => {
            return Err(CliError::user(
                "`validate` needs a scenario with one namespace and without a sweep",
            ));
        }
    };
    let places: Places = args.place.iter().cloned().collect();
    let locate = |name: &str| locate(name, case, &places);

    let is_history = |path: &&PathBuf| {
        text(path)
            .is_ok_and(|text| text.starts_with(b"client,op,key,value,start_ns,end_ns,ok,version"))
    };
    let (histories, files): (Vec<&PathBuf>, Vec<&PathBuf>) =
        args.files.iter().partition(is_history);
    let (mut measured, notes) = observations(&measurements(&files)?, &places);
    for observation in measured
        .iter_mut()
        .filter(|observation| !observation.location.is_empty())
    {
        observation.location = locate(&observation.location)?;
    }

    let signals = Signals::listen()?.with_max_memory(loaded.scenario.max_memory);
    let progress = Progress::new(u64::from(case.trials), false, false);
    let on_progress = |fraction| {
        progress.add(fraction);
        signals.exit_code().is_none()
    };
    let mut predictions = Vec::new();
    if !measured.is_empty() {
        let plan = execution::plan(&args.execution_args, &loaded.scenario);
        let threads = execution::threads(&args.execution_args);
        let outcomes =
            run(plan.cases, threads, plan.execution, &on_progress).map_err(CliError::from_run)?;
        if let Some(code) = signals.exit_code() {
            return Ok(ExitCode::from(code));
        }
        source::check_traces(&loaded.scenario)?;
        let predict = predict(&outcomes[0]);
        predictions.extend(
            measured
                .into_iter()
                .map(|measured| (predict(&measured), measured)),
        );
    }
    for path in histories {
        predictions.extend(history(
            path,
            &mut sources[0],
            &args.edits,
            &loaded.scenario,
            &locate,
        )?);
    }
    progress.finish();

    for note in &notes {
        print_message(&format!("note: {note}"));
    }
    let values = compare(predictions)?;
    write_card(args, &loaded, &values)?;
    Ok(exit_code(Some(overall_validation(&values))))
}

/// The location of the scenario that a place in the measurements stands for.
fn locate(name: &str, case: &Case, places: &Places) -> Result<String, CliError> {
    let place = location(name, places);
    let known = case
        .locations
        .iter()
        .find(|known| known.name.eq_ignore_ascii_case(&place));
    let Some(known) = known else {
        let help = format!("name one of its locations: --place '{name}=LOCATION'");
        return Err(CliError::user(format!(
            "the scenario has no location `{name}`\n  = help: {help}"
        )));
    };
    Ok(known.name.clone())
}

/// Compares each measured value with its prediction, and prints a note for those that have none.
fn compare(predictions: Vec<(Option<Estimate>, Observation)>) -> Result<Vec<Validated>, CliError> {
    let mut values = Vec::new();
    for (predicted, measured) in predictions {
        match predicted {
            Some(predicted) => values.push(Validated::new(measured, predicted)),
            None => print_message(&format!(
                "note: the simulation does not predict {}",
                measured_name(&measured)
            )),
        }
    }

    if values.is_empty() {
        let help = "measure latencies of clients, hit ratios or shares of stale reads";
        return Err(CliError::user(format!(
            "the files have no value that the scenario predicts\n  = help: {help}"
        )));
    }
    Ok(values)
}

/// Prints the comparison, and writes its chart if the arguments ask for one.
fn write_card(args: &ValidateArgs, loaded: &Loaded, values: &[Validated]) -> Result<(), CliError> {
    if let Some(path) = &args.chart
        && let Some(chart) = validation_chart(&loaded.scenario.title, values)
    {
        write_named(path, |out| out.write_all(chart.as_bytes()))
            .map_err(CliError::on_path("writing", path))?;
    }

    let title = match args.format {
        CardFormat::Markdown if loaded.scenario.title.is_empty() => &loaded.name[..],
        CardFormat::Markdown => &loaded.scenario.title,
        _ => "",
    };
    let card = validation(title, values);
    match args.format {
        CardFormat::Human => print_results(&(card.to_text(results_width()) + "\n")),
        CardFormat::Json => print_json(&validation_json(values)),
        CardFormat::Markdown => print_document(&card.to_markdown()),
    }
}

/// What the reads of a history saw of its writes, with predictions. The simulation repeats the
/// operations, and the same rules judge both.
fn history(
    path: &Path,
    source: &mut Source,
    edits: &OverrideArgs,
    scenario: &Scenario,
    locate: &dyn Fn(&str) -> Result<String, CliError>,
) -> Result<Vec<(Option<Estimate>, Observation)>, CliError> {
    let (name, case) = (display_path(path), &scenario.cases[0]);
    let error = |problem: &dyn Display| CliError::user(format!("{name}: {problem}"));
    let history = read_history(path)?;
    let mut measured = judged(&history).map_err(|problem| error(&problem))?;
    if measured.is_empty() {
        return Err(error(&"it has no successful reads"));
    }
    for observation in &mut measured {
        observation.location = locate(&observation.location)?;
    }
    let mut trace = "location,operation,key,time\n".to_owned();
    // Not earlier than that of the scenario, which may have faults until then.
    let mut end = case.horizon.as_nanos();
    for record in &history.operations {
        let (place, key) = (
            locate(history.location(record))?,
            history.name(record.key).replace('"', "\"\""),
        );
        trace += &format!(
            "{place},{},\"{key}\",{}\n",
            record.kind.name(),
            record.start
        );
        end = end.max(record.start.try_into().unwrap_or(0));
    }
    source.add_file(name.clone(), trace);
    let at: Vec<&str> = case
        .locations
        .iter()
        .map(|location| &location.name[..])
        .collect();
    let (at, namespace, file) = (json!(at), json!(case.namespaces[0].name), json!(name));
    let trace = format!("{{ file = {file}, unit = \"ns\" }}");
    // The time until a read reaches its location, such as the start of a command, makes it fresher.
    let access = |clients: &Population| {
        scenario
            .single_case(0, 0)
            .toml_at(&format!("client.{}.access", quoted(&clients.name)))
    };
    let access = case
        .populations
        .iter()
        .find_map(access)
        .map_or_else(String::new, |it| format!(", access = {it}"));
    let client = format!(
        "client={{ history = {{ at = {at}, namespace = {namespace}, trace = {trace}{access} }} }}"
    );
    let mut edits = edits.clone();
    edits.set.extend([
        client,
        "warmup=0s".to_owned(),
        format!("horizon={}s", end / 1_000_000_000 + 1),
    ]);
    // With a single trial, uncertain numbers have their middle values.
    edits.trials = Some(1);
    let repeated = source.load_changed(&edits)?;
    let (case, trial) = record(
        &repeated,
        &TrialArgs {
            case: None,
            trial: 0,
        },
    )?;
    let simulated = judged(&as_history(case, &trial, WriteEnd::Commit)?).map_err(CliError::user)?;
    let predict = |measured: Observation| {
        let is_same =
            |other: &&Observation| other.is_alike(&measured) && other.stat == measured.stat;
        // The operations are the same, so their variation counts once.
        let predicted = simulated
            .iter()
            .find(is_same)
            .map(|simulated| simulated.estimate);
        let is_open = |interval: &(f64, f64)| interval.1.is_infinite();
        let once = |it: Estimate| Estimate {
            interval: it.interval.filter(is_open),
            n: 0,
            ..it
        };
        (predicted.map(once), measured)
    };
    Ok(measured.into_iter().map(predict).collect())
}
