//! Explains a stale read or a failed flow, and tests fixes.

use edgelag_explain::{Explainer, RenderedNarrative, TestedFix, WhyQuery};

use crate::error::Error;
use crate::fixes::{FixDepth, FixTester, expected_trials};
use crate::options::Options;
use crate::results::Results;
use crate::run::{ProgressReporter, load};

/// The cause of stale reads or failed flows, with fixes. Displays like `edgelag why`.
#[derive(Debug)]
#[non_exhaustive]
pub struct Diagnosis {
    /// What led to each explained stale read, failed flow, or lost update.
    pub stories: Vec<RenderedNarrative>,
    /// The tested fixes: the best one first, then the others that pass.
    pub fixes: Vec<TestedFix>,
    /// All metrics with each fix. The cases are `no change` and the names of the fixes. `None` if
    /// there is nothing to fix, or the system allows no fix.
    pub results: Option<Results>,
    text: String,
    json: String,
}

/// Explains the stale read that `query` selects in the scenario `text`, and compares the fixes for
/// its namespace, as `edgelag why` does. If flows fail and `query` selects no reads, it does so for
/// a failed flow.
///
/// All fixes share the budget of a few runs. Results do not depend on the number of threads.
///
/// See the crate-level documentation for an example.
///
/// # Errors
/// The scenario is invalid, the query selects something that it lacks, a trial exceeds its limits,
/// or the progress callback stops the work.
pub fn why(text: &str, query: &WhyQuery, options: &Options) -> Result<Diagnosis, Error> {
    let scenario = load(text, options)?.scenario;
    let explainer = Explainer::record(&scenario, options.scenario_name(), query)?;
    let explanation = explainer.explain();

    let mut comparison = None;
    if let Some(plan) = explanation.fix_plan() {
        let context = explainer.trial().context();
        let progress =
            ProgressReporter::for_trials(options, expected_trials(context.case, &plan) as f64);
        let tester = FixTester {
            case: context.case,
            single_case: context.single_case,
            files: &|name| options.open_file(name),
            policies: &options.policies,
            depth: FixDepth::Full {
                trials: None,
                events: explainer.trial().events,
            },
            threads: options.thread_count(),
            on_progress: &|trials| progress.advance(trials),
        };
        comparison = tester.compare(&plan)?;
    }

    let (fixes, results) = comparison.unzip();
    let why = explanation.report(fixes.as_ref());
    Ok(Diagnosis {
        stories: why.rendered_narratives().collect(),
        text: explanation.to_text() + &why.fixes_to_text(),
        json: why.to_json(),
        fixes: fixes
            .map(|comparison| comparison.tested)
            .unwrap_or_default(),
        results,
    })
}

impl Diagnosis {
    /// The fix that [`TestedFix::is_best`], if there is one.
    pub fn best(&self) -> Option<&TestedFix> {
        self.fixes.iter().find(|fix| fix.is_best)
    }

    /// The output of `edgelag why --format json`.
    pub fn json(&self) -> &str {
        &self.json
    }
}

impl std::fmt::Display for Diagnosis {
    fn fmt(&self, formatter: &mut std::fmt::Formatter) -> std::fmt::Result {
        formatter.write_str(&self.text)
    }
}
