//! Explains a stale read of a session by its replay.

use serde_json::{Value, json};

use super::log::LogEntry;
use super::session::{OUTSIDE, ReplayScenario, find_file};
use edgelag_command::failure::CliError;
use edgelag_command::{cores, on_threads};
use edgelag_experiment::why::{
    Budget, Explanation, Reason, RemedyPlan, SelectedRead, TrialContext,
};
use edgelag_report::why::Why;
use edgelag_world::{Record, record_trial};

/// Explains a stale read of a session: what happened, and what each remedy does to all reads of the
/// session.
pub(super) fn explain(replay: &ReplayScenario, read: &LogEntry) -> Result<Value, CliError> {
    let case = &replay.scenario.cases[0];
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
    let single_case = replay.scenario.single_case(0, 0);
    let trial_context = TrialContext {
        case,
        single_case: &single_case,
        trial: 0,
        files: &open,
    };
    let mut explanation = Explanation::of(&trial_context, &history, pick);
    // The trace has another name for the key.
    explanation.facts.key_name.clone_from(&read.key);

    let plan = RemedyPlan::new(
        &trial_context,
        &history,
        &explanation.facts,
        observations.events,
        Budget::INTERACTIVE,
    );
    let ranking = on_threads(cores(), || plan.rank(&|_| true))?;

    let why = Why {
        scenario: "session",
        trial_context,
        reads: std::slice::from_ref(&explanation),
        flows: &[],
        remedies: ranking.as_ref(),
    };
    let story = why.story(&explanation);
    let changes: Vec<String> = why
        .remedy_lines()
        .into_iter()
        .map(|line| line.text)
        .collect();
    Ok(json!({
        "id": read.id,
        "verdict": why.verdict(),
        "heading": story.heading,
        "events": story.sentences,
        "changes": changes,
        "advice": why.advice(),
        "diagram": why.diagram(&explanation),
    }))
}
