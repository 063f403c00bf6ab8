//! Records the animated replay and explains the stale reads it shows.

use serde::{Deserialize, Serialize};

use edgelag_api::fixes::{FixDepth, FixTester};
use edgelag_base::{Duration, KeyId, LocationIx, NamespaceIx, Time};
use edgelag_explain::{
    Example, Explanation, FixComparison, FixPlan, Narrative, ReadSelector, SelectedReads,
    TrialContext, pick,
};
use edgelag_model::case::Case;
use edgelag_model::replication::CustomPolicies;
use edgelag_sim::{record_trial, trace_key};

use crate::playground::error::RequestError;
use crate::playground::lessons::{Lesson, lessons};
use crate::playground::scenario_text::ScenarioText;
use crate::recording::{Recording, record};

/// A request to explain one stale read from the replay.
#[derive(Debug, Deserialize)]
pub(super) struct ExplainRequest {
    #[serde(flatten)]
    pub(super) scenario: ScenarioText,
    case: String,
    trial: u32,
    namespace: String,
    key: u32,
    location: String,
    /// The read's start time, in nanoseconds from the start of the trial.
    begun_ns: u64,
    /// Whether to also evaluate candidate fixes, which is slower.
    #[serde(default)]
    with_fixes: bool,
}

/// An explanation of a stale read, rendered for the page.
#[derive(Debug, Serialize)]
pub(super) struct ExplainedRead {
    heading: String,
    sentences: Vec<String>,
    /// A chart illustrating the read.
    svg: String,
    /// A one-line summary of the best fix. `None` unless fixes were evaluated.
    verdict: Option<String>,
    /// One sentence per fix, describing its results.
    fixes: Vec<String>,
}

/// Records trial 0 for the replay. If there are several cases, uses the first one that has a read
/// to highlight.
///
/// For a lesson, the replay highlights the read that the lesson text discusses.
///
/// # Errors
/// Fails if the scenario is invalid or no case yields a recording.
pub(super) fn record_replay(scenario: &ScenarioText) -> Result<Recording, RequestError> {
    let mut lessons = lessons().iter();
    let lesson = lessons.find(|lesson| lesson.scenario == scenario.text);
    let selector = lesson.map_or_default(Lesson::selector);
    let cases = scenario.load()?.cases;

    let mut last_error = RequestError::NoStaleRead;
    for case in &cases {
        match record(case, 0, &selector) {
            Ok(recording) if recording.featured.is_some() || cases.len() == 1 => {
                return Ok(recording);
            }
            Ok(_) => last_error = RequestError::NoStaleRead,
            Err(error) => last_error = error.into(),
        }
    }
    Err(last_error)
}

/// Reruns the read's trial to explain why it was stale, and optionally evaluates fixes.
///
/// # Errors
/// Fails if the scenario can't be run or doesn't produce this stale read.
pub(super) fn explain(read: &ExplainRequest) -> Result<ExplainedRead, RequestError> {
    let scenario = read.scenario.load()?;
    let mut labels = scenario.cases.iter().map(|case| &case.label);
    let Some(index) = labels.position(|label| *label == read.case) else {
        return Err(RequestError::UnknownRead);
    };
    let case = &scenario.cases[index];
    let (namespace, selector) = read.selector(case).ok_or(RequestError::UnknownRead)?;

    let trace = trace_key(case, read.trial, namespace, KeyId(read.key))?;
    let SelectedReads::Stale(stale_reads) = pick(&trace.history, &selector) else {
        return Err(RequestError::UnknownRead);
    };

    let trial_context = TrialContext {
        case,
        single_case: &scenario.single_case(index),
        trial: read.trial,
    };
    let explanation = Explanation::new(&trial_context, &trace.history, stale_reads[0]);
    let example = Example::StaleRead(Box::new(explanation));

    let mut fixes = None;
    if read.with_fixes {
        let (_, history) = record_trial(case, read.trial)?;
        let tester = FixTester {
            case,
            single_case: trial_context.single_case,
            files: &|name| read.scenario.open(name),
            policies: &CustomPolicies::new(),
            depth: FixDepth::Quick,
            threads: 1,
            on_progress: &|_| true,
        };
        let plan = FixPlan::new(&trial_context, &history, &example);
        fixes = tester.compare(&plan)?.map(|(fixes, _)| fixes);
    }

    let narrative = Narrative::new(case, &example);
    let prose = narrative.render();
    Ok(ExplainedRead {
        heading: prose.heading,
        sentences: prose.sentences,
        svg: narrative.to_svg(),
        verdict: fixes
            .as_ref()
            .and_then(|fixes| fixes.summary.lines.first().cloned()),
        fixes: fixes.as_ref().map_or_default(FixComparison::describe_rows),
    })
}

impl ExplainRequest {
    fn selector(&self, case: &Case) -> Option<(NamespaceIx, ReadSelector)> {
        let namespace = case.find_namespace(&self.namespace)?;
        let location = case
            .locations
            .iter()
            .position(|location| location.name == self.location)?;

        let selector = ReadSelector {
            namespace: Some(namespace),
            location: Some(LocationIx::from_position(location)),
            key: Some(KeyId(self.key)),
            at: Some(Time::ZERO + Duration::from_nanos(self.begun_ns)),
            ..ReadSelector::default()
        };
        Some((namespace, selector))
    }
}
