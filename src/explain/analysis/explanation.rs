//! The explanation of one stale read, and the trial that it belongs to.

use edgelag_model::case::Case;
use edgelag_scenario::SingleCase;
use edgelag_sim::{History, HypotheticalRead, Record, WhatIfQuery, run_what_if, trace_key};

use super::facts::ReadHistory;
use super::selection::SelectedRead;

/// The trial whose reads are explained.
#[derive(Clone, Copy)]
pub struct TrialContext<'a> {
    /// The case that the trial simulates.
    pub case: &'a Case,
    /// The same case as a scenario that can be changed.
    pub single_case: &'a SingleCase,
    /// The number of the trial, from 0.
    pub trial: u32,
}

/// The story of one stale read.
#[derive(Debug)]
pub struct Explanation {
    /// The read and the reason for its selection.
    pub(crate) pick: SelectedRead,
    /// The reconstructed events.
    pub facts: ReadHistory,
}

impl Explanation {
    /// Explains a selected read by repeating the trial with a trace of its key.
    ///
    /// # Panics
    /// If the history belongs to another trial.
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

/// Repeats the trial to learn what a read would have returned at every other location.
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
