//! Replays short, scripted traces and checks the results against hand-computed timelines.

use indoc::{formatdoc, indoc};

use edgelag_base::{Duration, Failure};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::TrialResult;
use edgelag_sim::{Record, record_trial};
use edgelag_test_support::lab::load_with_file;

/// Builds a scenario with a constant RTT, locations `a`, `b`, and `c`, and clients at the first
/// two. `extra` is appended to the namespace table.
fn scenario_toml(rtt: &str, replicas: &str, extra: &str) -> String {
    formatdoc! {"
        trials = 1
        duration = '400s'
        locations.own = {{ a = {{}}, b = {{}}, c = {{}} }}
        network.rtt.constant = '{rtt}'
        [namespace.kv]
        keys.count = 3
        replicas = {replicas}
        visibility = {{ delays = [], writes = 0 }}
        {extra}
        [client.users]
        at = ['a', 'b']
        namespace = 'kv'
        trace = {{ file = 't.csv', start = '0' }}
    "}
}

/// One trace row.
#[derive(Clone, Copy)]
struct Operation {
    seconds: f64,
    location: &'static str,
    kind: &'static str,
    key: &'static str,
}

fn get(seconds: f64, location: &'static str, key: &'static str) -> Operation {
    Operation {
        seconds,
        location,
        kind: "get",
        key,
    }
}

fn set(seconds: f64, location: &'static str, key: &'static str) -> Operation {
    Operation {
        seconds,
        location,
        kind: "set",
        key,
    }
}

fn delete(seconds: f64, location: &'static str, key: &'static str) -> Operation {
    Operation {
        seconds,
        location,
        kind: "delete",
        key,
    }
}

struct ReplayResult {
    trial: TrialResult,
    /// Operation records in chronological order.
    records: Vec<Record>,
}

#[track_caller]
fn replay(text: &str, operations: &[Operation]) -> ReplayResult {
    let mut trace = "time,location,op,key\n".to_owned();
    for op in operations {
        trace += &format!("{},{},{},{}\n", op.seconds, op.location, op.kind, op.key);
    }

    let scenario = load_with_file(text, &trace);
    let (trial, history) = record_trial(&scenario.cases[0], 0).expect("nothing waits");
    ReplayResult {
        trial,
        records: history.records,
    }
}

fn latency(record: &Record) -> Duration {
    record.ended_at().since(record.started_at)
}

/// Returns the latency, truncated to whole milliseconds.
fn latency_millis(record: &Record) -> u64 {
    latency(record).as_nanos() / 1_000_000
}

fn write_retries(trial: &TrialResult) -> u64 {
    trial.namespaces[0].all.op(OpKind::Write).retries
}

/// Returns how many versions each read missed.
fn versions_behind(records: &[Record]) -> Vec<u32> {
    let mut missed = Vec::new();
    for record in records {
        if !record.is_write() {
            missed.push(record.versions_behind());
        }
    }
    missed
}

/// Hinted handoff first resends a write after 1 s and then retries every 4 s. Replica `b` recovers
/// at 17.5 s, so the hint for the write at 10 s fails at 15 s and arrives at 19 s. The hint for the
/// write at 13 s arrives at 18 s.
#[test]
fn hint_is_delivered_on_first_retry_after_recovery() {
    let hints = indoc! {"
        replication.quorum.r = 1
        replication.quorum.w = 1
        replication.quorum.reads_to = 'nearest'
        replication.quorum.hints = { after = '1s', retry = '4s' }
        [fault.outage]
        what.replica-down.at = 'b'
        start = '5s'
        for = '12500ms'"};
    let operations = [
        set(10.0, "a", "x"),
        set(13.0, "a", "y"),
        get(17.9, "b", "y"),
        get(18.1, "b", "y"),
        get(18.9, "b", "x"),
        get(19.1, "b", "x"),
    ];

    let records = replay(&scenario_toml("0s", "['a', 'b']", hints), &operations).records;
    assert_eq!(versions_behind(&records), [1, 0, 1, 0]);
}

/// Replica `b` misses both writes during its outage. Reading `x` at `a` completes locally, but
/// `b`'s stale response still triggers read repair 10 ms later. Key `y` stays stale on `b` until a
/// client reads it.
#[test]
fn late_stale_response_triggers_read_repair() {
    let repair = indoc! {"
        replication.quorum = { r = 1, w = 1, read_repair = 'asynchronous' }
        [fault.outage]
        what.replica-down.at = 'b'
        start = '5s'
        for = '10s'"};
    let operations = [
        set(10.0, "a", "x"),
        set(10.0, "a", "y"),
        get(20.0, "a", "x"),
        get(21.0, "b", "x"),
        get(22.0, "b", "y"),
    ];

    let records = replay(&scenario_toml("10ms", "['a', 'b']", repair), &operations).records;
    assert_eq!(versions_behind(&records), [0, 0, 1]);
}

/// The link from `a` to `b` adds 5 s to messages sent between 10 s and 11 s. With a log, the write
/// at 10.5 s blocks the write at 12 s until 15.5 s. Per-key replication delivers the second write
/// immediately.
#[test]
fn log_causes_head_of_line_blocking() {
    let slow = indoc! {"
        [fault.slow]
        what.link-slow = { from = 'a', to = 'b', added = '5s' }
        start = '10s'
        for = '1s'"};
    let operations = [
        set(10.5, "a", "x"),
        set(12.0, "a", "y"),
        get(14.0, "b", "y"),
        get(15.4, "b", "y"),
        get(15.6, "b", "y"),
    ];

    for (fan_out, expected) in [("log", [1, 1, 0]), ("per-key", [0, 0, 0])] {
        let policy = format!("replication.multi-primary = {{ fan_out = '{fan_out}' }}\n{slow}");
        let records = replay(&scenario_toml("0s", "['a', 'b']", &policy), &operations).records;
        assert_eq!(versions_behind(&records), expected, "{fan_out}");
    }
}

/// After the link fails at 10 s, connections back off exponentially (retrying 0.2, 0.6, 1.4, 3,
/// 6.2, 12.6, 25.4, 51, and 102.2 s later) and are replaced after 60 s.
///
/// Once the connection resumes, the queued log entry arrives in 50 ms, and refetching the lost
/// write takes a 100 ms round trip. Client requests don't wait for the connection.
#[test]
fn connections_resume_on_first_retry_after_link_failure() {
    for (seconds, resume) in [(10.0, 22.6), (14.0, 35.4), (55.0, 70.0)] {
        let policy = formatdoc! {"
            replication.primary-backup = {{ primary = 'a', fan_out = 'log' }}
            [fault.cut]
            what.link-down = {{ from = 'a', to = 'b' }}
            start = '10s'
            for = '{seconds}s'"};
        let operations = [
            set(11.0, "a", "x"),
            set(10.1 + seconds, "b", "y"),
            get(resume + 0.04, "b", "y"),
            get(resume + 0.06, "b", "y"),
            get(resume + 0.09, "b", "x"),
            get(resume + 0.11, "b", "x"),
        ];

        let records = replay(&scenario_toml("100ms", "['a', 'b']", &policy), &operations).records;
        assert_eq!(versions_behind(&records), [1, 0, 1, 0], "{seconds} s");
        assert_eq!(latency(&records[1]), Duration::from_millis(100));
    }
}

/// The link is down from 10 s to 11 s and has a one-way delay of 50 ms. Lost messages are
/// retransmitted after 0.2, 0.6, and 1.4 s. The response sent at 10.03 s therefore arrives at 11.48
/// s, and the requests sent at 10.3 s and 10.9 s arrive at 11.75 s and 11.15 s.
#[test]
fn short_link_failure_delays_responses() {
    let policy = indoc! {"
        replication.single = {}
        [fault.cut]
        what.link-down = {}
        start = '10s'
        for = '1s'"};
    let operations = [
        get(9.98, "b", "x"),
        set(10.3, "b", "x"),
        get(10.9, "b", "x"),
    ];
    let records = replay(&scenario_toml("100ms", "['a']", policy), &operations).records;
    let latencies: Vec<u64> = records.iter().map(latency_millis).collect();
    assert_eq!(latencies, [1_500, 1_500, 300]);
}

/// A write at 10.3 s needs remote acks while the links are down from 10 s to 11 s. Retransmitted
/// quorum and consensus messages arrive at 11.75 s. Log shipping uses a shared connection, which
/// resumes at 11.4 s.
#[test]
fn short_link_failure_delays_write_acks() {
    for (replication, millis) in [
        ("quorum = { r = 2, w = 2 }", 1_500),
        (
            "consensus = { leader = 'a', election_timeout = '9s' }",
            1_500,
        ),
        (
            "primary-backup = { primary = 'a', mode = 'synchronous', fan_out = 'log' }",
            1_200,
        ),
    ] {
        let policy = formatdoc! {"
            replication.{replication}
            [fault.cut]
            what.link-down = {{}}
            start = '10s'
            for = '1s'"};
        let operations = [set(10.3, "a", "x")];

        let records = replay(
            &scenario_toml("100ms", "['a', 'b', 'c']", &policy),
            &operations,
        )
        .records;
        assert_eq!(latency_millis(&records[0]), millis, "{replication}");
    }
}

/// Reconnecting to the primary and catching up takes five round trips, as measured on Redis and
/// PostgreSQL (`tools/validation`). A replica that restarts at 20 s is therefore current at 20.5 s.
/// Until then, it either serves stale data or its clients pay 100 ms to read from another replica.
#[test]
fn restarted_replica_reconnects_and_catches_up() {
    for (serves, missed, nanos) in [(true, 1, 0), (false, 0, 100_000_000)] {
        let policy = formatdoc! {"
            replication.primary-backup = {{ primary = 'a', fan_out = 'log' }}
            catch_up.serves = {serves}
            [fault.outage]
            what.replica-down.at = 'b'
            start = '10s'
            for = '10s'"};
        let operations = [
            set(11.0, "a", "x"),
            get(20.49, "b", "x"),
            get(20.51, "b", "x"),
        ];
        let records = replay(
            &scenario_toml("100ms", "['a', 'b', 'c']", &policy),
            &operations,
        )
        .records;

        assert_eq!(versions_behind(&records), [missed, 0]);
        assert_eq!(latency(&records[1]), Duration::from_nanos(nanos));
        assert_eq!(latency(&records[2]), Duration::ZERO);
    }
}

/// Consensus members reconnect promptly, so the missed write arrives one 100 ms round trip after
/// the partition heals. In measurements, etcd recovered from a 20 s partition within 0.3 s.
#[test]
fn consensus_members_catch_up_without_backoff() {
    let policy = indoc! {"
        replication.consensus = { leader = 'a', reads = 'local' }
        [fault.cut]
        what.partition.at = 'b'
        start = '10s'
        for = '10s'"};
    let operations = [
        set(11.0, "a", "x"),
        get(20.09, "b", "x"),
        get(20.11, "b", "x"),
    ];
    let records = replay(
        &scenario_toml("100ms", "['a', 'b', 'c']", policy),
        &operations,
    )
    .records;
    assert_eq!(versions_behind(&records), [1, 0]);
}

/// Writes follow the chain `a` → `b` → `c` over FIFO links. The last hop adds 5 s to messages sent
/// between 10 s and 11 s, so the write at 10.5 s blocks the write at 12 s from reaching `c` until
/// 15.5 s.
#[test]
fn replica_chain_causes_head_of_line_blocking() {
    let chain = indoc! {"
        replication.primary-backup = { primary = 'a', fan_out.tree = 1 }
        [fault.slow]
        what.link-slow = { from = 'b', to = 'c', added = '5s' }
        start = '10s'
        for = '1s'"};
    let text = scenario_toml("0s", "['a', 'b', 'c']", chain)
        .replace("at = ['a', 'b']", "at = ['a', 'b', 'c']");
    let operations = [
        set(10.5, "a", "x"),
        set(12.0, "a", "y"),
        get(14.0, "b", "y"),
        get(14.0, "c", "y"),
        get(15.4, "c", "y"),
        get(15.6, "c", "y"),
        get(15.6, "c", "x"),
    ];
    let records = replay(&text, &operations).records;
    assert_eq!(versions_behind(&records), [0, 1, 1, 0, 0]);
}

/// The entry is cached at 100 s and expires at 110 s. The replica goes down at 105 s, so fetches
/// time out after 100 ms and fall back to the expired entry for another 20 s, until 130 s.
#[test]
fn stale_if_error_window_starts_at_expiry() {
    let cache = indoc! {"
        replication.single = {}
        timeout = '100ms'
        cache.edge = { ttl = '10s', stale_if_error = '20s' }
        [fault.outage]
        what.replica-down.at = 'c'
        start = '105s'
        for = '1h'"};
    let reads = [100.0, 109.0, 111.0, 121.0, 129.0, 131.0].map(|at| get(at, "a", "x"));
    let records = replay(&scenario_toml("0s", "['c']", cache), &reads).records;
    let failed: Vec<bool> = records
        .iter()
        .map(|record| record.failure().is_some())
        .collect();
    assert_eq!(failed, [false, false, false, false, false, true]);
}

/// The clock at `a` runs 10% fast starting at 10 s, so the write at 30 s is stamped 32 s. Under
/// last-write-wins, it beats `b`'s write at 31 s but loses to the one at 33 s. With a slow clock,
/// it would lose to both.
#[test]
fn fast_clock_produces_later_timestamps() {
    let clock = indoc! {"
        replication.multi-primary = {}
        conflicts.clock.skew.uniform = '0s'
        [fault.fast]
        what.clock = { at = 'a', drift_ppm = 100_000 }
        start = '10s'
        for = '100s'"};

    let operations = [
        set(30.0, "a", "x"),
        set(31.0, "b", "x"),
        get(32.0, "b", "x"),
        set(33.0, "b", "x"),
        get(34.0, "b", "x"),
    ];

    let ReplayResult { trial, records } =
        replay(&scenario_toml("0s", "['a', 'b']", clock), &operations);

    let superseded = trial.namespaces[0].superseded;
    assert_eq!(superseded.hits, 1);
    assert_eq!(superseded.of, 3);
    assert_eq!(records[2].version(), records[0].version());
    assert_eq!(records[4].version(), records[3].version());
}

/// Builds a single-replica scenario with a per-key write limit of `rate` and the given client retry
/// settings.
fn throttled_scenario(rate: &str, retries: &str) -> String {
    let quota = formatdoc! {"
        replication.single = {{}}
        quota.writes_per_key = '{rate}'"};
    scenario_toml("0s", "['a']", &quota) + &format!("retries = {{ {retries} }}\n")
}

/// Checks that 100 backoffs total 1,000 ± 58 ms. Each is uniform over 0–20 ms (mean 10 ms, standard
/// deviation 20/√12 ms). The quota allows under one write per hour, so the second write and all its
/// retries fail immediately.
#[test]
fn jittered_backoff_is_capped_at_twice_longest() {
    let text = throttled_scenario(
        "0.0002/s",
        "retries = 100, backoff = '10ms', longest = '10ms'",
    );
    let ReplayResult { trial, records } =
        replay(&text, &[set(10.0, "a", "x"), set(11.0, "a", "x")]);
    assert_eq!(write_retries(&trial), 100);

    let last = records.last().expect("there are operations");
    assert_eq!(last.failure(), Some(Failure::Throttled));
    let seconds = last.ended_at().as_nanos() as f64 / 1e9 - 11.0;
    assert!((seconds - 1.0).abs() < 5.0 * 0.058, "{seconds} s");
}

/// Without jitter, 20 simultaneous writes to one key form a thundering herd. They retry in lockstep
/// after 1, 3, 7, and 15 s, and the quota admits one per wave.
#[test]
fn retries_without_jitter_stay_synchronized() {
    let text = throttled_scenario("1/s", "retries = 4, backoff = '1s', jitter = false");
    let records = replay(&text, &[set(10.0, "a", "x"); 20]).records;

    let seconds: Vec<f64> = records
        .iter()
        .filter(|record| record.failure().is_none())
        .map(|record| record.ended_at().as_secs_f64())
        .collect();
    assert_eq!(seconds, [10.0, 11.0, 13.0, 17.0, 25.0]);
}

/// The second write and its three retries fail immediately, so all the elapsed time is backoff: 1 +
/// 2 + 4 s (exponential), 1 + 2 + 3 s (linear), 1 + 1 + 1 s (constant), or 1 + 2 + 2 s (capped at 2
/// s).
#[test]
fn backoff_grows_as_configured() {
    for (extra, seconds) in [
        ("", 7.0),
        (", growth = 'linear'", 6.0),
        (", growth = 'constant'", 3.0),
        (", longest = '2s'", 5.0),
    ] {
        let text = throttled_scenario(
            "0.0002/s",
            &format!("backoff = '1s', jitter = false{extra}"),
        );
        let operations = [set(10.0, "a", "x"), set(11.0, "a", "x")];
        let records = replay(&text, &operations).records;

        let last = records.last().expect("there are operations");
        assert_eq!(last.ended_at().as_secs_f64() - 11.0, seconds, "{extra}");
    }
}

/// The retry budget is a token bucket that holds 10 tokens, starts full, and gains 0.5 per
/// operation. The first rejected write spends all 10 on retries, and the next 20 writes earn and
/// spend 10 more. Then 40 reads earn 20 tokens, but the cap limits the final write to 10 retries.
#[test]
fn retry_budget_is_capped_at_ten() {
    let text = throttled_scenario("0.0002/s", "retries = 100, backoff = '0s', budget = 0.5");
    let mut operations = vec![set(10.0, "a", "x"), set(11.0, "a", "x")];
    assert_eq!(write_retries(&replay(&text, &operations).trial), 10);

    for second in 12..32 {
        operations.push(set(f64::from(second), "a", "x"));
    }
    assert_eq!(write_retries(&replay(&text, &operations).trial), 20);

    for second in 40..80 {
        operations.push(get(f64::from(second), "a", "x"));
    }
    operations.push(set(90.0, "a", "x"));
    assert_eq!(write_retries(&replay(&text, &operations).trial), 30);
}

/// The link from `a` to replica `c` adds 1 s, so after 200 ms the client hedges to the cache at
/// `b`, which fetches from `c`. Two 100 ms round trips bring the total to 400 ms.
#[test]
fn hedged_read_uses_another_location() {
    let slow = indoc! {"
        replication.single = {}
        cache.edge.ttl = '1s'
        [fault.slow]
        what.link-slow = { from = 'a', to = 'c', added = '1s' }
        start = '5s'
        for = '100s'"};

    let text = scenario_toml("100ms", "['c']", slow) + "hedge.after = '200ms'\n";
    let records = replay(&text, &[get(50.0, "a", "x")]).records;
    assert_eq!(latency(&records[0]), Duration::from_millis(400));
}

/// The override delays responses from `c` to `a` by 70 ms and leaves responses to `b`
/// instantaneous.
#[test]
fn link_overrides_response_delay() {
    let link = indoc! {"
        [[network.link]]
        from = 'a'
        to = 'c'
        legs.response = '70ms'"};
    let text = scenario_toml("0s", "['c']", &format!("replication.single = {{}}\n{link}"));
    let records = replay(&text, &[get(1.0, "a", "x"), get(2.0, "b", "x")]).records;
    let latencies: Vec<Duration> = records.iter().map(latency).collect();
    assert_eq!(latencies, [Duration::from_millis(70), Duration::ZERO]);
}

/// A majority of four voters is three, so `b`'s ack isn't enough. Leader `a` must also wait 100 ms
/// to reach `c` or `d`.
#[test]
fn commit_requires_strict_majority() {
    let slow_links = indoc! {"
        [[network.link]]
        to = ['c', 'd']
        legs.write_request = '100ms'"};
    let consensus = format!("replication.consensus = {{ leader = 'a' }}\n{slow_links}");
    let text = scenario_toml("0s", "['a', 'b', 'c', 'd']", &consensus)
        .replace("c = {} }", "c = {}, d = {} }");
    let records = replay(&text, &[set(10.0, "a", "x")]).records;
    assert_eq!(latency(&records[0]), Duration::from_millis(100));
}

/// The 10 s TTL starts when the upper tier fetches the value at 1 s. The edge entry at `b`
/// therefore expires at 11 s, even though it was filled at 6 s.
#[test]
fn origin_ttl_includes_time_in_upper_tier() {
    let caches = indoc! {"
        replication.single = {}
        cache.upper = { at = ['c'], ttl = '10s' }
        cache.edge = { ttl = '10s', ttl_from = 'origin' }"};
    let operations = [
        get(1.0, "a", "x"),
        get(6.0, "b", "x"),
        set(7.0, "a", "x"),
        get(12.0, "b", "x"),
    ];
    let records = replay(&scenario_toml("0s", "['c']", caches), &operations).records;
    assert_eq!(versions_behind(&records), [0, 0, 0]);
}

/// Replica `c` misses a delete at 60 s, and anti-entropy, which runs every 100 s, first reaches it
/// at 200 s. If the tombstone has expired by then, the other replicas accept the old value as new,
/// as Cassandra does after `gc_grace_seconds`.
#[test]
fn expired_tombstone_resurrects_deleted_value() {
    for (tombstones, expected) in [("150s", [0, 0, 0]), ("120s", [0, 1, 1])] {
        let policy = formatdoc! {"
            replication.quorum.r = 3
            replication.quorum.w = 1
            replication.quorum.anti_entropy.every = '100s'
            replication.quorum.anti_entropy.fan_out = 2
            replication.quorum.anti_entropy.timing = 'in-step'
            replication.quorum.anti_entropy.tombstones = '{tombstones}'
            [fault.outage]
            what.replica-down.at = 'c'
            start = '50s'
            for = '60s'"};
        let operations = [
            set(10.0, "a", "x"),
            delete(60.0, "a", "x"),
            get(199.0, "a", "x"),
            get(201.0, "a", "x"),
            get(399.0, "b", "x"),
        ];
        let records = replay(
            &scenario_toml("10ms", "['a', 'b', 'c']", &policy),
            &operations,
        )
        .records;
        assert_eq!(versions_behind(&records), expected, "{tombstones}");
    }
}

/// Commit wait overlaps with replication, so a write takes 800 ms or one round trip from leader `a`
/// to follower `b`, whichever is longer.
#[test]
fn commit_wait_overlaps_replication() {
    let policy = "replication.consensus = { leader = 'a', commit_wait = '800ms' }";
    for (rtt, expected) in [("20ms", 800), ("500ms", 800), ("900ms", 900)] {
        let operations = [set(10.0, "a", "x")];

        let records = replay(&scenario_toml(rtt, "['a', 'b']", policy), &operations).records;
        assert_eq!(
            latency(&records[0]),
            Duration::from_millis(expected),
            "{rtt}"
        );
    }
}
