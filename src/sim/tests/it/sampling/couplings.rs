//! Features that couple keys: a sample makes up for the absent ones, or is rejected with the
//! reason.

use indoc::formatdoc;

use edgelag_base::dist::{Dist, DistSpec, Stragglers};
use edgelag_base::{Duration, RngStream};
use edgelag_test_support::lab::{load, try_load};
use edgelag_test_support::sample_comparison::Comparison;

/// The shift of a percentile by one bucket of its histogram, and the share of a cache that wide
/// strata leave unused.
const SLACK: f64 = 0.01;

/// Delays are exponential with the mean m. Of messages that leave at the rate λ during w,
/// λ m (1 − e^(−w/m)) e^(−x/m) are expected later than x after the end. The median of the last
/// arrival is where that equals ln 2. The median of 20,000 draws has an error of 0.01 m, and so has
/// the table at the highest rate.
#[test]
fn the_last_of_many_messages_follows_the_formula() {
    let mean = Duration::from_millis_f64(1.0);
    let delays = Dist::new(DistSpec::Exponential { mean }).expect("it is valid");
    let stream = RngStream::for_trial(1, 0);
    let stragglers = Stragglers::new(&delays, stream);

    for (expected, millis) in [(200.0, 100.0), (2_000.0, 100.0), (50.0, 1.0), (20.0, 0.001)] {
        let window = Duration::from_millis_f64(millis);
        let draw = |nth| stragglers.last_arrival(expected, window, stream.substream(nth));
        let mut arrivals: Vec<Option<Duration>> = (0..20_000).map(draw).collect();
        arrivals.sort_unstable();

        let median = arrivals[10_000].expect("messages leave").as_secs_f64() * 1e3 - millis;
        let in_flight = expected / millis * (1.0 - f64::exp(-millis));
        let by_formula = (in_flight / std::f64::consts::LN_2).ln();
        assert!((median - by_formula).abs() < 0.06, "{median} {by_formula}");
    }
}

fn log(replication: &str) -> String {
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

/// With 8,000 writes a second, each message waits for the slowest of about 8 before it: 2.7 ms
/// instead of the 1 ms of its own jitter. The sample alone has too few writes for that.
/// Two legs make that 3% of a write to a majority.
#[test]
#[ignore = "slow: three logs in full"]
fn writes_wait_for_those_of_absent_keys() {
    for replication in [
        r#"primary-backup = { primary = "FRA", fan_out = "log", mode.semi-synchronous = 1 }"#,
        r#"consensus = { leader = "FRA", reads = "local" }"#,
        r#"consensus = { leader = "FRA", reads = "log" }"#,
    ] {
        let runs = Comparison::run(&log(replication), 6_000);
        for op in ["write", "read"] {
            let what = format!("{replication}: {op}");
            runs.assert_alike(&what, SLACK, |run| run.metric(op, "latency", "mean"));
        }
    }
}

/// Beside a full run, 0.36% of such reads waited, and none in the sample.
#[test]
fn reads_that_wait_for_the_writes_of_all_keys_are_refused() {
    let follower = log(r#"consensus = { leader = "FRA", reads = "follower" }"#);
    let error = error_of(&format!("sample = 6_000\n{follower}"));
    assert_has(&error, &["behind in the log of all keys"]);
}

fn limited(cache: &str) -> String {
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

/// A sample whose entries took only their own room would hit as often as a cache without a limit.
#[track_caller]
fn assert_same_hits(what: &str, text: &str) {
    let runs = Comparison::run(text, 100_000);
    runs.assert_alike(what, SLACK, |run| run.read("hit_ratio", "rate"));
}

#[test]
#[ignore = "slow: three caches in full"]
fn limited_queues_are_scaled_with_the_sample() {
    for cache in [
        "entries = 10_000",
        r#"bytes = "10MB""#,
        r#"entries = 10_000, eviction = "fifo""#,
    ] {
        assert_same_hits(cache, &limited(cache));
    }
}

#[test]
#[ignore = "slow: a cache in full"]
fn s3_fifo_is_scaled_with_the_sample() {
    // Its small queue needs narrow strata, so a sample pays only at a higher rate.
    let text = limited(r#"entries = 10_000, eviction = "s3-fifo""#);
    assert_same_hits("s3-fifo", &text.replace("8000/s", "24000/s"));
}

#[test]
fn caches_that_depend_on_the_next_miss_are_refused() {
    for eviction in ["lfu", "sieve"] {
        let cache = format!(r#"entries = 10_000, eviction = "{eviction}""#);
        let error = error_of(&format!("sample = 100_000\n{}", limited(&cache)));
        assert_has(&error, &["the very next miss of any key", "caused by this"]);
    }
}

/// Between near replicas, the groups in which acknowledgments leave add 2% to a write.
#[test]
fn consensus_with_much_jitter_beside_its_delays_is_refused() {
    let far = log(r#"consensus.leader = "FRA""#);
    let near = far.replace(r#""IAD", "SIN""#, r#""AMS", "LHR""#);
    let error = error_of(&format!("sample = 6_000\n{near}"));
    assert_has(&error, &["high jitter relative to their delay"]);
}

/// A million operations a second, with further lines for the namespace and the clients.
fn large(top: &str, namespace: &str, clients: &str) -> String {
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
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part}\n{text}");
    }
}

fn warnings_of(text: &str) -> String {
    load(text).warnings().join("\n")
}

fn error_of(text: &str) -> String {
    try_load(text, "").expect_err("it is refused")
}

#[test]
fn a_sample_with_an_obstacle_is_refused_with_its_location_and_a_fix() {
    assert_has(
        &error_of(&large(SAMPLED_HOUR, ETCD, "")),
        &[
            "cannot be sampled: namespace `kv` batches leader confirmations across all keys",
            "------------ caused by this",
            r#"help: set `reads = "lease"`; reads stay fresh, but save one to two round trips"#,
        ],
    );
}

/// Asserts that the scenario with the value `allowed` is sampled, and that with `refused` is not.
#[track_caller]
fn assert_obstacle(scenario: fn(&str) -> String, allowed: &str, refused: &str, reason: &str) {
    let allowed = scenario(allowed);
    assert!(load(&allowed).cases[0].sample.is_some(), "{allowed}");
    assert_has(&error_of(&scenario(refused)), &[reason, "caused by this"]);
}

fn past_reads(age: &str) -> String {
    let policy = format!("replication.consensus = {{ leader = 'FRA', reads.past = '{age}' }}");
    large(SAMPLED_MINUTE, &policy, "")
}

fn hybrid_clocks(skew: &str) -> String {
    let namespace = formatdoc! {"
        {QUORUM}
        conflicts.hybrid-clock.skew.normal = '{skew}'"};
    large(SAMPLED_MINUTE, &namespace, "")
}

fn purges(by: &str) -> String {
    let namespace = formatdoc! {"
        {QUORUM}
        cache.edge = {{ ttl = '1s', purge.by = {by} }}"};
    large(SAMPLED_MINUTE, &namespace, "")
}

fn tokens(covers: &str) -> String {
    let clients = formatdoc! {"
        sessions.users = 9
        [namespace.kv.token]
        when_behind = 'wait'
        covers = '{covers}'"};
    large(SAMPLED_MINUTE, LEADER, &clients)
}

fn moving_users(sticky: &str) -> String {
    let clients = format!("sessions = {{ users = 9, route_change = 0.1, sticky = {sticky} }}");
    large(SAMPLED_MINUTE, LEADER, &clients)
}

/// Each pair differs only in what makes the feature depend on other keys.
#[test]
fn only_features_that_matter_are_obstacles() {
    assert_obstacle(past_reads, "5s", "5ms", "how far a replica is behind");
    assert_obstacle(hybrid_clocks, "0.1ms", "50ms", "hybrid clocks");
    assert_obstacle(purges, "'key'", "{ tags = 9 }", "purges by tags");
    assert_obstacle(tokens, "key", "log", "position in the log");
    assert_obstacle(moving_users, "false", "true", "users who stay");
}

#[test]
fn a_long_run_says_why_it_is_not_sampled() {
    let warnings = |top| warnings_of(&large(top, ETCD, ""));
    assert_has(
        &warnings(r#"duration = "10min""#),
        &[
            "each trial simulates 6e8 operations, because the traffic cannot be sampled",
            "(`namespace.kv.replication.consensus.reads`)",
            "a shorter `duration` preserves the hit ratio and stale read rate",
        ],
    );
    assert!(!warnings(r#"duration = "10s""#).contains("sampled"));
    assert!(!warnings("duration = \"10min\"\nsample = \"off\"").contains("sampled"));

    assert_has(
        &error_of(&large(r#"duration = "24h""#, ETCD, "")),
        &[
            "the run would have 1.7e11 operations",
            "caused by this",
            "help: the traffic cannot be sampled: namespace `kv`",
            "lower rates would change hits and stale reads",
        ],
    );
    assert_has(
        &error_of(&large("duration = \"24h\"\nsample = \"off\"", QUORUM, "")),
        &[r#"remove `sample = "off"`"#],
    );
}

#[test]
fn a_sample_that_is_far_too_large_says_why() {
    let sessions = warnings_of(&large(SAMPLED_HOUR, QUORUM, "sessions.users = 9"));
    assert_has(
        &sessions,
        &["needs the whole duration: client `users` has sessions"],
    );

    let namespace = formatdoc! {"
        {QUORUM}
        cache.local = {{ ttl = '1s', capacity.entries = 100 }}"};
    let small_cache = warnings_of(&large(SAMPLED_HOUR, &namespace, ""));
    assert_has(
        &small_cache,
        &["so small that one key can represent at most 1 "],
    );

    let plain = warnings_of(&large(SAMPLED_HOUR, QUORUM, ""));
    assert!(!plain.contains("each trial simulates"));
}
