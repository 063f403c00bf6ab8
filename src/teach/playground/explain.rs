//! The moving world, and explanations of the stale reads in it.

use serde::{Deserialize, Serialize};

use edgelag_api::fixes::{Depth, FixBench};
use edgelag_base::{Duration, KeyId, LocationIx, NamespaceIx, Time};
use edgelag_explain::{
    Explanation, FixComparison, FixPlan, ReadSelector, Selection, TrialContext, Why, pick,
};
use edgelag_model::case::Case;
use edgelag_model::replication::CustomPolicies;
use edgelag_sim::{StepKind, record_trial, trace_key};

use crate::playground::error::RequestError;
use crate::playground::lessons::lessons;
use crate::playground::scenario_text::ScenarioText;
use crate::recording::{Recording, RecordingSelector, city, record};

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
    /// Whether to test fixes, too, which takes longer.
    #[serde(default)]
    with_fixes: bool,
}

/// The explanation of a read.
#[derive(Debug, Serialize)]
pub(super) struct ExplainedRead {
    heading: String,
    sentences: Vec<String>,
    /// The chart of the read.
    svg: String,
    /// The best fix, if fixes were tested.
    verdict: Option<String>,
    /// A sentence with the results of each fix.
    fixes: Vec<String>,
}

/// What the moving world shows.
#[derive(Debug, Serialize)]
pub(super) struct Playback {
    #[serde(flatten)]
    recording: Recording,
    takeovers: Vec<Takeover>,
}

/// A backup becomes the primary.
#[derive(Debug, Serialize)]
struct Takeover {
    at_ns: i64,
    /// The position of the new primary in [`Recording::locations`].
    location: u16,
}

/// Records the first trial of the first case that has something to show; of a lesson, the read that
/// it explains. With other settings, a lesson shows the same key at the same time.
///
/// # Errors
/// No case can be recorded.
pub(super) fn record_world(scenario: &ScenarioText) -> Result<Playback, RequestError> {
    let selector = match lessons().iter().find(|it| it.name == scenario.name) {
        Some(lesson) if lesson.scenario == scenario.text => lesson.selector(),
        Some(lesson) => lesson.selector_of_same_events()?,
        None => RecordingSelector::default(),
    };
    let cases = scenario.load()?.cases;

    // A link can give any scenario the name of a lesson.
    if let Some((namespace, key)) = selector.key
        && !cases.iter().all(|it| {
            it.namespace_indices().any(|it| it == namespace)
                && (key.0 as usize) < it.namespaces[namespace].catalog.count()
        })
    {
        return Err(RequestError::UnknownRead);
    }

    let mut failure = RequestError::NoStaleRead;
    for case in &cases {
        match record(case, 0, &selector) {
            Ok(recording) if recording.featured.is_some() || cases.len() == 1 => {
                let takeovers = takeovers(case, &recording)?;
                return Ok(Playback {
                    recording,
                    takeovers,
                });
            }
            Ok(_) => failure = RequestError::NoStaleRead,
            Err(error) => failure = error.into(),
        }
    }
    Err(failure)
}

/// The takeovers during a recording.
fn takeovers(case: &Case, recording: &Recording) -> Result<Vec<Takeover>, RequestError> {
    // Finding them takes another run of the trial, which is only worth it after a fault.
    if recording.faults.is_empty() {
        return Ok(Vec::new());
    }

    let namespace = namespace_named(case, &recording.namespace).ok_or(RequestError::UnknownRead)?;
    let traced = trace_key(case, recording.trial, namespace, KeyId(recording.key))?;

    let mut takeovers = Vec::new();
    for step in &traced.trace.steps {
        let at_ns = step.at.signed_nanos();
        if let StepKind::Promoted { replica, .. } = step.what
            && (recording.from_ns..recording.until_ns).contains(&at_ns)
        {
            let location = case.namespaces[namespace].placement.at[replica].0;
            takeovers.push(Takeover { at_ns, location });
        }
    }
    Ok(takeovers)
}

fn namespace_named(case: &Case, name: &str) -> Option<NamespaceIx> {
    let mut namespaces = case.namespaces.iter();
    let position = namespaces.position(|namespace| namespace.name == name)?;
    Some(NamespaceIx::from_position(position))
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
    let case = &scenario.cases[index];
    let (namespace, selector) = read.selector(case).ok_or(RequestError::UnknownRead)?;

    let traced = trace_key(case, read.trial, namespace, KeyId(read.key))?;
    let Selection::Stale(picks) = pick(&traced.history, &selector) else {
        return Err(RequestError::UnknownRead);
    };

    let trial_context = TrialContext {
        case,
        single_case: &scenario.single_case(index),
        trial: read.trial,
    };
    let explanation = Explanation::new(&trial_context, &traced.history, picks[0]);

    let mut fixes = None;
    if read.with_fixes {
        let (_, history) = record_trial(case, read.trial)?;
        let bench = FixBench {
            case,
            single_case: trial_context.single_case,
            files: &|name| read.scenario.open(name),
            policies: &CustomPolicies::new(),
            depth: Depth::Glance,
            threads: 1,
            on_progress: &|_| true,
        };
        let plan = FixPlan::for_read(&trial_context, &history, &explanation);
        fixes = bench.compare(&plan)?.map(|(fixes, _)| fixes);
    }

    let why = Why {
        scenario: &read.scenario.name,
        trial_context: TrialContext {
            case: &with_city_names(case),
            ..trial_context
        },
        reads: std::slice::from_ref(&explanation),
        flows: &[],
        fixes: fixes.as_ref(),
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
        ExplainedRead {
            heading: story.heading,
            sentences: story.sentences,
            svg: why.diagram(read),
            verdict: why.fixes.and_then(|it| it.summary.lines.first().cloned()),
            fixes: why
                .fixes
                .map(FixComparison::rows_in_words)
                .unwrap_or_default(),
        }
    }
}

impl StaleRead {
    fn selector(&self, case: &Case) -> Option<(NamespaceIx, ReadSelector)> {
        let namespace = namespace_named(case, &self.namespace)?;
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
