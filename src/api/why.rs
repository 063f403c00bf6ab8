//! The library entry point for diagnosing stale reads and failed flows.

use edgelag_explain::{Explainer, RenderedNarrative, TestedFix, WhyQuery};

use crate::error::Error;
use crate::fixes::{FixDepth, FixTester, expected_trials};
use crate::options::Options;
use crate::results::Results;
use crate::run::{ProgressReporter, load};

/// A root-cause analysis of stale reads or failed flows, with tested fixes. The `Display` output
/// matches `edgelag why`.
#[derive(Debug)]
#[non_exhaustive]
pub struct Diagnosis {
    /// The events leading up to each selected stale read, failed flow, or lost update.
    pub stories: Vec<RenderedNarrative>,
    /// Tested fixes, starting with the best, followed by any others that pass.
    pub fixes: Vec<TestedFix>,
    /// Full results for the fix comparison, with a `no change` baseline and one case named after
    /// each fix. `None` if nothing needs fixing or the system supports no fix.
    pub results: Option<Results>,
    text: String,
    json: String,
}

/// Explains the stale read selected by `query` in the scenario `text`, and compares candidate fixes
/// for its namespace. This is the library equivalent of `edgelag why`. If flows are failing, the
/// default query explains a failed flow instead, and if a threshold on load or cost fails, it
/// explains that.
///
/// By default, testing all the fixes costs about as much as a few ordinary runs. Thread count
/// doesn't affect the results.
///
/// See the crate-level documentation for an example.
///
/// # Errors
/// Fails if the scenario is invalid, `query` refers to something that isn't in the scenario, a
/// trial exceeds its limits, or the progress callback cancels.
pub fn why(text: &str, query: &WhyQuery, options: &Options) -> Result<Diagnosis, Error> {
    let scenario = load(text, options)?.scenario;
    let explainer = Explainer::record(&scenario, options.scenario_name(), query)?;
    let mut explanation = explainer.explain();

    let context = explainer.trial().context();
    let files = |name: &str| options.open_file(name);
    let tester = |on_progress| FixTester {
        case: context.case,
        single_case: context.single_case,
        files: &files,
        policies: &options.policies,
        depth: FixDepth::Full {
            trials: None,
            events: explainer.trial().events,
        },
        threads: options.thread_count(),
        on_progress,
    };

    // The baseline's progress would be followed by a second one from zero, so it only asks to go on.
    let waiting = ProgressReporter::for_trials(options, 1.0);
    let on_baseline = |_| waiting.advance(0.0);
    if explanation.may_have_load_problem()
        && let Some(problem) = tester(&on_baseline).load_problem()?
    {
        explanation.focus_on(problem);
    }

    let plan = explanation.fix_plan();
    let trials = plan
        .as_ref()
        .map_or(1, |plan| expected_trials(context.case, plan));
    let progress = ProgressReporter::for_trials(options, trials as f64);
    let on_fixes = |trials| progress.advance(trials);
    let comparison = match &plan {
        Some(plan) => tester(&on_fixes).compare(plan)?,
        None => None,
    };

    let (fixes, results) = comparison.unzip();
    let why = explanation.report(fixes.as_ref());
    Ok(Diagnosis {
        stories: why.rendered_narratives().collect(),
        text: explanation.to_text() + &why.fixes_to_text(),
        json: why.to_json(),
        fixes: fixes.map_or_default(|comparison| comparison.tested),
        results,
    })
}

impl Diagnosis {
    /// Returns the recommended fix, if any. See [`TestedFix::is_best`].
    pub fn best(&self) -> Option<&TestedFix> {
        self.fixes.iter().find(|fix| fix.is_best)
    }

    /// Returns the diagnosis as JSON, matching `edgelag why --format json`.
    pub fn json(&self) -> &str {
        &self.json
    }
}

impl std::fmt::Display for Diagnosis {
    fn fmt(&self, formatter: &mut std::fmt::Formatter) -> std::fmt::Result {
        formatter.write_str(&self.text)
    }
}
