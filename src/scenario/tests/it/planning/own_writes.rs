//! Tests flows that read back their own writes, and checks that session guarantee metrics count
//! only operations that could violate the guarantee.

use indoc::indoc;

use edgelag_model::case::Case;
use edgelag_model::workload::OpKind;
use edgelag_sim::oracle::Guarantee;
use edgelag_sim::{OpStatus, Record, record_trial};
use edgelag_test_support::generator::{Feature, Scenarios};
use edgelag_test_support::lab::{first_history, load, rows, run};

use super::FOUR_CITIES;

/// Checks the stale read-back rate on asynchronous Postgres against a hand calculation.
///
/// Four of the six locations read from a replica. The write's response and its replication message
/// travel the same distance, so network delay cancels out. Storing the write takes 1.75 ms and the
/// read takes 1 ms, so a read-back after 20 ms is stale if replay lag exceeds 19.25 ms.
///
/// The preset's replay lag is log-normal (median 10 ms, σ = 1), so a replica read is stale with
/// probability 1 − Φ(ln 1.925) = 0.26, which averages to 0.17 across all locations. This is an
/// upper bound: reads from London and Tokyo take a detour that gives the replica a few extra
/// milliseconds.
#[test]
#[ignore = "slow"]
fn one_in_six_local_read_backs_is_stale() {
    let text = indoc! {"
        extends = 'cards/postgres-async.toml'
        duration = '70s'
        [client.users]
        per_location = false
        reads = '285/s'
        writes = '0/s'
        [client.writers]
        at = 'edges'
        arrivals.poisson = '15/s'
        steps = [{ write = 'kv' }, { read = 'kv', after = '20ms' }]
    "};
    let miss_rate = run(text).missed_own_writes().value;
    assert!((0.125..0.185).contains(&miss_rate), "{miss_rate}");

    let with_token = run(&format!("{text}[namespace.kv]\ntoken.when_behind = 'wait'"));
    assert_eq!(with_token.missed_own_writes().value, 0.0);
}

/// Builds a scenario in which users write a key and then read it back with `read_options`.
fn with_read_back(read_options: &str) -> String {
    let steps = format!("steps = [{{ write = 'kv' }}, {{ read = 'kv', {read_options} }}]");
    FOUR_CITIES.replace(r#"namespace = "kv""#, &steps) + "arrivals.poisson = '5/s'\n"
}

/// A read-back goes to the write's location if sessions are sticky, and to the client's home
/// location otherwise. Zero network latency keeps each write and its read-back adjacent in the
/// history.
#[test]
fn read_back_location_respects_stickiness() {
    for sticky in [true, false] {
        let sessions =
            format!("sessions = {{ users = 12, route_change = 0.5, sticky = {sticky} }}");
        let text = with_read_back("after = '0s'") + &sessions;
        let scenario = load(&text.replace("20ms", "0s"));
        let history = first_history(&scenario.cases[0]);

        let mut rerouted_writes = 0;
        for [write, read] in history.records.as_chunks().0 {
            assert!(write.is_write() && !read.is_write() && read.client == write.client);
            let home = write.client.home;
            assert_eq!(read.location, if sticky { write.location } else { home });
            rerouted_writes += usize::from(write.location != home);
        }
        assert!(rerouted_writes > 100, "{rerouted_writes}");
    }
}

/// Purges must reach every cache, including those filled only by read-backs. Each purge arrives
/// well before the read-back, so no read-back should miss its write.
#[test]
fn purge_reaches_read_back_caches() {
    let cache = "cache.edge = { ttl = '1h', purge = { by = 'key', delay = '10ms' } }\nkeys.count";

    for read_options in ["after = '1s'", "after = '1s', at = 'GRU'"] {
        let miss_rate =
            run(&with_read_back(read_options).replace("keys.count", cache)).missed_own_writes();
        assert!(miss_rate.n > 200);
        assert_eq!(miss_rate.value, 0.0);
    }
}

/// A read-only workload can't violate any session guarantee, so the summary has no violation rows.
#[test]
fn unexercised_guarantee_has_no_row() {
    let text = format!("{FOUR_CITIES}reads = '100/s'\nsessions.users = 12");
    let metrics: Vec<&str> = rows(&text).iter().map(|row| row.metric().name()).collect();
    assert!(metrics.contains(&"stale_rate"));
    assert!(!metrics.iter().any(|name| name.ends_with("_violations")));
}

/// Returns whether the operation `earlier` makes it possible for `later` to violate `guarantee`.
/// See `docs/src/model/sessions.md` for the guarantees.
fn enables(earlier: &Record, later: &Record, guarantee: Guarantee) -> bool {
    let precedes = earlier.client == later.client
        && earlier.status() == OpStatus::Done
        && earlier.ended_at() <= later.started_at
        && earlier.version().number() > 0;
    let wrote_key = earlier.key == later.key && earlier.is_write();
    let read_key = earlier.key == later.key && !earlier.is_write();

    precedes
        && match guarantee {
            Guarantee::ReadYourWrites => !later.is_write() && wrote_key,
            Guarantee::MonotonicReads => !later.is_write() && read_key,
            Guarantee::MonotonicWrites if later.is_write() => wrote_key,
            Guarantee::WritesFollowReads if later.is_write() => read_key,
            Guarantee::MonotonicWrites | Guarantee::WritesFollowReads => !earlier.is_write(),
        }
}

/// Returns true if `record` comes from a fixed population of users whose mix includes an operation
/// that enables `guarantee`. The generated clients can use every key.
fn is_enabled_before_trial(case: &Case, record: &Record, guarantee: Guarantee) -> bool {
    let clients = &case.client_groups[record.client.client_group];
    if clients.step.is_some() {
        return false;
    }

    let writes = clients.writes_per_second() > 0.0;
    let reads = clients.mix.fraction(OpKind::Read) + clients.mix.fraction(OpKind::Update) > 0.0;
    let reads_new_versions = reads && case.write_rate(record.namespace) > 0.0;
    match guarantee {
        Guarantee::ReadYourWrites => !record.is_write() && writes,
        Guarantee::MonotonicReads => !record.is_write() && reads_new_versions,
        Guarantee::MonotonicWrites if record.is_write() => writes,
        Guarantee::MonotonicWrites | Guarantee::WritesFollowReads => reads_new_versions,
    }
}

/// Checks the session guarantee counters against a brute-force comparison of each operation with
/// all earlier ones. Every violating operation must also count as exercising the guarantee.
#[test]
#[ignore = "slow"]
fn counts_only_operations_that_exercise_guarantee() {
    let scenarios = Scenarios::simple()
        .rates(1..=6)
        .always(Feature::Sessions)
        .allow(&[Feature::ReadBacks, Feature::Caches]);

    let mut tested = 0;
    let mut untested = 0;
    scenarios.check(40, |sample| {
        if !sample.has("client.users.sessions") {
            return;
        }
        let (result, history) = record_trial(sample.case(), 0).unwrap();
        let violations = history.violations();

        for guarantee in Guarantee::ALL {
            let mut expected = 0;
            for (index, record) in history.records.iter().enumerate() {
                let mut earlier = history.records[..index].iter();
                let exercises_guarantee =
                    earlier.any(|earlier| enables(earlier, record, guarantee));
                assert!(exercises_guarantee || !violations[index].contains(guarantee));

                if record.measured && record.status() == OpStatus::Done {
                    let counts = exercises_guarantee
                        || is_enabled_before_trial(sample.case(), record, guarantee);
                    expected += u64::from(counts);
                    untested += u64::from(!counts);
                }
            }

            let sessions = result.namespaces[0].all.sessions;
            let position = guarantee as usize;
            let checked = sessions.reads.checked[position] + sessions.writes.checked[position];
            assert_eq!(checked, expected, "{guarantee:?}");
            tested += checked;
        }
    });
    assert!(tested > 1_000 && untested > 1_000, "{tested}, {untested}");
}
