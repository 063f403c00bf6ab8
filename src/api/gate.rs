//! Gates as users of the library get them.

use schemars::JsonSchema;
use serde::Serialize;

use edgelag_experiment::{GateResult, GateVerdict};

/// The verdict on a gate of the scenario for one estimate, a row of `gates.csv`.
#[derive(Clone, PartialEq, Debug, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Gate {
    /// Case of a sweep or variant; empty if there is only one.
    pub case: String,
    /// The gate as written in the scenario.
    pub gate: String,
    /// Namespace of the estimate; `None` if the run has no such estimate, as in all fields about
    /// it.
    pub namespace: Option<String>,
    /// Location of the estimate.
    pub location: Option<String>,
    /// Operation of the estimate.
    pub op: Option<&'static str>,
    /// Name of the metric.
    pub metric: &'static str,
    /// Name of the statistic.
    pub stat: &'static str,
    /// The estimate.
    pub value: Option<f64>,
    /// Unit of the value and the bound.
    pub unit: &'static str,
    /// Lower end of the 95 % confidence interval.
    pub ci_lo: Option<f64>,
    /// Upper end of the 95 % confidence interval.
    pub ci_hi: Option<f64>,
    /// Value that the gate compares with.
    pub bound: f64,
    /// Whether the gate holds.
    pub verdict: GateVerdict,
    /// Number of trials behind the verdict.
    pub trials: u32,
    /// About how many more trials an inconclusive verdict needs, if known.
    pub trials_needed: Option<u64>,
}

impl From<&GateResult> for Gate {
    fn from(
        GateResult {
            case,
            gate,
            row,
            trials,
            verdict,
            more_trials,
        }: &GateResult,
    ) -> Gate {
        let row = row.as_ref();
        let interval = row.and_then(|row| row.estimate.interval);
        Gate {
            case: case.clone(),
            gate: gate.text.clone(),
            namespace: row.map(|row| row.scope().namespace_or_star().to_owned()),
            location: row.map(|row| row.scope().location_or_star().to_owned()),
            op: row.map(|row| row.op().name()),
            metric: gate.rows.metric.name,
            stat: gate.rows.stat.name(),
            value: row.map(|row| row.estimate.value),
            unit: gate.rows.metric.unit.name(),
            ci_lo: interval.map(|(lo, _)| lo),
            ci_hi: interval.map(|(_, hi)| hi),
            bound: gate.bound,
            verdict: *verdict,
            trials: *trials,
            trials_needed: *more_trials,
        }
    }
}
