//! Predicts lost updates when clients race to read-modify-write a key on a single replica.

use itertools::Itertools;

use edgelag_base::dist::Dist;
use edgelag_base::math::exp_m1;
use edgelag_base::{Duration, LocationIx, NamespaceIx};
use edgelag_model::case::{Case, MetricKey, MetricName};
use edgelag_model::conflicts::UpdatesSpec;
use edgelag_model::network::Leg;
use edgelag_model::replication::PolicyKind;
use edgelag_model::workload::OpKind;

use super::clients::{PoissonClients, key_classes};
use super::{Expected, Formula};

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

/// Predicts lost-update metrics for namespace `index`. Returns `None` if the model doesn't apply.
pub(super) fn expected(case: &Case, index: NamespaceIx) -> Option<Vec<Expected>> {
    let namespace = &case.namespaces[index];
    let is_plain = matches!(namespace.policy.kind(), PolicyKind::Single(_))
        && namespace.placement.count() == 1
        && matches!(namespace.updates, UpdatesSpec::ReadThenWrite)
        && namespace.edge.is_none()
        && namespace.local.is_none()
        && !case.has_stations_or_links();
    if !is_plain {
        return None;
    }

    let clients = PoissonClients::new(case, index)?;
    let has_other_writes = clients.issues(OpKind::Write) || clients.issues(OpKind::Delete);
    if has_other_writes || !clients.issues(OpKind::Update) {
        return None;
    }

    let updates = clients.rate(OpKind::Update);
    let duration = race_window(case, &clients, namespace.placement.at[0])?.as_secs_f64();
    let mut kept_fraction = 0.0;
    let mut overwritten_fraction = 0.0;
    for class in key_classes(namespace) {
        let weight = class.key_count * class.probability;
        let concurrent_updates = updates * class.probability * duration;
        kept_fraction += weight * (1.0 / (1.0 + concurrent_updates));
        overwritten_fraction += weight * -exp_m1(-concurrent_updates);
    }

    let rate_key = |metric| MetricKey::rate(OpKind::Update, metric);
    Some(vec![
        Expected::new(
            namespace,
            rate_key(MetricName::IncrementsKept),
            kept_fraction,
            KEPT,
        ),
        Expected::new(
            namespace,
            rate_key(MetricName::OverwrittenUpdates),
            overwritten_fraction,
            OVERWRITTEN,
        ),
        Expected::new(
            namespace,
            rate_key(MetricName::LostUpdates),
            overwritten_fraction,
            OVERWRITTEN,
        ),
    ])
}

/// Returns the race window between an update's read and its write, as seen by the replica. Returns
/// `None` unless the window is the same for every update.
fn race_window(case: &Case, clients: &PoissonClients, replica: LocationIx) -> Option<Duration> {
    let mut durations = Vec::new();
    for client_group in clients.client_groups() {
        if client_group.is_triggered() {
            continue;
        }
        let think = client_group.think.as_ref();
        let think = think.map_or(Some(Duration::ZERO), Dist::as_constant)?;
        for &location in &client_group.at {
            durations.push(think + constant_round_trip(case, location, replica)?);
        }
    }
    durations.into_iter().all_equal_value().ok()
}

/// Returns the round-trip time between `client` and `replica`, or `None` if it isn't constant.
fn constant_round_trip(case: &Case, client: LocationIx, replica: LocationIx) -> Option<Duration> {
    if client == replica {
        return Some(Duration::ZERO);
    }

    let response = case
        .network
        .constant_delay(Leg::Response, client, replica)?;
    let request = case.network.constant_delay(Leg::Request, client, replica)?;
    Some(response + request)
}
