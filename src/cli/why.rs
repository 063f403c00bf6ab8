//! `edgelag why`: replays a trial to explain a stale read or failed flow.

mod destination;

use std::process::ExitCode;

use edgelag_api::fixes::{FixDepth, FixTester, expected_trials};
use edgelag_api::{Edits, Error, WhyQuery};
use edgelag_explain::{Explainer, ExplainerOutput, FixComparison, RecordedTrial};
use edgelag_model::replication::CustomPolicies;

use crate::args::{WhyArgs, WhyFormat};
use crate::execution::cores;
use crate::failure::CliError;
use crate::output::{
    display_path, pluralize, print_document, print_json, print_message, print_results,
};
use crate::progress::Progress;
use crate::signals::Signals;
use crate::source::{InputScenario, check_traces};
use destination::Destination;

/// Explains a stale read or failed flow from one trial, then compares candidate fixes.
///
/// # Errors
/// Fails if the source is unreadable or invalid, the arguments select something that isn't in it,
/// the trial fails, or the output can't be written.
pub(crate) fn why(args: &WhyArgs) -> Result<ExitCode, CliError> {
    // For a results directory, keep the saved trial count so that the scenario still matches its
    // results. Let `--trials 0` through so that validation rejects it.
    let mut edits = args.edits();
    if args.source.is_dir() && edits.trials != Some(0) {
        edits.trials = None;
    }
    let input = InputScenario::read(&args.source, &edits)?;
    let scenario = &input.loaded.scenario;

    let query = query(args);
    let explainer = Explainer::record(scenario, &input.loaded.name, &query)?;
    check_traces(scenario)?;
    if edits.to_edits() == Edits::default() {
        warn_if_trial_differs(&input, explainer.trial());
    }

    let signals = Signals::listen()?.with_max_memory(scenario.max_memory);
    let simulator = Simulator {
        trial: explainer.trial(),
        input: &input,
        args,
        signals: &signals,
    };

    let mut explanation = explainer.explain();
    if explanation.may_have_load_problem() {
        let trials = explainer.trial().case.plan.rounds.first().into();
        match simulator.run(trials, |tester| tester.load_problem()) {
            Ok(Some(problem)) => explanation.focus_on(problem),
            Ok(None) => {}
            Err(error) => return stop(error, &signals),
        }
    }
    let Some(plan) = explanation.fix_plan() else {
        print_narrative(&explanation, args)?;
        print_fixes(&explanation, None, "", args)?;
        return Ok(ExitCode::SUCCESS);
    };

    let mut destination = Destination::open(args, &input)?;
    if let Err(error) = print_narrative(&explanation, args) {
        destination.abandon();
        return Err(error);
    }

    let trials = expected_trials(explainer.trial().case, &plan);
    let fixes = match simulator.run(trials, |tester| tester.compare(&plan)) {
        Ok(comparison) => comparison.map(|(fixes, _)| fixes),
        Err(error) => {
            destination.abandon();
            return stop(error, &signals);
        }
    };

    let file_count = destination.write(&explanation.report(fixes.as_ref()), &input, args)?;
    let footer = format!(
        "\n{} written to {}\n",
        pluralize(file_count, "file"),
        display_path(destination.path())
    );
    print_fixes(&explanation, fixes.as_ref(), &footer, args)?;
    Ok(ExitCode::SUCCESS)
}

fn warn_if_trial_differs(input: &InputScenario, trial: &RecordedTrial) {
    if let Some(run) = &input.previous_run
        && run.has_fingerprint_mismatch(&trial.case.label, trial.fingerprint)
    {
        print_message(
            "warning: the repeated trial differs from the one in the results folder; the \
             explanation refers to the repeated trial\n  = help: run the scenario again",
        );
    }
}

/// Prints the explanation text early, so the user can read it while the much slower fix comparison
/// runs. Does nothing in JSON or quiet mode.
fn print_narrative(explanation: &ExplainerOutput, args: &WhyArgs) -> Result<(), CliError> {
    if args.format == WhyFormat::Human && !args.quiet {
        print_results(&explanation.to_text())?;
    }
    Ok(())
}

/// Prints the fix comparison and `footer`. In JSON mode, prints the whole explanation instead.
fn print_fixes(
    explanation: &ExplainerOutput,
    fixes: Option<&FixComparison>,
    footer: &str,
    args: &WhyArgs,
) -> Result<(), CliError> {
    let why = explanation.report(fixes);
    match args.format {
        WhyFormat::Json => print_json(&why.to_json()),
        WhyFormat::Human if args.quiet => Ok(()),
        WhyFormat::Human => print_document(&(why.fixes_to_text() + footer)),
    }
}

fn query(args: &WhyArgs) -> WhyQuery {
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
    }
}

/// Ends the command after a simulation failed or was interrupted.
fn stop(error: Error, signals: &Signals) -> Result<ExitCode, CliError> {
    if !matches!(error, Error::Stopped) {
        return Err(error.into());
    }
    print_message("interrupted; no results written");
    Ok(signals
        .exit_code()
        .map_or(ExitCode::FAILURE, ExitCode::from))
}

/// Runs variations of the recorded trial's case.
struct Simulator<'a> {
    trial: &'a RecordedTrial<'a>,
    input: &'a InputScenario,
    args: &'a WhyArgs,
    signals: &'a Signals,
}

impl Simulator<'_> {
    /// Does `work`, which takes about `trials` trials, while showing progress. Stops early on a signal.
    fn run<T>(&self, trials: u64, work: impl FnOnce(FixTester) -> T) -> T {
        let Simulator {
            trial,
            input,
            args,
            signals,
        } = *self;
        let progress = Progress::new(trials, args.progress_display());
        let position = trial.case_index;
        let result = work(FixTester {
            case: trial.case,
            single_case: trial.context().single_case,
            files: &|name| input.open_file(position, name),
            policies: &CustomPolicies::new(),
            depth: FixDepth::Full {
                trials: args.edits().trials,
                events: trial.events,
            },
            threads: args.threads.map_or_else(cores, usize::from),
            on_progress: &|trials| {
                progress.advance(trials);
                signals.exit_code().is_none()
            },
        });

        progress.finish();
        result
    }
}
