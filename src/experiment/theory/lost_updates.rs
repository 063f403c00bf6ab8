//! Updates of a single copy by clients that read, change and write back.

use super::clients::{key_classes, poisson_clients, rate};
use super::{Expected, Formula};
use edgelag_core::base::math::exp_m1;
use edgelag_core::base::{LocationIx, NamespaceIx, Span};
use edgelag_core::case::{Case, Measure, MetricName, Population};
use edgelag_core::model::conflicts::UpdatesSpec;
use edgelag_core::model::network::Leg;
use edgelag_core::model::replication::Policy;
use edgelag_core::model::workload::OpKind;

const KEPT: Formula = Formula {
    expression: "1 / (1 + LD)",
    symbols: "L updates of a key per second, each D seconds from the read to the write",
    source: "a renewal cycle: an update is kept, and all that commit within D after it are lost",
};
const OVERWRITTEN: Formula = Formula {
    expression: "1 − e^(−LD)",
    source: "the probability that a Poisson process has an event within D",
    ..KEPT
};

/// The values of a namespace; `None` if the formulas do not describe it.
pub(super) fn expected(case: &Case, at: NamespaceIx) -> Option<Vec<Expected>> {
    let namespace = &case.namespaces[at];
    let clients = poisson_clients(case, at)?;
    let only_updates = [OpKind::Write, OpKind::Delete]
        .iter()
        .all(|&kind| rate(&clients, kind) == 0.0);
    let is_plain = matches!(namespace.policy, Policy::Single(_))
        && matches!(namespace.updates, UpdatesSpec::ReadThenWrite)
        && namespace.edge.is_none()
        && namespace.local.is_none()
        && case.sites.is_empty();
    let updates = rate(&clients, OpKind::Update);
    if !(only_updates && is_plain && updates > 0.0) {
        return None;
    }
    let duration = duration(case, &clients, namespace.placement.at[0])?.as_secs_f64();
    let classes = key_classes(case, at);
    let mean = |value: &dyn Fn(f64) -> f64| -> f64 {
        classes
            .iter()
            .map(|class| class.keys * class.share * value(updates * class.share * duration))
            .sum()
    };
    let overwritten = mean(&|during| -exp_m1(-during));
    let value = |metric, value, formula| {
        Expected::of(
            case,
            at,
            Measure::rate(OpKind::Update, metric),
            value,
            formula,
        )
    };
    Some(vec![
        value(
            MetricName::IncrementsKept,
            mean(&|during| 1.0 / (1.0 + during)),
            KEPT,
        ),
        value(MetricName::OverwrittenUpdates, overwritten, OVERWRITTEN),
        value(MetricName::LostUpdates, overwritten, OVERWRITTEN),
    ])
}

/// The time from the read to the write at the replica, if it is the same for all updates.
fn duration(case: &Case, clients: &[&Population], replica: LocationIx) -> Option<Span> {
    let of_clients = |clients: &&Population| -> Option<Vec<Span>> {
        let think = clients
            .think
            .as_ref()
            .map_or(Some(Span::ZERO), edgelag_core::dist::Dist::as_constant)?;
        let round_trip = |&location: &LocationIx| {
            let way = |leg| case.network.constant_delay(leg, location, replica);
            if location == replica {
                Some(think)
            } else {
                Some(think + way(Leg::Response)? + way(Leg::Request)?)
            }
        };
        clients.at.iter().map(round_trip).collect()
    };
    let durations: Vec<Span> = clients
        .iter()
        .map(of_clients)
        .collect::<Option<Vec<_>>>()?
        .concat();
    durations
        .iter()
        .all(|duration| *duration == durations[0])
        .then(|| durations[0])
}
