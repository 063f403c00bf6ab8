//! The JSON document that `--format json` prints, and its schema.

use itertools::Itertools;
use schemars::JsonSchema;
use serde::Serialize;

use edgelag_experiment::{
    Candidate, Decision, MetricComparison, MetricValue, MissingReason, SolvedValue, Status,
};
use edgelag_model::case::{MetricKey, MetricSelector};
use edgelag_report::{Bundle, Verbosity, describe_sample};

use crate::estimate::Estimate;
use crate::threshold_check::ThresholdCheck;

/// The version of the format. New fields do not change it; removing a field or changing its meaning
/// does.
const VERSION: u32 = 4;

/// Results of `edgelag run` or `edgelag report`.
///
/// Times are in seconds, ratios from 0 to 1, sizes in bytes, and costs in US dollars. Confidence
/// bounds are null if they cannot be computed, and values are null if they extend past the end of
/// the trial.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ResultsDocument<'a> {
    /// Version of this format: 4. New fields may appear in the same version.
    version: u32,
    /// Name of the scenario, from its file name.
    scenario: &'a str,
    /// Title of the scenario; may be empty.
    title: &'a str,
    /// The lines of the summary, as in the terminal and on the report page.
    summary: Vec<String>,
    /// The verdict: pass (exit code 0), fail (1), or inconclusive (3). Every case must pass, unless
    /// an objective chooses among them. Null without thresholds.
    outcome: Option<Status>,
    /// Labels of the best passing cases by the objective: none, one, or several that
    /// tie.
    chosen: Vec<String>,
    /// The value found by the search for each system, variant or sweep point; only if the
    /// objective is a setting.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    solved: Vec<SolvedValue>,
    /// The main statistics of each metric, case by case. Those of thresholds, the objective and
    /// `show` come first.
    metrics: Vec<MetricEntry>,
    /// Warnings about the scenario, to read before trusting the results.
    #[serde(skip_serializing_if = "<[String]>::is_empty")]
    notes: &'a [String],
    /// Whether trials are missing: the run was interrupted, or `report` did not get all shards.
    partial: bool,
    /// What each trial has simulated, in words; only if that is a weighted sample of the traffic.
    /// All estimates apply to the full traffic.
    #[serde(skip_serializing_if = "Option::is_none")]
    sample: Option<String>,
    /// Random seed; only in comparisons.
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
    /// Checks of the thresholds, as in `thresholds.csv`; only if the scenario has thresholds.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    thresholds: Vec<ThresholdCheck>,
}

impl<'a> ResultsDocument<'a> {
    /// The document of results.
    pub fn new(bundle: &Bundle<'a>) -> Self {
        let decision = bundle.decision();
        let label = |&case: &usize| decision.candidates[case].assessment.case.clone();

        let report = bundle.report();
        let case_runs = &bundle.results.case_runs;
        let baseline = if report.comparison.is_some() {
            case_runs.first()
        } else {
            None
        };
        let variants = baseline.map(|_| case_runs.iter().map(|run| run.label.as_str()).collect());

        let differences = report
            .comparison
            .map(|comparison| comparison.rows.iter().map(DifferenceEntry::from));

        ResultsDocument {
            version: VERSION,
            scenario: report.scenario,
            title: report.title,
            summary: bundle.summary(&decision, Verbosity::Normal).lines,
            sample: describe_sample(&Vec::from_iter(&bundle.scenario.cases)),
            outcome: decision.verdict,
            chosen: decision.chosen.iter().map(label).collect(),
            solved: decision.solved_values(),
            metrics: MetricEntry::all(&decision),
            notes: bundle.warnings,
            partial: bundle.partial,
            seed: baseline.map(|run| run.case(&bundle.scenario.cases).seed),
            trials: baseline.map(|run| run.trials),
            variants,
            estimates: report.summary.reported_rows().map(Estimate::from).collect(),
            comparison: differences.map(Iterator::collect),
            thresholds: ThresholdCheck::all(bundle.results).collect(),
        }
    }
}

/// One metric of one case, as in the table of the summary.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Metric")]
struct MetricEntry {
    /// Label of the case; empty if there is only one.
    case: String,
    /// Its name, as in thresholds.
    metric: String,
    /// The namespace with the worst value, or `client.NAME` for flows; null
    /// for servers and for sums.
    namespace: Option<String>,
    /// The location that has this value; null for all together.
    location: Option<String>,
    /// The time that the value covers, such as `during`; null for the whole run.
    phase: Option<String>,
    /// Unit: `1`, `s`, `1/s`, `B`, `B/s` or `USD`.
    unit: &'static str,
    /// The value; null if it is missing.
    value: Option<f64>,
    /// Lower bound of its confidence interval.
    ci_lo: Option<f64>,
    /// Upper bound of its confidence interval.
    ci_hi: Option<f64>,
    /// Whether the run ended before the measured time did.
    at_least: bool,
    /// Why there is no value: `not_simulated`, `no_price`, `untested`, `no_responses`, or
    /// `overloaded`.
    missing: Option<&'static str>,
}

impl MetricEntry {
    fn all(decision: &Decision) -> Vec<MetricEntry> {
        let objective = decision.objective.map(|objective| &objective.selector);
        let thresholds = decision
            .thresholds()
            .into_iter()
            .map(|threshold| &threshold.selector);
        let requested = thresholds
            .chain(objective)
            .chain(decision.shown_metrics())
            .cloned();

        let candidates = &decision.candidates;
        let has_value = |&metric: &MetricKey| {
            candidates
                .iter()
                .any(|candidate| candidate.value(metric).is_ok())
        };
        let others = MetricKey::all().filter(has_value).map(MetricSelector::new);
        let selectors: Vec<MetricSelector> = requested.chain(others).unique().collect();

        let pairs = candidates.iter().cartesian_product(&selectors);
        pairs
            .map(|(candidate, selector)| MetricEntry::new(candidate, selector))
            .collect()
    }

    fn new(candidate: &Candidate, selector: &MetricSelector) -> MetricEntry {
        let lookup = candidate.value(selector);
        let value = lookup.as_ref().ok();
        let interval = value.and_then(|value| value.estimate.interval);

        MetricEntry {
            case: candidate.assessment.case.clone(),
            metric: selector.metric.to_string(),
            namespace: value.and_then(MetricValue::namespace_label),
            location: value.and_then(|value| value.location.clone()),
            phase: value.and_then(|value| Some(value.phase.as_ref()?.to_string())),
            unit: selector.metric.unit().name(),
            value: value.map(|value| value.estimate.value),
            ci_lo: interval.map(|(low, _)| low),
            ci_hi: interval.map(|(_, high)| high),
            at_least: value.is_some_and(|value| value.is_lower_bound),
            missing: lookup.as_ref().err().copied().map(MissingReason::name),
        }
    }
}

/// The difference between two variants in one estimate, a row of `comparison.csv`.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Difference")]
struct DifferenceEntry<'a> {
    /// Namespace; `*` for all namespaces together; `client.NAME` for the flows of a client.
    namespace: &'a str,
    /// Location; `*` for all locations together.
    location: &'a str,
    /// Operation, or cost item for costs; `*` for all.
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
    /// Lower bound of the 95% confidence interval of the difference.
    ci_lo: Option<f64>,
    /// Upper bound of the 95% confidence interval of the difference.
    ci_hi: Option<f64>,
    /// The verdict, as in `comparison.csv`: `b lower`, `b higher`, `no significant difference` or
    /// `identical`.
    verdict: &'static str,
    /// The phase, as in `summary.csv`.
    phase: String,
}

impl<'a> From<&'a MetricComparison> for DifferenceEntry<'a> {
    fn from(row: &'a MetricComparison) -> Self {
        let MetricComparison {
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
            verdict: row.verdict.name(),
            phase: a.scope().phase_or_star(),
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
