//! Tests replication lag (the delay until a replica receives a write) and replay lag (the further
//! delay until it applies the write).

use rand::RngExt;

use edgelag_base::RngStream;
use edgelag_base::dist::Dist;
use edgelag_scenario::Setting;
use edgelag_test_support::lab::{
    CaseResult, agrees_within, agrees_within_resolution, load, load_with, run, try_load,
};
use edgelag_test_support::scenario_text::{ScenarioText, scenario};

const MEASURED: &str = "{ p50 = '800ms', p95 = '3400ms', p99 = '6100ms' }";

/// Builds a scenario that tracks 25% of writes, with writers at `p`, readers at `r`, and no network
/// delay.
fn tracked_writes(policy: &str, write_rate: &str, duration: &str) -> ScenarioText {
    scenario()
        .times("0s", duration)
        .keys("count = 10000")
        .replicas("p r", policy)
        .visibility("delays = ['1s'], from = ['r'], writes = '25%'")
        .writers("p", write_rate)
        .readers("r", "0.01/s")
}

/// Asserts that `fraction` of writes take more than `millis` ms after commit to become visible at
/// `r`. The estimate must be within four standard errors and within 25% of `fraction`.
#[track_caller]
fn assert_lag_tail(result: &CaseResult, label: &str, millis: f64, fraction: f64) {
    agrees_within(0.25, label, result.stale_after(millis), fraction, 0.0);
}

fn stale_rate(result: &CaseResult) -> f64 {
    result.read("stale_rate", "rate").value
}

/// Configured lag percentiles describe the whole delay from commit to backup, so 50%, 5%, and 1% of
/// writes must exceed p50, p95, and p99. An earlier model kept writes in order by taking a running
/// maximum of independent lags, which inflated the median from 0.8 s to 7.5 s at 50 writes/s.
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

/// Policy templates that replicate to `r` in order, with `LAG` as a placeholder. Under consensus,
/// `r` is a learner, so the leader commits alone and then notifies `r`.
const ORDERED_POLICIES: [&str; 7] = [
    "primary-backup = { primary = 'p', fan_out = 'log', lag = LAG }",
    "primary-backup = { primary = 'p', fan_out.tree = 1, lag = LAG }",
    "primary-backup = { primary = 'p', replay_lag = LAG }",
    "primary-backup = { primary = 'p', fan_out = 'log', lag = '1h', per_replica.r.lag = LAG }",
    "multi-primary = { fan_out = 'log', lag = LAG }",
    "consensus = { leader = 'p', learners = ['r'], reads = 'local', lag = LAG }",
    "consensus = { leader = 'p', learners = ['r'], reads = 'local', replay_lag = LAG }",
];

/// Picks a random lag distribution with the given median and returns its TOML and closed-form p90.
/// Times are in milliseconds.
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

/// Checks p50 and p90 for random lag distributions under each ordered policy, at 0.3 to 30 writes
/// per median lag.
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

/// Checks that head-of-line blocking doesn't inflate an exponential lag of mean 20 ms. The only key
/// is written every 20 ms, and reads are stale until the latest write arrives, so the stale rate
/// must be ∫₀¹ e^(−x) dx = 1 − 1/e.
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

/// Runs a flow that writes a key, waits 2 ms, and reads it back from a standby with a 20 ms replay
/// lag.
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

/// If the standby acks on receipt, a write takes one 1 ms round trip, and every read-back arrives
/// before the replay at 20.5 ms. If the standby acks after applying, a write takes 21 ms, and every
/// read-back is fresh.
///
/// Measurements on PostgreSQL 15 gave 1.0 ms and 199/200 stale reads with
/// `synchronous_commit = on`, and 23.9 ms and 0/200 with `remote_apply`.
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

/// The backup receives each write at 10 ms and applies it at 30 ms. Acking on receipt commits the
/// write at 10 ms, leaving a staleness window of exactly 20 ms.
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

/// Builds a single-key scenario with an 80 ms RTT, a write at `a` every 500 ms, and readers at
/// location `reader`.
fn periodic_writes(policy: &str, reader: &str) -> ScenarioText {
    scenario()
        .times("2s", "42s")
        .network("rtt.constant = '80ms'")
        .replicas("a b c", policy)
        .clients("writers", "a", "arrivals.every = '500ms', mix.write = 1")
        .readers(reader, "100/s")
}

/// Asserts that reads at `reader` are stale for `millis` ms after each commit.
#[track_caller]
fn assert_staleness_window(policy: &str, reader: &str, millis: f64) {
    let stale = run(&periodic_writes(policy, reader).text()).read("stale_rate", "rate");
    agrees_within(0.05, policy, stale, millis / 500.0, 0.0);
}

/// Checks per-replica lag overrides over 40 ms hops. In the chain, `b` forwards writes before
/// replaying them, so its lag doesn't delay `c`.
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

/// Checks when writes become readable at follower `c`. The vote from `b` commits each write at 80
/// ms.
///
/// - With a 120 ms lag, `c` receives the write at 160 ms and the commit notice at 240 ms. With the
///   same delays, MongoDB 8.3 served 16% stale reads at read concern "local" and 31% at "majority".
/// - With a replay lag, `c` applies the write at 40 ms + `replay_lag` and receives the commit
///   notice at 120 ms. Replay doesn't delay votes.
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

/// Builds a scenario where `a` takes writes until it crashes and loses its disk at 2 s. Reads at
/// `b` are measured after `warmup`.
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

/// The backups ack the first 2 s of writes on receipt but aren't due to replay them for an hour.
/// `b` replays them when it's promoted at 3 s, so no write is lost and no read is stale.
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

/// `b` has received every write when the primary fails at 2 s, but is down when replay is due (3 s
/// to 5 s). It replays them from disk at 6 s. If `b` and `c` both lose their disks, every written
/// key (1 − e⁻⁴ of the 50) stays stale forever.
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

/// `c` catches up immediately after restarting at 3 s, but must still wait out its 20 s replay lag.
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

    // A key has been written by time t with probability 1 − e^(−t / 10 s). Average that over 4 s to
    // 10 s.
    let written_fraction = 1.0 - ((-0.4_f64).exp() - (-1.0_f64).exp()) / 0.6;
    let stale = run(&text.text()).read("stale_rate", "rate");
    agrees_within(0.03, "stale", stale, written_fraction, 0.0);
}

/// Partitions the leader at 2 s and returns the fraction of reads that see uncommitted writes.
/// Asserts that no read is stale.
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

/// A partition isolates leader `a` and all writers at 2 s. Reads at `a` see uncommitted writes
/// until a new leader is elected, no later than 4.1 s. After the election, no replica may return
/// those writes.
#[test]
fn uncommitted_writes_roll_back() {
    // `a` serves half the reads, and at least 1 − e^(−2.5) ≈ 92% of its keys have an uncommitted
    // write.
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

/// Overriding one replica's lag replaces its whole distribution and leaves the other replicas
/// alone.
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

/// When regions are overridden, per-replica lags follow list position rather than name. The lag
/// configured for `SYD` stays with the third replica even after `SYD` moves to second. With only
/// two regions, the lag is dropped.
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

/// When a distribution specifies too few percentiles, the warning must say what that affects. For
/// lag, it's the stale read rate, since mean lag determines how long a key stays stale. Only
/// service time warnings should mention concurrency.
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

/// The flapping link between `d` and `b` carries no writes, so `b` still gets each write after 40
/// ms in transit plus 200 ms of lag.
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

/// Catch-up must resend only the 5 writes that `b` misses in a 100 ms outage (50 ms), not the 500
/// awaiting replay (5 s). Writes then fail for at most 150 ms out of 20 s.
#[test]
#[ignore = "slow"]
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

/// A fault moves `b` to the end of the chain and back, while writes are on their way down. Wherever
/// those writes are, every backup must get them. Each key is written about once, so a missed write
/// would stay stale until the trial ends.
#[test]
fn reshaped_tree_delivers_every_write() {
    for fault in [
        "replica-down.at = 'b'",
        "link-down = { from = 'a', to = 'b' }",
    ] {
        let text = scenario()
            .times("0s", "30s")
            .network("rtt.constant = '200ms'")
            .keys("count = 2000")
            .replicas(
                "a b c d",
                "primary-backup = { primary = 'a', fan_out.tree = 1, lag = '300ms' }",
            )
            .table(
                "fault.f",
                &format!("what.{fault}, start = '5s', for = '5s'"),
            )
            .writers("a", "50/s")
            .readers("b c d", "300/s");

        let result = run(&text.text());
        let stalest = result.read("staleness", "max").value;
        assert!(stalest < 10.0, "{fault}: stale for {stalest} s");
    }
}
