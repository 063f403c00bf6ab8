//! Builds `run.json`, the manifest that records everything needed to reproduce a run.

use serde_json::{Value, json};

use edgelag_base::Time;
use edgelag_experiment::{CaseRun, Decision, ExperimentResults, Status};
use edgelag_model::case::{Case, ClientGroup, TraceCounts};
use edgelag_scenario::Variant;

use super::Bundle;
use crate::summary::visuals::Visuals;
use crate::summary::{Verbosity, setup_lines_for_case};

/// Above this many cases, the full metric tables appear only in `summary.csv`. This keeps the HTML
/// report small enough to share.
const MAX_CASES_WITH_ALL_METRICS: usize = 30;

impl Bundle<'_> {
    /// Builds the contents of `run.json`. The output is independent of wall-clock time, thread
    /// count, and machine.
    ///
    /// `files` lists the other files in the results directory.
    pub(super) fn manifest(
        &self,
        decision: &Decision,
        visuals: &Visuals,
        files: &[String],
    ) -> Value {
        let chosen = decision.chosen.iter();
        let labels = chosen.map(|&case| decision.candidates[case].assessment.case.as_str());

        let mut manifest = self.description(&self.scenario.cases);
        manifest["files"] = json!(files);
        manifest["summary"] = json!(self.summary(decision, Verbosity::Normal));
        if decision.candidates.len() <= MAX_CASES_WITH_ALL_METRICS {
            manifest["all_metrics"] = json!(self.summary(decision, Verbosity::Everything).tables);
        }
        manifest["illustrations"] = json!(visuals);
        manifest["outcome"] = json!(decision.verdict);
        manifest["chosen"] = labels.collect();
        if self.scenario.search.is_some() {
            manifest["solved"] = json!(decision.solved_values());
        }
        manifest
    }

    /// Builds a manifest for a directory with no run results. The HTML page rendered from it shows
    /// the location map and configuration for `case`.
    pub fn manifest_without_run(&self, case: &Case) -> Value {
        let mut manifest = self.description(&[]);
        manifest["setup"] = json!(setup_lines_for_case(case));
        manifest["illustrations"] = json!(Visuals::from_case(case));
        manifest
    }

    /// Builds the manifest's run metadata, with no summary and with empty `parts` and `files`
    /// lists.
    ///
    /// `requested_cases` lists the cases scheduled to run. It is empty if the directory holds only
    /// `why` output.
    pub fn description(&self, requested_cases: &[Case]) -> Value {
        let Bundle {
            scenario, results, ..
        } = self;
        let cases: Vec<Value> = results
            .runs_with_cases(requested_cases)
            .map(|(run, case)| case_json(run, case))
            .collect();

        let mut manifest = json!({
            "edgelag": env!("CARGO_PKG_VERSION"),
            "scenario": self.name,
            "title": scenario.title,
            "question": scenario.question,
            "command": self.command,
            "partial": self.partial,
            "cases_asked": requested_cases.len(),
            "seed": results.case_runs.first().map(|run| run.case(requested_cases).seed),
            "generators": { "rand": "0.10.4", "rand_distr": "0.6.0", "generator": "SplitMix64" },
            "cases": cases,
            "parts": [],
            "files": [],
        });

        if !self.warnings.is_empty() {
            manifest["warnings"] = json!(self.warnings);
        }
        if !scenario.merged_toml.is_empty() {
            manifest["resolved"] = scenario.merged_toml.as_str().into();
        }
        if !scenario.variants.is_empty() {
            manifest["variants"] = scenario.variants.iter().map(variant_json).collect();
        }
        if !self.inputs.is_empty() {
            manifest["inputs"] = json!(self.inputs);
        }
        if results.checks().next().is_some() {
            manifest["thresholds"] = cases_by_status(results);
        }
        manifest
    }
}

/// Serializes a manifest as pretty-printed JSON with a trailing newline.
pub fn manifest_json(manifest: &Value) -> Vec<u8> {
    format!("{manifest:#}\n").into_bytes()
}

fn variant_json(variant: &Variant) -> Value {
    json!({ "name": variant.name, "resolved": variant.merged_toml })
}

fn case_json(run: &CaseRun, case: &Case) -> Value {
    let namespaces: Vec<&String> = case
        .namespaces
        .iter()
        .map(|namespace| &namespace.name)
        .collect();
    let mut entry = json!({
        "case": case.label,
        "execution": run.execution.name(),
        "warmup_s": case.plan.warmup.since(Time::ZERO).as_secs_f64(),
        "duration_s": case.plan.duration.since(Time::ZERO).as_secs_f64(),
        "trials": run.trials,
        "rounds": case.plan.rounds.totals().collect::<Vec<_>>(),
        "fingerprint": format!("{:016x}", run.fingerprint),
        "locations": case.locations.len(),
        "namespaces": namespaces,
    });

    if let Some(sample) = &case.plan.sample {
        entry["sample"] = json!({
            "keys": case.simulated_keys(),
            "measured_s": sample.measured_span().as_secs_f64(),
            "operations": sample.operations.round() as u64,
        });
    }

    if let Some(fast_forward) = &case.plan.fast_forward {
        let plan = &fast_forward.case.plan;
        entry["sample"] = json!({
            "keys": case.simulated_keys(),
            "measured_s": plan.duration.since(plan.warmup).as_secs_f64(),
            "operations": case.simulated_operations().round() as u64,
        });
    }

    let traces: Vec<Value> = case.client_groups.iter().filter_map(trace_json).collect();
    if !traces.is_empty() {
        entry["traces"] = traces.into();
    }
    entry
}

/// Describes the trace that `client_group` replays, or returns `None` if it has no trace.
fn trace_json(client_group: &ClientGroup) -> Option<Value> {
    let trace = client_group.trace.as_ref()?;
    let TraceCounts {
        rows,
        after_end: beyond,
        before_start: before,
        invalid: bad,
        with_ttl,
        with_expiry,
        fingerprint,
        ..
    } = trace.counts;

    let mut entry = json!({
        "client": client_group.name,
        "file": trace.file,
        "rows": rows,
        "rows_after_end": beyond,
        "rows_before_start": before,
        "rows_skipped": bad,
        "fingerprint": format!("{fingerprint:016x}"),
    });
    if with_ttl > 0 {
        entry["rows_with_ttl"] = with_ttl.into();
    }
    if with_expiry > 0 {
        entry["rows_with_expiry"] = with_expiry.into();
    }
    Some(entry)
}

/// Counts the passing, failing, and inconclusive cases.
fn cases_by_status(results: &ExperimentResults) -> Value {
    let mut counts = json!({});
    for status in Status::ALL {
        counts[status.name()] = results
            .assessments
            .iter()
            .filter(|case| case.status() == status)
            .count()
            .into();
    }
    counts
}
