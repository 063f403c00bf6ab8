//! Checks stations (server pools with a request queue) against textbook queueing theory.
//!
//! Clients are colocated with a single replica, so latency is just queueing delay plus service
//! time. Times are in milliseconds, and the mean service time is 1 ms unless a test overrides it.

use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab::{CaseResult, RESOLUTION, agrees_within, millis, run};
use edgelag_test_support::scenario_text::scenario;

/// Simulates `rate` Poisson reads per second against one station. `station_config` holds namespace
/// settings such as `concurrency`.
fn run_station(rate: f64, duration_secs: u32, station_config: &str) -> CaseResult {
    let text = scenario()
        .seed(11)
        .times("2s", &format!("{duration_secs}s"))
        .keys("count = 10")
        .replicas("here", "quorum = { r = 1, w = 1 }")
        .with(station_config)
        .clients("users", "here", &format!("arrivals.poisson = '{rate}/s'"));
    run(&text.text())
}

const EXPONENTIAL_SERVICE: &str = "service.read.exponential.mean = '1ms'";

/// Checks `estimate` against `expected` with a looser tolerance than usual, because queueing delays
/// are autocorrelated and vary more between trials.
#[track_caller]
fn agrees(label: &str, estimate: IntervalEstimate, expected: f64) {
    agrees_within(0.02, label, estimate, expected, 0.0);
}

#[track_caller]
fn agrees_in_resolution(label: &str, estimate: IntervalEstimate, expected: f64) {
    agrees_within(0.02, label, estimate, expected, RESOLUTION * expected);
}

/// Returns statistic `stat` of the queueing delay, in milliseconds.
fn queue_wait(result: &CaseResult, stat: &str) -> IntervalEstimate {
    millis(result.site("here", "queue_wait", stat))
}

/// Returns statistic `stat` of the sojourn time (queueing plus service), in milliseconds.
fn latency(result: &CaseResult, stat: &str) -> IntervalEstimate {
    millis(result.read("latency", stat))
}

fn queue_length(result: &CaseResult) -> IntervalEstimate {
    result.site("here", "queue_length", "mean")
}

fn utilization(result: &CaseResult) -> IntervalEstimate {
    result.site("here", "utilization", "rate")
}

/// In an M/M/1 queue at utilization ρ = 0.8, the sojourn time is exponential with mean 1 / (1 − ρ).
/// A request queues with probability ρ, and if it does, its wait has that same distribution.
#[test]
#[ignore = "slow"]
fn one_server_matches_m_m_1() {
    let result = run_station(
        800.0,
        402,
        &format!("concurrency = 1, {EXPONENTIAL_SERVICE}"),
    );

    agrees("utilization", utilization(&result), 0.8);
    agrees("share that waits", result.queued_fraction("here"), 0.8);
    agrees("queue length", queue_length(&result), 3.2);
    agrees("mean wait", queue_wait(&result, "mean"), 4.0);
    agrees_in_resolution(
        "p99 of the wait",
        queue_wait(&result, "p99"),
        21.910_133_173_369_41,
    );

    agrees("mean time", latency(&result, "mean"), 5.0);
    agrees_in_resolution("p50", latency(&result, "p50"), 3.465_735_902_799_727);
    agrees_in_resolution("p90", latency(&result, "p90"), 11.512_925_464_970_232);
    agrees_in_resolution("p99", latency(&result, "p99"), 23.025_850_929_940_464);
}

/// An M/M/5 queue at 80% utilization must match the Erlang C formula.
#[test]
#[ignore = "slow"]
fn five_servers_match_erlang_c() {
    let result = run_station(
        4_000.0,
        62,
        &format!("concurrency = 5, {EXPONENTIAL_SERVICE}"),
    );
    let erlang_c = 0.554_112_554_112_554_1;

    agrees("share that waits", result.queued_fraction("here"), erlang_c);
    agrees(
        "queue length",
        queue_length(&result),
        2.216_450_216_450_216_4,
    );
    // The mean wait is Erlang C divided by the spare capacity, which is 1 request/ms.
    agrees("mean wait", queue_wait(&result, "mean"), erlang_c);
    agrees_in_resolution(
        "p99 of the wait",
        queue_wait(&result, "p99"),
        4.014_782_739_385_915,
    );

    agrees("mean time", latency(&result, "mean"), 1.554_112_554_112_554);
    agrees_in_resolution("p50", latency(&result, "p50"), 1.204_394_923_580_198_7);
    agrees_in_resolution("p99", latency(&result, "p99"), 6.079_662_524_508_263);
}

/// An M/M/5/5 loss system rejects a request when all five servers are busy. The Erlang B formula
/// gives the blocking probability.
#[test]
fn loss_system_matches_erlang_b() {
    let servers = format!("concurrency = 5, queue = 0, {EXPONENTIAL_SERVICE}");
    let result = run_station(4_000.0, 12, &servers);
    let erlang_b = 0.199_066_874_027_993_78;

    agrees("refused", result.read("error_rate", "overloaded"), erlang_b);
    let station_rejections = result.site("here", "queue_rejections", "rate");
    agrees("refused there", station_rejections, erlang_b);
    agrees("mean time", latency(&result, "mean"), 1.0);
}

/// The Pollaczek-Khinchine formula gives the mean M/G/1 wait for any service time distribution.
/// Utilization is 70% here.
#[test]
#[ignore = "slow"]
fn mean_waits_match_pollaczek_khinchine() {
    // Build a two-phase hyperexponential with balanced means and a squared coefficient of variation
    // of 4.
    let weight = f64::midpoint(1.0, 0.6f64.sqrt());
    let [short, long] = [weight, 1.0 - weight].map(|weight| {
        let mean = (0.5e6 / weight).round();
        format!("{{ weight = {weight}, of.exponential.mean = '{mean}ns' }}")
    });
    let mixture = format!("mixture = [{short}, {long}]");
    let constant = "constant = '1ms'";
    let gamma = "gamma = { shape = 2, mean = '1ms' }";
    let lognormal = "lognormal = { median = '606531ns', sigma = 1 }";

    for (distribution, mean_wait) in [
        (constant, 1.166_666_666_666_666_5),
        (gamma, 1.749_999_999_999_999_6),
        (lognormal, 3.171_328_799_868_885_3),
        (&mixture, 5.833_333_333_333_332),
    ] {
        let result = run_station(
            700.0,
            252,
            &format!("concurrency = 1, service = {{ {distribution} }}"),
        );
        agrees(distribution, queue_wait(&result, "mean"), mean_wait);
        agrees("share that waits", result.queued_fraction("here"), 0.7);
        if distribution == constant {
            agrees_in_resolution(
                "p99 of M/D/1",
                queue_wait(&result, "p99"),
                6.485_499_428_958_139,
            );
        }
    }
}

/// An M/M/1/5 queue holds four waiting requests plus one in service. At ρ = 0.9, the blocking
/// probability is (1 − ρ) ρ⁵ / (1 − ρ⁶).
#[test]
#[ignore = "slow"]
fn full_queue_rejects_requests() {
    let result = run_station(
        900.0,
        102,
        &format!("concurrency = 1, queue = 4, {EXPONENTIAL_SERVICE}"),
    );
    let rejection_rate = result.read("error_rate", "overloaded");
    let throughput = result.read("throughput", "rate");

    agrees("refused", rejection_rate, 0.126_022_549_988_368_6);
    agrees("answered", throughput, 786.579_705_010_468_3);
    agrees("mean time", latency(&result, "mean"), 2.790_285_951_503_016);
}

/// Requests never wait in an M/G/∞ queue. By Little's law, the mean number of busy servers is the
/// arrival rate times the mean service time, regardless of distribution.
#[test]
#[ignore = "slow"]
fn ample_servers_match_m_g_infinity() {
    for distribution in [
        r#"constant = "2s""#,
        r#"lognormal = { median = "1213061319ns", sigma = 1 }"#,
    ] {
        let servers = format!("concurrency = 1000, service.read = {{ {distribution} }}");
        let result = run_station(3.0, 20_002, &servers);

        let busy_fraction = utilization(&result);
        let busy_servers = IntervalEstimate {
            value: busy_fraction.value * 1000.0,
            interval: busy_fraction
                .interval
                .map(|(lo, hi)| (lo * 1000.0, hi * 1000.0)),
            ..busy_fraction
        };
        agrees(distribution, busy_servers, 6.0);
        assert_eq!(queue_wait(&result, "mean").value, 0.0);
    }
}
