//! Worked examples: operations at fixed times from a trace, with results calculated by hand.

use edgelag_core::base::{Failure, Span};
use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::Observations;
use edgelag_world::{Outcome, Record, record_trial};
use indoc::{formatdoc, indoc};

use crate::lab::load_with_file;

/// Two locations without randomness. `more` continues the namespace table.
fn world(rtt: &str, replicas: &str, more: &str) -> String {
    formatdoc! {"
        trials = 1
        horizon = '400s'
        locations.own = {{ a = {{}}, b = {{}}, c = {{}} }}
        network.rtt.constant = '{rtt}'
        [namespace.kv]
        keys.count = 3
        replicas = {replicas}
        visibility = {{ delays = [], writes = 0 }}
        {more}
        [client.users]
        at = ['a', 'b']
        namespace = 'kv'
        trace = {{ file = 't.csv', start = '0' }}
    "}
}

/// All measurements of a trial with these operations (seconds, location, `get` or `set`, key), and
/// its records in order of time.
#[track_caller]
fn replay(text: &str, trace: &[(f64, &str, &str, &str)]) -> (Observations, Vec<Record>) {
    let rows = trace
        .iter()
        .map(|(at, place, op, key)| format!("{at},{place},{op},{key}\n"));
    let trace = format!("time,location,op,key\n{}", rows.collect::<String>());
    let (observations, history) =
        record_trial(&load_with_file(text, &trace).cases[0], 0).expect("nothing waits");
    (observations, history.records)
}

/// The number of versions that each read missed.
fn behind(records: &[Record]) -> Vec<u32> {
    let missed = |record: &Record| match record.outcome {
        Outcome::Read { behind, .. } => Some(behind),
        Outcome::Write { .. } => None,
    };
    records.iter().filter_map(missed).collect()
}

/// The replica in b is down until 17.5 s. A writer in a misses its answer after 1 s and then
/// retries every 4 s: at 15 s and 19 s for the write at 10 s, and at 18 s for the write at 13 s.
#[test]
fn a_hint_is_delivered_at_the_first_retry_after_recovery() {
    let hints = "replication.quorum = { r = 1, w = 1, reads_to = 'nearest', hints = { after = \
                 '1s', retry = '4s' } }\noutages = [{ replicas = ['b'], at = '5s', for = \
                 '12500ms' }]";
    let (_, records) = replay(
        &world("0s", "['a', 'b']", hints),
        &[
            (10.0, "a", "set", "x"),
            (13.0, "a", "set", "y"),
            (17.9, "b", "get", "y"),
            (18.1, "b", "get", "y"),
            (18.9, "b", "get", "x"),
            (19.1, "b", "get", "x"),
        ],
    );
    assert_eq!(behind(&records), [1, 0, 1, 0]);
}

/// The replica in b was down when both keys were written. A read of one key in a is answered
/// locally. The outdated answer from b arrives 10 ms later and triggers a repair. The other key
/// stays outdated in b until it is read.
#[test]
fn a_late_outdated_answer_triggers_read_repair() {
    let repair = "replication.quorum = { r = 1, w = 1, read_repair = 'asynchronous' }\n\
                  outages = [{ replicas = ['b'], at = '5s', for = '10s' }]";
    let (_, records) = replay(
        &world("10ms", "['a', 'b']", repair),
        &[
            (10.0, "a", "set", "x"),
            (10.0, "a", "set", "y"),
            (20.0, "a", "get", "x"),
            (21.0, "b", "get", "x"),
            (22.0, "b", "get", "y"),
        ],
    );
    assert_eq!(behind(&records), [0, 0, 1]);
}

/// Messages from a to b between 10 s and 11 s take 5 s longer. With a log, an entry sent at 12 s
/// waits for the one sent at 10.5 s, until 15.5 s. Without a log it arrives immediately.
#[test]
fn an_entry_of_a_log_waits_for_those_before_it() {
    let slow = indoc! {"
        [fault.slow]
        what.link-slow = { from = 'a', to = 'b', added = '5s' }
        at = '10s'
        for = '1s'"};
    let operations = [
        (10.5, "a", "set", "x"),
        (12.0, "a", "set", "y"),
        (14.0, "b", "get", "y"),
        (15.4, "b", "get", "y"),
        (15.6, "b", "get", "y"),
    ];

    for (fan_out, expected) in [("log", [1, 1, 0]), ("per-key", [0, 0, 0])] {
        let policy = format!("replication.multi-primary = {{ fan_out = '{fan_out}' }}\n{slow}");
        let (_, records) = replay(&world("0s", "['a', 'b']", &policy), &operations);
        assert_eq!(behind(&records), expected, "{fan_out}");
    }
}

/// A link fails at 10 s. Its connections retry after 0.2 s, 0.6 s, 1.4 s, 3 s, 6.2 s, 12.6 s,
/// 25.4 s, 51 s and 102.2 s, and are replaced after 60 s. An entry of the log waits until they work
/// again and arrives 50 ms later. The write that was lost is requested then, and takes a round trip
/// of 100 ms. Requests of clients do not wait.
#[test]
fn connections_resume_at_their_first_retry_after_a_link_failure() {
    for (seconds, resume) in [(10.0, 22.6), (14.0, 35.4), (55.0, 70.0)] {
        let policy = formatdoc! {"
            replication.primary-backup = {{ primary = 'a', fan_out = 'log' }}
            [fault.cut]
            what.link-down = {{ from = 'a', to = 'b' }}
            at = '10s'
            for = '{seconds}s'"};
        let operations = [
            (11.0, "a", "set", "x"),
            (10.1 + seconds, "b", "set", "y"),
            (resume + 0.04, "b", "get", "y"),
            (resume + 0.06, "b", "get", "y"),
            (resume + 0.09, "b", "get", "x"),
            (resume + 0.11, "b", "get", "x"),
        ];

        let (_, records) = replay(&world("100ms", "['a', 'b']", &policy), &operations);
        assert_eq!(behind(&records), [1, 0, 1, 0], "{seconds} s");
        assert_eq!(
            records[1].ended.since(records[1].begun),
            Span::from_nanos(100_000_000)
        );
    }
}

/// A link fails from 10 s to 11 s, and messages take 50 ms. Connections resend a lost message after
/// 0.2 s, 0.6 s and 1.4 s. So the answer that leaves at 10.03 s arrives at 11.48 s, and the
/// requests sent at 10.3 s and 10.9 s arrive at 11.75 s and 11.15 s.
#[test]
fn requests_during_a_short_link_failure_are_answered_late() {
    let policy = indoc! {"
        replication.single = {}
        [fault.cut]
        what.link-down = {}
        at = '10s'
        for = '1s'"};
    let operations = [
        (9.98, "b", "get", "x"),
        (10.3, "b", "set", "x"),
        (10.9, "b", "get", "x"),
    ];
    let (_, records) = replay(&world("100ms", "['a']", policy), &operations);
    let latencies = records
        .iter()
        .map(|record| record.ended.since(record.begun).as_nanos() / 1_000_000);
    assert_eq!(latencies.collect::<Vec<_>>(), [1_500, 1_500, 300]);
}

/// The same failure delays a write at 10.3 s that needs answers of other replicas. Messages of a
/// quorum and of a consensus group arrive at 11.75 s. Replicas that share a connection for a log
/// use it again at 11.4 s.
#[test]
fn writes_during_a_short_link_failure_are_acknowledged_late() {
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
            at = '10s'
            for = '1s'"};
        let (_, records) = replay(
            &world("100ms", "['a', 'b', 'c']", &policy),
            &[(10.3, "a", "set", "x")],
        );
        let latency = records[0].ended.since(records[0].begun).as_nanos() / 1_000_000;
        assert_eq!(latency, millis, "{replication}");
    }
}

/// A replica that restarts at 20 s opens a new connection to the primary. It has the missed write
/// after five round trips of 100 ms, as measured with Redis and PostgreSQL (tools/validation).
/// Until then it answers from its old data, or its clients read from another replica, which takes
/// 100 ms.
#[test]
fn a_restarted_replica_catches_up_over_a_new_connection() {
    for (serves, expected, latency) in [(true, 1, 0), (false, 0, 100_000_000)] {
        let policy = formatdoc! {"
            replication.primary-backup = {{ primary = 'a', fan_out = 'log' }}
            catch_up.serves = {serves}
            outages = [{{ replicas = ['b'], at = '10s', for = '10s' }}]"};
        let operations = [
            (11.0, "a", "set", "x"),
            (20.49, "b", "get", "x"),
            (20.51, "b", "get", "x"),
        ];
        let (_, records) = replay(&world("100ms", "['a', 'b', 'c']", &policy), &operations);

        assert_eq!(behind(&records), [expected, 0]);
        let latencies =
            [&records[1], &records[2]].map(|record| record.ended.since(record.begun).as_nanos());
        assert_eq!(latencies, [latency, 0]);
    }
}

/// Members of a consensus group open new connections soon after a link failure: etcd was measured
/// to recover within 0.3 s after a cut of 20 s. They have the missed write after a round trip of
/// 100 ms.
#[test]
fn members_of_a_consensus_group_catch_up_at_once() {
    let policy = indoc! {"
        replication.consensus = { leader = 'a', reads = 'local' }
        [fault.cut]
        what.cut-off.at = 'b'
        at = '10s'
        for = '10s'"};
    let operations = [
        (11.0, "a", "set", "x"),
        (20.09, "b", "get", "x"),
        (20.11, "b", "get", "x"),
    ];
    let (_, records) = replay(&world("100ms", "['a', 'b', 'c']", policy), &operations);
    assert_eq!(behind(&records), [1, 0]);
}

/// Writes pass from a through b to c. Messages from b to c between 10 s and 11 s take 5 s longer.
/// Each link keeps the order, so a write forwarded at 12 s waits in c for the one forwarded at
/// 10.5 s, until 15.5 s.
#[test]
fn a_write_in_a_chain_of_replicas_waits_for_those_before_it() {
    let chain = indoc! {"
        replication.primary-backup = { primary = 'a', fan_out.tree = 1 }
        [fault.slow]
        what.link-slow = { from = 'b', to = 'c', added = '5s' }
        at = '10s'
        for = '1s'"};
    let text =
        world("0s", "['a', 'b', 'c']", chain).replace("at = ['a', 'b']", "at = ['a', 'b', 'c']");
    let operations = [
        (10.5, "a", "set", "x"),
        (12.0, "a", "set", "y"),
        (14.0, "b", "get", "y"),
        (14.0, "c", "get", "y"),
        (15.4, "c", "get", "y"),
        (15.6, "c", "get", "y"),
        (15.6, "c", "get", "x"),
    ];
    let (_, records) = replay(&text, &operations);
    assert_eq!(behind(&records), [0, 1, 1, 0, 0]);
}

/// An entry filled at 100 s is valid for 10 s. The replica is down from 105 s on, so the entry is
/// served for 20 s more after a timeout of 100 ms, until 130 s.
#[test]
fn stale_if_error_counts_from_the_expiry() {
    let cache = indoc! {"
        replication.single = {}
        timeout = '100ms'
        cache.edge = { ttl = '10s', stale_if_error = '20s' }
        outages = [{ replicas = ['c'], at = '105s', for = '1h' }]"};
    let reads = [100.0, 109.0, 111.0, 121.0, 129.0, 131.0].map(|at| (at, "a", "get", "x"));
    let (_, records) = replay(&world("0s", "['c']", cache), &reads);
    let failed: Vec<bool> = records
        .iter()
        .map(|record| record.failure.is_some())
        .collect();
    assert_eq!(failed, [false, false, false, false, false, true]);
}

/// The clock in a runs 10 % fast from 10 s on and shows 32 s at 30 s. A write in b has an older
/// timestamp at 31 s and a newer one at 33 s. With a slow clock, the first write in b would be
/// newer.
#[test]
fn a_fast_clock_gives_newer_timestamps() {
    let clock = indoc! {"
        replication.multi-primary = {}
        conflicts.clock.skew.uniform = '0s'
        [fault.fast]
        what.clock = { at = 'a', drift_ppm = 100_000 }
        at = '10s'
        for = '100s'"};

    let (trial, records) = replay(
        &world("0s", "['a', 'b']", clock),
        &[
            (30.0, "a", "set", "x"),
            (31.0, "b", "set", "x"),
            (32.0, "b", "get", "x"),
            (33.0, "b", "set", "x"),
            (34.0, "b", "get", "x"),
        ],
    );

    let outranked = trial.namespaces[0].outranked;
    assert_eq!((outranked.hits, outranked.of), (1, 3));
    assert_eq!(
        [records[2].version, records[4].version],
        [records[0].version, records[3].version]
    );
}

/// A second write of a key within an hour is rejected immediately, and so are its 100 retries. Each
/// waits up to 20 ms, 10 ms on average with a standard deviation of 20/√12 ms: 1,000 ± 58 ms in
/// total.
#[test]
fn no_retry_waits_longer_than_twice_the_longest_mean() {
    let quota = "replication.single = {}\nquota.writes_per_key = '0.0002/s'";
    let retries = "retries = { retries = 100, backoff = '10ms', longest = '10ms' }\n";
    let text = world("0s", "['a']", quota) + retries;
    let (trial, records) = replay(&text, &[(10.0, "a", "set", "x"), (11.0, "a", "set", "x")]);
    assert_eq!(trial.namespaces[0].all.op(OpKind::Write).retries, 100);
    let last = records.last().expect("there are operations");
    assert_eq!(last.failure, Some(Failure::Throttled));
    let seconds = last.ended.as_nanos() as f64 / 1e9 - 11.0;
    assert!((seconds - 1.0).abs() < 5.0 * 0.058, "{seconds} s");
}

/// Twenty writes of a key fail together and are repeated together, 1, 3, 7 and 15 s later. One of
/// them succeeds each time.
#[test]
fn retries_without_jitter_stay_in_step() {
    let quota = "replication.single = {}\nquota.writes_per_key = '1/s'";
    let text =
        world("0s", "['a']", quota) + "retries = { retries = 4, backoff = '1s', jitter = false }\n";
    let (_, records) = replay(&text, &[(10.0, "a", "set", "x"); 20]);
    let answered = records
        .iter()
        .filter(|record| record.failure.is_none())
        .map(|record| record.ended);
    let seconds: Vec<f64> = answered
        .map(edgelag_core::base::Time::as_secs_f64)
        .collect();
    assert_eq!(seconds, [10.0, 11.0, 13.0, 17.0, 25.0]);
}

/// A write fails at once, and so do its three retries. The waits are 1 + 2 + 4 s, 1 + 2 + 3 s, 1 +
/// 1 + 1 s, or 1 + 2 + 2 s if none is longer than 2 s.
#[test]
fn waits_between_attempts_grow_as_specified() {
    let quota = "replication.single = {}\nquota.writes_per_key = '0.0002/s'";
    for (more, seconds) in [
        ("", 7.0),
        (", growth = 'linear'", 6.0),
        (", growth = 'constant'", 3.0),
        (", longest = '2s'", 5.0),
    ] {
        let retries = format!("retries = {{ backoff = '1s', jitter = false{more} }}\n");
        let operations = [(10.0, "a", "set", "x"), (11.0, "a", "set", "x")];
        let (_, records) = replay(&(world("0s", "['a']", quota) + &retries), &operations);
        let last = records.last().expect("there are operations");
        assert_eq!(last.ended.as_secs_f64() - 11.0, seconds, "{more}");
    }
}

/// The budget allows one retry per two operations and saves up to ten. Clients start with ten,
/// which the first rejected write uses. The next twenty writes add ten. Forty reads add no more
/// than ten, which the next write uses.
#[test]
fn a_retry_budget_saves_ten() {
    let quota = "replication.single = {}\nquota.writes_per_key = '0.0002/s'";
    let text =
        world("0s", "['a']", quota) + "retries = { retries = 100, backoff = '0s', budget = 0.5 }\n";
    let write = |at: u32| (f64::from(at), "a", "set", "x");
    let mut operations: Vec<_> = (10..32).map(write).collect();
    operations.extend((40..80).map(|at| (f64::from(at), "a", "get", "x")));

    let retries = |operations: &[_]| {
        replay(&text, operations).0.namespaces[0]
            .all
            .op(OpKind::Write)
            .retries
    };
    assert_eq!(retries(&operations[..2]), 10);
    assert_eq!(retries(&operations[..22]), 20);

    operations.push(write(90));
    assert_eq!(retries(&operations), 30);
}

/// The way from a to the replica in c takes one second longer. After 200 ms a client in a hedges
/// its read to b, whose cache asks c. Both round trips take 100 ms each, so the read takes 400 ms.
#[test]
fn a_hedge_goes_to_another_location() {
    let slow = indoc! {"
        replication.single = {}
        cache.edge.ttl = '1s'
        [fault.slow]
        what.link-slow = { from = 'a', to = 'c', added = '1s' }
        at = '5s'
        for = '100s'"};

    let text = world("100ms", "['c']", slow) + "hedge.after = '200ms'\n";
    let (_, records) = replay(&text, &[(50.0, "a", "get", "x")]);
    assert_eq!(
        records[0].ended.since(records[0].begun),
        Span::from_nanos(400_000_000)
    );
}

/// Answers to reads take 70 ms from c to a, and no time to b.
#[test]
fn a_link_has_its_own_delay_for_answers() {
    let link = indoc! {"
        [[network.link]]
        from = 'a'
        to = 'c'
        legs.response = '70ms'"};
    let text = world("0s", "['c']", &format!("replication.single = {{}}\n{link}"));
    let (_, records) = replay(&text, &[(1.0, "a", "get", "x"), (2.0, "b", "get", "x")]);
    let durations: Vec<u64> = records
        .iter()
        .map(|read| read.ended.since(read.begun).as_nanos())
        .collect();
    assert_eq!(durations, [70_000_000, 0]);
}

/// Three of four voters are a majority: a write in a waits for c or d, to which requests take
/// 100 ms, not just for b.
#[test]
fn half_of_the_voters_are_no_majority() {
    let far = indoc! {"
        [[network.link]]
        to = ['c', 'd']
        legs.write_request = '100ms'"};
    let consensus = format!("replication.consensus = {{ leader = 'a' }}\n{far}");
    let text =
        world("0s", "['a', 'b', 'c', 'd']", &consensus).replace("c = {} }", "c = {}, d = {} }");
    let (_, records) = replay(&text, &[(10.0, "a", "set", "x")]);
    assert_eq!(
        records[0].ended.since(records[0].begun),
        Span::from_nanos(100_000_000)
    );
}

/// The upper cache got the value at 1 s, so the edge cache in b, which gets it at 6 s, keeps it
/// until 11 s only.
#[test]
fn a_ttl_from_the_origin_includes_the_time_in_the_upper_cache() {
    let caches = indoc! {"
        replication.single = {}
        cache.upper = { at = ['c'], ttl = '10s' }
        cache.edge = { ttl = '10s', ttl_from = 'origin' }"};
    let operations = [
        (1.0, "a", "get", "x"),
        (6.0, "b", "get", "x"),
        (7.0, "a", "set", "x"),
        (12.0, "b", "get", "x"),
    ];
    let (_, records) = replay(&world("0s", "['c']", caches), &operations);
    assert_eq!(behind(&records), [0, 0, 0]);
}

/// A replica misses a delete at 60 s. Anti-entropy every 100 s delivers it at 200 s, unless the
/// tombstone has expired by then: Cassandra's replicas have then forgotten the delete
/// (`gc_grace_seconds`), and take the old value for a new one.
#[test]
fn a_deleted_value_returns_if_its_tombstone_expires_before_the_repair() {
    for (tombstones, expected) in [("150s", [0, 0, 0]), ("120s", [0, 1, 1])] {
        let policy = format!(
            "replication.quorum = {{ r = 3, w = 1, anti_entropy = {{ every = '100s', fan_out = \
             2, timing = 'in-step', tombstones = '{tombstones}' }} }}\n\
             outages = [{{ replicas = ['c'], at = '50s', for = '60s' }}]"
        );
        let operations = [
            (10.0, "a", "set", "x"),
            (60.0, "a", "delete", "x"),
            (199.0, "a", "get", "x"),
            (201.0, "a", "get", "x"),
            (399.0, "b", "get", "x"),
        ];
        let (_, records) = replay(&world("10ms", "['a', 'b', 'c']", &policy), &operations);
        assert_eq!(behind(&records), expected, "{tombstones}");
    }
}

/// A write waits until its commit time, 800 ms ahead, or longer if its backups need longer: the
/// primary is in a, and the replica in b answers after a round trip.
#[test]
fn a_write_commits_at_its_commit_time_wherever_the_replicas_are() {
    let policy =
        "replication.primary-backup = { primary = 'a', mode = 'synchronous', lead_time = '800ms' }";
    for (rtt, expected) in [("20ms", 800), ("500ms", 800), ("900ms", 900)] {
        let (_, records) = replay(
            &world(rtt, "['a', 'b']", policy),
            &[(10.0, "a", "set", "x")],
        );
        assert_eq!(
            records[0].ended.since(records[0].begun),
            Span::from_nanos(expected * 1_000_000),
            "{rtt}"
        );
    }
}
