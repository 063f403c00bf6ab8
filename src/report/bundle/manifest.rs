//! `run.json`: the description of a run, with everything that is needed to repeat it.

use serde_json::{Value, json};

use super::Bundle;
use crate::answer::Extent;
use crate::contents::ResultFile;
use crate::text::part::Part;
use edgelag_core::base::Time;
use edgelag_core::case::{Case, Population, TraceCounts};
use edgelag_experiment::{CaseRun, Results, Status};
use edgelag_scenario::Variant;
use edgelag_world::{Execution, Obstacle};

impl Bundle<'_> {
    /// The content of `run.json`. It does not depend on time, thread count or machine.
    ///
    /// `asked` are the cases that were to run, `parts` what the page shows, and `files` the names
    /// of the other files in the folder. `pictures` contains the pictures of the parts.
    pub fn manifest(
        &self,
        asked: &[Case],
        parts: &[Part],
        files: &[String],
        pictures: &[ResultFile],
    ) -> Vec<u8> {
        let Bundle {
            scenario, results, ..
        } = self;
        let cases: Vec<Value> = results
            .runs_with_cases(asked)
            .map(|(run, of_run)| case(run, of_run))
            .collect();
        let mut manifest = json!({
            "edgelag": env!("CARGO_PKG_VERSION"),
            "scenario": self.name,
            "title": scenario.title,
            "question": scenario.question,
            "command": self.command,
            "partial": self.partial,
            "cases_asked": asked.len(),
            "trials_asked": asked.iter().map(|case| u64::from(case.trials)).sum::<u64>(),
            "seed": results.case_runs.first().map(|run| run.case(asked).seed),
            "generators": { "rand": "0.10.4", "rand_distr": "0.6.0", "generator": "SplitMix64" },
            "cases": cases,
            "parts": parts,
            "files": files,
        });
        // A folder that only `why` has written describes no run.
        if !asked.is_empty() {
            let decision = self.decision();
            manifest["answer"] = json!(self.answer(&decision, Extent::Usual));

            let chosen = decision.verdict.chosen();
            let labels = chosen
                .iter()
                .map(|&case| decision.profiles[case].assessment.case.as_str());
            manifest["chosen"] = labels.collect();
        }
        if !self.warnings.is_empty() {
            manifest["warnings"] = json!(self.warnings);
        }
        if !scenario.merged_toml.is_empty() {
            manifest["resolved"] = scenario.merged_toml.as_str().into();
        }
        if !scenario.variants.is_empty() {
            let variant = |variant: &Variant| json!({ "name": variant.name, "resolved": variant.merged_toml });
            manifest["variants"] = scenario.variants.iter().map(variant).collect();
        }
        if !self.inputs.is_empty() {
            manifest["inputs"] = json!(self.inputs);
        }
        if results.checks().next().is_some() {
            manifest["goals"] = cases_by_status(results);
        }
        manifest_json(manifest, pictures)
    }
}

/// Larger pictures, of thousands of cases, stay out of manifest and page: edgelag reads no manifest
/// above 256 MiB.
const MAX_PICTURE_BYTES: usize = 8 << 20;

/// The text of a manifest, with the pictures that its parts show at the end. Those in `new` replace
/// those that it has.
pub fn manifest_json(mut manifest: Value, new: &[ResultFile]) -> Vec<u8> {
    let picture = |part: &Value| {
        let name = part["picture"].as_str()?;
        let new = new
            .iter()
            .find(|(file, svg)| file == name && svg.len() <= MAX_PICTURE_BYTES);
        let new = new.map(|(_, svg)| String::from_utf8_lossy(svg).into());
        Some((
            name.to_owned(),
            new.or_else(|| manifest["pictures"].get(name).cloned())?,
        ))
    };
    let pictures = manifest["parts"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(picture)
        .collect();
    manifest["pictures"] = Value::Object(pictures);
    format!("{manifest:#}\n").into_bytes()
}

fn case(run: &CaseRun, case: &Case) -> Value {
    let traces: Vec<Value> = case.populations.iter().filter_map(trace).collect();
    let mut entry = json!({
        "case": case.label,
        "execution": run.execution.name(),
        "warmup_s": case.warmup.since(Time::ZERO).as_secs_f64(),
        "horizon_s": case.horizon.since(Time::ZERO).as_secs_f64(),
        "trials": run.trials,
        "trials_asked": case.trials,
        "fingerprint": format!("{:016x}", run.fingerprint),
        "locations": case.locations.len(),
        "namespaces": case.namespaces.iter().map(|n| n.name.clone()).collect::<Vec<_>>(),
    });
    // What prevented that reads were computed when they began.
    let obstacles: Vec<String> = Obstacle::of_case(case)
        .iter()
        .map(Obstacle::to_string)
        .collect();
    if run.execution == Execution::Direct && !obstacles.is_empty() {
        entry["message_by_message"] = obstacles.into();
    }
    if !traces.is_empty() {
        entry["traces"] = traces.into();
    }
    entry
}

/// The trace that a population replays.
fn trace(population: &Population) -> Option<Value> {
    let trace = population.trace.as_ref()?;
    let TraceCounts {
        rows,
        beyond,
        before,
        bad,
        with_ttl,
        with_expiry,
        fingerprint,
        ..
    } = trace.counts;
    let mut entry = json!({
        "client": population.name,
        "file": trace.file,
        "rows": rows,
        "rows_beyond_horizon": beyond,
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

/// How many cases meet their goals, miss one, or are undecided.
fn cases_by_status(results: &Results) -> Value {
    let mut counts = json!({});
    for status in Status::ALL {
        let cases = results.assessments.iter();
        counts[status.name()] = cases.filter(|case| case.status() == status).count().into();
    }
    counts
}
