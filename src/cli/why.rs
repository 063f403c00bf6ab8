//! `edgelag why`.

mod destination;

use std::process::ExitCode;

use edgelag_api::{Edits, WhyQuery};
use edgelag_base::parallel::Pool;
use edgelag_explain::{Explained, Inquiry, RecordedTrial, Stopped};

use crate::args::{Format, WhyArgs};
use crate::execution::{cores, thread_pool};
use crate::failure::CliError;
use crate::output::{
    display_path, pluralize, print_document, print_json, print_message, print_results,
};
use crate::progress::Progress;
use crate::signals::Signals;
use crate::source::{Subject, check_traces};
use destination::Destination;

/// Ranks the remedies for stale reads or broken flows, and explains some of one trial.
///
/// # Errors
/// The source cannot be read or is invalid, the arguments select something that it lacks, the trial
/// fails, or the output cannot be written.
pub(crate) fn why(args: &WhyArgs) -> Result<ExitCode, CliError> {
    // The scenario of a folder keeps its trials, or it would no longer belong to the folder. Zero
    // stays, to be reported as invalid.
    let mut edits = args.edits.clone();
    if args.source.is_dir() && edits.trials != Some(0) {
        edits.trials = None;
    }
    let subject = Subject::read(&args.source, &edits)?;
    let scenario = &subject.loaded.scenario;

    let query = query(args, &subject);
    let inquiry = Inquiry::record(scenario, &subject.loaded.name, &query)?;
    check_traces(scenario)?;
    if edits.to_edits() == Edits::default() {
        warn_if_trial_differs(&subject, inquiry.trial());
    }

    let files = |name: &str| subject.open_file(inquiry.trial().position, name);
    let mut explained = inquiry.explain(&files);
    if !explained.has_stories() {
        print_answer(&explained, "", args)?;
        return Ok(ExitCode::SUCCESS);
    }

    let mut destination = Destination::open(args, &subject)?;
    let signals = Signals::listen()?.with_max_memory(scenario.max_memory);
    let pool = thread_pool(args.threads.map_or_else(cores, usize::from))?;
    if let Err(Stopped) = rank_remedies(&mut explained, args, &pool, &signals) {
        destination.abandon();
        print_message("interrupted; no results written");
        return Ok(signals
            .exit_code()
            .map_or(ExitCode::FAILURE, ExitCode::from));
    }

    let file_count = destination.write(&explained.why(), &subject, args)?;
    let footer = format!(
        "\n{} written to {}\n",
        pluralize(file_count, "file"),
        display_path(destination.path())
    );
    print_answer(&explained, &footer, args)?;
    Ok(ExitCode::SUCCESS)
}

fn warn_if_trial_differs(subject: &Subject, trial: &RecordedTrial) {
    if let Some(run) = &subject.earlier_run
        && run.contradicts(&trial.case.label, trial.fingerprint)
    {
        print_message(
            "warning: the repeated trial differs from the one in the results folder; the \
             explanation refers to the repeated trial\n  = help: run the scenario again",
        );
    }
}

/// Prints JSON, or the text for people and then `footer`.
fn print_answer(explained: &Explained, footer: &str, args: &WhyArgs) -> Result<(), CliError> {
    match args.format {
        Format::Json => print_json(&explained.why().to_json()),
        Format::Human if args.quiet => Ok(()),
        Format::Human => print_text(&(explained.to_text() + footer)),
    }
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

fn query(args: &WhyArgs, subject: &Subject) -> WhyQuery {
    WhyQuery {
        case: args.case.clone(),
        trial: args.trial,
        client: args.client.clone(),
        namespace: args.namespace.clone(),
        location: args.location.clone(),
        key: args.key.clone(),
        at: args.at.clone(),
        each_cause: args.each_cause,
        count: args.count.map(|count| count as usize),
        all_remedies: args.all_remedies,
        max_trials: args.edits.trials.or_else(|| trials_of_run(subject)),
    }
}

/// The trials of the run that is explained; `None` without a run.
fn trials_of_run(subject: &Subject) -> Option<u32> {
    subject.earlier_run.as_ref()?.trials()
}

/// Tests the remedies, with a progress bar, until a signal arrives.
fn rank_remedies(
    explained: &mut Explained,
    args: &WhyArgs,
    pool: &Pool,
    signals: &Signals,
) -> Result<(), Stopped> {
    let progress = Progress::new(explained.total_trials(), args.progress_display());
    let on_progress = |trials: f64| {
        progress.add(trials);
        signals.exit_code().is_none()
    };

    let ranked = explained.rank_remedies(pool, &on_progress);
    progress.finish();
    ranked
}
