//! The moving world, and explanations of the stale reads in it.

use serde::{Deserialize, Serialize};

use crate::error::RequestError;
use crate::lessons::lessons;
use crate::scenario_text::ScenarioText;
use edgelag_core::base::{KeyId, LocationIx, NamespaceIx, Span, Time};
use edgelag_core::case::Case;
use edgelag_experiment::recording::{Recording, RecordingSelector, city, record};
use edgelag_experiment::why::{
    Budget, Explanation, ReadSelector, RemedyPlan, Selection, TrialContext, pick,
};
use edgelag_report::why::Why;
use edgelag_world::{record_trial, trace_key};

/// A stale read, as the moving world names it.
#[derive(Debug, Deserialize)]
pub(super) struct StaleRead {
    #[serde(flatten)]
    pub(super) scenario: ScenarioText,
    case: String,
    trial: u32,
    namespace: String,
    key: u32,
    location: String,
    /// The start of the read, in nanoseconds since the start of the trial.
    begun_ns: u64,
    /// Whether to rank the remedies, too, which takes longer.
    #[serde(default)]
    with_remedies: bool,
}

/// The explanation of a read.
#[derive(Debug, Serialize)]
pub(super) struct ExplainedRead {
    heading: String,
    sentences: Vec<String>,
    /// The chart of the read.
    svg: String,
    /// The share of stale reads and the best remedy, if remedies were ranked.
    verdict: Option<String>,
    remedies: Vec<RemedyText>,
}

#[derive(Debug, Serialize)]
struct RemedyText {
    text: String,
    is_recommended: bool,
}

/// Records the first trial of the first case that has something to show; of a lesson, the read that
/// it explains.
///
/// # Errors
/// No case can be recorded.
pub(super) fn record_world(scenario: &ScenarioText) -> Result<Recording, RequestError> {
    let selector = RecordingSelector {
        read: read_of_lesson(&scenario.name),
        ..RecordingSelector::default()
    };
    let cases = scenario.load()?.cases;

    let mut failure = RequestError::NoStaleRead;
    for case in &cases {
        match record(case, 0, &selector) {
            Ok(recording) if recording.featured.is_some() || cases.len() == 1 => {
                return Ok(recording);
            }
            Ok(_) => failure = RequestError::NoStaleRead,
            Err(error) => failure = error.into(),
        }
    }
    Err(failure)
}

/// The read that the lesson of this name explains; `None` if there is no such lesson.
fn read_of_lesson(name: &str) -> Option<ReadSelector> {
    let lesson = lessons().iter().find(|lesson| lesson.name == name)?;
    let since_start = lesson.explained_ns.map(Span::from_nanos);

    Some(ReadSelector {
        at: since_start.map(|span| Time::ZERO + span),
        ..ReadSelector::default()
    })
}

/// Explains a stale read.
///
/// # Errors
/// The scenario has no such read.
pub(super) fn explain(read: &StaleRead) -> Result<ExplainedRead, RequestError> {
    let scenario = read.scenario.load()?;
    let mut labels = scenario.cases.iter().map(|case| &case.label);
    let Some(index) = labels.position(|label| *label == read.case) else {
        return Err(RequestError::UnknownRead);
    };
    let case = scenario.cases[index].in_trial(read.trial);
    let (namespace, selector) = read.selector(case).ok_or(RequestError::UnknownRead)?;

    let traced = trace_key(case, read.trial, namespace, KeyId(read.key))?;
    let Selection::Stale(picks) = pick(&traced.history, &selector) else {
        return Err(RequestError::UnknownRead);
    };

    let trial_context = TrialContext {
        case,
        single_case: &scenario.single_case(index, read.trial),
        trial: read.trial,
        files: &|name| read.scenario.open(name),
    };
    let explanation = Explanation::of(&trial_context, &traced.history, picks[0]);

    let mut ranking = None;
    if read.with_remedies {
        let (observations, history) = record_trial(case, read.trial)?;
        let plan = RemedyPlan::new(
            &trial_context,
            &history,
            &explanation.facts,
            observations.events,
            Budget::INTERACTIVE,
        );
        ranking = plan.rank(&|_| true);
    }

    let why = Why {
        scenario: &read.scenario.name,
        trial_context: TrialContext {
            case: &with_city_names(case),
            ..trial_context
        },
        reads: std::slice::from_ref(&explanation),
        flows: &[],
        remedies: ranking.as_ref(),
    };
    Ok(ExplainedRead::new(&why, &explanation))
}

/// The explanation stands beside the map, which names cities.
fn with_city_names(case: &Case) -> Case {
    let mut named = case.clone();
    for location in &mut named.locations {
        if let Some(city) = city(&location.name) {
            location.name = city.to_owned();
        }
    }
    named
}

impl ExplainedRead {
    fn new(why: &Why, read: &Explanation) -> ExplainedRead {
        let story = why.story(read);
        let remedies = why.remedy_lines().into_iter().map(|line| RemedyText {
            text: line.text,
            is_recommended: line.is_recommended,
        });

        ExplainedRead {
            heading: story.heading,
            sentences: story.sentences,
            svg: why.diagram(read),
            verdict: why.verdict(),
            remedies: remedies.collect(),
        }
    }
}

impl StaleRead {
    fn selector(&self, case: &Case) -> Option<(NamespaceIx, ReadSelector)> {
        let namespace = case
            .namespaces
            .iter()
            .position(|namespace| namespace.name == self.namespace)?;
        let location = case
            .locations
            .iter()
            .position(|location| location.name == self.location)?;

        let namespace = NamespaceIx::from_position(namespace);
        let selector = ReadSelector {
            namespace: Some(namespace),
            location: Some(LocationIx::from_position(location)),
            key: Some(KeyId(self.key)),
            at: Some(Time::ZERO + Span::from_nanos(self.begun_ns)),
            ..ReadSelector::default()
        };
        Some((namespace, selector))
    }
}
