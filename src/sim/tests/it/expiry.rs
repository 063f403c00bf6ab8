//! Tests value expiration against a hand-computed timeline and across all replication policies.

use indoc::formatdoc;
use snapbox::str;

use edgelag_sim::Record;
use edgelag_test_support::generator::part::set;
use edgelag_test_support::generator::{Feature, READS_AND_WRITES, Scenarios};
use edgelag_test_support::lab::{first_history, load_with_file, try_load};
use edgelag_test_support::snapshot::assert_text;

/// A single-replica scenario with a 50 ms one-way delay to each cache.
const SCENARIO: &str = r#"
seed = 5
trials = 1
duration = "100s"
network.rtt.constant = "100ms"
namespace.kv = { keys.count = 1, replicas = ["IAD"], replication.quorum = { r = 1, w = 1 }, cache.edge.ttl = "10s" }
client.users = { at = ["FRA", "SIN", "GRU"], namespace = "kv", expires = "30s", trace = { file = "t.csv", start = "0" } }
"#;

/// The result a client sees. Writes map to `Nothing`.
#[derive(Clone, Copy, PartialEq, Debug)]
enum OpResult {
    Nothing,
    Value,
    NotFound,
    StaleValue,
    StaleNotFound,
}

impl OpResult {
    fn from_record(record: &Record) -> OpResult {
        if record.is_write() {
            return OpResult::Nothing;
        }
        match (record.staleness(), record.version().is_absent()) {
            (None, true) => OpResult::NotFound,
            (None, false) => OpResult::Value,
            (Some(_), true) => OpResult::StaleNotFound,
            (Some(_), false) => OpResult::StaleValue,
        }
    }
}

/// The write at 20 s reaches the replica at 20.05 s, so its value expires at 25.05 s. A cache miss
/// takes 100 ms and reads the replica halfway through. Hits are instantaneous.
#[test]
fn values_expire_by_row_ttl_or_client_default() {
    use OpResult::{NotFound, Nothing, Value};

    let rows = [
        ("20,SIN,set,a,5", Nothing),
        // FRA caches the value from 24.95 s to 34.95 s.
        ("24.85,FRA,get,a,", Value),
        // The value is live when the replica is read at 25.049 s, but expires in flight. SIN caches
        // the response until 35.099 s.
        ("24.999,SIN,get,a,", NotFound),
        // This read reaches the replica exactly at the expiration time.
        ("25,GRU,get,a,", NotFound),
        ("25.04,FRA,get,a,", Value),
        ("25.05,FRA,get,a,", NotFound),
        ("34.94,FRA,get,a,", NotFound),
        ("34.95,FRA,get,a,", NotFound),
        // A TTL of 0 falls back to the client group's 30 s, so this value expires at 70.05 s.
        ("40,SIN,set,a,0", Nothing),
        ("69.9,FRA,get,a,", Value),
        ("70.05,FRA,get,a,", NotFound),
        // Deletes ignore the TTL.
        ("71,SIN,del,a,3", Nothing),
    ];
    let mut trace = "time,location,operation,key,expires\n".to_owned();
    for (row, _) in rows {
        trace += &format!("{row}\n");
    }

    let history = first_history(&load_with_file(SCENARIO, &trace).cases[0]);
    assert_eq!(history.records.len(), rows.len());
    for (record, (row, expected)) in history.records.iter().zip(rows) {
        assert_eq!(OpResult::from_record(record), expected, "{row}");
    }
}

/// For any policy, even with outages, a value expires no earlier than one TTL after its write
/// starts and no later than one TTL after the write completes. The upper bound includes 200 ms of
/// slack for the response to reach the client.
#[test]
#[ignore = "slow"]
fn no_policy_returns_expired_values() {
    let scenarios = Scenarios::any_policy()
        .mixes(&[READS_AND_WRITES, "read = 0.6, update = 0.3, delete = 0.1"])
        .allow(&[Feature::Outages])
        .sometimes(Feature::Caches, 67)
        .with(set("client.users.expires", "700ms"));

    let mut live_reads = 0;
    let mut expired_reads = 0;
    scenarios.check(150, |sample| {
        let history = first_history(sample.case());
        let (writes, reads): (Vec<&Record>, Vec<&Record>) = history
            .records
            .iter()
            .filter(|record| record.failure().is_none())
            .partition(|record| record.is_write());

        for read in reads.iter().filter(|read| read.version().number() > 0) {
            let source = writes.iter().find(|write| {
                write.key == read.key
                    && write.version().number() == read.version().number()
                    && !write.version().is_absent()
            });
            let Some(write) = source else {
                continue;
            };

            if read.version().is_absent() {
                let age = read.ended_at().since(write.started_at);
                assert!(age.as_nanos() >= 700_000_000, "it has expired after {age}");
                expired_reads += 1;
            } else {
                let age = read.ended_at().since(write.ended_at());
                assert!(age.as_nanos() < 900_000_000, "it is found after {age}");
                live_reads += 1;
            }
        }
    });

    assert!(
        live_reads > 500 && expired_reads > 500,
        "{live_reads} were found, {expired_reads} had expired"
    );
}

/// Returns the load error caused by the given extra client and namespace fields.
fn error_with(client_fields: &str, namespace_fields: &str) -> String {
    let text = formatdoc! {"
        duration = '10s'
        namespace.kv = {{ keys.count = 1, replicas = ['FRA'], \
        replication.multi-primary = {{}}{namespace_fields} }}
        client.users = {{ at = 'FRA', namespace = 'kv', arrivals.poisson = '1/s', {client_fields} }}
    "};
    try_load(&text, "").expect_err("it is invalid")
}

#[test]
fn rejects_invalid_expires() {
    let no_writes = error_with("mix = { read = 0.9, delete = 0.1 }, expires = '60s'", "");
    assert_text(
        no_writes,
        str![[r#"
error: `expires` has no effect: these clients write no values
 --> case.toml:3:120
  |
3 | client.users = { at = 'FRA', namespace = 'kv', arrivals.poisson = '1/s', mix = { read = 0.9, delete = 0.1 }, expires = '60s' }
  |                                                                                                                        ^^^^^
  |
  = help: add writes to the mix, or remove `expires`

"#]],
    );

    let zero = error_with("mix.write = 1, expires = '0s'", "");
    assert_text(
        zero,
        str![[r#"
error: `expires` must be longer than 0s
 --> case.toml:3:99
  |
3 | client.users = { at = 'FRA', namespace = 'kv', arrivals.poisson = '1/s', mix.write = 1, expires = '0s' }
  |                                                                                                   ^^^^
  |
  = help: remove it for values that do not expire

"#]],
    );

    let merged = error_with("mix.write = 1, expires = '60s'", ", conflicts = 'siblings'");
    assert_text(
        merged,
        str![[r#"
error: values cannot expire where replicas merge them (`conflicts`)
 --> case.toml:3:99
  |
3 | client.users = { at = 'FRA', namespace = 'kv', arrivals.poisson = '1/s', mix.write = 1, expires = '60s' }
  |                                                                                                   ^^^^^
  |
  = help: remove `expires` or `conflicts`

"#]],
    );
}
