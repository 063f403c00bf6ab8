//! What trials have counted before, during and after faults and peaks.

use edgelag_base::Duration;
use edgelag_model::case::{Case, Phase, Stage};
use edgelag_sim::counters::{IncidentTally, NamespaceTally, PhaseTally};

use super::case_trials::{CaseTrials, per_trial};
use super::effective_sample::EffectiveSample;

/// A phase of a case, and where tallies have its counts.
pub(crate) struct CountedPhase {
    pub(crate) phase: Phase,
    /// The position of its group of incidents.
    pub(crate) group: usize,
}

/// All phases of a case, in the order of `summary.csv`; none without incidents.
pub(crate) fn phases(case: &Case) -> Vec<CountedPhase> {
    let mut phases = Vec::new();
    for (group, incident) in case.phase_groups().into_iter().enumerate() {
        for stage in Stage::ALL {
            let incident = incident.clone();
            let phase = Phase { incident, stage };
            phases.push(CountedPhase { phase, group });
        }
    }
    phases
}

/// How long a stage of a group of incidents lasted in each trial, after the warm-up.
pub(crate) fn phase_lengths(outcome: &CaseTrials, group: usize, stage: Stage) -> Vec<Duration> {
    // All namespaces have the same phases.
    per_trial(&outcome.namespace_tallies(0), |tally| {
        let stages = tally
            .incidents
            .as_ref()
            .and_then(|all| all.groups.get(group));
        stages.map_or(Duration::ZERO, |stages| stages[stage as usize].length)
    })
}

pub(crate) fn incident_tallies<'t>(tallies: &[&'t NamespaceTally]) -> Vec<&'t IncidentTally> {
    let incidents = tallies.iter().map(|tally| tally.incidents.as_deref());
    incidents.flatten().collect()
}

/// What the trials have counted in one phase of a namespace.
pub(crate) struct PhaseTrials<'t> {
    pub(crate) phase: Phase,
    /// Only of the trials that have the phase.
    pub(crate) tallies: Vec<&'t PhaseTally>,
    pub(crate) sample: EffectiveSample,
}

/// The counts of the namespace at this position in all [`phases`].
pub(crate) fn phase_trials<'t>(outcome: &'t CaseTrials, namespace: usize) -> Vec<PhaseTrials<'t>> {
    let case = outcome.case;
    let tallies = incident_tallies(&outcome.namespace_tallies(namespace));
    if tallies.is_empty() {
        return Vec::new();
    }
    let sample = EffectiveSample::new(outcome, namespace);
    let measured_seconds = case.duration.since(case.warmup).as_secs_f64() * tallies.len() as f64;

    let mut all = Vec::new();
    for CountedPhase { phase, group } in phases(case) {
        // A trial in which a random fault does not occur says nothing about the time during it.
        let trials: Vec<&PhaseTally> = tallies
            .iter()
            .filter_map(|tally| tally.groups.get(group))
            .map(|stages| &stages[phase.stage as usize])
            .filter(|trial| trial.length > Duration::ZERO)
            .collect();
        let seconds: f64 = trials.iter().map(|trial| trial.length.as_secs_f64()).sum();

        all.push(PhaseTrials {
            sample: sample
                .during(seconds / measured_seconds)
                .in_stage(phase.stage),
            tallies: trials,
            phase,
        });
    }
    all
}
