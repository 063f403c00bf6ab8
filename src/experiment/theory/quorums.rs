//! Partial quorums with exponential delays, as in PBS: latency, and freshness of reads after a
//! commit.

use super::clients::{poisson_clients, rate};
use super::order_statistics::{RoundTrip, binomial, integral, power};
use super::{Expected, Formula};
use edgelag_core::base::math::{exp, ln};
use edgelag_core::base::{LocationIx, NamespaceIx};
use edgelag_core::case::{Case, Measure, MetricName, Population, Stat};
use edgelag_core::model::network::Leg;
use edgelag_core::model::replication::{Policy, QuorumSizes};
use edgelag_core::model::workload::OpKind;

const FRESH: Formula = Formula {
    expression: "1 − E[e^(−wRc)] E[e^(−w Σ r)]",
    symbols: "1 minus the probability that all R copies which answer a read lack the write; 1/w is \
              the mean time until a copy receives a write, c the time until W of the other N − R \
              copies confirm it, r the times from then until the read reaches the R copies, E the \
              mean",
    source: "P. Bailis et al., Probabilistically Bounded Staleness, PVLDB 5(8), 2012, for \
             exponential delays",
};
const VISIBLE: Formula = Formula {
    expression: "ln(s / (1 − p)) / (wR)",
    symbols: "the time after a commit until a share p of the reads is fresh; s is the share of \
              stale reads at the commit, R the number of copies that answer a read, 1/w the mean \
              time until a copy receives a write",
    ..FRESH
};
const LATENCY: Formula = Formula {
    expression: "the R-th (for writes: W-th) fastest of N round trips",
    symbols: "each round trip is the sum of two exponential delays",
    source: "order statistics: H. David, H. Nagaraja, Order Statistics, 3rd ed., 2003",
};

/// Delays of messages between the clients' location and all replicas, as means of exponential
/// distributions in seconds.
struct Delays {
    read: RoundTrip,
    write: RoundTrip,
}

/// The values of a namespace; `None` if the formulas do not describe it.
pub(super) fn expected(case: &Case, at: NamespaceIx) -> Option<Vec<Expected>> {
    let namespace = &case.namespaces[at];
    let Policy::Quorum(quorum) = &namespace.policy else {
        return None;
    };
    let quorum = quorum.classical_sizes()?;
    let clients = poisson_clients(case, at)?;
    let has_caches = namespace.edge.is_some() || namespace.local.is_some();
    if has_caches || !case.sites.is_empty() || rate(&clients, OpKind::Update) > 0.0 {
        return None;
    }
    let delays = delays(case, &clients, &namespace.placement.at)?;
    let value = |measure, value, formula| Expected::of(case, at, measure, value, formula);
    let QuorumSizes { n, r, w } = quorum;
    let latencies = [
        (OpKind::Read, delays.read, r),
        (OpKind::Write, delays.write, w),
    ]
    .into_iter()
    .flat_map(|(op, trip, k)| {
        [
            value(Measure::latency(op, Stat::Mean), trip.mean(k, n), LATENCY),
            value(
                Measure::latency(op, Stat::P50),
                trip.quantile(k, n, 0.5),
                LATENCY,
            ),
            value(
                Measure::latency(op, Stat::P99),
                trip.quantile(k, n, 0.99),
                LATENCY,
            ),
        ]
    });
    let mut values: Vec<Expected> = latencies.collect();
    // Client's writes may overlap; only isolated ones follow the formula.
    if namespace.visibility.isolated_writes > 0 {
        let stale = stale_at_commit(quorum, &delays);
        values.push(value(
            Measure::rate(OpKind::Read, MetricName::FreshAtCommit),
            1.0 - stale,
            FRESH,
        ));
        for stat in [Stat::P50, Stat::P99, Stat::P99_9] {
            let share = stat.quantile()?;
            let until = (ln(stale / (1.0 - share)) * delays.write.0[0] / f64::from(r)).max(0.0);
            values.push(value(
                Measure::new(OpKind::Read, MetricName::TVisibility, stat),
                until,
                VISIBLE,
            ));
        }
    }
    Some(values)
}

/// The delays, if all are exponential and the same for all replicas.
fn delays(case: &Case, clients: &[&Population], replicas: &[LocationIx]) -> Option<Delays> {
    let mut locations = clients.iter().flat_map(|clients| &clients.at);
    let location = *locations.next()?;
    if locations.any(|other| *other != location) {
        return None;
    }
    let mean = |leg| {
        let mean_to = |&replica| {
            case.network
                .route_delay(leg, location, replica)?
                .exponential_mean()
        };
        let means: Vec<f64> = replicas.iter().map(mean_to).collect::<Option<_>>()?;
        means
            .iter()
            .all(|mean| *mean == means[0] && *mean > 0.0)
            .then_some(means[0] / 1e9)
    };
    Some(Delays {
        read: RoundTrip([mean(Leg::ReadRequest)?, mean(Leg::ReadResponse)?]),
        write: RoundTrip([mean(Leg::WriteRequest)?, mean(Leg::WriteAck)?]),
    })
}

/// The probability that a read which starts at the commit of a write misses it.
///
/// The R copies that answer must all lack the write when the read reaches them. So the W
/// confirmations come from the other N − R copies. Given that they take a time c, a copy lacks the
/// write at a time r after the commit with probability exp(−w(c + r)).
fn stale_at_commit(QuorumSizes { n, r, w }: QuorumSizes, Delays { read, write }: &Delays) -> f64 {
    let others = n - r;
    if others < w {
        return 0.0;
    }
    let rate = 1.0 / write.0[0];
    let all = rate * f64::from(r);
    let committed = |time| exp(-all * time) * (1.0 - write.have_arrived(w, others, time));
    let until_commit = 1.0 - all * integral(write.end(), committed);
    until_commit * missed_by_all(read, rate, n, r)
}

/// E[exp(−w Σ r)] over the times r until the R fastest of N copies receive a read. With G(t) =
/// E[exp(−w r); answered by t] for one copy and F(t) the probability of an answer by t, it is C(N,
/// R) ∫ (1 − F)^(N − R) d(G^R).
fn missed_by_all(read: &RoundTrip, rate: f64, n: u16, r: u16) -> f64 {
    let RoundTrip([request, response]) = *read;
    let (out, back) = (1.0 / request, 1.0 / response);
    // The answer arrives after r + s. With x = w + out, G(t) = out · back ∫₀ᵗ ∫₀^(t−r) exp(−x r −
    // back s) ds dr.
    let x = rate + out;
    let x = if (x / back - 1.0).abs() < 1e-7 {
        back * (1.0 + 1e-7)
    } else {
        x
    };
    let missed = |time: f64| {
        let density =
            (1.0 - exp(-x * time)) / x - (exp(-back * time) - exp(-x * time)) / (x - back);
        out * density
    };
    let increase = |time: f64| out * back * (exp(-back * time) - exp(-x * time)) / (x - back);
    let density = |time: f64| {
        f64::from(r)
            * power(missed(time), r - 1)
            * increase(time)
            * power(1.0 - read.arrived(time), n - r)
    };
    binomial(n, r) * integral(read.end(), density)
}
