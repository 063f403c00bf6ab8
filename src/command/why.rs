//! `edgelag why`.

mod destination;
mod input;

use std::process::ExitCode;

use crate::args::{Format, WhyArgs};
use crate::execution::{cores, on_threads};
use crate::failure::CliError;
use crate::output::{
    display_path, pluralize, print_document, print_json, print_message, print_results,
};
use crate::progress::Progress;
use crate::signals::Signals;
use crate::source::check_traces;
use destination::Destination;
use edgelag_experiment::why::{Ranking, RecordedTrial, RemedyPlan, WhyError, WhyQuery};
use edgelag_report::why::{Why, without_stale_reads};
pub(super) use input::ExplainInput;

/// Ranks the remedies for stale reads, and explains some stale reads of one trial.
///
/// # Errors
/// The source cannot be read or is invalid, the arguments select something that it lacks, the trial
/// fails, or the output cannot be written.
pub fn why(args: &WhyArgs) -> Result<ExitCode, CliError> {
    let input = ExplainInput::read(&args.source, &args.edits)?;
    let scenario = &input.loaded.scenario;

    let query = query(args);
    let trial = RecordedTrial::find(scenario, &query).map_err(|error| with_help(&error))?;
    check_traces(scenario)?;
    input.check_fingerprint(trial.case, &args.edits, trial.fingerprint);

    let files = |name: &str| input.open_file(trial.position, name);
    let trial_context = trial.context(&files);
    let reads = trial.explain(&trial_context);
    let mut why = Why {
        scenario: &input.loaded.name,
        trial_context,
        reads: &reads,
        remedies: None,
    };

    let Some(first_read) = reads.first() else {
        if args.format == Format::Json {
            print_json(&why.to_json())?;
        } else if !args.quiet {
            print_results(&without_stale_reads(scenario, &query, &trial))?;
        }
        return Ok(ExitCode::SUCCESS);
    };

    let mut destination = Destination::open(args, &input)?;
    let signals = Signals::listen()?.with_max_memory(scenario.max_memory);
    let plan = trial.plan_remedies(&trial_context, first_read);
    let Some(ranking) = rank(&plan, args, &signals)? else {
        destination.abandon();
        print_message("interrupted; no results written");
        return Ok(ExitCode::from(signals.exit_code().unwrap_or(1)));
    };
    why.remedies = Some(&ranking);

    let file_count = destination.write(&why, &input, args)?;
    if args.format == Format::Json {
        print_json(&why.to_json())?;
    } else if !args.quiet {
        print_text(&format!(
            "{}\n{} written to {}\n",
            why.to_text(&scenario.title, &trial),
            pluralize(file_count, "file"),
            display_path(destination.path())
        ))?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Breaks long lines, but not those with a setting, which are there to be copied.
fn print_text(text: &str) -> Result<(), CliError> {
    for line in text.split_inclusive('\n') {
        if line.trim_start().starts_with("--set ") {
            print_document(line)?;
        } else {
            print_results(line)?;
        }
    }
    Ok(())
}

fn query(args: &WhyArgs) -> WhyQuery {
    WhyQuery {
        case: args.case.clone(),
        trial: args.trial,
        namespace: args.namespace.clone(),
        location: args.location.clone(),
        key: args.key.clone(),
        at: args.at.clone(),
        each_cause: args.each_cause,
        count: args.count.map(|count| count as usize),
        all_remedies: args.all_remedies,
    }
}

fn with_help(error: &WhyError) -> CliError {
    match error.help() {
        Some(help) => CliError::user(format!("{error}\n  = help: {help}")),
        None => CliError::user(error.to_string()),
    }
}

/// Tests the remedies on all cores, with a progress bar; `None` after an interruption.
fn rank(plan: &RemedyPlan, args: &WhyArgs, signals: &Signals) -> Result<Option<Ranking>, CliError> {
    let progress = Progress::new(plan.total_trials(), args.progress_display());
    let on_progress = |trials: f64| {
        progress.add(trials);
        signals.exit_code().is_none()
    };

    let ranking = on_threads(cores(), || plan.rank(&on_progress))?;
    progress.finish();
    Ok(ranking)
}
