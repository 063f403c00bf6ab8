//! Offers the fixes of `edgelag why` as edited scenarios, which the page shows as buttons.

use serde::Serialize;

use edgelag_api::{Status, WhyQuery};
use edgelag_report::capitalized;
use edgelag_scenario::with_assignments;

use super::builder::has_one_configuration;
use super::error::RequestError;
use super::progress::Progress;
use super::scenario_text::ScenarioText;

#[derive(Debug, Serialize)]
pub(super) struct Fixes {
    /// The best fix comes first.
    fixes: Vec<Fix>,
}

#[derive(Debug, Serialize)]
struct Fix {
    name: String,
    is_best: bool,
    /// The verdict on the scenario's thresholds, if it has any.
    status: Option<Status>,
    /// The scenario with the fix applied.
    text: String,
}

/// Tests the fixes for the scenario's stale reads, failed flows, or load.
///
/// # Errors
/// Fails if the scenario is invalid or has several configurations, or if a trial exceeds its limits.
pub(super) fn test_fixes(
    scenario: &ScenarioText,
    progress: &Progress,
) -> Result<Fixes, RequestError> {
    if !has_one_configuration(&scenario.load()?) {
        let reason = "A scenario with variants or a sweep can't be fixed here; use `edgelag why`.";
        return Err(RequestError::Impossible(reason.to_owned()));
    }

    let options = scenario.options(progress);
    let diagnosis = edgelag_api::why(&scenario.text, &WhyQuery::default(), &options)?;

    // The header comment holds the scenario's question.
    let lines = scenario.text.split_inclusive('\n');
    let header: String = lines.take_while(|line| line.starts_with('#')).collect();

    let mut fixes = Vec::new();
    for fix in diagnosis.fixes {
        let edited = with_assignments(&scenario.file_name(), &scenario.text, &fix.settings)?;
        fixes.push(Fix {
            name: capitalized(&fix.name),
            is_best: fix.is_best,
            status: fix.status,
            text: format!("{header}{edited}"),
        });
    }
    Ok(Fixes { fixes })
}
