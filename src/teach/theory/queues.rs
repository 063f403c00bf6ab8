//! Predicts a replica's utilization and queueing delay with the M/M/c model: Poisson arrivals,
//! exponential service times, and c servers.

use itertools::Itertools;

use edgelag_base::NamespaceIx;
use edgelag_base::math::ln;
use edgelag_experiment::Scope;
use edgelag_model::case::{Case, MetricKey, MetricName, Stat};
use edgelag_model::station::{ServiceKind, StationSpec};
use edgelag_model::workload::OpKind;

use super::clients::PoissonClients;
use super::{Expected, Formula, NANOS_PER_SECOND};

const SYMBOLS: &str = "λ requests per second, c servers that each complete μ per second, C(c, λ/μ) \
                       the probability of waiting";
const UTILIZATION: Formula = Formula {
    expression: "λ / (cμ)",
    symbols: SYMBOLS,
    source: "A. K. Erlang, 1917; L. Kleinrock, Queueing Systems 1, 1975 (M/M/c)",
};
const MEAN_WAIT: Formula = Formula {
    expression: "C(c, λ/μ) / (cμ − λ)",
    ..UTILIZATION
};
const P99_WAIT: Formula = Formula {
    expression: "ln(C(c, λ/μ) / 0.01) / (cμ − λ)",
    ..UTILIZATION
};
const QUEUE_LENGTH: Formula = Formula {
    expression: "λ C(c, λ/μ) / (cμ − λ)",
    ..UTILIZATION
};

/// Predicts utilization, wait time, and queue length. Returns `None` unless `case` has one
/// namespace, whose single replica serves every operation as a stable M/M/c queue.
pub(super) fn expected(case: &Case) -> Option<Vec<Expected>> {
    let [namespace] = &case.namespaces[..] else {
        return None;
    };
    let has_caches = namespace.edge.is_some() || namespace.local.is_some();
    if has_caches || namespace.placement.count() != 1 {
        return None;
    }

    let station = only_station(case)?;
    let concurrency = station.concurrency?;
    let clients = PoissonClients::new(case, NamespaceIx::from_position(0))?;
    let service_time = mean_service_time(station, &clients)?;
    let arrival_rate: f64 = clients
        .client_groups()
        .iter()
        .map(|client_group| client_group.operations_per_second())
        .sum();

    let load = arrival_rate * service_time;
    let servers = f64::from(concurrency);
    if load >= servers {
        return None;
    }

    let wait_probability = erlang_c(concurrency, load);
    let spare_rate = servers / service_time - arrival_rate;
    let mean_wait = wait_probability / spare_rate;
    let p99_wait = (ln(wait_probability / 0.01) / spare_rate).max(0.0);
    let queue_length = arrival_rate * wait_probability / spare_rate;

    let at_replica = |metric, stat, value, formula| Expected {
        scope: Scope::from_station(case, station),
        metric: MetricKey::for_all_ops(metric, stat),
        value,
        formula,
    };
    Some(vec![
        at_replica(
            MetricName::Utilization,
            Stat::Rate,
            load / servers,
            UTILIZATION,
        ),
        at_replica(MetricName::QueueWait, Stat::Mean, mean_wait, MEAN_WAIT),
        at_replica(MetricName::QueueWait, Stat::P99, p99_wait, P99_WAIT),
        at_replica(
            MetricName::QueueLength,
            Stat::Mean,
            queue_length,
            QUEUE_LENGTH,
        ),
    ])
}

/// Returns the replica's station (its servers and queue), provided it's unsharded, has an unbounded
/// queue, and is the only point where requests can wait.
fn only_station(case: &Case) -> Option<&StationSpec> {
    let [station] = &case.stations[..] else {
        return None;
    };
    (station.sharding.machines == 1 && station.queue.is_none() && case.bandwidths.is_empty())
        .then_some(station)
}

/// Returns the mean service time in seconds, or `None` unless all operations are reads or writes
/// with the same exponential service time distribution.
fn mean_service_time(station: &StationSpec, clients: &PoissonClients) -> Option<f64> {
    let mut means = Vec::new();
    for kind in OpKind::ALL {
        if !clients.issues(kind) {
            continue;
        }

        let service = match kind {
            OpKind::Read => ServiceKind::ReplicaRead,
            OpKind::Write => ServiceKind::ReplicaWrite,
            // An update's read and write are correlated, so their arrivals aren't Poisson.
            OpKind::Update | OpKind::Delete => return None,
        };
        means.push(station.service.get(service)?.exponential_mean()? / NANOS_PER_SECOND);
    }
    means.into_iter().all_equal_value().ok()
}

/// Returns the probability that a request has to wait (Erlang C), computed from the Erlang B
/// recurrence. `load` is the offered load, λ/μ.
fn erlang_c(servers: u32, load: f64) -> f64 {
    let mut erlang_b = 1.0;
    for count in 1..=servers {
        erlang_b = load * erlang_b / (f64::from(count) + load * erlang_b);
    }

    let utilization = load / f64::from(servers);
    erlang_b / (1.0 - utilization * (1.0 - erlang_b))
}
