//! The scenario builder, which lets users edit a scenario through form controls instead of writing
//! TOML.
//!
//! The TOML is the single source of truth. Each request parses it into a [`Design`], and each
//! choice in a control maps to a modified design. Applying a choice diffs the two designs and
//! rewrites only the changed keys, preserving comments and any settings that have no control.

mod controls;
mod design;
mod edit;
mod field;
mod slo;

use itertools::Itertools;
use serde::{Deserialize, Serialize};

use edgelag_model::case::Case;
use edgelag_model::topology::{self, Location};
use edgelag_report::Verbosity;
use edgelag_scenario::{Scenario, exceeded_limits, why_no_value};

use super::error::RequestError;
use super::progress::Progress;
use super::scenario_text::ScenarioText;
pub(super) use controls::Control;
use design::{Design, Fault};
use field::Field;

/// The playground's initial scenario.
pub(super) const DEFAULT_SCENARIO: &str = include_str!("start.toml");

/// The cities that the builder offers, from west to east.
const CITIES: [&str; 10] = [
    "SJC", "IAD", "GRU", "LHR", "FRA", "JNB", "BOM", "SIN", "NRT", "SYD",
];

/// The fixed trial count for each candidate value in a search. With an adaptive count, candidates
/// near the SLO limit exhaust their trial budget and the search takes minutes. The low count biases
/// the result toward values that clearly pass.
const SEARCH_TRIALS: u32 = 10;

/// A request to change one control's value.
#[derive(Debug, Deserialize)]
pub(super) struct Change {
    #[serde(flatten)]
    scenario: ScenarioText,
    /// The control's label.
    control: String,
    /// The selected choice's label, or the contents of a text box.
    choice: String,
}

/// The updated scenario TOML.
#[derive(Debug, Serialize)]
pub(super) struct ChangeResult {
    text: String,
}

/// A request to run the search behind a solve button.
#[derive(Debug, Deserialize)]
pub(super) struct SolveRequest {
    #[serde(flatten)]
    pub(super) scenario: ScenarioText,
    /// The button's label.
    control: String,
}

/// The result of a search, which the page applies as an ordinary [`Change`].
#[derive(Debug, Serialize)]
pub(super) struct SolveResult {
    control: &'static str,
    /// The value found, or `None` if none passes.
    choice: Option<String>,
    verdict: Option<String>,
}

/// Returns the builder's cities, which appear on the map even when unused.
pub(super) fn cities() -> Vec<Location> {
    CITIES
        .into_iter()
        .filter_map(topology::find)
        .map(Location::from)
        .collect()
}

/// Returns true if `scenario` has no variants or sweep, so that an edit to its text takes effect.
pub(super) fn has_one_configuration(scenario: &Scenario) -> bool {
    // A fault that is tried at several start times makes a case for each.
    let all = 0..scenario.cases.len();
    all.len() == 1 || scenario.any_of.iter().any(|group| group.cases == all)
}

/// Drops the advice in a summary `line` that names a flag or the trial count, which have no control.
pub(super) fn without_advice(line: &str) -> String {
    let is_advice = |clause: &&str| clause.contains("--effort") || clause.contains("`trials`");
    line.split("; ")
        .filter(|clause| !is_advice(clause))
        .join("; ")
}

/// Builds the controls for `scenario`, whose TOML source is `text`. Returns an empty list if the
/// builder can't represent the scenario, such as one with multiple cases or namespaces.
pub(super) fn controls(scenario: &Scenario, text: &str) -> Vec<Control> {
    let design = Design::from_scenario(scenario, text);
    design.map_or_else(Vec::new, |design| {
        controls::controls(&design, &scenario.cases[0])
    })
}

/// Applies a control change and returns the updated TOML.
///
/// # Errors
/// Fails if the choice is unknown, is disabled, or would make the scenario invalid.
pub(super) fn apply_change(change: &Change) -> Result<ChangeResult, RequestError> {
    let editor = Editor::open(&change.scenario, &change.control)?;
    let old = &editor.design;
    let mut new = editor.control.choose(&change.choice, old)?;
    let fault = new.fault.take();

    if new.policy != old.policy && (new.has_preset() || old.has_preset()) {
        new.reset_system_settings();
        // When switching to a hosted service, reset the cache settings, since the service may not
        // support them.
        if new.values.contains_key(&Field::Ttl) && controls::is_hosted(&editor.write(&new)?.case) {
            new.reset_cache();
        }
    }

    // Resolve the fault last, because the change may add or remove the locations it targets.
    if let Some(fault) = fault {
        let mut candidates = Fault::all(&editor.write(&new)?.case).into_iter();
        new.fault = candidates.find(|other| other.label == fault.label);
    }

    let EditedScenario { text, case } = editor.write(&new)?;
    if new.values.get(&Field::Ttl) != old.values.get(&Field::Ttl) {
        check_min_ttl(&case)?;
    }
    check_thresholds(&case)?;
    Ok(ChangeResult { text })
}

/// Searches for the longest TTL or the fewest machines that meet the SLO, using the `maximize` or
/// `minimize` run option.
///
/// # Errors
/// Fails if the button doesn't exist, there's no SLO, or the run fails.
pub(super) fn solve(
    request: &SolveRequest,
    progress: &Progress,
) -> Result<SolveResult, RequestError> {
    let SolveRequest { scenario, control } = request;
    let editor = Editor::open(scenario, control)?;
    let field = editor
        .control
        .solve_target()
        .ok_or_else(|| unknown_choice(control))?;
    if editor.case.thresholds.is_empty() {
        return Err(RequestError::Impossible("Choose an SLO first.".to_owned()));
    }

    let key = editor.design.search_key(field);
    let options = match field {
        Field::Ttl => scenario.options(progress).maximize(key),
        _ => scenario.options(progress).minimize(key),
    };
    let results = edgelag_api::run(&scenario.text, &options.trials(SEARCH_TRIALS))?;
    let summary =
        results.with_bundle(|bundle| bundle.summary(&bundle.decision(), Verbosity::Normal));

    Ok(SolveResult {
        control: field.label(),
        choice: results.solved().pop().and_then(|solved| solved.text),
        verdict: summary.lines.first().map(|line| without_advice(line)),
    })
}

/// A loaded scenario and the control that the request targets.
struct Editor<'a> {
    scenario: &'a ScenarioText,
    case: Case,
    design: Design,
    control: Control,
}

/// An edited scenario that loaded successfully.
struct EditedScenario {
    text: String,
    case: Case,
}

impl<'a> Editor<'a> {
    fn open(scenario: &'a ScenarioText, label: &str) -> Result<Editor<'a>, RequestError> {
        let mut loaded = scenario.load()?;
        let design =
            Design::from_scenario(&loaded, &scenario.text).ok_or_else(|| unknown_choice(label))?;
        let case = loaded.cases.swap_remove(0);

        let control = controls::controls(&design, &case)
            .into_iter()
            .find(|control| control.label == label)
            .ok_or_else(|| unknown_choice(label))?;
        Ok(Editor {
            scenario,
            case,
            design,
            control,
        })
    }

    fn write(&self, new: &Design) -> Result<EditedScenario, RequestError> {
        let mut edited = self.scenario.clone();
        edited.text = edit::rewrite(&edited.text, &self.design.settings(), &new.settings())
            .ok_or_else(|| unknown_choice(self.control.label))?;

        let mut loaded = edited.load().map_err(|error| {
            let diagnostics = (&error.diagnostics).into_iter();
            RequestError::Impossible(diagnostics.map(|error| &error.message).unique().join("; "))
        })?;
        Ok(EditedScenario {
            text: edited.text,
            case: loaded.cases.swap_remove(0),
        })
    }
}

/// Rejects a TTL below the preset's minimum, which the scenario loader treats as just a warning.
fn check_min_ttl(case: &Case) -> Result<(), RequestError> {
    let mut violations = case
        .namespace_indices()
        .flat_map(|index| exceeded_limits(case, index));
    match violations.find(|limit| limit.key == "min_ttl") {
        Some(limit) => Err(RequestError::Impossible(format!(
            "This system doesn't allow {}.",
            limit.text
        ))),
        None => Ok(()),
    }
}

/// Rejects a change that leaves the SLO with nothing to measure.
fn check_thresholds(case: &Case) -> Result<(), RequestError> {
    let mut thresholds = case.thresholds.iter();
    match thresholds.find_map(|threshold| why_no_value(case, &threshold.selector)) {
        Some(reason) => Err(RequestError::Impossible(format!(
            "The SLO would have no value: {reason}."
        ))),
        None => Ok(()),
    }
}

fn unknown_choice(control: &str) -> RequestError {
    RequestError::UnknownChoice {
        control: control.to_owned(),
    }
}
