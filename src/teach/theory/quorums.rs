//! Predicts latency and read freshness for partial quorums with exponential delays, using the
//! Probabilistically Bounded Staleness (PBS) model.
//!
//! The probability of a stale read decays exponentially after a commit. With R = 1 and a mean write
//! delay of 10 ms, it takes 10 ln 40 ≈ 37 ms to fall from 40% to 1%.

use itertools::Itertools;

use edgelag_base::math::{exp, ln};
use edgelag_base::{LocationIx, NamespaceIx};
use edgelag_model::case::{Case, MetricKey, MetricName, Namespace, Stat};
use edgelag_model::network::Leg;
use edgelag_model::replication::{PolicyKind, QuorumSizes};
use edgelag_model::workload::OpKind;

use super::clients::PoissonClients;
use super::order_statistics::{
    KthFastest, RoundTrip, binomial, integrate, nearly_equal, perturb, power,
};
use super::{Expected, Formula, NANOS_PER_SECOND};

const FRESH_AT_COMMIT: Formula = Formula {
    expression: "1 − E[e^(−wRc)] E[e^(−w Σ r)]",
    symbols: "1 minus the probability that all R copies serving a read lack the write; 1/w is \
              the mean time until a copy receives a write, c the time until W of the other N − R \
              copies confirm it, r the times from then until the read reaches the R copies, E the \
              mean",
    source: "P. Bailis et al., Probabilistically Bounded Staleness, PVLDB 5(8), 2012, for \
             exponential delays",
};
const TIME_TO_VISIBILITY: Formula = Formula {
    expression: "ln(s / (1 − p)) / (wR)",
    symbols: "the time after a commit until a share p of the reads is fresh; s is the share of \
              stale reads at the commit, R the number of copies serving a read, 1/w the mean \
              time until a copy receives a write",
    ..FRESH_AT_COMMIT
};
const LATENCY: Formula = Formula {
    expression: "the R-th (for writes: W-th) fastest of N round trips",
    symbols: "each round trip is the sum of two exponential delays",
    source: "order statistics: H. David, H. Nagaraja, Order Statistics, 3rd ed., 2003",
};

/// Predicts a namespace's metrics. Returns `None` if the PBS model doesn't apply.
pub(super) fn expected(case: &Case, index: NamespaceIx) -> Option<Vec<Expected>> {
    let namespace = &case.namespaces[index];
    let model = QuorumModel::new(case, index)?;

    let mut values = latencies(namespace, OpKind::Read, model.read_latency());
    values.extend(latencies(namespace, OpKind::Write, model.write_latency()));

    // The visibility formulas only hold for isolated writes, which are simulated with no other
    // traffic. Client writes can overlap.
    if namespace.visibility.isolated_writes > 0 {
        values.extend(visibility(namespace, &model)?);
    }
    Some(values)
}

fn latencies(namespace: &Namespace, op: OpKind, latency: KthFastest) -> Vec<Expected> {
    let row = |stat, value| Expected::new(namespace, MetricKey::latency(op, stat), value, LATENCY);
    vec![
        row(Stat::Mean, latency.mean()),
        row(Stat::P50, latency.quantile(0.5)),
        row(Stat::P99, latency.quantile(0.99)),
    ]
}

/// Predicts the fraction of fresh reads at commit time and the time-to-visibility percentiles.
fn visibility(namespace: &Namespace, model: &QuorumModel) -> Option<Vec<Expected>> {
    let stale = model.stale_at_commit();
    let fresh_at_commit = MetricKey::rate(OpKind::Read, MetricName::FreshAtCommit);
    let mut values = vec![Expected::new(
        namespace,
        fresh_at_commit,
        1.0 - stale,
        FRESH_AT_COMMIT,
    )];

    for stat in [Stat::P50, Stat::P99, Stat::P99_9] {
        let still_stale = 1.0 - stat.quantile()?;
        let time = ln(stale / still_stale) * model.write.request / f64::from(model.sizes.r);
        let metric = MetricKey::new(OpKind::Read, MetricName::TVisibility, stat);
        values.push(Expected::new(
            namespace,
            metric,
            time.max(0.0),
            TIME_TO_VISIBILITY,
        ));
    }
    Some(values)
}

/// A quorum system with all clients at one location and identically distributed exponential delays
/// to every replica.
struct QuorumModel {
    sizes: QuorumSizes,
    read: RoundTrip,
    write: RoundTrip,
}

impl QuorumModel {
    fn new(case: &Case, index: NamespaceIx) -> Option<QuorumModel> {
        let namespace = &case.namespaces[index];
        let PolicyKind::Quorum(quorum) = namespace.policy.kind() else {
            return None;
        };
        let sizes = quorum.classical_sizes()?;

        let clients = PoissonClients::new(case, index)?;
        let has_caches = namespace.edge.is_some() || namespace.local.is_some();
        if has_caches || case.has_stations_or_links() || clients.issues(OpKind::Update) {
            return None;
        }

        let location = clients.locations().into_iter().exactly_one().ok()?;
        let mean = |leg| common_mean_delay(case, leg, location, &namespace.placement.at);
        Some(QuorumModel {
            sizes,
            read: RoundTrip {
                request: mean(Leg::ReadRequest)?,
                response: mean(Leg::ReadResponse)?,
            },
            write: RoundTrip {
                request: mean(Leg::WriteRequest)?,
                response: mean(Leg::WriteAck)?,
            },
        })
    }

    fn read_latency(&self) -> KthFastest {
        KthFastest {
            k: self.sizes.r,
            n: self.sizes.n,
            round_trip: self.read,
        }
    }

    fn write_latency(&self) -> KthFastest {
        KthFastest {
            k: self.sizes.w,
            n: self.sizes.n,
            round_trip: self.write,
        }
    }

    /// Returns w in the formulas: the reciprocal of the mean time for a write to reach a replica.
    fn write_arrival_rate(&self) -> f64 {
        1.0 / self.write.request
    }

    /// Computes the probability that a read misses a write if it starts just as the write commits.
    ///
    /// The read must beat the write to all R responding replicas, so the W acks must come from the
    /// other N − R. If those acks take time c, a replica still lacks the write at time r after the
    /// commit with probability exp(−w(c + r)).
    fn stale_at_commit(&self) -> f64 {
        let QuorumSizes { n, r, w } = self.sizes;
        let others = n - r;
        if others < w {
            return 0.0;
        }

        let commit = KthFastest {
            k: w,
            n: others,
            round_trip: self.write,
        };
        let combined_rate = self.write_arrival_rate() * f64::from(r);
        let arrives_before_commit = combined_rate
            * integrate(self.write.upper_bound(), |time| {
                exp(-combined_rate * time) * (1.0 - commit.cdf(time))
            });

        (1.0 - arrives_before_commit) * self.read_beats_write_probability()
    }

    /// Computes the probability that a read beats a write to all R responding replicas, given that
    /// none had the write when the read started. This is E[exp(−w Σ r)], where r ranges over the
    /// request delays to the R fastest responders.
    ///
    /// Let F be a single replica's round-trip CDF and G(t) = E[exp(−w r); responded by t]. The
    /// result is then C(N, R) ∫ (1 − F)^(N − R) d(G^R).
    fn read_beats_write_probability(&self) -> f64 {
        let QuorumSizes { n, r, .. } = self.sizes;
        let out = 1.0 / self.read.request;
        let back = 1.0 / self.read.response;

        // A round trip is a request delay r plus a response delay s. Substituting x = w + out gives
        // G(t) = out · back ∫₀ᵗ ∫₀^(t−r) exp(−x r − back s) ds dr.
        let mut x = self.write_arrival_rate() + out;
        if nearly_equal(x, back) {
            x = perturb(back);
        }

        let integrand = |time: f64| {
            let difference = exp(-back * time) - exp(-x * time);
            let g = out * ((1.0 - exp(-x * time)) / x - difference / (x - back));
            let g_derivative = out * back * difference / (x - back);
            let others_are_slower = power(1.0 - self.read.cdf(time), n - r);
            f64::from(r) * power(g, r - 1) * g_derivative * others_are_slower
        };
        binomial(n, r) * integrate(self.read.upper_bound(), integrand)
    }
}

/// Returns the mean delay for `leg` in seconds, or `None` unless all replicas have the same nonzero
/// exponential delay.
fn common_mean_delay(
    case: &Case,
    leg: Leg,
    client: LocationIx,
    replicas: &[LocationIx],
) -> Option<f64> {
    let mut means = Vec::new();
    for &replica in replicas {
        let delay = case.network.rule_delay(leg, client, replica)?;
        means.push(delay.exponential_mean()?);
    }

    let nanos = means.into_iter().all_equal_value().ok()?;
    (nanos > 0.0).then_some(nanos / NANOS_PER_SECOND)
}
