//! Explains a stale read by replaying its session.

use std::io;
use std::sync::{Arc, OnceLock};

use serde::Serialize;
use tokio::sync::{Semaphore, oneshot};

use edgelag_api::Error;
use edgelag_api::fixes::{FixDepth, FixTester};
use edgelag_base::Duration;
use edgelag_cli::cores;
use edgelag_cli::failure::CliError;
use edgelag_explain::{
    Example, Explanation, FixPlan, Narrative, SelectedRead, SelectionReason, TrialContext,
};
use edgelag_model::case::Namespace;
use edgelag_model::replication::CustomPolicies;
use edgelag_sim::oracle::Cause;
use edgelag_sim::{Record, TrialError, record_trial_while};

use crate::scenario::{EXTERNAL_PREFIX, ServedScenario};
use crate::store::{MemoryLimit, StaleRead, StoreClient, StoreError};

/// Sessions larger than this skip fix evaluation, which takes about 25 replays.
const MAX_OPERATIONS_FOR_FIXES: usize = 200_000;

/// A stale read's explanation, plus each candidate fix's effect on all reads in the session.
#[derive(Debug, Serialize)]
pub(crate) struct Analysis {
    /// The read's log entry ID.
    id: u64,
    verdict: Option<String>,
    heading: String,
    events: Vec<String>,
    changes: Vec<String>,
    advice: Vec<String>,
    /// SVG markup.
    diagram: String,
}

#[derive(Debug)]
pub(crate) enum AnalysisError {
    Rejected(StoreError),
    Failed(CliError),
}

/// Runs analyses one at a time on a background thread, so they don't block other requests.
pub(crate) struct AnalysisWorker {
    scenario: Arc<ServedScenario>,
    semaphore: Arc<Semaphore>,
}

impl AnalysisWorker {
    pub(crate) fn new(scenario: Arc<ServedScenario>) -> AnalysisWorker {
        AnalysisWorker {
            scenario,
            semaphore: Arc::new(Semaphore::new(1)),
        }
    }

    /// Explains the stale read with log entry ID `id`.
    ///
    /// Dropping the future or exceeding the server's memory limit cancels the analysis.
    pub(crate) async fn explain(
        &self,
        store: &StoreClient,
        id: u64,
    ) -> Result<Analysis, AnalysisError> {
        // Recordings are large, so wait for the previous analysis to finish before cloning one.
        let permit = Arc::clone(&self.semaphore).acquire_owned().await;
        let read = store
            .stale_read(id)
            .await
            .map_err(AnalysisError::Rejected)?;

        let scenario = Arc::clone(&self.scenario);
        let (sender, receiver) = oneshot::channel();
        tokio::task::spawn_blocking(move || {
            let result = analyze_with_memory_limit(&scenario, read, &|| sender.is_closed());
            drop(permit);
            if let Some(result) = result.transpose() {
                // Sending fails only if the client has disconnected.
                let _ = sender.send(result);
            }
        });

        receiver.await.unwrap_or_else(|error| {
            let error = CliError::io("explaining the read", &io::Error::other(error));
            Err(AnalysisError::Failed(error))
        })
    }
}

/// Runs `analyze`, failing if the process exceeds its memory limit. Returns `None` if canceled.
///
/// Even a small recording can produce a large replay, because closed-loop clients are re-simulated
/// instead of recorded.
fn analyze_with_memory_limit(
    scenario: &ServedScenario,
    read: StaleRead,
    is_canceled: &(dyn Fn() -> bool + Sync),
) -> Result<Option<Analysis>, AnalysisError> {
    // Latch the error. Aborting the analysis frees its memory, so checking the limit afterward
    // would miss the violation.
    let memory_error = OnceLock::new();
    let should_continue = || {
        if let Err(error) = MemoryLimit(scenario.max_memory).check() {
            memory_error.get_or_init(|| error);
        }
        memory_error.get().is_none() && !is_canceled()
    };

    let result = analyze(scenario, read, &should_continue);
    match memory_error.into_inner() {
        Some(error) => Err(AnalysisError::Rejected(error)),
        None => result.map_err(AnalysisError::Failed),
    }
}

/// Replays the session to explain `read` and test fixes. Returns `None` if `should_continue`
/// cancels the analysis.
fn analyze(
    scenario: &ServedScenario,
    read: StaleRead,
    should_continue: &(dyn Fn() -> bool + Sync),
) -> Result<Option<Analysis>, CliError> {
    let StaleRead { entry, recording } = read;
    let replay = recording.into_replay(scenario)?;
    if !should_continue() {
        return Ok(None);
    }

    let case = &replay.scenario.cases[0];
    let history = match record_trial_while(case, 0, should_continue) {
        Ok((_, history)) => history,
        Err(TrialError::Canceled) => return Ok(None),
        Err(error) => return Err(CliError::user(error)),
    };
    if !should_continue() {
        return Ok(None);
    }

    // Find the read by its start time, which is unique among external (HTTP client) operations. The
    // replay turns external client groups into ordinary trace-driven groups, so identify them by
    // name prefix.
    let is_target_read = |record: &Record| {
        let group = &case.client_groups[record.client.client_group];
        record.started_at == entry.begun && group.name.starts_with(EXTERNAL_PREFIX)
    };
    let Some(record) = history.records.iter().position(is_target_read) else {
        return Err(CliError::user(
            "this read is missing from the session replay",
        ));
    };
    let selected_read = SelectedRead {
        record,
        reason: SelectionReason::Requested,
        among: 1,
    };

    let single_case = replay.scenario.single_case(0);
    let trial_context = TrialContext {
        case,
        single_case: &single_case,
        trial: 0,
    };
    let mut explanation = Explanation::new(&trial_context, &history, selected_read);
    // Show the client's original key instead of its alias in the trace.
    explanation.facts.key_name = entry.key;
    let example = Example::StaleRead(Box::new(explanation));

    let mut changes = Vec::new();
    let mut verdict = None;
    if history.records.len() > MAX_OPERATIONS_FOR_FIXES {
        changes.push(format!(
            "No other settings were tested: the session has more than \
             {MAX_OPERATIONS_FOR_FIXES} operations."
        ));
    } else {
        let tester = FixTester {
            case,
            single_case: &single_case,
            files: &|name| replay.files.open(name),
            policies: &CustomPolicies::new(),
            depth: FixDepth::Quick,
            threads: cores(),
            on_progress: &|_| should_continue(),
        };
        match tester.compare(&FixPlan::new(&trial_context, &history, &example)) {
            Ok(Some((fixes, _))) => {
                verdict = fixes.summary.lines.first().cloned();
                changes = fixes.describe_rows();
            }
            Ok(None) | Err(Error::Stopped) => {}
            Err(error) => return Err(error.into()),
        }
    }
    if !should_continue() {
        return Ok(None);
    }

    let narrative = Narrative::new(case, &example);
    let prose = narrative.render();
    let read = &history.records[record];
    Ok(Some(Analysis {
        id: entry.id,
        verdict,
        heading: prose.heading,
        events: prose.sentences,
        changes,
        advice: advice(&case.namespaces[read.namespace], read.cause()),
        diagram: narrative.to_svg(),
    }))
}

/// Suggests application-level workarounds for stale caches. Returns an empty list unless the
/// namespace is a managed service with edge caches.
fn advice(namespace: &Namespace, cause: Option<Cause>) -> Vec<String> {
    if namespace.adjustable().is_none() || namespace.edge.is_none() {
        return Vec::new();
    }

    let key_advice = if cause == Some(Cause::NegativeEntry) {
        "Do not read a key before it exists: caches also keep \"not found\"."
    } else {
        "Put a version into the key, and give the reader the new key: immutable values are never \
         stale."
    };
    let mut advice = vec![
        "After a put or a delete, use what you have just written instead of reading it again."
            .to_owned(),
        "Keep sessions and other data that must be current in a strongly consistent store, such \
         as a Durable Object."
            .to_owned(),
        key_advice.to_owned(),
    ];

    if namespace.min_ttl() > Duration::ZERO {
        advice.push(format!(
            "A shorter TTL expires stale values sooner, but the service minimum is {} s.",
            namespace.min_ttl().as_secs_f64()
        ));
    }
    advice
}
