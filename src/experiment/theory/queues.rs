//! Servers with exponential service times and Poisson arrivals: M/M/c.

use super::clients::{poisson_clients, rate};
use super::{Expected, Formula};
use crate::scope::Scope;
use edgelag_core::base::NamespaceIx;
use edgelag_core::base::math::ln;
use edgelag_core::case::{Case, Measure, MetricName, Stat};
use edgelag_core::model::site::{ServiceKind, StationSpec};
use edgelag_core::model::workload::OpKind;

const SYMBOLS: &str = "λ requests per second, c servers that each complete μ per second, C(c, λ/μ) \
                       the probability of waiting";
const BUSY: Formula = Formula {
    expression: "λ / (cμ)",
    symbols: SYMBOLS,
    source: "A. K. Erlang, 1917; L. Kleinrock, Queueing Systems 1, 1975 (M/M/c)",
};
const MEAN_WAIT: Formula = Formula {
    expression: "C(c, λ/μ) / (cμ − λ)",
    ..BUSY
};
const LONG_WAIT: Formula = Formula {
    expression: "ln(C(c, λ/μ) / 0.01) / (cμ − λ)",
    ..BUSY
};
const WAITING: Formula = Formula {
    expression: "λ C(c, λ/μ) / (cμ − λ)",
    ..BUSY
};

/// The values of the servers at a single replica that answers all operations of the only namespace;
/// `None` for other scenarios.
pub(super) fn expected(case: &Case) -> Option<Vec<Expected>> {
    let [namespace] = &case.namespaces[..] else {
        return None;
    };
    let clients = poisson_clients(case, NamespaceIx::from_position(0))?;
    let replica = *namespace
        .placement
        .at
        .first()
        .filter(|_| namespace.placement.count() == 1)?;
    let stations: Vec<(usize, &StationSpec)> = case
        .sites
        .iter()
        .enumerate()
        .filter_map(|(at, site)| Some((at, site.as_ref()?.station.as_ref()?)))
        .collect();
    let [(at, station)] = stations[..] else {
        return None;
    };
    let has_bandwidth = case
        .sites
        .iter()
        .flatten()
        .any(|site| site.bandwidth.is_some());
    let has_caches = namespace.edge.is_some() || namespace.local.is_some();
    if at != replica.index() || has_bandwidth || has_caches || station.queue.is_some() {
        return None;
    }
    // A read and a write of an update do not arrive independently of each other.
    let operations = [
        (OpKind::Read, Some(ServiceKind::ReplicaRead)),
        (OpKind::Write, Some(ServiceKind::ReplicaWrite)),
        (OpKind::Update, None),
        (OpKind::Delete, None),
        (OpKind::List, None),
    ];
    let mut means = Vec::new();
    for (_, service) in operations
        .into_iter()
        .filter(|(kind, _)| rate(&clients, *kind) > 0.0)
    {
        means.push(station.service.of(service?)?.exponential_mean()? / 1e9);
    }
    let mean = *means
        .first()
        .filter(|first| means.iter().all(|mean| mean == *first))?;
    let arrivals: f64 = clients
        .iter()
        .map(|clients| clients.operations_per_second())
        .sum();
    let (load, servers) = (arrivals * mean, f64::from(station.servers));
    if load >= servers {
        return None;
    }
    let waits = probability_of_waiting(station.servers, load);
    let spare = servers / mean - arrivals;
    let value = |metric, stat, value, formula| Expected {
        scope: Scope::ALL.at(&case.locations[at].name),
        measure: Measure::of_all_ops(metric, stat),
        value,
        formula,
    };
    Some(vec![
        value(MetricName::Utilisation, Stat::Rate, load / servers, BUSY),
        value(MetricName::QueueWait, Stat::Mean, waits / spare, MEAN_WAIT),
        value(
            MetricName::QueueWait,
            Stat::P99,
            (ln(waits / 0.01) / spare).max(0.0),
            LONG_WAIT,
        ),
        value(
            MetricName::QueueLength,
            Stat::Mean,
            arrivals * waits / spare,
            WAITING,
        ),
    ])
}

/// Erlang's C formula, from the recursion of his B formula.
fn probability_of_waiting(servers: u32, load: f64) -> f64 {
    let blocked = (1..=servers).fold(1.0, |blocked, servers| {
        load * blocked / (f64::from(servers) + load * blocked)
    });
    let busy = load / f64::from(servers);
    blocked / (1.0 - busy * (1.0 - blocked))
}
