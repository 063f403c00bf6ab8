//! Formats the explanations of `edgelag why` as text.

use crate::args::WhyArgs;
use crate::failure::CliError;
use crate::why::Recorded;
use edgelag_core::base::{Failure, Span, Time};
use edgelag_core::case::Case;
use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::FaultPeriod;
use edgelag_experiment::fault_label;
use edgelag_experiment::why::{TIME_TOLERANCE, TrialContext};
use edgelag_report::why::{Line, LineKind};
use edgelag_scenario::text::escape;
use edgelag_scenario::{Scenario, SingleCase};
use edgelag_world::{History, Record};

/// The explained scenario and trial.
pub(crate) fn trial_description(trial_context: &TrialContext, title: &str) -> String {
    let TrialContext { case, trial, .. } = trial_context;
    let title = if title.is_empty() {
        String::new()
    } else {
        format!("{}\n", escape(title))
    };
    let label = if case.label.is_empty() {
        String::new()
    } else {
        format!(" of {}", escape(&case.label))
    };
    format!(
        "{title}seed {} · trial {trial}{label}\n{}",
        case.seed,
        start_of_trace(case)
    )
}

/// The time in the trace at which trials start; empty without a trace, or if its times begin at 0.
fn start_of_trace(case: &Case) -> String {
    let mut traces = case
        .populations
        .iter()
        .filter_map(|clients| clients.trace.as_ref());
    let start = traces.find_map(|trace| Some((trace.describe_start()?, escape(&trace.file))));
    start.map_or_else(String::new, |(start, file)| {
        format!("0 s is {start} in {file}\n")
    })
}

/// The explanation of one read: the verdict, what happened, and the tested changes.
pub(crate) fn explanation(number: usize, lines: &[Line]) -> String {
    let mut text = String::new();
    for (at, line) in lines.iter().enumerate() {
        let line_text = escape(&line.text);
        let heading = match line.kind {
            LineKind::Counterfactual => {
                Some("   Changes tested, each with the same random numbers:\n")
            }
            LineKind::Advice => Some("   What you can do:\n"),
            _ => None,
        };
        if let Some(heading) = heading {
            if at == 0 || lines[at - 1].kind != line.kind {
                text.push_str(heading);
            }
            text += &format!("   - {line_text}\n");
        } else {
            let start = if at == 0 {
                format!("{number}. ")
            } else {
                "   ".to_owned()
            };
            text += &format!("{start}{line_text}\n");
        }
    }
    text + "\n"
}

/// The settings that select the explained case; empty if the scenario has only one.
pub(crate) fn settings_of_case(single_case: &SingleCase) -> String {
    let settings = single_case
        .settings
        .iter()
        .map(|setting| format!(" --set '{}'", escape(setting)));
    let all: String = settings.collect();
    if all.is_empty() {
        all
    } else {
        format!("To run this case alone, use{all}\n")
    }
}

/// The message for a selected read that is fresh. It names an earlier read that had already
/// returned a newer version.
pub(crate) fn fresh(case: &Case, record: &Record, history: &History) -> String {
    let location = |record: &Record| escape(&case.locations[record.location].name);
    let seconds = |time: Time| time.since(Time::ZERO).as_secs_f64();
    let text = format!(
        "The read of key {} in {} that started at {} s is not stale: it returned version {}, and \
         no newer version had committed at its start.\n",
        escape(&case.key_name(record.namespace, record.key)),
        location(record),
        seconds(record.begun),
        record.version.number()
    );
    let is_ahead = |other: &&Record| {
        (other.namespace, other.key, other.kind) == (record.namespace, record.key, OpKind::Read)
            && other.failure.is_none()
            && other.ended <= record.begun
            && other.version > record.version
    };
    let ahead = history
        .records
        .iter()
        .filter(is_ahead)
        .max_by_key(|other| other.ended);
    let ahead = ahead.filter(|_| !case.namespaces[record.namespace].conflicts.merges());
    let ahead = ahead.map(|other| {
        format!(
            "But before it started, a read in {} had already returned version {}. That read had \
             started at {} s. So readers can see the key go back in time.\n",
            location(other),
            other.version.number(),
            seconds(other.begun),
        )
    });
    text + &ahead.unwrap_or_default()
}

/// Explains the failed read that began nearest to the requested time, or one in the middle of all,
/// and says whether it began at that time; `None` if no read failed.
pub(crate) fn failed(recorded: &Recorded) -> Option<(bool, String)> {
    let Recorded {
        case,
        history,
        selector,
        faults,
        ..
    } = recorded;
    let reads = || {
        history
            .records
            .iter()
            .filter(|record| selector.covers(record))
    };
    let failed: Vec<&Record> = reads().filter(|read| read.failure.is_some()).collect();
    let at = selector
        .at
        .or_else(|| Some(failed.get(failed.len() / 2)?.begun))?;
    let distance = |read: &Record| read.begun.since(at).max(at.since(read.begun));
    let read = *failed.iter().min_by_key(|read| distance(read))?;
    let seconds = |time: Time| format!("{:.3} s", time.since(Time::ZERO).as_secs_f64());
    let location = escape(&case.locations[read.location].name);
    let reason = match read.failure {
        Some(Failure::Throttled) => "its quota was used up",
        Some(Failure::Overloaded) => "the queue of the servers was full",
        Some(Failure::Unavailable) => "too few replicas were available",
        _ => "no answer came in time",
    };
    let mut text = format!(
        "{} of {} reads failed. The read of key {} in {location} that began at {} failed at {}: \
         {reason}.\n",
        failed.len(),
        reads().count(),
        escape(&case.key_name(read.namespace, read.key)),
        seconds(read.begun),
        seconds(read.ended)
    );
    for FaultPeriod { fault, from, until } in faults {
        let [from, until] = [from, until].map(|nanos| Time::ZERO + Span::from_nanos(*nanos));
        if from <= read.ended && read.begun <= until {
            let namespace = &case.namespaces[read.namespace];
            let label = fault_label(case, &case.faults[usize::from(*fault)], namespace);
            text += &format!(
                "Fault at that time: {} from {} to {}.\n",
                escape(&label),
                seconds(from),
                seconds(until)
            );
        }
    }
    let key = |record: &Record| (record.namespace, record.key, record.location);
    let later = reads().filter(|other| {
        other.failure.is_none() && other.begun > read.begun && key(other) == key(read)
    });
    text += &match later.map(|later| later.begun).min().map(seconds) {
        Some(begun) => {
            format!(
                "The next read of the key in {location} that was answered began at {begun}.\n\n"
            )
        }
        None => format!("No later read of the key in {location} was answered.\n\n"),
    };
    Some((
        selector.at.is_some() && distance(read) <= TIME_TOLERANCE,
        text,
    ))
}

/// The message if no matching read is stale.
pub(crate) fn nothing(
    args: &WhyArgs,
    scenario: &Scenario,
    case: &Case,
    read_count: usize,
) -> Result<String, CliError> {
    let mut criteria = Vec::new();
    criteria.extend(
        args.namespace
            .as_ref()
            .map(|name| format!(" of namespace {}", escape(name))),
    );
    criteria.extend(
        args.key
            .as_ref()
            .map(|key| format!(" of key {}", escape(key))),
    );
    criteria.extend(
        args.location
            .as_ref()
            .map(|name| format!(" in {}", escape(name))),
    );
    let criteria = criteria.concat();
    if read_count == 0 && !criteria.is_empty() {
        return Err(CliError::user(format!(
            "no measured read{criteria} was answered in trial {}\n  = help: omit --location, --key \
             or --namespace, or select another --trial",
            args.trial
        )));
    }
    let cases = match (&args.case, scenario.cases.len()) {
        (None, several @ 2..) => {
            format!(" (the last of {several} cases; none has stale reads)")
        }
        _ => String::new(),
    };
    let label = if case.label.is_empty() {
        String::new()
    } else {
        format!(" of {}", escape(&case.label))
    };
    if read_count == 0 {
        return Ok(format!(
            "No reads to explain: no measured read in trial {}{label}{cases} was answered.\n",
            args.trial
        ));
    }
    Ok(format!(
        "No stale reads: all {read_count} measured reads{criteria} in trial {}{label}{cases} \
         returned the newest version that was committed when they started, or a newer one.\n",
        args.trial
    ))
}
