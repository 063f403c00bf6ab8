//! Checks quorum latency against order statistics: a k-of-n quorum waits for the k-th fastest round
//! trip. Times are in milliseconds.

use edgelag_model::workload::OpKind;
use edgelag_test_support::lab::{
    RESOLUTION, TRIALS, agrees, agrees_within, agrees_within_resolution, millis, run,
};
use edgelag_test_support::scenario_text::scenario;

use super::location_names;

/// A workload of one operation per second, each waiting for `k` of `n` replicas. Clients are
/// colocated with the coordinator at `hub`.
struct Quorum<'a> {
    /// Either `"read"` or `"write"`.
    operation: &'a str,
    k: usize,
    n: usize,
    network: &'a str,
    /// Total operation count across all trials.
    operations: u32,
}

impl Quorum<'_> {
    #[track_caller]
    fn assert_latency(&self, mean: f64, percentiles: &[(&str, f64)]) {
        let Quorum {
            operation, k, n, ..
        } = *self;
        let sizes = match operation {
            "read" => format!("n = {n}, r = {k}, w = 1"),
            _ => format!("n = {n}, r = 1, w = {k}"),
        };
        let policy = format!("quorum = {{ {sizes}, coordinator = 'local' }}");
        let clients = format!("arrivals.every = '1s', mix.{operation} = 1");
        let text = scenario()
            .seed(20)
            .times("0s", &format!("{}s", self.operations / TRIALS))
            .network(self.network)
            .replicas(&location_names("r", n), &policy)
            .clients("clients", "hub", &clients);

        let result = run(&text.text());
        agrees(
            "mean",
            millis(result.metric(operation, "latency", "mean")),
            mean,
        );
        for &(stat, expected) in percentiles {
            let latency = millis(result.metric(operation, "latency", stat));
            agrees_within_resolution(stat, latency, expected);
        }
    }
}

/// The second fastest of three exponential RTTs with rate 0.1 has mean Σ 1/(0.1 i) over i = 2..3.
/// The matching uniform order statistic is Beta(2, 2), so each Beta quantile B maps to a latency
/// quantile of −ln(1 − B)/0.1 (David and Nagaraja, §2.1).
#[test]
#[ignore = "slow"]
fn two_of_three_with_exponential_rtts() {
    let quorum = Quorum {
        operation: "read",
        k: 2,
        n: 3,
        network: "legs = { read_request = '0s', read_response.exponential.mean = '10ms' }",
        operations: 5_000_000,
    };
    let percentiles = [
        ("p50", 6.931_471_805_599_452),
        ("p95", 19.998_885_871_102_32),
        ("p99", 28.318_609_507_231_464),
        ("p99.9", 39.970_225_606_447_28),
    ];
    quorum.assert_latency(8.333_333_333_333_332, &percentiles);
}

/// Models Cassandra's `speculative_retry = 95p`. A read queries one random replica and hedges to a
/// second after the observed p95, d = 10 ln 20 ms. Hedging cuts the p99 from 46.1 ms to (d + 10 ln
/// 100)/2 = 38.0 ms. See the client-side hedging test in `failures.rs` for the derivation.
#[test]
fn speculative_retry_reduces_tail_latency() {
    let text = scenario()
        .seed(4)
        .times("20s", "50s")
        .network("legs = { read_request = '0s', read_response.exponential.mean = '10ms' }")
        .replicas(
            "r1 r2 r3",
            "quorum = { r = 1, w = 1, coordinator = 'local', reads_to = 'random', hedge.quantile \
             = 0.95 }",
        )
        .readers("hub", "100/s");

    let hedge_delay = 10.0 * f64::ln(20.0);
    let unhedged_p99 = 10.0 * f64::ln(100.0);
    let expected = f64::midpoint(hedge_delay, unhedged_p99);

    // Allow for the standard error of a p95 estimated from 2,000 reads.
    let slack = RESOLUTION * expected + 10.0 * (0.05f64 * 0.95 / 2_000.0).sqrt() / 0.05 / 2.0;
    let p99 = millis(run(&text.text()).read("latency", "p99"));
    agrees_within(0.01, "p99", p99, expected, slack);
}

/// Applies the formulas from `two_of_three_with_exponential_rtts` to a three-of-five write quorum.
#[test]
#[ignore = "slow"]
fn three_of_five_with_exponential_rtts() {
    let quorum = Quorum {
        operation: "write",
        k: 3,
        n: 5,
        network: "legs = { write_request = '0s', write_ack.exponential.mean = '10ms' }",
        operations: 4_000_000,
    };
    let percentiles = [
        ("p50", 6.931_471_805_599_452),
        ("p95", 16.646_579_726_018_373),
        ("p99", 22.477_196_725_200_88),
        ("p99.9", 30.459_335_712_195_177),
    ];
    quorum.assert_latency(7.833_333_333_333_333, &percentiles);
}

/// Returns network settings that give each replica a different log-normal delay on `leg`. Medians
/// are in milliseconds.
fn lognormal_responses(leg: &str, medians_and_sigmas: &[(f64, f64)]) -> String {
    let mut links = Vec::new();
    for (replica, (median, sigma)) in (1..).zip(medians_and_sigmas) {
        let delay = format!("lognormal = {{ median = '{median}ms', sigma = {sigma} }}");
        links.push(format!("{{ to = 'r{replica}', legs.{leg}.{delay} }}"));
    }
    format!("rtt.constant = '0s', link = [{}]", links.join(", "))
}

/// With a different log-normal RTT per replica, the number of responses by time t is Poisson
/// binomial. The expected values come from numerically integrating its tail for three of five
/// responses.
#[test]
#[ignore = "slow"]
fn three_of_five_with_heterogeneous_rtts() {
    let rtts = [
        (5.0, 0.3),
        (40.0, 0.3),
        (80.0, 0.4),
        (120.0, 0.4),
        (200.0, 0.5),
    ];
    let quorum = Quorum {
        operation: "read",
        k: 3,
        n: 5,
        network: &lognormal_responses("read_response", &rtts),
        operations: 1_000_000,
    };
    let percentiles = [
        ("p50", 74.527_152_441_046_38),
        ("p95", 125.087_789_017_455_78),
        ("p99", 153.078_359_436_477_8),
    ];
    quorum.assert_latency(78.320_640_964_716_96, &percentiles);
}

/// Checks two-of-three write latency with a different log-normal RTT per replica. The expected
/// values come from numerically integrating the tail of the ack count, which is Poisson binomial.
#[test]
#[ignore = "slow"]
fn two_of_three_with_heterogeneous_rtts() {
    let rtts = [(1.0, 0.2), (12.0, 0.5), (35.0, 0.5)];
    let quorum = Quorum {
        operation: "write",
        k: 2,
        n: 3,
        network: &lognormal_responses("write_ack", &rtts),
        operations: 1_000_000,
    };
    let percentiles = [
        ("p50", 11.883_187_372_718_025),
        ("p95", 25.337_771_265_306_806),
        ("p99", 33.863_439_206_524_17),
    ];
    quorum.assert_latency(13.152_141_577_726_477, &percentiles);
}

/// Exponential legs with rates 0.2 and 0.1 sum to a hypoexponential RTT with CDF 1 − (0.1
/// exp(−0.2t) − 0.2 exp(−0.1t))/(0.1 − 0.2). A binomial tail then gives the probability of at least
/// two of three responses by time t.
#[test]
#[ignore = "slow"]
fn rtt_sums_both_legs() {
    let quorum = Quorum {
        operation: "read",
        k: 2,
        n: 3,
        network: "legs.read_request.exponential.mean = '5ms', \
                  legs.read_response.exponential.mean = '10ms'",
        operations: 1_500_000,
    };
    let percentiles = [
        ("p50", 12.279_471_772_995_155),
        ("p95", 26.573_388_398_948_758),
        ("p99", 35.099_460_003_168_87),
    ];
    quorum.assert_latency(13.499_999_999_999_996, &percentiles);
}

/// Write latency is the maximum of 10 exponential delays with rate 0.05. That maximum has mean
/// H(10)/0.05, where H is the harmonic number, and p99 −ln(1 − 0.99^(1/10))/0.05.
#[test]
#[ignore = "slow"]
fn write_to_all_waits_for_slowest_replica() {
    let quorum = Quorum {
        operation: "write",
        k: 10,
        n: 10,
        network: "legs = { write_request.exponential.mean = '20ms', write_ack = '0s' }",
        operations: 600_000,
    };
    quorum.assert_latency(58.579_365_079_365_076, &[("p99", 138.064_735_889_521_96)]);
}

/// With constant RTTs of 0, 11, 69, 78, and 139 ms, a majority write takes 69 ms and a write to all
/// replicas takes 139 ms, exact to the nanosecond.
#[test]
fn constant_rtts_yield_exact_latency() {
    let quorum = |w: u32| format!("quorum = {{ r = 1, w = {w}, coordinator.at = 'r1' }}");
    let backups = |mode: &str| format!("primary-backup = {{ primary = 'r1', mode = {mode} }}");
    let settings = [
        (quorum(1), 0.0),
        (quorum(3), 0.069),
        (quorum(5), 0.139),
        (backups("'asynchronous'"), 0.0),
        (backups("{ semi-synchronous = 2 }"), 0.069),
        (backups("'synchronous'"), 0.139),
    ];

    for (replication, seconds) in settings {
        let text = scenario()
            .times("0s", "100s")
            .network("rtt.matrix = 'rtt.csv'")
            .replicas("r1 r2 r3 r4 r5", &replication)
            .visibility("")
            .clients("clients", "r1", "arrivals.every = '1s', mix.write = 1");
        let result = run(&text.text());
        let nanos = (seconds * 1e9) as u64;
        let extremes = result.per_trial(|counters| {
            let latency = &counters.all.op(OpKind::Write).latency;
            (latency.count(), latency.min(), latency.max())
        });
        let extremes: Vec<_> = extremes.collect();

        assert_eq!(
            extremes,
            [(100, Some(nanos), Some(nanos)); 20],
            "{replication}"
        );

        for stat in ["p50", "p99.9", "max"] {
            assert_eq!(
                result.write("latency", stat).value,
                seconds,
                "{replication}: {stat}"
            );
        }
    }
}
