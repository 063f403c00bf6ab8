//! `edgelag why`.

mod destination;
mod input;
mod selector;
mod stdout;

use std::process::ExitCode;

use super::args::{Format, WhyArgs};
use super::execution::{self, cores};
use super::failure::CliError;
use super::history::export::{check_order, check_size, check_trial, select_case};
use super::output::{display_path, pluralize, print_json, print_message, print_results};
use super::progress::Progress;
use super::signals::Signals;
use super::source::{Loaded, check_traces};
use destination::Destination;
use edgelag_core::base::Span;
use edgelag_core::case::Case;
use edgelag_core::observe::FaultPeriod;
use edgelag_experiment::why;
use edgelag_experiment::why::{
    ChangePlan, Explanation, SelectedRead, Selection, TrialContext, pick,
};
use edgelag_report::why::Why;
use edgelag_scenario::SingleCase;
use edgelag_scenario::text::parse_quantity;
use edgelag_world::{History, OnProgress, record_trial};
pub(super) use input::ExplainInput;

/// A repeated trial and the reads that were selected from it.
struct Recorded<'a> {
    case: &'a Case,
    /// The position of the case in the scenario.
    index: usize,
    single_case: SingleCase,
    history: History,
    selection: Selection,
    selector: why::ReadSelector,
    faults: Vec<FaultPeriod>,
    /// The number of events in the trial.
    events: u64,
}

/// The changes of a read are tested with about this many events, which takes ten seconds on two
/// cores. A limit in seconds would make results depend on the speed of the machine.
const MAX_EVENTS: u64 = 40_000_000;
/// Trials that are always allowed: enough for the values of one TTL and some single changes.
const MIN_TRIALS: u64 = 16;

impl Recorded<'_> {
    /// The maximum number of trials to test changes for one read. Without a limit if each simulates
    /// only a single key.
    fn max_trials(&self) -> u64 {
        if self.case.keys_are_independent() {
            u64::MAX
        } else {
            (MAX_EVENTS / self.events.max(1)).max(MIN_TRIALS)
        }
    }
}

/// Explains stale reads of one trial.
///
/// # Errors
/// The source cannot be read or is invalid, the arguments select something that it lacks, the trial
/// fails, or the output cannot be written.
pub fn why(args: &WhyArgs) -> Result<ExitCode, CliError> {
    let input = ExplainInput::read(&args.source, &args.edits)?;
    let Loaded { name, scenario, .. } = &input.loaded;
    let recorded = record(args, &input)?;
    let is_text = args.format == Format::Human && !args.quiet;
    let (is_requested, failed) = is_text
        .then(|| stdout::failed(&recorded))
        .flatten()
        .unwrap_or_default();
    let picks = match &recorded.selection {
        selection if is_requested || *selection == Selection::Nothing(0) && !failed.is_empty() => {
            print_results(&failed)?;
            return Ok(ExitCode::SUCCESS);
        }
        Selection::Stale(picks) => {
            let default = if args.each_cause { picks.len() } else { 1 };
            &picks[..args
                .count
                .map_or(default, |count| count as usize)
                .min(picks.len())]
        }
        Selection::Fresh(record) => {
            print_results(&stdout::fresh(
                recorded.case,
                &recorded.history.records[*record],
                &recorded.history,
            ))?;
            return Ok(ExitCode::SUCCESS);
        }
        Selection::Nothing(read_count) => {
            print_results(
                &(stdout::nothing(args, scenario, recorded.case, *read_count)? + &failed),
            )?;
            return Ok(ExitCode::SUCCESS);
        }
    };
    let mut destination = Destination::open(args, &input)?;
    let signals = Signals::listen()?.with_max_memory(scenario.max_memory);
    let files = |name: &str| input.open_file(recorded.index, name);
    let trial_context = TrialContext {
        case: recorded.case,
        single_case: &recorded.single_case,
        trial: args.trial,
        files: &files,
    };
    // Each explanation is printed as soon as it is complete.
    let on_explained = |number: usize, read: &Explanation| {
        if is_text {
            print_results(&stdout::explanation(
                number,
                &Why {
                    scenario: name,
                    trial_context,
                    reads: std::slice::from_ref(read),
                }
                .lines(read),
            ))
        } else {
            Ok(())
        }
    };
    let tester = Tester {
        args,
        trial_context: &trial_context,
        signals: &signals,
        max_trials: if args.all_changes {
            u64::MAX
        } else {
            recorded.max_trials()
        },
    };
    let Some(reads) = tester.explain(&recorded.history, picks, &on_explained)? else {
        destination.abandon();
        print_message("interrupted; no results written");
        return Ok(ExitCode::from(signals.exit_code().unwrap_or(1)));
    };
    let why = Why {
        scenario: name,
        trial_context,
        reads: &reads,
    };
    let file_count = destination.write((why.files(), why.parts()), &input, args)?;
    if args.format == Format::Json {
        print_json(&why.to_json())?;
    }
    if is_text {
        let (files, path) = (
            pluralize(file_count, "file"),
            display_path(destination.path()),
        );
        let trial = stdout::trial_description(&trial_context, &scenario.title);
        let settings = stdout::settings_of_case(&recorded.single_case);
        print_results(&format!(
            "{failed}{trial}{settings}\n{files} written to {path}\n"
        ))?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Repeats the trial of the selected case, by default the first case with stale reads.
fn record<'a>(args: &WhyArgs, input: &'a ExplainInput) -> Result<Recorded<'a>, CliError> {
    let scenario = &input.loaded.scenario;
    let cases: Vec<&Case> = match (&args.case, &scenario.cases[..]) {
        (None, cases) => cases.iter().collect(),
        (Some(label), _) => vec![select_case(scenario, Some(label))?],
    };
    let mut last = None;
    for case in cases {
        check_trial(args.trial, case)?;
        check_order(case)?;
        check_size(scenario, case)?;
        let selector = selector::read_selector(args, case)?;
        let (observations, history) = record_trial(case, args.trial).map_err(CliError::user)?;
        check_traces(scenario)?;
        input.check_fingerprint(case, args, observations.fingerprint);
        let selection = pick(&history, &selector);
        let index = scenario
            .cases
            .iter()
            .position(|other| std::ptr::eq(other, case))
            .unwrap_or(0);
        let case = case.in_trial(args.trial);
        let has_match = matches!(selection, Selection::Stale(_));
        let (single_case, events) = (scenario.single_case(index, args.trial), observations.events);
        let faults = observations.faults;
        last = Some(Recorded {
            case,
            index,
            single_case,
            history,
            selection,
            selector,
            faults,
            events,
        });
        if has_match {
            break;
        }
    }
    last.ok_or_else(|| CliError::user("the scenario has no case"))
}

/// Tests changes for the selected reads of a trial.
struct Tester<'a> {
    args: &'a WhyArgs,
    trial_context: &'a TrialContext<'a>,
    signals: &'a Signals,
    /// The maximum number of trials for each read.
    max_trials: u64,
}

impl Tester<'_> {
    /// Explains the selected reads one after another. Calls `on_explained` with the number of each
    /// read, from 1, and its explanation. Returns `None` after an interruption.
    fn explain(
        &self,
        history: &History,
        picks: &[SelectedRead],
        on_explained: &dyn Fn(usize, &Explanation) -> Result<(), CliError>,
    ) -> Result<Option<Vec<Explanation>>, CliError> {
        let mut reads = Vec::new();
        for &pick in picks {
            let facts = why::facts(self.trial_context, history, pick);
            let plan = ChangePlan::new(self.trial_context, &facts, self.max_trials);
            let progress = Progress::new(plan.trials, self.args.no_progress, self.args.quiet);
            let on_progress: &OnProgress = &|fraction| {
                progress.add(fraction);
                self.signals.exit_code().is_none()
            };
            let tried = execution::on_threads(cores(), || {
                why::test_changes(self.trial_context, &facts, &plan, on_progress)
            })?;
            progress.finish();
            let Some(tried) = tried else { return Ok(None) };
            let read = Explanation { pick, facts, tried };
            on_explained(reads.len() + 1, &read)?;
            if plan.omitted > 0 && !self.args.quiet {
                let changes = pluralize(plan.omitted, "change");
                print_message(&format!(
                    "note: {changes} not tested, to save time; to test all: --all-changes"
                ));
            }
            reads.push(read);
        }
        Ok(Some(reads))
    }
}

/// Parses a time of the command line.
///
/// # Errors
/// The text is no duration. The message includes the help, on the same line.
pub fn time(text: &str) -> Result<Span, String> {
    parse_quantity(text).map_err(|problem| match problem.help {
        Some(help) => format!("{}; {help}", problem.message),
        None => problem.message,
    })
}
