//! Warns about effects that sampling captures poorly.

use edgelag_base::{NamespaceIx, Time};
use edgelag_model::case::{Case, MetricName};

use super::{Warning, key_in};

/// Returns the sampling warnings for `case`. An unsampled case has none.
pub(crate) fn sample_warnings(case: &Case) -> Vec<Warning> {
    let mut warnings = Vec::new();
    if case.plan.sample.is_none() {
        return warnings;
    }

    for index in (0..case.namespaces.len()).map(NamespaceIx::from_position) {
        warnings.extend(lockstep_refresh_warning(case, index));
    }
    warnings
}

/// Warns if a fault or cold start may make caches refresh in lockstep, and a threshold or the
/// objective depends on the resulting staleness. Sampling loses this effect because each sampled
/// time window starts with desynchronized caches.
fn lockstep_refresh_warning(case: &Case, index: NamespaceIx) -> Option<Warning> {
    let namespace = &case.namespaces[index];
    if !namespace.has_caches() || !targets_typical_staleness(case) {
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
            refill_cause(case, index)?
        ),
    })
}

/// Names the event, if any, that makes all of a namespace's caches fill simultaneously.
fn refill_cause(case: &Case, index: NamespaceIx) -> Option<&'static str> {
    if case.namespaces[index].has_faults {
        Some("a fault")
    } else if case.plan.namespaces[index].starts_at == Time::ZERO {
        Some("the cold start")
    } else {
        None
    }
}

/// Returns whether a threshold or the objective uses the mean or a percentile of `staleness`.
fn targets_typical_staleness(case: &Case) -> bool {
    let threshold_metrics = case
        .thresholds
        .iter()
        .map(|threshold| threshold.selector.metric);
    let objective_metric = case
        .objective
        .iter()
        .map(|objective| objective.selector.metric);
    threshold_metrics
        .chain(objective_metric)
        .any(|metric| metric.name == MetricName::Staleness && !metric.is_maximum())
}
