//! Values that are within their limit only because the run never put them to the test.

use edgelag_base::NamespaceIx;
use edgelag_model::case::{
    Incident, MetricKey, MetricName, Namespace, Period, Phase, Stage, Threshold, Timing, Unit,
};
use edgelag_model::workload::OpKind;

use super::metrics::{CaseMetrics, Lack, MetricValue};
use crate::scope::Scope;

/// What the run lacks to test a threshold in the namespace of `value`; `None` if it tests the
/// threshold.
pub(super) fn lack(
    threshold: &Threshold,
    value: &MetricValue,
    metrics: &CaseMetrics,
) -> Option<Lack> {
    let selection = &threshold.selection;
    let metric = selection.metric;
    if value.is_guaranteed {
        return None;
    }

    if let Some(namespace) = namespace_of(value, metrics)
        && metric.name == MetricName::Staleness
        && has_unread_caches(namespace, metrics)
    {
        return Some(Lack::Reads);
    }
    if let Some(client) = &value.flow
        && metrics.lacks_changes(metric, client)
    {
        return Some(Lack::Changes);
    }

    let is_untested = |incident: &Incident| {
        let is_needed = match incident.timing {
            Timing::Fixed(_) => selection.period == Period::Usual && is_about_incidents(metric),
            // The intervals of shares allow for random faults that did not occur.
            Timing::Random => metric.unit() == Unit::Seconds,
        };
        is_needed && !is_measured(&incident.name, metrics)
    };
    let incidents = metrics.case().incidents();
    if incidents.iter().any(is_untested) {
        return Some(Lack::Incident);
    }
    metrics.lacks_phases(selection).then_some(Lack::Phases)
}

fn namespace_of<'a>(value: &MetricValue, metrics: &CaseMetrics<'a>) -> Option<&'a Namespace> {
    Some(&metrics.case().namespaces[namespace_index(value, metrics)?])
}

pub(super) fn namespace_index(value: &MetricValue, metrics: &CaseMetrics) -> Option<NamespaceIx> {
    let name = value.namespace.as_deref()?;
    let namespaces = &metrics.case().namespaces;
    let position = namespaces.iter().position(|it| it.name == name)?;
    Some(NamespaceIx::from_position(position))
}

fn has_unread_caches(namespace: &Namespace, metrics: &CaseMetrics) -> bool {
    let scope = Scope::for_namespace(&namespace.name);
    let is_read = [OpKind::Read, OpKind::Update]
        .into_iter()
        .any(|kind| metrics.has_answers(&scope, kind));
    namespace.has_caches() && !is_read
}

/// Whether a measured operation began during the incidents of this name.
fn is_measured(incident: &str, metrics: &CaseMetrics) -> bool {
    // Of very many incidents, only all together have rows.
    let phase = metrics.case().phase(Stage::During, incident);
    metrics.has_operations_in(&phase.unwrap_or(Phase::for_all(Stage::During)))
}

/// Whether a threshold for this metric asks what faults and peaks do, if a case has any.
fn is_about_incidents(metric: MetricKey) -> bool {
    metric.has_phases()
        || matches!(
            metric.name,
            MetricName::LostWrites
                | MetricName::LongestOutage
                | MetricName::QueueRejections
                | MetricName::Staleness
        )
}
