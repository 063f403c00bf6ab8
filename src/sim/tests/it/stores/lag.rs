//! The lag of replicas, and the two steps of receiving and applying.

use rand::RngExt;

use edgelag_base::RngStream;
use edgelag_base::dist::Dist;
use edgelag_scenario::Setting;
use edgelag_test_support::lab::{
    CaseResult, agrees_within, agrees_within_resolution, load, load_with, run, try_load,
};
use edgelag_test_support::scenario_text::{ScenarioText, scenario};

const MEASURED: &str = "{ p50 = '800ms', p95 = '3400ms', p99 = '6100ms' }";

/// Writers at `p` and readers at `r`, without network delays. A quarter of the writes is
/// followed.
fn tracked_writes(policy: &str, write_rate: &str, duration: &str) -> ScenarioText {
    scenario()
        .times("0s", duration)
        .keys("count = 10000")
        .replicas("p r", policy)
        .visibility("delays = ['1s'], from = ['r'], writes = '25%'")
        .writers("p", write_rate)
        .readers("r", "0.01/s")
}

/// Asserts that `r` lacks this share of the writes `millis` after their commit. The tolerance is
/// four standard errors of the trials, which must be less than a quarter of the share.
#[track_caller]
fn assert_lag_tail(result: &CaseResult, label: &str, millis: f64, fraction: f64) {
    agrees_within(0.25, label, result.stale_after(millis), fraction, 0.0);
}

fn stale_rate(result: &CaseResult) -> f64 {
    result.read("stale_rate", "rate").value
}

/// A measured lag is the time from a commit until the backup has the write. So half of the writes
/// take longer than p50, 5% longer than p95, and 1% longer than p99. A running maximum of
/// independent lags had a median of 7.5 s at 50 writes per second.
#[test]
#[ignore = "slow"]
fn lag_percentiles_hold_at_any_write_rate() {
    let policy = format!("primary-backup = {{ primary = 'p', fan_out = 'log', lag = {MEASURED} }}");
    for (rate, duration) in [("50/s", "600s"), ("0.5/s", "6000s")] {
        let result = run(&tracked_writes(&policy, rate, duration).text());
        for (millis, fraction) in [(800.0, 0.5), (3400.0, 0.05), (6100.0, 0.01)] {
            assert_lag_tail(&result, rate, millis, fraction);
        }
    }
}

/// All ways to give `r` the lag `LAG` in order. A learner gets the notice of a commit that needs
/// nobody but the leader.
const ORDERED_POLICIES: [&str; 7] = [
    "primary-backup = { primary = 'p', fan_out = 'log', lag = LAG }",
    "primary-backup = { primary = 'p', fan_out.tree = 1, lag = LAG }",
    "primary-backup = { primary = 'p', replay_lag = LAG }",
    "primary-backup = { primary = 'p', fan_out = 'log', lag = '1h', per_replica.r.lag = LAG }",
    "multi-primary = { fan_out = 'log', lag = LAG }",
    "consensus = { leader = 'p', learners = ['r'], reads = 'local', lag = LAG }",
    "consensus = { leader = 'p', learners = ['r'], reads = 'local', replay_lag = LAG }",
];

/// A random distribution with this median in milliseconds, and its p90 from the closed form.
fn random_lag(median: f64, rng: &mut impl RngExt) -> (String, f64) {
    const NORMAL_P90: f64 = 1.281_551_565_544_600_4;

    let spread: f64 = rng.random_range(0.3..1.0);
    match rng.random_range(0..3) {
        0 => (
            format!("{{ lognormal = {{ median = '{median}ms', sigma = {spread} }} }}"),
            median * (spread * NORMAL_P90).exp(),
        ),
        1 => {
            let mean = (median / 2f64.ln()).round();
            let text = format!("{{ exponential.mean = '{mean}ms' }}");
            (text, mean * 10f64.ln())
        }
        _ => {
            let half = (median * spread).round();
            let min = median - half;
            let max = median + half;
            let text = format!("{{ uniform = {{ min = '{min}ms', max = '{max}ms' }} }}");
            (text, min + 0.9 * (max - min))
        }
    }
}

/// The property behind the test above, with 0.3 to 30 writes within a median lag.
#[test]
#[ignore = "slow"]
fn propagation_delay_matches_lag_distribution() {
    let mut rng = RngStream::for_trial(49, 0).rng();
    let mut busy = 0;
    for policy in ORDERED_POLICIES
        .iter()
        .cycle()
        .take(2 * ORDERED_POLICIES.len())
    {
        let median = f64::from(rng.random_range(300..3000_u32));
        let (lag, p90) = random_lag(median, &mut rng);
        let writes_per_lag = 10f64.powf(rng.random_range(-0.5..1.5));
        busy += u32::from(writes_per_lag > 3.0);

        let policy = policy.replace("LAG", &lag);
        let rate = format!("{:.3}/s", writes_per_lag / median * 1e3);
        let result = run(&tracked_writes(&policy, &rate, &format!("{}ms", 400.0 * median)).text());

        let label = format!("{policy} at {rate}");
        assert_lag_tail(&result, &label, median, 0.5);
        assert_lag_tail(&result, &label, p90, 0.1);
    }

    assert!(busy >= 5, "only {busy} logs were busy");
}

/// One key gets a write every 20 ms. A read is fresh only if the last write has arrived, which
/// takes an exponential time with a mean of 20 ms; the read comes uniformly 0 to 20 ms after it. So
/// ∫₀¹ e^(−x) dx = 1 − 1/e of the reads are stale. Waiting for earlier changes would add to this.
#[test]
fn ordered_change_stream_preserves_lag_distribution() {
    let text = scenario()
        .times("1s", "60s")
        .replicas("r", "single = {}")
        .with("source = { namespace = 'db', lag.exponential.mean = '20ms' }")
        .readers("r", "100/s")
        .table(
            "namespace.db",
            "keys.count = 1, replicas = ['r'], replication.single = {}",
        )
        .table(
            "client.writers",
            "at = 'r', namespace = 'db', arrivals.every = '20ms', mix.write = 1",
        );
    let stale = run(&text.text()).read("stale_rate", "rate");
    agrees_within(0.02, "stale", stale, 1.0 - (-1.0_f64).exp(), 0.0);
}

/// A write to a standby with a replay lag of 20 ms, and a read-back there 2 ms after its response.
fn read_back_at_standby(settings: &str) -> CaseResult {
    let policy = format!(
        "primary-backup = {{ primary = 'p', mode.semi-synchronous = 1, replay_lag = '20ms', \
         {settings} }}"
    );
    let users = "arrivals.poisson = '20/s', \
                 steps = [{ write = 'store' }, { read = 'store', at = 's', after = '2ms' }]";
    let text = scenario()
        .times("1s", "11s")
        .network("rtt.constant = '1ms'")
        .keys("count = 10000")
        .replicas("p s", &policy)
        .clients("app", "p", users);
    run(&text.text())
}

/// With an acknowledgment on receipt, a write takes the round trip of 1 ms, and each read-back
/// comes before the replay at 20.5 ms. Otherwise it takes 21 ms, and none does. PostgreSQL 15 was
/// measured with `on` at 1.0 ms and 199 of 200, and with `remote_apply` at 23.9 ms and 0 of 200.
#[test]
fn backup_acks_on_receipt_or_after_apply() {
    for (settings, seconds, stale) in [
        ("fan_out = 'log'", 0.001, 1.0),
        ("fan_out = 'per-key'", 0.001, 1.0),
        ("fan_out = 'log', acknowledge = 'applied'", 0.021, 0.0),
    ] {
        let result = read_back_at_standby(settings);
        agrees_within_resolution(settings, result.write("latency", "p50"), seconds);
        let read_backs = result.missed_own_writes();
        agrees_within(0.0, settings, read_backs, stale, 0.0);
    }
}

/// The backup receives a write after 10 ms and applies it after 30 ms. An acknowledgment on
/// receipt commits it at 10 ms, so reads are stale for exactly 20 ms.
#[test]
fn isolated_writes_are_received_and_then_applied() {
    for (acknowledge, stale_at_19_ms) in [("received", 1.0), ("applied", 0.0)] {
        let policy = format!(
            "primary-backup = {{ primary = 'p', mode = 'synchronous', lag = '10ms', \
             replay_lag = '20ms', acknowledge = '{acknowledge}' }}"
        );
        let text = tracked_writes(&policy, "1/s", "1s")
            .visibility("delays = ['1s'], from = ['r'], writes = 0, isolated_writes = 100");
        let result = run(&text.text());
        agrees_within(0.0, "19 ms", result.stale_after(19.0), stale_at_19_ms, 0.0);
        agrees_within(0.0, "21 ms", result.stale_after(21.0), 0.0, 0.0);
    }
}

/// One key that is written at `a` every 500 ms, and read at `reader`. All round trips take 80 ms.
fn periodic_writes(policy: &str, reader: &str) -> ScenarioText {
    scenario()
        .times("2s", "42s")
        .network("rtt.constant = '80ms'")
        .replicas("a b c", policy)
        .clients("writers", "a", "arrivals.every = '500ms', mix.write = 1")
        .readers(reader, "100/s")
}

/// The reads are stale from the commit of each write until `reader` serves it, for `millis`.
#[track_caller]
fn assert_staleness_window(policy: &str, reader: &str, millis: f64) {
    let stale = run(&periodic_writes(policy, reader).text()).read("stale_rate", "rate");
    agrees_within(0.05, policy, stale, millis / 500.0, 0.0);
}

/// A message takes 40 ms. In a chain, `b` forwards a write to `c` without waiting for its replay.
#[test]
fn lags_apply_per_replica() {
    let per_replica = "primary-backup = { primary = 'a', lag = '10ms', replay_lag = '50ms', \
               per_replica.c.lag = '200ms' }";
    assert_staleness_window(per_replica, "b", 40.0 + 10.0 + 50.0);
    assert_staleness_window(per_replica, "c", 40.0 + 200.0 + 50.0);

    let chain = "primary-backup = { primary = 'a', fan_out.tree = 1, \
                 per_replica.b.replay_lag = '300ms' }";
    assert_staleness_window(chain, "b", 40.0 + 300.0);
    assert_staleness_window(chain, "c", 40.0 + 40.0);
}

/// A write commits at 80 ms, by the vote of `b`.
///
/// - With a lag of 120 ms, `c` receives it at 160 ms and the notice at 240 ms. MongoDB 8.3 was
///   measured with these delays: 16% of the reads were stale with the read concern "local", and
///   31% with "majority".
/// - Replays end 40 ms + `replay_lag` after the start, and the notice arrives at 120 ms. Votes do
///   not wait for them.
#[test]
fn follower_visibility_depends_on_replay_and_commit() {
    for (settings, served_at) in [
        ("per_replica.c.lag = '120ms'", 240.0),
        (
            "per_replica.c.lag = '120ms', uncommitted_reads = true",
            160.0,
        ),
        ("replay_lag = '50ms'", 120.0),
        ("replay_lag = '200ms'", 240.0),
        ("replay_lag = '200ms', learners = ['c']", 240.0),
        ("replay_lag = '50ms', uncommitted_reads = true", 90.0),
        ("uncommitted_reads = true", 80.0),
    ] {
        let policy = format!("consensus = {{ leader = 'a', reads = 'local', {settings} }}");
        assert_staleness_window(&policy, "c", served_at - 80.0);
    }
}

/// Writes at `a` until it fails with its disk at 2 s, and reads at `b` from `warmup` on.
fn early_writes(policy: &str, warmup: &str) -> ScenarioText {
    let failure = "what.site-down = { at = 'a', disk = 'lost' }, start = '2s', for = '1h'";
    scenario()
        .top_level("start = 'cold'")
        .times(warmup, "12s")
        .keys("count = 50")
        .replicas("a b c", policy)
        .with("timeout = '100ms'")
        .writers("a", "100/s")
        .readers("b", "100/s")
        .table("fault.primary", failure)
}

/// All writes are acknowledged on receipt in the first 2 s, and would be applied an hour later. The
/// new primary `b` applies them at 3 s, so none is lost and no later read is stale.
#[test]
fn promotion_replays_received_writes() {
    let policy = "primary-backup = { primary = 'a', mode = 'synchronous', fan_out = 'log', \
                  replay_lag = '1h', promote_after = '1s', read_from = 'primary' }";
    let result = run(&early_writes(policy, "0s").text());

    assert!(
        result
            .per_trial(|counters| counters.commits)
            .all(|count| count > 100)
    );
    assert!(
        result
            .per_trial(|counters| counters.lost_writes)
            .all(|lost| lost == 0)
    );
    assert!(result.availability("read").value > 0.8);
    assert!(stale_rate(&result) <= 0.0);
}

/// `b` has received all writes when the primary fails at 2 s. They are due from 3 s to 5 s, while
/// it is down itself. At 6 s it applies them from its disk. If it has lost that, and `c` has too,
/// it lacks them for good: all of the 50 keys but e⁻⁴ had been written.
#[test]
fn received_writes_survive_restart_but_not_disk_loss() {
    let policy = "primary-backup = { primary = 'a', fan_out = 'log', replay_lag = '3s' }";
    for (disk, stale) in [("kept", 0.0), ("lost", 1.0 - (-4.0_f64).exp())] {
        let outage = format!(
            "what.site-down = {{ at = ['b', 'c'], disk = '{disk}' }}, start = '2500ms', for = '3500ms'"
        );
        let text = early_writes(policy, "7s").table("fault.restart", &outage);
        agrees_within(
            0.03,
            disk,
            run(&text.text()).read("stale_rate", "rate"),
            stale,
            0.0,
        );
    }
}

/// `c` restarts at 3 s and catches up at once. It still must not apply any write before 20 s.
#[test]
fn catch_up_respects_replay_lag() {
    let policy = "primary-backup = { primary = 'a', per_replica.c.replay_lag = '20s' }";
    let text = scenario()
        .top_level("start = 'cold'")
        .times("4s", "10s")
        .keys("count = 1000")
        .replicas("a c", policy)
        .with("timeout = '100ms'")
        .table(
            "fault.outage",
            "what.replica-down.at = 'c', start = '2s', for = '1s'",
        )
        .writers("a", "100/s")
        .readers("c", "200/s");

    // At the time t, a key has been written with the probability 1 − e^(−t / 10 s).
    let written_fraction = 1.0 - ((-0.4_f64).exp() - (-1.0_f64).exp()) / 0.6;
    let stale = run(&text.text()).read("stale_rate", "rate");
    agrees_within(0.03, "stale", stale, written_fraction, 0.0);
}

/// Also asserts that no read is stale.
fn ahead_rate_with_partitioned_leader(warmup: &str, duration: &str) -> f64 {
    let policy = "consensus = { leader = 'a', reads = 'local', uncommitted_reads = true }";
    let text = scenario()
        .times(warmup, duration)
        .keys("count = 20")
        .replicas("a b c", policy)
        .with("timeout = '100ms'")
        .writers("a", "100/s")
        .readers("a b", "100/s")
        .table(
            "fault.cut",
            "what.partition.at = 'a', start = '2s', for = '1h'",
        );
    let result = run(&text.text());
    assert!(stale_rate(&result) <= 0.0);
    result.read("ahead_rate", "rate").value
}

/// The leader `a` is cut off at 2 s with the only writers. It serves their writes, which never
/// commit, until another leader is elected by 4.1 s. Afterward no member returns one of them.
#[test]
fn uncommitted_writes_roll_back() {
    // Half of the reads are at `a`, where more than 1 − e⁻²·⁵ of the keys have been written.
    assert!(ahead_rate_with_partitioned_leader("2500ms", "3s") > 0.4);
    assert!(ahead_rate_with_partitioned_leader("5s", "8s") <= 0.0);
}

#[test]
fn rejects_ineffective_settings() {
    for (policy, message) in [
        (
            "primary-backup = { primary = 'a', per_replica.x.lag = '1s' }",
            "`x` is not one of the namespace's replicas",
        ),
        (
            "primary-backup = { primary = 'a', per_replica.a.lag = '1s' }",
            "`a` is the primary, and without `promote_after` it never lags; name a backup",
        ),
        (
            "consensus = { leader = 'a', per_replica.b = {} }",
            "nothing is set for `b`; set its `lag`, or remove it",
        ),
        (
            "multi-primary = { fan_out.pull = '1s', per_replica.b.lag = '1s' }",
            "`lag` has no effect with this `fan_out`",
        ),
        (
            "primary-backup = { primary = 'a', acknowledge = 'applied' }",
            "`acknowledge` has no effect, because asynchronous writes wait for no backup",
        ),
        (
            "consensus = { leader = 'a', reads = 'follower', uncommitted_reads = true }",
            r#"`uncommitted_reads` needs `reads = "local"`"#,
        ),
    ] {
        let error = try_load(&periodic_writes(policy, "b").text(), "").err();
        let error = error.expect(policy);
        assert!(error.contains(message), "{error}");
    }
}

/// Another distribution replaces the old one, and the lags of the other replicas stay.
#[test]
fn setting_overrides_one_replica_lag() {
    let policy = "primary-backup = { primary = 'a', per_replica.b.lag = '1s', \
                  per_replica.c.replay_lag.exponential.mean = '1s' }";
    let setting = "per_replica.c.replay_lag.constant=2s".to_owned();
    let scenario = load_with(&periodic_writes(policy, "b").text(), &[setting]);

    let lags = scenario.cases[0].namespaces[0].policy.lags().unwrap();
    let constants = lags.distributions().iter().map(Dist::as_constant);
    let seconds: Vec<_> = constants
        .map(|lag| lag.unwrap().as_nanos() / 1_000_000_000)
        .collect();
    assert_eq!(seconds, [1, 2]);
}

/// The delayed replica is the third one. It moves to the third location, although the second
/// location has its old name, and goes if there is no third location.
#[test]
fn region_override_remaps_lags_by_position() {
    let policy = "primary-backup = { primary = 'IAD', per_replica.SYD.replay_lag = '1h' }";
    let text = scenario()
        .times("0s", "1s")
        .replicas("IAD FRA SYD", policy)
        .readers("IAD", "1/s");

    for (regions, expected) in [
        ("GRU,SYD,NRT", &[false, false, true][..]),
        ("GRU,SYD", &[false, false]),
    ] {
        let locations: Vec<String> = regions.split(',').map(String::from).collect();
        let settings = [Setting::regions(&locations)];
        let no_files = |_: &str| Ok("".into());
        let moved = edgelag_scenario::load("s.toml", text.text().as_bytes(), &settings, &no_files);
        let moved = moved.unwrap_or_else(|error| panic!("{error}"));

        let namespace = &moved.cases[0].namespaces[0];
        let lags = namespace.policy.lags().unwrap();
        let replicas = namespace.placement.replicas();
        let delayed: Vec<bool> = replicas.map(|at| lags.delays_replay(at)).collect();
        assert_eq!(delayed, expected);
    }
}

/// Only service times keep servers busy. A key is stale for the mean lag after each write.
#[test]
fn sparse_percentile_warning_names_consequence() {
    let percentiles = "{ p50 = '12ms', p99 = '800ms' }";
    let warnings = |text: ScenarioText| load(&text.text()).warnings().join("\n");

    let policy = format!("primary-backup = {{ primary = 'a', lag = {percentiles} }}");
    let lag_warnings = warnings(periodic_writes(&policy, "b"));
    assert!(lag_warnings.contains("The mean determines the stale read rate"));

    let network = format!("rtt.constant = '1ms', jitter = {percentiles}");
    let jitter_warnings = warnings(periodic_writes("multi-primary = {}", "b").network(&network));
    assert!(jitter_warnings.contains("`network.jitter`: p90 may be anywhere from 12ms to 800ms"));
    assert!(!(lag_warnings + &jitter_warnings).contains("concurrency"));
}

/// No write travels between `d` and `b`. However often that link fails, `b` has each write 200 ms
/// after the 40 ms of its message.
#[test]
fn unrelated_link_failure_preserves_lag() {
    let link = "what.link-down = { from = 'd', to = 'b' }, rate = '5/s', for = '10ms'";
    for policy in [
        "primary-backup = { primary = 'a', fan_out = 'log', lag = '200ms' }",
        "primary-backup = { primary = 'a', fan_out.tree = 2, lag = '200ms' }",
        "multi-primary = { fan_out = 'log', lag = '200ms' }",
    ] {
        let text = periodic_writes(policy, "b")
            .clients("others", "d", "arrivals.every = '1h', mix.read = 1")
            .table("fault.link", link);
        let stale = run(&text.text()).read("stale_rate", "rate");
        agrees_within(0.05, policy, stale, 240.0 / 500.0, 0.0);
    }
}

/// `b` is down for 100 ms and misses 5 writes, whose transfer takes 50 ms. So at most the writes of
/// 150 ms fail, of 20 s. To send the 500 that it has yet to replay would take 5 s.
#[test]
fn catch_up_skips_writes_awaiting_replay() {
    let policy = "primary-backup = { primary = 'a', fan_out = 'log', mode = 'synchronous', \
                  replay_lag = '1h' }";
    for keys in ["count = 1", "count = 1000"] {
        let text = scenario()
            .times("0s", "20s")
            .network("rtt.constant = '1ms'")
            .keys(keys)
            .replicas("a b", policy)
            .with("timeout = '200ms', catch_up.rate = '100/s'")
            .table(
                "fault.outage",
                "what.replica-down.at = 'b', start = '10s', for = '100ms'",
            )
            .clients("writers", "a", "arrivals.every = '20ms', mix.write = 1");
        let availability = run(&text.text()).availability("write").value;
        assert!(availability >= 1.0 - 0.15 / 20.0, "{availability}");
    }
}
