//! Adapts a scenario file to the run planner, and converts planning errors to diagnostics.

use edgelag_base::Spanned;
use edgelag_base::dist::Dist;
use edgelag_model::case::Case;
use edgelag_model::workload::ArrivalsSpec;
use edgelag_plan::{
    IncidentId, IncidentTimes, PlanError, PlanOptions, RunPlan, Sampling, UnplannedCase,
};

use crate::check::sample_advice::{cannot_sample_error, is_sampling_off};
use crate::spec::OptionalValue;
use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, Document};

/// Smallest allowed `sample`, in operations per trial. A smaller budget wouldn't even cover the
/// hottest keys and the unmeasured time simulated around each sampling window.
const MIN_OPERATIONS: u64 = 1_000;

pub(crate) const OVER_BUDGET: &str = "this traffic takes too long to simulate to a steady state";

/// Collects what `file` says about the plan.
pub(super) fn options(file: &ScenarioFile, document: &Document) -> Result<PlanOptions, Diagnostic> {
    Ok(PlanOptions {
        warmup: file.warmup,
        duration: file.duration.value().copied(),
        incidents: incident_times(file),
        sampling: sampling(file, document)?,
        trials: file.trials.value().copied(),
        effort: file.effort.value().copied().unwrap_or(1.0),
        limits: file.limits.for_one_trial(),
    })
}

/// Builds the run plan for a validated case.
pub(super) fn plan_run(
    case: &Case,
    unplanned: &UnplannedCase,
    file: &ScenarioFile,
    document: &Document,
) -> Result<RunPlan, Diagnostic> {
    let traffic = document.span_at("client");
    RunPlan::new(case, unplanned).map_err(|reason| match reason {
        PlanError::CannotSample(blocker) => cannot_sample_error(
            &blocker,
            file.sample.as_ref().map_or(traffic, Spanned::span),
            document,
        ),
        PlanError::OverBudget {
            needed_effort,
            unsteadiness,
        } => {
            let label =
                unsteadiness.map(|cause| format!("can't be fast-forwarded: {}", cause.reason()));
            Diagnostic::new(OVER_BUDGET, traffic, label.unwrap_or_default())
                .with_help(format!("allow more time with --effort {needed_effort}"))
        }
    })
}

fn sampling(file: &ScenarioFile, document: &Document) -> Result<Sampling, Diagnostic> {
    let sample = match &file.sample {
        Some(sample) => sample,
        None if is_sampling_off(document) => return Ok(Sampling::Off),
        None => return Ok(Sampling::Automatic),
    };

    let operations = *sample.get_ref();
    if operations < MIN_OPERATIONS {
        return Err(Diagnostic::new_with_help(
            format!("`sample` is {operations}; it must be at least {MIN_OPERATIONS}"),
            sample.span(),
            "it is the number of operations that a trial simulates; \"off\" simulates all",
        ));
    }

    Ok(Sampling::Operations(operations))
}

/// Returns the start and length of each peak, flash crowd, and nonrandom fault. A burst series
/// contributes only its last burst.
fn incident_times(file: &ScenarioFile) -> Vec<IncidentTimes> {
    let mut incidents = Vec::new();
    let mut add = |id, start, length| incidents.push(IncidentTimes { id, start, length });

    for (name, fault) in file.fault.iter().filter(|(_, fault)| fault.rate.is_none()) {
        let id = IncidentId::Fault(name.get_ref().clone());
        let length = fault.lasting.value().map(Dist::median);
        add(id, fault.start.value().copied(), length);
    }

    for (name, peak) in &file.peak {
        let id = IncidentId::Peak(name.get_ref().clone());
        add(id, peak.start, Some(peak.lasting));
    }

    for (client, spec) in &file.client {
        let client = client.get_ref();
        for (name, crowd) in &spec.flash {
            let id = IncidentId::FlashCrowd {
                client: client.clone(),
                name: name.get_ref().clone(),
            };
            add(id, crowd.get_ref().start, Some(crowd.get_ref().lasting));
        }
        if let Some(ArrivalsSpec::Bursts(bursts)) = spec.arrivals.value() {
            let id = IncidentId::Bursts {
                client: client.clone(),
            };
            add(id, bursts.at.last().copied(), Some(bursts.lasting));
        }
    }
    incidents
}
