//! Values that are within their limit only because the run never put them to the test.

use edgelag_base::NamespaceIx;
use edgelag_model::case::{
    Incident, IncidentTiming, MetricKey, MetricName, Namespace, Phase, Stage, Stat, Threshold,
    TimeCoverage, TimeFilter, Unit,
};
use edgelag_model::workload::OpKind;

use super::metrics::{CaseMetrics, MetricValue, UntestedReason};
use crate::scope::Scope;

/// What the run lacks to test a threshold in the namespace of `value`; `None` if it tests the
/// threshold.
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
        // It lies outside the measured time, unless it spans all of it.
        IncidentTiming::Fixed(_) => !incident
            .periods()
            .iter()
            .any(|period| period.end > case.warmup),
        IncidentTiming::Constant => false,
        // The intervals of rates allow for random faults that never struck, but not those of times.
        IncidentTiming::Random => {
            metric.unit() == Unit::Seconds
                && !metrics.summary().observed_faults.contains(&incident.name)
        }
    };

    let covers_incidents =
        selection.period == TimeFilter::Worst && metric.coverage() != TimeCoverage::Case;
    (covers_incidents && case.incidents().iter().any(is_untested))
        .then_some(UntestedReason::Incident)
}

fn namespace_for<'a>(value: &MetricValue, metrics: &CaseMetrics<'a>) -> Option<&'a Namespace> {
    Some(&metrics.case().namespaces[namespace_index(value, metrics)?])
}

pub(super) fn namespace_index(value: &MetricValue, metrics: &CaseMetrics) -> Option<NamespaceIx> {
    let name = value.namespace.as_deref()?;
    let namespaces = &metrics.case().namespaces;
    let position = namespaces
        .iter()
        .position(|namespace| namespace.name == name)?;
    Some(NamespaceIx::from_position(position))
}

fn has_unread_caches(namespace: &Namespace, metrics: &CaseMetrics) -> bool {
    let scope = Scope::for_namespace(&namespace.name);
    let is_read = [OpKind::Read, OpKind::Update]
        .into_iter()
        .any(|kind| metrics.has_responses(&scope, kind));
    namespace.has_caches() && !is_read
}

/// Whether a measured operation began during the incidents of this name.
fn is_measured(incident: &str, metrics: &CaseMetrics) -> bool {
    // Of very many incidents, only all together have rows.
    let phase = metrics.case().phase(Stage::During, incident);
    metrics.has_operations_in(&phase.unwrap_or(Phase::for_all(Stage::During)))
}

fn depends_on_unseen_stall(metric: MetricKey, value: &MetricValue, metrics: &CaseMetrics) -> bool {
    let is_time = matches!(metric.name, MetricName::Latency | MetricName::FlowTime);
    let depends_on_queue =
        is_time || metric.is_server_metric() || metric.name == MetricName::ErrorRate;

    metrics.summary().unseen_stalls.iter().any(|&station| {
        let station = &metrics.case().stations[station];

        // Without a queue, a stall delays only its own request, which no percentile notices.
        let is_affected = match station.concurrency {
            Some(_) => depends_on_queue,
            None => is_time && metric.stat == Stat::Mean,
        };
        is_affected && namespace_index(value, metrics).is_none_or(|index| station.serves(index))
    })
}
