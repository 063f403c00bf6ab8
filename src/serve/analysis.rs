//! Explains a stale read of a session by its replay.

use std::io;
use std::sync::{Arc, OnceLock};

use serde::Serialize;
use tokio::sync::{Semaphore, oneshot};

use edgelag_cli::failure::CliError;
use edgelag_cli::{cores, on_threads};
use edgelag_explain::{Budget, Explanation, Reason, RemedyPlan, SelectedRead, TrialContext, Why};
use edgelag_sim::{Record, TrialError, record_trial_while};

use crate::scenario::{OUTSIDE, ServedScenario};
use crate::store::{MemoryLimit, StaleRead, StoreClient, StoreError};

/// Remedies are tested only if the replay has at most this many operations. Whatever their budget,
/// they simulate it about 25 times.
const MAX_OPERATIONS_FOR_REMEDIES: usize = 200_000;

/// What happened to a stale read, and what each remedy does to all reads of its session.
#[derive(Debug, Serialize)]
pub(crate) struct Analysis {
    /// The number of the read in the log.
    id: u64,
    verdict: Option<String>,
    heading: String,
    events: Vec<String>,
    changes: Vec<String>,
    advice: Vec<String>,
    /// SVG.
    diagram: String,
}

#[derive(Debug)]
pub(crate) enum AnalysisError {
    Refused(StoreError),
    Failed(CliError),
}

/// Runs one analysis at a time on another thread, while the server answers other requests.
pub(crate) struct Analyst {
    scenario: Arc<ServedScenario>,
    turn: Arc<Semaphore>,
}

impl Analyst {
    pub(crate) fn new(scenario: Arc<ServedScenario>) -> Analyst {
        Analyst {
            scenario,
            turn: Arc::new(Semaphore::new(1)),
        }
    }

    /// Explains the stale read with this number. The analysis stops if the future is dropped, or
    /// if the server exceeds its memory.
    pub(crate) async fn explain(
        &self,
        store: &StoreClient,
        id: u64,
    ) -> Result<Analysis, AnalysisError> {
        // Recordings are large, so the next one is copied only when the analysis before has ended.
        let turn = Arc::clone(&self.turn).acquire_owned().await;
        let read = store.stale_read(id).await.map_err(AnalysisError::Refused)?;

        let scenario = Arc::clone(&self.scenario);
        let (sender, receiver) = oneshot::channel();
        tokio::task::spawn_blocking(move || {
            let result = analyse_within_memory(&scenario, read, &|| sender.is_closed());
            drop(turn);
            if let Some(result) = result.transpose() {
                // A client that has left needs no answer.
                let _ = sender.send(result);
            }
        });

        receiver.await.unwrap_or_else(|error| {
            let error = CliError::io("explaining the read", &io::Error::other(error));
            Err(AnalysisError::Failed(error))
        })
    }
}

/// Returns `None` if the analysis was abandoned.
///
/// The size of a recording does not bound that of its replay: closed loops are not recorded, but
/// simulated again.
fn analyse_within_memory(
    served: &ServedScenario,
    read: StaleRead,
    is_abandoned: &(dyn Fn() -> bool + Sync),
) -> Result<Option<Analysis>, AnalysisError> {
    // The refusal is kept, because stopping frees the memory that has caused it.
    let refusal = OnceLock::new();
    let is_wanted = || {
        if let Err(error) = MemoryLimit(served.max_memory).check() {
            refusal.get_or_init(|| error);
        }
        refusal.get().is_none() && !is_abandoned()
    };

    let result = analyse(served, read, &is_wanted);
    match refusal.into_inner() {
        Some(error) => Err(AnalysisError::Refused(error)),
        None => result.map_err(AnalysisError::Failed),
    }
}

/// Returns `None` if the analysis is no longer wanted.
fn analyse(
    served: &ServedScenario,
    read: StaleRead,
    is_wanted: &(dyn Fn() -> bool + Sync),
) -> Result<Option<Analysis>, CliError> {
    let StaleRead { entry, recording } = read;
    let replay = recording.replay(served)?;
    if !is_wanted() {
        return Ok(None);
    }

    let case = &replay.scenario.cases[0];
    let (observations, history) = match record_trial_while(case, 0, is_wanted) {
        Ok(recorded) => recorded,
        Err(TrialError::Cancelled) => return Ok(None),
        Err(error) => return Err(CliError::user(error)),
    };
    if !is_wanted() {
        return Ok(None);
    }

    // Operations from outside begin at different times. In the replay, their clients have traces.
    let is_the_read = |record: &Record| {
        let clients = &case.populations[record.client.population];
        record.begun == entry.begun && clients.name.starts_with(OUTSIDE)
    };
    let Some(record) = history.records.iter().position(is_the_read) else {
        return Err(CliError::user("the replay of the session lacks this read"));
    };
    let selected = SelectedRead {
        record,
        reason: Reason::Chosen,
        among: 1,
        is_part: true,
    };

    let single_case = replay.scenario.single_case(0);
    let trial_context = TrialContext {
        case,
        single_case: &single_case,
        trial: 0,
        files: &|name: &str| replay.files.open(name),
    };
    let mut explanation = Explanation::of(&trial_context, &history, selected);
    // The trace has another name for the key.
    explanation.facts.key_name = entry.key;

    let mut changes = Vec::new();
    let mut ranking = None;
    if history.records.len() > MAX_OPERATIONS_FOR_REMEDIES {
        changes.push(format!(
            "No other settings were tested: the session has more than \
             {MAX_OPERATIONS_FOR_REMEDIES} operations."
        ));
    } else {
        let plan = RemedyPlan::new(
            &trial_context,
            &history,
            &explanation.facts,
            observations.events,
            Budget::INTERACTIVE,
        );
        ranking = on_threads(cores(), || plan.rank(&|_| is_wanted()))?;
    }
    if !is_wanted() {
        return Ok(None);
    }

    let why = Why {
        scenario: "session",
        trial_context,
        reads: std::slice::from_ref(&explanation),
        flows: &[],
        remedies: ranking.as_ref(),
    };
    let story = why.story(&explanation);
    changes.extend(why.remedy_lines().into_iter().map(|line| line.text));
    Ok(Some(Analysis {
        id: entry.id,
        verdict: why.verdict(),
        heading: story.heading,
        events: story.sentences,
        changes,
        advice: why.advice(),
        diagram: why.diagram(&explanation),
    }))
}
