//! Warnings about what the sample of a case shows only roughly.

use edgelag_base::{NamespaceIx, Time};
use edgelag_model::case::{Case, MetricName, Namespace};

use super::{Warning, key_in};

/// The warnings of a case; none without a sample.
pub(crate) fn sample_warnings(case: &Case) -> Vec<Warning> {
    let mut warnings = Vec::new();
    if case.sample.is_none() {
        return warnings;
    }

    for index in (0..case.namespaces.len()).map(NamespaceIx::from_position) {
        warnings.extend(fetches_in_step(case, index));
    }
    warnings
}

/// Warns if caches fetch at the same moments, and a threshold depends on that. Each window begins
/// with caches that are out of step.
fn fetches_in_step(case: &Case, index: NamespaceIx) -> Option<Warning> {
    let namespace = &case.namespaces[index];
    if !namespace.has_caches() || !asks_for_usual_staleness(case) {
        return None;
    }

    let name = &namespace.name;
    Some(Warning {
        subject: format!("fetches in step of {name}"),
        key: key_in("namespace", name, "cache"),
        text: format!(
            "after {}, the caches of `{name}` refresh hot keys in lockstep for longer than a \
             sample tracks them, so `staleness` may be overestimated; to check, set sample = \
             \"off\" and a short `duration`",
            refill_of(namespace)?
        ),
    })
}

/// What makes all caches of a namespace fill at once, if anything does.
fn refill_of(namespace: &Namespace) -> Option<&'static str> {
    if namespace.has_faults {
        Some("a fault")
    } else if namespace.begins == Time::ZERO {
        Some("the cold start")
    } else {
        None
    }
}

/// Whether a threshold or the objective is about the mean or a percentile of `staleness`.
fn asks_for_usual_staleness(case: &Case) -> bool {
    let of_thresholds = case
        .thresholds
        .iter()
        .map(|threshold| threshold.selection.metric);
    let of_objective = case.objective.iter().map(|it| it.selection.metric);
    of_thresholds
        .chain(of_objective)
        .any(|metric| metric.name == MetricName::Staleness && !metric.is_maximum())
}
