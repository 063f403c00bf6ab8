//! Worked examples: operations at fixed times from a trace, with results calculated by hand.

use indoc::{formatdoc, indoc};

use edgelag_base::{Duration, Failure};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::TrialResult;
use edgelag_sim::{Record, record_trial};
use edgelag_test_support::lab::load_with_file;

/// Two locations without randomness. `more` continues the namespace table.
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

/// A row of a trace.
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

/// The results of a trial.
struct ReplayResult {
    trial: TrialResult,
    /// In order of time.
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

/// Rounded down.
fn latency_millis(record: &Record) -> u64 {
    latency(record).as_nanos() / 1_000_000
}

fn write_retries(trial: &TrialResult) -> u64 {
    trial.namespaces[0].all.op(OpKind::Write).retries
}

/// The number of versions that each read missed.
fn versions_behind(records: &[Record]) -> Vec<u32> {
    let mut missed = Vec::new();
    for record in records {
        if !record.is_write() {
            missed.push(record.versions_behind());
        }
    }
    missed
}

/// The replica in b is down until 17.5 s. A writer in a times out after 1 s and then
/// retries every 4 s: at 15 s and 19 s for the write at 10 s, and at 18 s for the write at 13 s.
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

/// The replica in b was down when both keys were written. A read of one key in a is answered
/// locally. The outdated response from b arrives 10 ms later and triggers a repair. The other key
/// stays outdated in b until it is read.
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

/// Messages from a to b between 10 s and 11 s take 5 s longer. With a log, an entry sent at 12 s
/// waits for the one sent at 10.5 s, until 15.5 s. Without a log it arrives immediately.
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

/// A link fails at 10 s. Its connections retry after 0.2 s, 0.6 s, 1.4 s, 3 s, 6.2 s, 12.6 s,
/// 25.4 s, 51 s and 102.2 s, and are replaced after 60 s. An entry of the log waits until they work
/// again and arrives 50 ms later. The write that was lost is requested then, and takes a round trip
/// of 100 ms. Requests of clients do not wait.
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

/// A link fails from 10 s to 11 s, and messages take 50 ms. Connections resend a lost message after
/// 0.2 s, 0.6 s and 1.4 s. So the response that leaves at 10.03 s arrives at 11.48 s, and the
/// requests sent at 10.3 s and 10.9 s arrive at 11.75 s and 11.15 s.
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

/// The same failure delays a write at 10.3 s that needs responses of other replicas. Messages of a
/// quorum and of a consensus group arrive at 11.75 s. Replicas that share a connection for a log
/// use it again at 11.4 s.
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

/// A replica that restarts at 20 s opens a new connection to the primary. It has the missed write
/// after five round trips of 100 ms, as measured with Redis and PostgreSQL (tools/validation).
/// Until then it answers from its old data, or its clients read from another replica, which takes
/// 100 ms.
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

/// Members of a consensus group open new connections soon after a link failure: etcd was measured
/// to recover within 0.3 s after a cut of 20 s. They have the missed write after a round trip of
/// 100 ms.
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

/// Writes pass from a through b to c. Messages from b to c between 10 s and 11 s take 5 s longer.
/// Each link keeps the order, so a write forwarded at 12 s waits in c for the one forwarded at
/// 10.5 s, until 15.5 s.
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

/// An entry filled at 100 s is valid for 10 s. The replica is down from 105 s on, so the entry is
/// served for 20 s more after a timeout of 100 ms, until 130 s.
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

/// The clock in a runs 10% fast from 10 s on and shows 32 s at 30 s. A write in b has an older
/// timestamp at 31 s and a newer one at 33 s. With a slow clock, the first write in b would be
/// newer.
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

/// One replica that accepts writes of a key at this rate, and clients with these `retries`.
fn throttled_scenario(rate: &str, retries: &str) -> String {
    let quota = formatdoc! {"
        replication.single = {{}}
        quota.writes_per_key = '{rate}'"};
    scenario_toml("0s", "['a']", &quota) + &format!("retries = {{ {retries} }}\n")
}

/// A second write of a key within an hour is rejected immediately, and so are its 100 retries. Each
/// waits up to 20 ms, 10 ms on average with a standard deviation of 20/√12 ms: 1,000 ± 58 ms in
/// total.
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

/// Twenty writes of a key fail together and are repeated together, 1, 3, 7 and 15 s later. One of
/// them succeeds each time.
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

/// A write fails at once, and so do its three retries. The waits are 1 + 2 + 4 s, 1 + 2 + 3 s, 1 +
/// 1 + 1 s, or 1 + 2 + 2 s if none is longer than 2 s.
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

/// The budget allows one retry per two operations and saves up to ten. Clients start with ten,
/// which the first rejected write uses. The next twenty writes add ten. Forty reads add no more
/// than ten, which the next write uses.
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

/// The way from a to the replica in c takes one second longer. After 200 ms a client in a hedges
/// its read to b, whose cache asks c. Both round trips take 100 ms each, so the read takes 400 ms.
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

/// Responses to reads take 70 ms from c to a, and no time to b.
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

/// Three of four voters are a majority: a write in a waits for c or d, to which requests take
/// 100 ms, not just for b.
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

/// The upper cache got the value at 1 s, so the edge cache in b, which gets it at 6 s, keeps it
/// until 11 s only.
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

/// A replica misses a delete at 60 s. Anti-entropy every 100 s delivers it at 200 s, unless the
/// tombstone has expired by then: Cassandra's replicas have then forgotten the delete
/// (`gc_grace_seconds`), and take the old value for a new one.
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

/// A write waits until its commit time, 800 ms ahead, or longer if its backups need longer: the
/// primary is in a, and the replica in b answers after a round trip.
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
