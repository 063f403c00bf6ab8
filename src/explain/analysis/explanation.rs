//! The explanation of one stale read, and the trial that it belongs to.

use edgelag_base::SourceFile;
use edgelag_model::case::Case;
use edgelag_scenario::SingleCase;
use edgelag_sim::{History, HypotheticalRead, Question, Record, ask, trace_key};

use super::facts::ReadHistory;
use super::selection::SelectedRead;

/// Remedies need dozens of trials, and only their large effects matter. So their samples have
/// this many operations, unless no true sample is that small.
pub(super) const SAMPLE_OF_REMEDIES: u64 = 200_000;

/// Opens a file that the scenario names; callable from any thread.
pub(crate) type FilesOfAny<'a> = dyn Fn(&str) -> Result<SourceFile, String> + Sync + 'a;

/// The trial whose reads are explained.
#[derive(Clone, Copy)]
pub struct TrialContext<'a> {
    /// The case that the trial simulates.
    pub case: &'a Case,
    /// The same case as a scenario that can be changed.
    pub single_case: &'a SingleCase,
    /// The number of the trial, from 0.
    pub trial: u32,
    /// The files that the scenario names.
    pub files: &'a FilesOfAny<'a>,
}

impl TrialContext<'_> {
    /// The operations that a trial with a remedy simulates; `None` if the case is not sampled.
    fn sample_of_remedies(&self) -> Option<u64> {
        let wanted: Option<u64> = self.single_case.read("sample");
        let operations = wanted.unwrap_or(u64::MAX).min(SAMPLE_OF_REMEDIES);
        self.case.sample.is_some().then_some(operations)
    }

    /// Loads the case with further settings; `None` if they make it invalid.
    pub(super) fn load_with(&self, settings: &[String]) -> Option<Case> {
        let files = |name: &str| (self.files)(name);
        let mut settings = settings.to_vec();
        // A remedy can remove what has kept the case from being sampled.
        settings.push(match self.sample_of_remedies() {
            Some(operations) => format!("sample={operations}"),
            None => "sample=off".to_owned(),
        });

        let case = self.single_case.load_with(&settings, &files).ok()?;
        Some(case.with_start_times_of(self.case))
    }
}

/// The story of one stale read.
#[derive(Debug)]
pub struct Explanation {
    /// The read and the reason for its selection.
    pub(crate) pick: SelectedRead,
    /// The reconstructed events.
    pub facts: ReadHistory,
    /// What the same read would have returned at each other location with readers. Empty if there
    /// is none, or if this was not simulated.
    pub(crate) elsewhere: Vec<HypotheticalRead>,
}

impl Explanation {
    /// Explains a selected read by repeating the trial with a trace of its key.
    ///
    /// # Panics
    /// If the history belongs to another trial.
    pub fn of(context: &TrialContext, history: &History, pick: SelectedRead) -> Explanation {
        let read = &history.records[pick.record];
        let traced = trace_key(context.case, context.trial, read.namespace, read.key)
            .expect("the trial of the history has finished");
        let steps = &traced.trace.steps;

        Explanation {
            pick,
            facts: ReadHistory::of(context.case, context.single_case, history, read, steps),
            elsewhere: probe_other_locations(context, read),
        }
    }
}

fn probe_other_locations(context: &TrialContext, read: &Record) -> Vec<HypotheticalRead> {
    let namespace = &context.case.namespaces[read.namespace];
    let mut others = namespace.visibility.readers.clone();
    others.retain(|&reader| reader != read.location);
    if others.is_empty() {
        return Vec::new();
    }

    let question = Question {
        namespace: read.namespace,
        key: read.key,
        at: read.begun,
        from: others,
    };
    ask(context.case, context.trial, question)
}
