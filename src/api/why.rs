//! Explains a stale read or a failed flow, and tests fixes.

use edgelag_explain::{Inquiry, Story, TestedFix, WhyQuery};

use crate::error::Error;
use crate::fixes::{Depth, FixBench, expected_trials};
use crate::options::Options;
use crate::results::Results;
use crate::run::{Progress, load};

/// The cause of stale reads or failed flows, with fixes. Displays like `edgelag why`.
#[derive(Debug)]
#[non_exhaustive]
pub struct Diagnosis {
    /// What led to each explained stale read, failed flow, or lost update.
    pub stories: Vec<Story>,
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
    let inquiry = Inquiry::record(&scenario, options.scenario_name(), query)?;
    let explained = inquiry.explain();

    let mut compared = None;
    if let Some(plan) = explained.fix_plan() {
        let context = inquiry.trial().context();
        let progress = Progress::for_trials(options, expected_trials(context.case, &plan) as f64);
        let bench = FixBench {
            case: context.case,
            single_case: context.single_case,
            files: &|name| options.file_named(name),
            policies: &options.policies,
            depth: Depth::Run {
                trials: None,
                events: inquiry.trial().events,
            },
            threads: options.thread_count(),
            on_progress: &|trials| progress.add(trials),
        };
        compared = bench.compare(&plan)?;
    }

    let (fixes, results) = compared.unzip();
    let why = explained.why(fixes.as_ref());
    Ok(Diagnosis {
        stories: why.stories().collect(),
        text: explained.to_text() + &why.fixes_to_text(),
        json: why.to_json(),
        fixes: fixes.map(|it| it.tested).unwrap_or_default(),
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
