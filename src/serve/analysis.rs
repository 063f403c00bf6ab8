//! Explains a stale read of a session by its replay.

use serde_json::{Value, json};

use super::log::LogEntry;
use super::session::{OUTSIDE, ReplayScenario, find_file};
use edgelag_command::failure::CliError;
use edgelag_command::{cores, on_threads};
use edgelag_experiment::why;
use edgelag_experiment::why::{
    ChangePlan, Explanation, ReadHistory, Reason, SelectedRead, TrialContext,
};
use edgelag_report::why::{LineKind, Why};
use edgelag_world::{Record, record_trial};

/// The changes of a read are tested with about this many events, which takes a second.
const MAX_EVENTS: u64 = 4_000_000;
/// Trials that are always allowed.
const MIN_TRIALS: u64 = 4;

/// Explains a stale read of a session: what happened, and which changes would have made the read
/// fresh.
pub(super) fn explain(replay: &ReplayScenario, read: &LogEntry) -> Result<Value, CliError> {
    let (scenario, case) = (&replay.scenario, &replay.scenario.cases[0]);
    let (observations, history) = record_trial(case, 0).map_err(CliError::user)?;
    let is_wanted = |record: &Record| {
        // Operations from outside begin at different times. In the replay, their clients have
        // traces.
        record.begun == read.begun
            && case.populations[record.client.population]
                .name
                .starts_with(OUTSIDE)
    };
    let record = history.records.iter().position(is_wanted);
    let record =
        record.ok_or_else(|| CliError::user("the session was too long to explain this read"))?;
    let pick = SelectedRead {
        record,
        reason: Reason::Chosen,
        among: 1,
        is_part: true,
    };
    let open = |name: &str| find_file(&replay.files, name);
    let single_case = scenario.single_case(0, 0);
    let trial_context = TrialContext {
        case,
        single_case: &single_case,
        trial: 0,
        files: &open,
    };
    // The trace has another name for the key.
    let facts = ReadHistory {
        key_name: read.key.clone(),
        ..why::facts(&trial_context, &history, pick)
    };
    let max_trials = if case.keys_are_independent() {
        u64::MAX
    } else {
        (MAX_EVENTS / observations.events.max(1)).max(MIN_TRIALS)
    };
    let plan = ChangePlan::new(&trial_context, &facts, max_trials);
    let tried = on_threads(cores(), || {
        why::test_changes(&trial_context, &facts, &plan, &|_| true)
    })?;
    let explanation = Explanation {
        pick,
        facts,
        tried: tried.unwrap_or_default(),
    };
    let why = Why {
        scenario: "session",
        trial_context,
        reads: std::slice::from_ref(&explanation),
    };
    let lines = why.lines(&explanation);
    let texts = |kind| -> Vec<&str> {
        lines
            .iter()
            .filter(|line| line.kind == kind)
            .map(|line| &*line.text)
            .collect()
    };
    let diagram = why
        .files()
        .into_iter()
        .find(|(name, _)| std::path::Path::new(name).extension() == Some("svg".as_ref()));
    Ok(json!({
        "id": read.id,
        "verdict": texts(LineKind::Verdict).pop(),
        "heading": texts(LineKind::Heading).concat(),
        "events": texts(LineKind::Sentence),
        "changes": texts(LineKind::Counterfactual),
        "advice": texts(LineKind::Advice),
        "diagram": diagram.map(|(_, svg)| String::from_utf8_lossy(&svg).into_owned()),
    }))
}
