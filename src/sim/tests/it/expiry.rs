//! Values that expire, by hand and under every replication policy.

use indoc::formatdoc;
use snapbox::str;

use edgelag_sim::Record;
use edgelag_test_support::generator::part::set;
use edgelag_test_support::generator::{Feature, READS_AND_WRITES, Scenarios};
use edgelag_test_support::lab::{first_history, load_with_file, try_load};
use edgelag_test_support::snapshot::assert_text;

/// The replica is 50 ms from the caches, each way.
const WORLD: &str = r#"
seed = 5
trials = 1
duration = "100s"
network.rtt.constant = "100ms"
namespace.kv = { keys.count = 1, replicas = ["IAD"], replication.quorum = { r = 1, w = 1 }, cache.edge.ttl = "10s" }
client.users = { at = ["FRA", "SIN", "GRU"], namespace = "kv", expires = "30s", trace = { file = "t.csv", start = "0" } }
"#;

/// What a read returns. Nothing for a write.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Returned {
    Nothing,
    Value,
    NotFound,
    StaleValue,
    StaleNotFound,
}

impl Returned {
    fn by(record: &Record) -> Returned {
        if record.writes() {
            return Returned::Nothing;
        }
        match (record.staleness(), record.version().is_absent()) {
            (None, true) => Returned::NotFound,
            (None, false) => Returned::Value,
            (Some(_), true) => Returned::StaleNotFound,
            (Some(_), false) => Returned::StaleValue,
        }
    }
}

/// By hand: the replica accepts the write of 20 s at 20.05 s, so its value expires at 25.05 s. A
/// miss takes 100 ms and reads the replica after 50 ms; a hit takes no time.
#[test]
fn values_expire_by_the_time_in_their_row_or_that_of_the_clients() {
    use Returned::{NotFound, Nothing, Value};

    // Each row, and its result.
    let rows = [
        ("20,SIN,set,a,5", Nothing),
        // Stored at 24.95 s, until 34.95 s.
        ("24.85,FRA,get,a,", Value),
        // The replica is read at 25.049 s, but the response arrives after the expiry. Stored until
        // 35.099 s.
        ("24.999,SIN,get,a,", NotFound),
        // The replica is read just when the value expires.
        ("25,GRU,get,a,", NotFound),
        ("25.04,FRA,get,a,", Value),
        ("25.05,FRA,get,a,", NotFound),
        ("34.94,FRA,get,a,", NotFound),
        ("34.95,FRA,get,a,", NotFound),
        // Without a time in its row, the value lives for 30 s, as the clients want: until 70.05 s.
        ("40,SIN,set,a,0", Nothing),
        ("69.9,FRA,get,a,", Value),
        ("70.05,FRA,get,a,", NotFound),
        // A delete does not expire.
        ("71,SIN,del,a,3", Nothing),
    ];
    let mut trace = "time,location,operation,key,expires\n".to_owned();
    for (row, _) in rows {
        trace += &format!("{row}\n");
    }

    let history = first_history(&load_with_file(WORLD, &trace).cases[0]);
    assert_eq!(history.records.len(), rows.len());
    for (record, (row, expected)) in history.records.iter().zip(rows) {
        assert_eq!(Returned::by(record), expected, "{row}");
    }
}

/// Under every policy, with outages: a value is found at most for its time to live after the
/// response to its write, and at least for this time after the start of the write. Responses reach
/// their clients some milliseconds later.
#[test]
#[ignore = "slow"]
fn no_policy_returns_an_expired_value() {
    let scenarios = Scenarios::any_policy()
        .mixes(&[READS_AND_WRITES, "read = 0.6, update = 0.3, delete = 0.1"])
        .allow(&[Feature::Outages])
        .sometimes(Feature::Caches, 67)
        .with(set("client.users.expires", "700ms"));

    let mut found = 0;
    let mut expired = 0;
    scenarios.check(150, |sample| {
        let history = first_history(sample.case());
        let (writes, reads): (Vec<&Record>, Vec<&Record>) = history
            .records
            .iter()
            .filter(|record| record.failure().is_none())
            .partition(|record| record.writes());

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
                let age = read.ended().since(write.begun);
                assert!(age.as_nanos() >= 700_000_000, "it has expired after {age}");
                expired += 1;
            } else {
                let age = read.ended().since(write.ended());
                assert!(age.as_nanos() < 900_000_000, "it is found after {age}");
                found += 1;
            }
        }
    });

    assert!(
        found > 500 && expired > 500,
        "{found} were found, {expired} had expired"
    );
}

/// The error for these further fields of the clients and of the namespace.
fn error_with(clients: &str, more: &str) -> String {
    let text = formatdoc! {"
        duration = '10s'
        namespace.kv = {{ keys.count = 1, replicas = ['FRA'], \
        replication.multi-primary = {{}}{more} }}
        client.users = {{ at = 'FRA', namespace = 'kv', arrivals.poisson = '1/s', {clients} }}
    "};
    try_load(&text, "").expect_err("it is invalid")
}

#[test]
fn times_to_live_without_effect_are_refused() {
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
