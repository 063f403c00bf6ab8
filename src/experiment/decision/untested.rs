//! Values that are within their limit only because the run never put them to the test.

use edgelag_base::NamespaceIx;
use edgelag_model::case::{
    Figure, Incident, MetricName, Namespace, Period, Phase, Stage, Threshold, Timing, Unit,
};
use edgelag_model::workload::OpKind;

use super::figures::{FigureValue, Figures, Lack};
use crate::scope::Scope;

/// What the run lacks to test a threshold in the namespace of `value`; `None` if it tests the
/// threshold.
pub(super) fn lack(threshold: &Threshold, value: &FigureValue, figures: &Figures) -> Option<Lack> {
    let selection = &threshold.selection;
    let figure = selection.figure;
    if value.is_guaranteed {
        return None;
    }

    if let Some(namespace) = namespace_of(value, figures)
        && figure.main_measure().metric == MetricName::Staleness
        && has_unread_caches(namespace, figures)
    {
        return Some(Lack::Reads);
    }
    if let Some(client) = &value.flow
        && figures.lacks_changes(figure, client)
    {
        return Some(Lack::Changes);
    }

    let is_untested = |incident: &Incident| {
        let is_needed = match incident.timing {
            Timing::Fixed(_) => selection.period == Period::Usual && is_about_incidents(figure),
            // The intervals of shares allow for random faults that did not occur.
            Timing::Random => figure.unit() == Unit::Seconds,
        };
        is_needed && !is_measured(&incident.name, figures)
    };
    let incidents = figures.case().incidents();
    if incidents.iter().any(is_untested) {
        return Some(Lack::Incident);
    }
    figures.lacks_phases(selection).then_some(Lack::Phases)
}

fn namespace_of<'a>(value: &FigureValue, figures: &Figures<'a>) -> Option<&'a Namespace> {
    Some(&figures.case().namespaces[namespace_index(value, figures)?])
}

pub(super) fn namespace_index(value: &FigureValue, figures: &Figures) -> Option<NamespaceIx> {
    let name = value.namespace.as_deref()?;
    let namespaces = &figures.case().namespaces;
    let position = namespaces.iter().position(|it| it.name == name)?;
    Some(NamespaceIx::from_position(position))
}

fn has_unread_caches(namespace: &Namespace, figures: &Figures) -> bool {
    let scope = Scope::for_namespace(&namespace.name);
    let is_read = [OpKind::Read, OpKind::Update]
        .into_iter()
        .any(|kind| figures.has_answers(&scope, kind));
    namespace.has_caches() && !is_read
}

/// Whether a measured operation began during the incidents of this name.
fn is_measured(incident: &str, figures: &Figures) -> bool {
    // Of very many incidents, only all together have rows.
    let phase = figures.case().phase(Stage::During, incident);
    figures.has_operations_in(&phase.unwrap_or(Phase::for_all(Stage::During)))
}

/// Whether a threshold for this figure asks what faults and peaks do, if a case has any.
fn is_about_incidents(figure: Figure) -> bool {
    figure.has_phases()
        || matches!(
            figure.main_measure().metric,
            MetricName::LostWrites
                | MetricName::LongestOutage
                | MetricName::QueueRejections
                | MetricName::Staleness
        )
}
