//! Detects vacuous passes: thresholds that hold only because the run never exercised them.

use edgelag_base::{Duration, NamespaceIx};
use edgelag_model::case::{
    Incident, IncidentTiming, MetricKey, MetricName, MetricSelector, Namespace, OpLabel, Phase,
    Stage, Stat, Threshold, TimeCoverage, TimeFilter, Unit,
};
use edgelag_model::price::CostItem;
use edgelag_model::workload::OpKind;
use edgelag_plan::existence_settling_time;

use super::metrics::{CaseMetrics, MetricValue, UntestedReason};
use crate::scope::Scope;
use crate::summary::{Storm, depends_on_unsettled_keys};

/// Returns the reason the run didn't exercise `threshold` in `value`'s namespace, or `None` if the
/// threshold was exercised or the value is guaranteed.
pub(super) fn untested_reason(
    threshold: &Threshold,
    value: &MetricValue,
    metrics: &CaseMetrics,
) -> Option<UntestedReason> {
    let selection = &threshold.selector;
    let metric = selection.metric;
    if value.is_guaranteed {
        return None;
    }

    if metrics
        .summary()
        .unmodeled_queue
        .as_ref()
        .is_some_and(|queue| queue.affects(metric))
    {
        return Some(UntestedReason::Queue);
    }
    if metrics.summary().skipped_time.is_cut_by_catch_up(metric) {
        return Some(UntestedReason::MissedWrites);
    }
    if let Some(namespace) = namespace_for(value, metrics)
        && metric.name == MetricName::Staleness
        && has_unread_caches(namespace, metrics)
    {
        return Some(UntestedReason::Reads);
    }
    if let Some(client) = &value.flow
        && metrics.lacks_changes(metric, client)
    {
        return Some(UntestedReason::Changes);
    }

    if depends_on_unseen_stall(metric, value, metrics) {
        return Some(UntestedReason::Stalls);
    }
    if let Some(storm) = possible_storm(value, metrics) {
        return Some(UntestedReason::Storm(storm));
    }

    let case = metrics.case();
    let names = case
        .timed_incidents()
        .into_iter()
        .map(|incident| incident.name)
        .collect::<Vec<_>>();
    let is_untested = |incident: &Incident| match incident.timing {
        IncidentTiming::Fixed(_) if names.contains(&incident.name) => {
            !is_measured(&incident.name, metrics)
        }
        // This incident either misses the measurement window or spans all of it.
        IncidentTiming::Fixed(_) => !incident
            .periods()
            .iter()
            .any(|period| period.end > case.plan.warmup),
        IncidentTiming::Constant => false,
        // A random fault that was never seen still has a bound on its rate, but not on what it delays.
        IncidentTiming::Random => {
            metric.unit() == Unit::Seconds
                && metrics.summary().fault_exposure.for_metric(metric) == 0.0
        }
    };

    let covers_incidents =
        selection.period == TimeFilter::Worst && metric.coverage() != TimeCoverage::Case;
    (covers_incidents && case.incidents().iter().any(is_untested))
        .then_some(UntestedReason::Incident)
}

/// Returns true if no number of trials can decide `threshold`, because other keys exist in the long run.
pub(super) fn hinges_on_existing_keys(
    threshold: &Threshold,
    value: &MetricValue,
    metrics: &CaseMetrics,
) -> bool {
    let (case, selector) = (metrics.case(), &threshold.selector);
    if depends_on_unsettled_keys(case, namespace_index(value, metrics), selector.metric.name) {
        return true;
    }

    // Storage is measured as a trial starts, however long it then runs.
    let mut namespaces = case.namespace_indices();
    let storage = MetricSelector {
        metric: selector.metric.with_op(OpLabel::Cost(CostItem::Storage)),
        ..selector.clone()
    };
    selector.metric.name == MetricName::Cost
        && namespaces.any(|index| existence_settling_time(case, index) > Duration::ZERO)
        && metrics.get(storage).is_ok_and(|storage| {
            let (low, high) = storage.range();
            (low..=high).contains(&(storage.value() + threshold.limit - value.value()))
        })
}

fn namespace_for<'a>(value: &MetricValue, metrics: &CaseMetrics<'a>) -> Option<&'a Namespace> {
    Some(&metrics.case().namespaces[namespace_index(value, metrics)?])
}

pub(super) fn namespace_index(value: &MetricValue, metrics: &CaseMetrics) -> Option<NamespaceIx> {
    metrics.case().find_namespace(value.namespace.as_deref()?)
}

fn has_unread_caches(namespace: &Namespace, metrics: &CaseMetrics) -> bool {
    let scope = Scope::for_namespace(&namespace.name);
    let is_read = [OpKind::Read, OpKind::Update]
        .into_iter()
        .any(|kind| metrics.has_responses(&scope, kind));
    namespace.has_caches() && !is_read
}

/// Returns true if any measured operation started during the named incident.
fn is_measured(incident: &str, metrics: &CaseMetrics) -> bool {
    // Fall back to the combined phase, since cases with many incidents have no per-incident rows.
    let phase = metrics.case().phase(Stage::During, incident);
    metrics.has_operations_in(&phase.unwrap_or(Phase::for_all(Stage::During)))
}

fn depends_on_unseen_stall(metric: MetricKey, value: &MetricValue, metrics: &CaseMetrics) -> bool {
    let is_time = matches!(metric.name, MetricName::Latency | MetricName::FlowTime);
    let counts_errors = matches!(
        metric.name,
        MetricName::ErrorRate | MetricName::FailedRequests | MetricName::LongestOutage
    );
    let depends_on_queue = is_time || metric.is_server_metric() || counts_errors;

    metrics.summary().unseen_stalls.iter().any(|&station| {
        let station = &metrics.case().stations[station];

        // Without a queue there is no head-of-line blocking. A stall delays one request, which
        // moves the mean but not the percentiles.
        let is_affected = match station.concurrency {
            Some(_) => depends_on_queue,
            None => is_time && metric.stat == Stat::Mean,
        };
        is_affected && namespace_index(value, metrics).is_none_or(|index| station.serves(index))
    })
}

fn possible_storm(value: &MetricValue, metrics: &CaseMetrics) -> Option<Storm> {
    let namespace = namespace_index(value, metrics);
    let mut storms = metrics.summary().storms.iter().copied();
    storms.find(|storm| {
        namespace.is_none_or(|index| metrics.case().stations[storm.station].serves(index))
    })
}
