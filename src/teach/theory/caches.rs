//! Predicts hit ratio and staleness for TTL edge caches in front of a single replica, with optional
//! purging.

use edgelag_base::{NamespaceIx, Time};
use edgelag_experiment::Scope;
use edgelag_model::case::{Case, Flow, FlowFailure, MetricKey, MetricName};
use edgelag_model::workload::OpKind;

use super::cycles::{Cycle, EdgeCaches};
use super::{Expected, Formula};

const SYMBOLS: &str = "for each key and location: λ reads and μ writes per second, T the TTL, D \
                       the fetch latency";
const HITS: Formula = Formula {
    expression: "λT / (1 + λ(D + T))",
    symbols: SYMBOLS,
    source: "J. Jung, A. Berger, H. Balakrishnan, Modeling TTL-based Internet caches, INFOCOM 2003",
};
const FETCHES: Formula = Formula {
    expression: "λ / (1 + λ(D + T))",
    ..HITS
};
const STALE: Formula = Formula {
    expression: "λ(T − (1 − e^(−μT)) / μ) / (1 + λ(D + T))",
    symbols: SYMBOLS,
    source: "integral over the renewal cycle of the hit ratio; T includes the fetch's \
             return trip",
};
const BEHIND: Formula = Formula {
    expression: "λμT² / 2 / (1 + λ(D + T))",
    ..STALE
};
const MISSED_OWN_WRITE: Formula = Formula {
    expression: "λ(T − d) / (1 + λ(D + T))",
    symbols: "for each key: λ reads per second where users read back, d seconds after their write; \
              T the TTL, D the fetch latency",
    source: "the fraction of time the entry is older than d",
};
const PURGED_HITS: Formula = Formula {
    expression: "λA / (1 + λ(D + A)), A = (1 − e^(−νT)) / ν",
    symbols: "for each key and location: λ reads and ν arriving purges per second, T the TTL, D \
              the fetch latency",
    source: "the renewal cycle of the hit ratio, which also ends when a purge arrives",
};
const PURGED_STALE: Formula = Formula {
    expression: "λ ∫₀ᵀ e^(−νx) (1 − e^(−ν min(x, δ) − pμx)) dx / (1 + λ(D + A))",
    symbols: "the fraction of time a cache holds a stale entry; for each key and location: \
              λ reads and μ writes per second, a share p of the purges is lost, and ν per second \
              arrive after δ seconds; T the TTL, D the fetch latency, A the mean entry \
              lifetime",
    ..PURGED_HITS
};

/// Predicts cache metrics for namespace `index`. Returns `None` if the TTL cache model doesn't
/// apply.
pub(super) fn expected(case: &Case, index: NamespaceIx) -> Option<Vec<Expected>> {
    let caches = EdgeCaches::new(case, index)?;
    let starts_warm = case.plan.namespaces[index].starts_at < Time::ZERO;
    let is_warm = starts_warm || case.plan.warmup.since(Time::ZERO) >= caches.tier.ttl.mean;
    if case.has_limited_caches() || !is_warm {
        return None;
    }

    match caches.clients.read_backs()[..] {
        [] => Some(predict_independent_reads(&caches)),
        // A read-back follows its own write instead of arriving at a random time, so it needs a
        // separate formula.
        [flow] => Some(vec![predict_missed_writes(&caches, flow)?]),
        _ => None,
    }
}

/// Predicts the hit ratio and stale rate, assuming that reads are independent of writes. Without
/// purges, also predicts version lag and the fetch rate.
fn predict_independent_reads(caches: &EdgeCaches) -> Vec<Expected> {
    let mut cycles = Vec::new();
    for readers in caches.clients.readers() {
        cycles.extend(caches.cycles_at(readers.location, readers.reads));
    }

    let namespace = caches.namespace;
    let hit_ratio = read_weighted_fraction(&cycles, Cycle::usable_time);
    let stale_rate = read_weighted_fraction(&cycles, Cycle::stale_time);
    if caches.tier.purge.is_some() {
        return vec![
            Expected::new(namespace, MetricKey::HIT_RATIO, hit_ratio, PURGED_HITS),
            Expected::new(namespace, MetricKey::STALE_RATE, stale_rate, PURGED_STALE),
        ];
    }

    let behind = read_weighted_fraction(&cycles, Cycle::version_lag_integral);
    let fetches = cycles
        .iter()
        .map(|cycle| cycle.count / cycle.length())
        .sum();
    vec![
        Expected::new(namespace, MetricKey::HIT_RATIO, hit_ratio, HITS),
        Expected::new(namespace, MetricKey::STALE_RATE, stale_rate, STALE),
        Expected::new(
            namespace,
            MetricKey::mean(OpKind::Read, MetricName::Behind),
            behind,
            BEHIND,
        ),
        Expected::new(
            namespace,
            MetricKey::rate(OpKind::Read, MetricName::OriginRequests),
            fetches,
            FETCHES,
        ),
    ]
}

/// Returns the fraction of reads that find their entry in a given state. `time_in_state` gives the
/// mean time that a cycle spends in that state.
fn read_weighted_fraction(cycles: &[Cycle], time_in_state: fn(&Cycle) -> f64) -> f64 {
    let mut weighted_sum = 0.0;
    let mut total_reads = 0.0;
    for cycle in cycles {
        let reads = cycle.count * cycle.read_rate;
        weighted_sum += reads * time_in_state(cycle) / cycle.length();
        total_reads += reads;
    }
    weighted_sum / total_reads
}

/// Predicts the fraction of flows that violate read-your-writes.
///
/// The formula assumes instant write acknowledgments, so all writers must be colocated with the
/// replica. Returns `None` if they aren't, if the tier uses purges, or if the read-back delay isn't
/// constant.
fn predict_missed_writes(caches: &EdgeCaches, flow: &Flow) -> Option<Expected> {
    let read_back = flow.steps.last()?;
    let delay = read_back.after.as_ref()?.as_constant()?.as_secs_f64();
    let location = *read_back.at.first()?;

    let clients = &caches.clients;
    let writes = clients.rate(OpKind::Write);
    let has_remote_writers = clients.rate_at(OpKind::Write, caches.replica()) < writes;
    if caches.tier.purge.is_some() || has_remote_writers {
        return None;
    }

    // This rate already includes one read-back per write.
    let reads = clients.rate_at(OpKind::Read, location);
    let mut stale = 0.0;
    let mut total = 0.0;
    for cycle in caches.cycles_at(location, reads) {
        let read_backs = cycle.count * cycle.write_rate;
        stale += read_backs * cycle.time_older_than(delay) / cycle.length();
        total += read_backs;
    }

    Some(Expected {
        scope: Scope::for_flow(&flow.name),
        metric: MetricKey::flow_failures_by(FlowFailure::ReadYourWrites),
        value: stale / total,
        formula: MISSED_OWN_WRITE,
    })
}
