//! Explains stale reads: selects reads of one trial, reconstructs what happened to each, and
//! repeats the trial with changes that might make the read fresh.

mod changes;
mod counterfactuals;
mod facts;
mod local;
mod missed_write;
mod repeated_fetch;
mod routing;
mod selection;
mod typical_read;

pub use changes::{Change, DurationSetting, min_ttl_of_service};
pub use counterfactuals::{ChangePlan, ChangeResult, ReadOutcome, TestedChange, test_changes};
pub use facts::{CacheEntry, ReadHistory, ReplicaAnswer, ReplicaReceipt, ValuePath};
pub use local::{LocalEntry, local_entry};
pub use missed_write::MissedWrite;
pub use repeated_fetch::RepeatedFetch;
pub use routing::{Redirection, RedirectionReason, ServingLocation};
pub use selection::{ReadSelector, Reason, SelectedRead, Selection, TIME_TOLERANCE, pick};
pub use typical_read::{StaleKey, TypicalRead};

use edgelag_core::base::SourceFile;
use edgelag_core::case::Case;
use edgelag_core::model::replication::ReplicationSpec;
use edgelag_scenario::{SingleCase, quoted};
use edgelag_world::{History, KeyTrace, TracedKey, trace_key};
use missed_write::RequiredReplies;

/// Opens a file that the scenario names; callable from any thread.
pub type FilesOfAny<'a> = dyn Fn(&str) -> Result<SourceFile, String> + Sync + 'a;

/// The analysed trial.
#[derive(Clone, Copy)]
pub struct TrialContext<'a> {
    /// The case.
    pub case: &'a Case,
    /// The case as an editable scenario.
    pub single_case: &'a SingleCase,
    /// The number of the trial, from 0.
    pub trial: u32,
    /// The files that the scenario names.
    pub files: &'a FilesOfAny<'a>,
}

/// The explanation of one read.
#[derive(Debug)]
pub struct Explanation {
    /// The read and the reason for its selection.
    pub pick: SelectedRead,
    /// The reconstructed events.
    pub facts: ReadHistory,
    /// The results of changes to the scenario.
    pub tried: Vec<TestedChange>,
}

/// Reconstructs what happened to a selected read by repeating the trial with a trace of its key.
///
/// # Panics
/// If the history belongs to another trial.
pub fn facts(context: &TrialContext, history: &History, pick: SelectedRead) -> ReadHistory {
    let record = &history.records[pick.record];
    let traced = trace_key(context.case, context.trial, record.namespace, record.key);
    let TracedKey { trace, .. } = traced.expect("the trial of the history has finished");
    reconstruct((context.case, context.single_case), history, pick, &trace)
}

/// Reconstructs what happened to a selected read from a trace of its key.
fn reconstruct(
    (case, single_case): (&Case, &SingleCase),
    history: &History,
    pick: SelectedRead,
    trace: &KeyTrace,
) -> ReadHistory {
    let record = &history.records[pick.record];
    let namespace = quoted(&case.namespaces[record.namespace].name);
    let policy: Option<ReplicationSpec> =
        single_case.read(&format!("namespace.{namespace}.replication"));
    let needed = policy.as_ref().map(RequiredReplies::of).unwrap_or_default();
    ReadHistory::of((case, needed), history, record, trace)
}
