//! Values that are within their limit only because the run never put them to the test.

use edgelag_base::{NamespaceIx, Span};
use edgelag_model::case::{
    Break, Figure, Goal, Measure, MetricName, Namespace, Operator, Period, Phase, Selection, Stage,
    Stat, Timing,
};
use edgelag_model::workload::OpKind;

use super::figures::{FigureValue, Figures, Lack};
use crate::scope::Scope;

/// What the run lacks to test a goal in the namespace of `value`; `None` if it tests the goal.
pub(super) fn lack(goal: &Goal, value: &FigureValue, figures: &Figures) -> Option<Lack> {
    let selection = &goal.selection;
    let measure = selection.figure.main_measure();

    if let Some(namespace) = namespace_of(value, figures) {
        if measure.metric == MetricName::Staleness && has_unread_caches(namespace, figures) {
            return Some(Lack::Reads);
        }
        if is_about_failures(measure) && !namespace.may_fail && is_saturated(figures) {
            return Some(Lack::Timeout);
        }
    }

    if let Some(client) = &value.flow
        && figures.lacks_changes(selection.figure, client)
    {
        return Some(Lack::Changes);
    }

    let needs_fixed = selection.period == Period::Usual && is_about_incidents(selection.figure);
    // Intervals allow for random faults that did not occur; mere observations do not.
    let needs_random =
        matches!(selection.period, Period::Usual | Period::WholeRun) && is_about_observations(goal);
    for incident in figures.case().incidents() {
        let lack = match incident.timing {
            Timing::Fixed(_) if needs_fixed => Lack::Incident,
            Timing::Random if needs_random => Lack::RandomFault,
            _ => continue,
        };
        if !is_measured(&incident.name, figures) {
            return Some(lack);
        }
    }
    None
}

/// Whether the goal asks about what was observed, as `==` and maxima do, and so needs no interval.
pub(super) fn is_about_observations(goal: &Goal) -> bool {
    goal.operator == Operator::Equal || goal.selection.figure.is_maximum()
}

/// If the measured time was too short to test a goal, a time that it has to exceed.
pub(super) fn time_needed(goal: &Goal, value: &FigureValue, figures: &Figures) -> Option<Span> {
    let case = figures.case();
    let measured = case.duration.since(case.warmup);
    if let Some(client) = &value.flow {
        return unreached_keep(goal.selection.figure, client, figures);
    }

    let namespace = namespace_of(value, figures)?;
    let scope = Scope::of_namespace(&namespace.name);

    // If most operations end after the end of the trial, none of them meets the effects of another.
    let latencies = OpKind::ALL
        .into_iter()
        .filter_map(|kind| figures.row(&scope, Measure::latency(kind, Stat::P50)));
    let slowest = latencies.map(|row| row.estimate.value).fold(0.0, f64::max);
    if slowest > measured.as_secs_f64() {
        return Some(Span::from_millis_f64(slowest * 1e3));
    }

    // That no read was stale says little while old values are still waiting to be read.
    if forbids_stale_reads(goal) && max_staleness(namespace, figures)?.outlasts_run() {
        return Some(measured);
    }
    None
}

/// Whether the goal allows no stale read, but the traffic that a sample leaves out may have one.
pub(super) fn may_miss_stale_read(goal: &Goal, value: &FigureValue, figures: &Figures) -> bool {
    forbids_stale_reads(goal)
        && namespace_of(value, figures)
            .and_then(|namespace| max_staleness(namespace, figures))
            .is_some_and(|longest| longest.unseen > 0.0)
}

fn forbids_stale_reads(goal: &Goal) -> bool {
    goal.selection.figure == Figure::StaleRate && goal.operator == Operator::Equal
}

/// The longest `keep` of a client's flows that old values would outlast in a longer run, for all
/// that is known. No flow can break for it before they do.
pub(super) fn unreached_keep(figure: Figure, client: &str, figures: &Figures) -> Option<Span> {
    let too_new = Measure::flow_failures_by(Break::TooNew);
    if ![Measure::FLOW_FAILURES, too_new].contains(&figure.main_measure()) {
        return None;
    }
    let case = figures.case();
    let (_, flow) = case.indexed_flows().find(|(_, flow)| flow.name == client)?;

    let mut longest = None;
    for requirement in flow.steps.iter().filter_map(|step| step.requirement) {
        let earlier = &flow.steps[requirement.step];
        if let Some(keep) = requirement.keep
            && earlier.kind == OpKind::Read
            && let Some(staleness) = max_staleness(&case.namespaces[earlier.namespace], figures)
            && staleness.outlasts_run()
            && staleness.value() <= keep.as_secs_f64()
        {
            longest = longest.max(Some(keep));
        }
    }
    longest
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

/// `None` if nothing was written.
fn max_staleness(namespace: &Namespace, figures: &Figures) -> Option<FigureValue> {
    let selection = Selection::of(Figure::MAX_STALENESS).in_namespace(&namespace.name);
    figures.get(selection).ok()
}

fn has_unread_caches(namespace: &Namespace, figures: &Figures) -> bool {
    let has_caches =
        namespace.local.is_some() || namespace.edge.is_some() || namespace.upper.is_some();

    let scope = Scope::of_namespace(&namespace.name);
    let is_read = [OpKind::Read, OpKind::Update]
        .into_iter()
        .any(|kind| figures.has_answers(&scope, kind));
    has_caches && !is_read
}

fn is_saturated(figures: &Figures) -> bool {
    let busy = figures.get(Figure::Utilization);
    busy.is_ok_and(|busy| busy.value() > Figure::Utilization.floor())
}

/// Whether a measured operation began during the incidents of this name.
fn is_measured(incident: &str, figures: &Figures) -> bool {
    // Of very many incidents, only all together have rows.
    let phase = figures.case().phase(Stage::During, incident);
    figures.has_operations_in(&phase.unwrap_or(Phase::of_all(Stage::During)))
}

/// Whether the measure counts the failures that overload can cause.
fn is_about_failures(measure: Measure) -> bool {
    match measure.metric {
        MetricName::ErrorRate => {
            matches!(measure.stat, Stat::Rate | Stat::TimedOut | Stat::Overloaded)
        }
        MetricName::FailedAfter | MetricName::QueueRejections => true,
        _ => false,
    }
}

/// Whether a goal for this figure asks what faults and peaks do, if a case has any.
fn is_about_incidents(figure: Figure) -> bool {
    figure.is_taken_during_incidents()
        || matches!(
            figure.main_measure().metric,
            MetricName::LostWrites
                | MetricName::LongestOutage
                | MetricName::QueueRejections
                | MetricName::Utilization
                | MetricName::Staleness
        )
}
