//! The `--format json` output and its JSON Schema.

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

/// Output format version. Bump it when you remove a field or change its meaning, but not when you
/// add one.
const VERSION: u32 = 4;

/// Results of `edgelag run` or `edgelag report`.
///
/// Times are in seconds, sizes are in bytes, costs are in US dollars, and ratios range from 0 to 1.
/// A confidence bound is null if it can't be computed. A value is null if it extends past the end
/// of the trial.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ResultsDocument<'a> {
    /// Format version: 4. Fields may be added without a version change.
    version: u32,
    /// Scenario name, taken from the file name.
    scenario: &'a str,
    /// Scenario title. May be empty.
    title: &'a str,
    /// Summary lines, as shown in the terminal and the HTML report.
    summary: Vec<String>,
    /// Overall verdict: pass (exit code 0), fail (1), or inconclusive (3). Every case must pass,
    /// unless an objective selects among them. Null if there are no thresholds.
    outcome: Option<Status>,
    /// Labels of the passing cases that score best on the objective. May be empty, and has multiple
    /// entries in a tie.
    chosen: Vec<String>,
    /// Search result for each system, variant, or sweep point. Present only if the objective is a
    /// setting.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    solved: Vec<SolvedValue>,
    /// Main statistics for each metric, grouped by case. Metrics used in thresholds, the objective,
    /// or `show` are listed first.
    metrics: Vec<MetricEntry>,
    /// Scenario warnings. Read these before relying on the results.
    #[serde(skip_serializing_if = "<[String]>::is_empty")]
    notes: &'a [String],
    /// True if trials are missing because the run was interrupted or `report` wasn't given every
    /// shard.
    partial: bool,
    /// Description of the weighted traffic sample that each trial simulated. Present only in
    /// sampled runs. Estimates still apply to the full traffic.
    #[serde(skip_serializing_if = "Option::is_none")]
    sample: Option<String>,
    /// Random seed. Present only in comparisons.
    #[serde(skip_serializing_if = "Option::is_none")]
    seed: Option<u64>,
    /// Trials per variant. Present only in comparisons.
    #[serde(skip_serializing_if = "Option::is_none")]
    trials: Option<u32>,
    /// Variant names, baseline first. Present only in comparisons.
    #[serde(skip_serializing_if = "Option::is_none")]
    variants: Option<Vec<&'a str>>,
    /// All estimates, as in `summary.csv`.
    estimates: Vec<Estimate>,
    /// Differences between each variant and the baseline, as in `comparison.csv`. Present only in
    /// comparisons.
    #[serde(skip_serializing_if = "Option::is_none")]
    comparison: Option<Vec<DifferenceEntry<'a>>>,
    /// Threshold checks, as in `thresholds.csv`. Present only if the scenario has thresholds.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    thresholds: Vec<ThresholdCheck>,
}

impl<'a> ResultsDocument<'a> {
    /// Builds the JSON document from a run's result bundle.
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

/// A metric's value for one case, as shown in the summary table.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Metric")]
struct MetricEntry {
    /// Case label. Empty if the scenario has a single case.
    case: String,
    /// Metric name, in threshold syntax.
    metric: String,
    /// Namespace with the worst value, or `client.NAME` for flow metrics. Null for server metrics
    /// and totals.
    namespace: Option<String>,
    /// Location where the value was measured. Null for all locations combined.
    location: Option<String>,
    /// Phase that the value covers, such as `during`. Null for the whole run.
    phase: Option<String>,
    /// Unit: `1`, `s`, `1/s`, `B`, `B/s`, or `USD`.
    unit: &'static str,
    /// Estimated value, or null if unavailable.
    value: Option<f64>,
    /// Lower confidence bound.
    ci_lo: Option<f64>,
    /// Upper confidence bound.
    ci_hi: Option<f64>,
    /// True if the value is only a lower bound because the run ended mid-measurement
    /// (right-censoring).
    at_least: bool,
    /// Reason the value is missing: `not_simulated`, `no_price`, `untested`, `no_responses`, or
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
        let interval = value.and_then(MetricValue::confidence_interval);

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

/// A comparison of one estimate between two variants. Corresponds to a row in `comparison.csv`.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Difference")]
struct DifferenceEntry<'a> {
    /// Namespace name, `*` for all namespaces combined, or `client.NAME` for a client group's
    /// flows.
    namespace: &'a str,
    /// Location name, or `*` for all locations combined.
    location: &'a str,
    /// Operation, or line item for cost metrics. `*` means all.
    op: &'a str,
    /// Metric name.
    metric: &'a str,
    /// Statistic name.
    stat: &'a str,
    /// Unit: `1`, `s`, `1/s`, `B`, `B/s`, or `USD`.
    unit: &'a str,
    /// Baseline variant.
    a: &'a str,
    /// Variant being compared with the baseline.
    b: &'a str,
    /// Value for variant `a`.
    #[schemars(with = "Option<f64>")]
    value_a: f64,
    /// Value for variant `b`.
    #[schemars(with = "Option<f64>")]
    value_b: f64,
    /// `value_b` minus `value_a`.
    #[schemars(with = "Option<f64>")]
    difference: f64,
    /// Lower bound of the 95% confidence interval for the difference.
    ci_lo: Option<f64>,
    /// Upper bound of the 95% confidence interval for the difference.
    ci_hi: Option<f64>,
    /// Verdict, as in `comparison.csv`: `b lower`, `b higher`, `no significant difference`, or
    /// `identical`.
    verdict: &'static str,
    /// Phase that both values cover, as in `summary.csv`.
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

/// JSON Schema (draft 7) for the `--format json` output.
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
