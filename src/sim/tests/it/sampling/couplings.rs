//! Tests features that make keys interact. Sampling must either compensate for the omitted keys or
//! reject the scenario and explain why.

use indoc::formatdoc;

use edgelag_base::dist::{Dist, DistSpec, Stragglers};
use edgelag_base::{Duration, RngStream};
use edgelag_test_support::lab::{load, try_load};
use edgelag_test_support::sample_comparison::SamplingComparison;

/// Relative tolerance. Allows for a percentile shifting by one histogram bucket, and for cache
/// capacity left unused when one sampled entry represents many keys.
const TOLERANCE: f64 = 0.01;

/// Checks the last arrival's median time against its closed form.
///
/// Suppose messages are sent at rate λ during a window w, with exponential delays of mean m. At
/// time x after the window, an average of λ m (1 − e^(−w/m)) e^(−x/m) messages are still in flight.
/// The median is the x at which that average equals ln 2. Sampling noise over 20,000 draws is 1% of
/// m, and the `Stragglers` lookup table adds another 1% at the highest rate.
#[test]
fn last_arrival_matches_closed_form() {
    let mean = Duration::from_millis_f64(1.0);
    let delays = Dist::new(DistSpec::Exponential { mean }).expect("it is valid");
    let stream = RngStream::for_trial(1, 0);
    let stragglers = Stragglers::new(&delays, stream);

    for (mean_messages, millis) in [(200.0, 100.0), (2_000.0, 100.0), (50.0, 1.0), (20.0, 0.001)] {
        let window = Duration::from_millis_f64(millis);
        let draw = |nth| stragglers.last_arrival(mean_messages, window, stream.substream(nth));
        let mut arrivals: Vec<Option<Duration>> = (0..20_000).map(draw).collect();
        arrivals.sort_unstable();

        let median = arrivals[10_000].expect("messages leave").as_secs_f64() * 1e3 - millis;
        let in_flight = mean_messages / millis * (1.0 - f64::exp(-millis));
        let expected_median = (in_flight / std::f64::consts::LN_2).ln();
        assert!(
            (median - expected_median).abs() < 0.06,
            "{median} {expected_median}"
        );
    }
}

fn log_scenario(replication: &str) -> String {
    format!(
        r#"
trials = 20
duration = "3s"
warmup = "0.5s"
network = {{ rtt.geo.profile = "backbone", jitter.exponential.mean = "1ms" }}
[namespace.kv]
keys.count = 10_000
replicas = ["FRA", "IAD", "SIN"]
replication.{replication}
[client.users]
namespace = "kv"
at = ["FRA", "AMS"]
reads = "2000/s"
writes = "8000/s"
"#
    )
}

/// Checks that sampling preserves head-of-line blocking in the log.
///
/// At 8,000 writes/s, a message waits for the slowest of about 8 predecessors, which turns 1 ms of
/// jitter into 2.7 ms. Over a round trip, that's 3% of majority-write latency. The sampled writes
/// alone are too sparse to cause this.
#[test]
#[ignore = "slow: three logs in full"]
fn writes_block_behind_background_traffic() {
    for replication in [
        r#"primary-backup = { primary = "FRA", fan_out = "log", mode.semi-synchronous = 1 }"#,
        r#"consensus = { leader = "FRA", reads = "local" }"#,
        r#"consensus = { leader = "FRA", reads = "log" }"#,
    ] {
        let runs = SamplingComparison::run(&log_scenario(replication), 6_000);
        for op in ["write", "read"] {
            let label = format!("{replication}: {op}");
            runs.assert_agree(&label, TOLERANCE, |run| run.metric(op, "latency", "mean"));
        }
    }
}

/// Sampling must reject follower reads because it can't model waiting for log replication. In a
/// full run 0.36% of reads blocked, versus none in a sampled run.
#[test]
fn rejects_follower_reads() {
    let follower = log_scenario(r#"consensus = { leader = "FRA", reads = "follower" }"#);
    let error = load_error(&format!("sample = 6_000\n{follower}"));
    assert_contains_all(&error, &["behind in the log of all keys"]);
}

fn bounded_cache_scenario(cache: &str) -> String {
    format!(
        r#"
trials = 20
duration = "20s"
network.rtt.geo.profile = "backbone"
[namespace.kv]
keys = {{ count = 200_000, popularity.zipf = 0.9, size.exponential.mean = "1kB" }}
replicas = ["FRA"]
replication.single = {{}}
cache.edge.ttl = "10s"
[client.users]
namespace = "kv"
at = ["AMS"]
reads = "8000/s"
[site.edge]
at = ["AMS"]
capacity = {{ {cache} }}
"#
    )
}

/// Asserts that sampling preserves the hit ratio. If entry sizes weren't scaled by weight, a
/// sampled cache would behave as if it were unbounded.
#[track_caller]
fn assert_same_hit_ratio(label: &str, text: &str) {
    let runs = SamplingComparison::run(text, 100_000);
    runs.assert_agree(label, TOLERANCE, |run| run.read("hit_ratio", "rate"));
}

#[test]
#[ignore = "slow: three caches in full"]
fn lru_and_fifo_scale_with_sample() {
    for cache in [
        "entries = 10_000",
        r#"bytes = "10MB""#,
        r#"entries = 10_000, eviction = "fifo""#,
    ] {
        assert_same_hit_ratio(cache, &bounded_cache_scenario(cache));
    }
}

#[test]
#[ignore = "slow: a cache in full"]
fn s3_fifo_scales_with_sample() {
    // S3-FIFO's small queue limits how many keys one sampled key can represent, so sampling only
    // pays off at a higher read rate.
    let text = bounded_cache_scenario(r#"entries = 10_000, eviction = "s3-fifo""#);
    assert_same_hit_ratio("s3-fifo", &text.replace("8000/s", "24000/s"));
}

#[test]
fn rejects_lfu_and_sieve_eviction() {
    for eviction in ["lfu", "sieve"] {
        let cache = format!(r#"entries = 10_000, eviction = "{eviction}""#);
        let error = load_error(&format!(
            "sample = 100_000\n{}",
            bounded_cache_scenario(&cache)
        ));
        assert_contains_all(&error, &["the very next miss of any key", "caused by this"]);
    }
}

/// Head-of-line blocking releases acknowledgments in bursts, which sampling can't model. When
/// replicas are close together, those bursts add 2% to write latency.
#[test]
fn rejects_consensus_with_high_relative_jitter() {
    let far = log_scenario(r#"consensus.leader = "FRA""#);
    let near = far.replace(r#""IAD", "SIN""#, r#""AMS", "LHR""#);
    let error = load_error(&format!("sample = 6_000\n{near}"));
    assert_contains_all(&error, &["high jitter relative to their delay"]);
}

/// Within a region, jitter exceeds the network delay, but variable service times keep
/// acknowledgments from leaving in bursts. ZooKeeper's vary the least of any preset.
#[test]
#[ignore = "slow: three logs in full"]
fn presets_with_nearby_voters_match_full_runs() {
    for system in [
        "system = 'zookeeper', replicas.IAD = 3, concurrency = 500",
        "system = 'cockroachdb', replicas.IAD = 3, concurrency = 500",
        "system = 'dynamodb-mrsc'",
    ] {
        let scenario = formatdoc! {"
            trials = 20
            duration = '3s'
            namespace.kv = {{ {system}, keys = 10_000 }}
            client.users = {{ at = 'IAD', reads = '2000/s', writes = '6000/s' }}"};

        let runs = SamplingComparison::run(&scenario, 10_000);
        for op in ["write", "read"] {
            let label = format!("{system}: {op}");
            runs.assert_agree(&label, TOLERANCE, |run| run.metric(op, "latency", "mean"));
        }
    }
}

/// Builds a scenario with a million ops/s. The arguments add TOML at the top level and to the
/// namespace and client tables.
fn large_scenario(top: &str, namespace: &str, clients: &str) -> String {
    format!(
        r#"{top}
trials = 2
network.rtt.geo.profile = "backbone"
[namespace.kv]
keys = {{ count = 1_000_000, popularity.zipf = 0.9 }}
replicas = ["FRA", "AMS", "LHR"]
{namespace}
[client.users]
namespace = "kv"
at = ["FRA", "AMS"]
reads = "999000/s"
writes = "1000/s"
{clients}
"#
    )
}

const QUORUM: &str = "replication.quorum = { r = 1, w = 2 }";
const LEADER: &str = r#"replication.consensus = { leader = "FRA", reads = "local" }"#;
const ETCD: &str = r#"replication.consensus = { leader = "FRA", reads = "read-index" }"#;
const SAMPLED_MINUTE: &str = "duration = \"1min\"\nsample = 100_000";
const SAMPLED_HOUR: &str = "duration = \"1h\"\nsample = 100_000";

#[track_caller]
fn assert_contains_all(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part}\n{text}");
    }
}

fn load_warnings(text: &str) -> String {
    load(text).warnings().join("\n")
}

fn load_error(text: &str) -> String {
    try_load(text, "").expect_err("it is refused")
}

#[test]
fn blocker_error_shows_its_cause() {
    assert_contains_all(
        &load_error(&large_scenario(SAMPLED_HOUR, ETCD, "")),
        &[
            "cannot be sampled: namespace `kv` batches leader confirmations across all keys",
            "------------ caused by this",
            "help: remove `sample`",
        ],
    );
}

/// Asserts that `scenario(allowed)` is sampled and that `scenario(rejected)` fails to load, citing
/// `reason`.
#[track_caller]
fn assert_blocks_sampling(
    scenario: fn(&str) -> String,
    allowed: &str,
    rejected: &str,
    reason: &str,
) {
    let allowed = scenario(allowed);
    assert!(load(&allowed).cases[0].plan.sample.is_some(), "{allowed}");
    assert_contains_all(
        &load_error(&scenario(rejected)),
        &[reason, "caused by this"],
    );
}

fn past_reads(age: &str) -> String {
    let policy = format!("replication.consensus = {{ leader = 'FRA', reads.past = '{age}' }}");
    large_scenario(SAMPLED_MINUTE, &policy, "")
}

fn hybrid_clocks(skew: &str) -> String {
    let namespace = formatdoc! {"
        {QUORUM}
        conflicts.hybrid-clock.skew.normal = '{skew}'"};
    large_scenario(SAMPLED_MINUTE, &namespace, "")
}

fn purges(by: &str) -> String {
    let namespace = formatdoc! {"
        {QUORUM}
        cache.edge = {{ ttl = '1s', purge.by = {by} }}"};
    large_scenario(SAMPLED_MINUTE, &namespace, "")
}

fn tokens(covers: &str) -> String {
    let clients = formatdoc! {"
        sessions.users = 9
        [namespace.kv.token]
        when_behind = 'wait'
        covers = '{covers}'"};
    large_scenario(SAMPLED_MINUTE, LEADER, &clients)
}

fn moving_users(sticky: &str) -> String {
    let clients = format!("sessions = {{ users = 9, route_change = 0.1, sticky = {sticky} }}");
    large_scenario(SAMPLED_MINUTE, LEADER, &clients)
}

/// Checks that a feature prevents sampling only when configured to make keys interdependent.
#[test]
fn features_block_sampling_only_when_coupling_keys() {
    assert_blocks_sampling(past_reads, "5s", "5ms", "how far a replica is behind");
    assert_blocks_sampling(hybrid_clocks, "0.1ms", "50ms", "hybrid clocks");
    assert_blocks_sampling(purges, "'key'", "{ tags = 9 }", "purges by tags");
    assert_blocks_sampling(tokens, "key", "log", "position in the log");
    assert_blocks_sampling(moving_users, "false", "true", "users who stay");
}

#[test]
fn long_unsampled_run_reports_reason() {
    let warnings = |top| load_warnings(&large_scenario(top, ETCD, ""));
    assert_contains_all(
        &warnings(r#"duration = "10min""#),
        &[
            "each trial simulates 6e8 operations, because the traffic cannot be sampled",
            "(`namespace.kv.replication.consensus.reads`)",
            "a shorter `duration` preserves the hit ratio and stale read rate",
        ],
    );
    assert!(!warnings(r#"duration = "10s""#).contains("sampled"));
    assert!(!warnings("duration = \"10min\"\nsample = \"off\"").contains("sampled"));

    assert_contains_all(
        &load_error(&large_scenario(r#"duration = "24h""#, ETCD, "")),
        &[
            "the run would have 1.7e11 operations",
            "caused by this",
            "help: the traffic cannot be sampled: namespace `kv`",
            "lower rates would change hits and stale reads",
        ],
    );
    assert_contains_all(
        &load_error(&large_scenario(
            "duration = \"24h\"\nsample = \"off\"",
            QUORUM,
            "",
        )),
        &[r#"remove `sample = "off"`"#],
    );
}

#[test]
fn oversized_sample_reports_reason() {
    let sessions = load_warnings(&large_scenario(SAMPLED_HOUR, QUORUM, "sessions.users = 9"));
    assert_contains_all(
        &sessions,
        &["needs the whole duration: client `users` has sessions"],
    );

    let namespace = formatdoc! {"
        {QUORUM}
        cache.local = {{ ttl = '1s', capacity.entries = 100 }}"};
    let small_cache = load_warnings(&large_scenario(SAMPLED_HOUR, &namespace, ""));
    assert_contains_all(
        &small_cache,
        &["so small that one key can represent at most 1 "],
    );

    let plain = load_warnings(&large_scenario(SAMPLED_HOUR, QUORUM, ""));
    assert!(!plain.contains("each trial simulates"));
}
