//! Runs a scenario for the page.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::ScenarioText;
use edgelag_api as api;
use edgelag_api::{Estimate, GoalCheck, Options};
use edgelag_experiment::TheoryRow;

/// What to run.
#[derive(Debug, Deserialize)]
pub(super) struct Order {
    #[serde(flatten)]
    pub(super) scenario: ScenarioText,
    /// The number of trials; that of the scenario by default.
    trials: Option<u32>,
    /// The wanted result files. Those that the run does not have are omitted.
    #[serde(default)]
    files: Vec<String>,
}

/// The results, without those of single locations.
#[derive(Debug, Serialize)]
pub(super) struct Answer {
    estimates: Vec<Estimate>,
    goals: Vec<GoalCheck>,
    files: BTreeMap<String, String>,
    /// Lessons show these beside their estimates.
    formulas: Vec<FormulaValue>,
}

/// The value that a formula gives for a row of the summary.
#[derive(Debug, Serialize)]
struct FormulaValue {
    namespace: String,
    location: String,
    op: &'static str,
    metric: &'static str,
    stat: &'static str,
    unit: &'static str,
    value: f64,
    expression: &'static str,
    /// The meaning of the symbols in the expression.
    symbols: &'static str,
}

impl FormulaValue {
    fn of(known: &TheoryRow) -> FormulaValue {
        let row = &known.simulated;
        FormulaValue {
            namespace: row.scope().namespace_or_star().to_owned(),
            location: row.scope().location_or_star().to_owned(),
            op: row.op().name(),
            metric: row.metric().name(),
            stat: row.stat().name(),
            unit: row.unit().name(),
            value: known.theory,
            expression: known.formula.expression,
            symbols: known.formula.symbols,
        }
    }
}

pub(super) fn run(order: &Order) -> Result<Answer, String> {
    let options = Options::new().name(&order.scenario.name);
    let options = order.trials.into_iter().fold(options, Options::trials);
    let inputs = &order.scenario.inputs;
    let options = inputs.iter().fold(options, |options, (name, text)| {
        options.file(name, text.as_str())
    });
    let results = api::run(&order.scenario.text, &options).map_err(|error| error.to_string())?;
    let mut files = BTreeMap::new();
    for name in &order.files {
        if let Some(bytes) = results.file(name) {
            files.insert(name.clone(), String::from_utf8_lossy(bytes).into_owned());
        }
    }
    Ok(Answer {
        estimates: results
            .summary()
            .rows()
            .filter(|row| row.is_overall())
            .map(Estimate::from)
            .collect(),
        goals: results.goals().collect(),
        files,
        formulas: results.theory().iter().map(FormulaValue::of).collect(),
    })
}
