//! The JSON document that `--format json` prints, and its schema.

use schemars::JsonSchema;
use serde::Serialize;

use super::{Estimate, GoalCheck};
use edgelag_experiment::Compared;
use edgelag_report::{Bundle, sentences, verdict_cell};

/// The version of the format. New fields do not change it; removing a field or changing its meaning
/// does.
const VERSION: u32 = 1;

/// Results of `edgelag run`, `compare`, `sweep`, `solve` or `merge`.
///
/// Times are in seconds, shares from 0 to 1, amounts of data in bytes, and money in US dollars.
/// Ends of intervals are null if the trials do not allow an interval, and values are null if they
/// are beyond the horizon.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ResultsDocument<'a> {
    /// Version of this format: 1. New fields may appear in the same version.
    version: u32,
    /// Name of the scenario, from its file name.
    scenario: &'a str,
    /// Title of the scenario; may be empty.
    title: &'a str,
    /// Warnings about the scenario, to read before trusting the results.
    #[serde(skip_serializing_if = "<[String]>::is_empty")]
    warnings: &'a [String],
    /// The answer in sentences, as in the terminal and on the report page.
    answer: Vec<String>,
    /// Whether trials are missing: the run was interrupted, or `merge` did not get all shards.
    partial: bool,
    /// Seed of the random numbers; only in comparisons.
    #[serde(skip_serializing_if = "Option::is_none")]
    seed: Option<u64>,
    /// Number of trials of each variant; only in comparisons.
    #[serde(skip_serializing_if = "Option::is_none")]
    trials: Option<u32>,
    /// Names of the compared variants, the first of which is the baseline; only in comparisons.
    #[serde(skip_serializing_if = "Option::is_none")]
    variants: Option<Vec<&'a str>>,
    /// All estimates, as in `summary.csv`.
    estimates: Vec<Estimate>,
    /// Differences of each variant from the first one, as in `comparison.csv`; only in comparisons.
    #[serde(skip_serializing_if = "Option::is_none")]
    comparison: Option<Vec<DifferenceEntry<'a>>>,
    /// Checks of the goals, as in `goals.csv`; only if the scenario has goals.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    goals: Vec<GoalCheck>,
}

impl<'a> ResultsDocument<'a> {
    /// The document of results.
    pub fn new(bundle: &Bundle<'a>) -> Self {
        let (report, case_runs) = (&bundle.report(), &bundle.results.case_runs);
        let first = case_runs.first().filter(|_| report.comparison.is_some());
        let variants = first.map(|_| case_runs.iter().map(|run| run.label.as_str()).collect());
        let differences = report
            .comparison
            .map(|comparison| comparison.rows.iter().map(DifferenceEntry::from));
        ResultsDocument {
            version: VERSION,
            scenario: report.scenario,
            title: report.title,
            warnings: report.warnings,
            answer: sentences(report),
            partial: bundle.partial,
            seed: first.map(|run| run.case(&bundle.scenario.cases).seed),
            trials: first.map(|run| run.trials),
            variants,
            estimates: report
                .summary
                .rows_with_phases()
                .map(Estimate::from)
                .collect(),
            comparison: differences.map(Iterator::collect),
            goals: GoalCheck::all(bundle.results).collect(),
        }
    }
}

/// The difference between two variants in one estimate, a row of `comparison.csv`.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Difference")]
struct DifferenceEntry<'a> {
    /// Namespace; `*` for all namespaces together.
    namespace: &'a str,
    /// Location; `*` for all locations together.
    location: &'a str,
    /// Operation or, of a cost, its part; `*` for all.
    op: &'a str,
    /// Name of the metric.
    metric: &'a str,
    /// Name of the statistic.
    stat: &'a str,
    /// Unit: `1`, `s`, `1/s`, `B`, `B/s` or `USD`.
    unit: &'a str,
    /// The first variant.
    a: &'a str,
    /// The other variant.
    b: &'a str,
    /// Value of the first variant.
    #[schemars(with = "Option<f64>")]
    value_a: f64,
    /// Value of the other variant.
    #[schemars(with = "Option<f64>")]
    value_b: f64,
    /// The second value minus the first.
    #[schemars(with = "Option<f64>")]
    difference: f64,
    /// Lower end of the 95 % confidence interval of the difference.
    ci_lo: Option<f64>,
    /// Upper end of the 95 % confidence interval of the difference.
    ci_hi: Option<f64>,
    /// The verdict, as in `comparison.csv`: `a better`, `b better`, `differ`,
    /// `no significant difference` or `identical`, with a remark if a variant leaves operations
    /// unanswered.
    verdict: String,
    /// About how many more trials a significant difference needs, if known.
    trials_needed: Option<u64>,
}

impl<'a> From<&'a Compared> for DifferenceEntry<'a> {
    fn from(row: &'a Compared) -> Self {
        let Compared {
            a, b, difference, ..
        } = row;
        DifferenceEntry {
            namespace: a.scope().namespace_or_star(),
            location: a.scope().location_or_star(),
            op: a.op().name(),
            metric: a.metric().name(),
            stat: a.stat().name(),
            unit: a.unit().name(),
            a: &a.case,
            b: &b.case,
            value_a: a.estimate.value,
            value_b: b.estimate.value,
            difference: difference.value,
            ci_lo: difference.interval.map(|(lo, _)| lo),
            ci_hi: difference.interval.map(|(_, hi)| hi),
            verdict: verdict_cell(row),
            trials_needed: difference.additional_trials,
        }
    }
}

/// The JSON Schema (draft 7) of the results that `--format json` prints.
pub const RESULTS_SCHEMA: &str = include_str!("results.schema.json");

/// Generates [`RESULTS_SCHEMA`].
pub fn results_schema() -> serde_json::Value {
    let settings = schemars::generate::SchemaSettings::draft07().for_serialize();
    let mut schema = settings
        .into_generator()
        .into_root_schema_for::<ResultsDocument>()
        .to_value();
    schema["title"] = "edgelag results".into();
    schema["properties"]["version"]["const"] = VERSION.into();
    schema
}
