//! Determines a scenario's main anomaly, so that the chosen example matches the summary's headline.

use edgelag_base::NamespaceIx;
use edgelag_model::case::{Case, MetricKey, MetricName, Threshold};

/// Returns true if the metric measures reads that miss a write.
pub(crate) fn measures_staleness(name: MetricName) -> bool {
    matches!(
        name,
        MetricName::StaleRate
            | MetricName::Staleness
            | MetricName::Behind
            | MetricName::TVisibility
            | MetricName::LostWrites
            | MetricName::ReadYourWritesViolations
            | MetricName::MonotonicReadsViolations
    )
}

pub(crate) fn measures_lost_updates(name: MetricName) -> bool {
    matches!(name, MetricName::LostUpdates | MetricName::IncrementsKept)
}

/// Returns true if the headline should report lost updates rather than stale reads. `rate` is the
/// lost-update rate in `namespace`.
pub(crate) fn leads_with_lost_updates(case: &Case, namespace: &str, rate: f64) -> bool {
    let is_violated = |threshold: &Threshold| {
        let selection = &threshold.selector;
        selection
            .namespace
            .as_ref()
            .is_none_or(|name| name == namespace)
            && match selection.metric.name {
                MetricName::LostUpdates => !threshold.allows(rate),
                MetricName::IncrementsKept => !threshold.allows(1.0 - rate),
                _ => false,
            }
    };
    let has_anomaly_threshold = case
        .thresholds
        .iter()
        .map(|threshold| threshold.selector.metric.name)
        .any(|name| measures_staleness(name) || measures_lost_updates(name));

    let has_plain_reads = case
        .client_groups
        .iter()
        .any(|clients| clients.reads_per_second() > 0.0);
    let is_default_topic =
        !has_anomaly_threshold && (rate >= MetricKey::LOST_UPDATES.floor() || !has_plain_reads);
    rate > 0.0 && (is_default_topic || case.thresholds.iter().any(is_violated))
}

/// Yields the namespaces explicitly named by a staleness threshold.
pub(super) fn watched_namespaces(case: &Case) -> impl Iterator<Item = NamespaceIx> {
    case.namespace_indices().filter(|&index| {
        case.thresholds
            .iter()
            .map(|threshold| &threshold.selector)
            .any(|selection| {
                measures_staleness(selection.metric.name)
                    && selection.namespace.as_ref() == Some(&case.namespaces[index].name)
            })
    })
}
