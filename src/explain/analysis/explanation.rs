//! Explains a single stale read by replaying its trial.

use edgelag_model::case::Case;
use edgelag_scenario::SingleCase;
use edgelag_sim::{History, HypotheticalRead, Record, WhatIfQuery, run_what_if, trace_key};

use super::facts::ReadHistory;
use super::selection::SelectedRead;

/// Identifies the trial being explained.
#[derive(Clone, Copy)]
pub struct TrialContext<'a> {
    /// The simulated case.
    pub case: &'a Case,
    /// `case` as an editable scenario.
    pub single_case: &'a SingleCase,
    /// The zero-based trial number.
    pub trial: u32,
}

/// A stale read and the events that caused it.
#[derive(Debug)]
pub struct Explanation {
    /// The selected read and why it was chosen.
    pub(crate) pick: SelectedRead,
    /// The events reconstructed from the key's trace.
    pub facts: ReadHistory,
}

impl Explanation {
    /// Explains the selected read by replaying the trial with tracing enabled for its key.
    ///
    /// # Panics
    /// Panics if `history` comes from a different trial.
    pub fn new(context: &TrialContext, history: &History, pick: SelectedRead) -> Explanation {
        let read = &history.records[pick.record];
        let replay = trace_key(context.case, context.trial, read.namespace, read.key)
            .expect("the trial of the history has finished");
        let steps = &replay.trace.steps;

        Explanation {
            pick,
            facts: ReadHistory::new(context.case, context.single_case, history, read, steps),
        }
    }
}

/// Replays the trial to find what `read` would have returned at each of the other reader locations.
pub(crate) fn probe_other_locations(
    context: &TrialContext,
    read: &Record,
) -> Vec<HypotheticalRead> {
    let namespace = &context.case.namespaces[read.namespace];
    let mut other_locations = namespace.visibility.readers.clone();
    other_locations.retain(|&reader| reader != read.location);
    if other_locations.is_empty() {
        return Vec::new();
    }

    let query = WhatIfQuery {
        namespace: read.namespace,
        key: read.key,
        at: read.started_at,
        from: other_locations,
    };
    run_what_if(context.case, context.trial, query)
}
