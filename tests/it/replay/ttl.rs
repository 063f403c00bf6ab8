//! Traces with a TTL per row.

use std::fmt::Write;

use edgelag_world::{Outcome, record_trial};
use indoc::indoc;
use snapbox::str;

use crate::edgelag::Folder;
use crate::lab::{load_with_file, try_load};
use crate::snapshot::assert_text;

/// The replica is 50 ms from the caches, each way.
const WORLD: &str = r#"
seed = 5
trials = 1
horizon = "100s"
network.rtt.constant = "100ms"
namespace.kv = { keys.count = 40, replicas = ["IAD"], replication.quorum = { r = 1, w = 1 }, cache.edge.ttl = "10s" }
client.users = { at = ["FRA", "SIN"], namespace = "kv", trace = { file = "t.csv", start = "0" } }
"#;

/// By hand: a miss takes 100 ms and then fills the entry; a hit takes no time. Entries are valid
/// for 10 s unless a row has a TTL.
#[test]
fn entries_expire_by_the_ttl_of_their_row() {
    const ROWS: [(&str, &str, Option<bool>, u32); 15] = [
        // The read's own: until 4.1.
        ("1,FRA,get", "3", Some(false), 0),
        ("4,FRA,get", "", Some(true), 0),
        // The namespace's: until 14.3. Zero means no TTL.
        ("4.2,FRA,get", "0", Some(false), 0),
        ("14.2,FRA,get", "1", Some(true), 0),
        ("20,SIN,set", "2", None, 0),
        // The value's: until 23.1. The TTL of a read applies only to a fetch, not to a hit.
        ("21,FRA,get", "", Some(false), 0),
        ("23,FRA,get", "30", Some(true), 0),
        // The read's own has priority: until 54.1.
        ("24,FRA,get", "30", Some(false), 0),
        ("25,SIN,set", "", None, 0),
        ("54,FRA,get", "", Some(true), 1),
        // The newer value has none: until 64.3.
        ("54.2,FRA,get", "", Some(false), 0),
        ("64.2,FRA,get", "", Some(true), 0),
        ("64.4,FRA,get", "", Some(false), 0),
        // Even very short TTLs apply.
        ("80,FRA,get", "1e-12", Some(false), 0),
        ("80.2,FRA,get", "", Some(false), 0),
    ];

    let mut trace = "time,location,operation,key,ttl\n".to_owned();
    for (row, ttl, ..) in ROWS {
        writeln!(trace, "{row},a,{ttl}").expect("a text");
    }

    let (_, history) =
        record_trial(&load_with_file(WORLD, &trace).cases[0], 0).expect("nothing waits");
    assert_eq!(history.records.len(), ROWS.len());

    for (record, (row, _, is_hit, missed)) in history.records.iter().zip(ROWS) {
        let took = record.ended.since(record.begun).as_nanos();
        if let (Some(is_hit), Outcome::Read { behind, .. }) = (is_hit, record.outcome) {
            assert_eq!(
                (took, behind),
                (if is_hit { 0 } else { 100_000_000 }, missed),
                "{row}"
            );
        }
    }
}

/// If all rows have the TTL of the cache tiers, only the fingerprint of the trace changes.
#[test]
fn rows_with_the_ttl_of_the_namespace_change_nothing() {
    let tiers = "cache.edge = { ttl = \"7s\", refresh_ahead = \"1s\", write_through = 0.3 }, \
                 cache.upper = { ttl = \"7s\", at = [\"IAD\"] }";
    let text = WORLD.replace("cache.edge.ttl = \"10s\"", tiers);
    let mut with = "time,key,op,ttl\n".to_owned();
    let mut without = "time,key,op\n".to_owned();
    for row in 0..8_000u32 {
        let mixed = row.wrapping_mul(2_654_435_761) >> 16;
        let at = f64::from(row) / 80.0;
        let op = ["get", "get", "get", "get", "get", "get", "set", "incr"][(mixed % 8) as usize];
        let key = mixed / 8 % 40;
        writeln!(with, "{at},k{key},{op},7").expect("a text");
        writeln!(without, "{at},k{key},{op}").expect("a text");
    }

    let observed = |trace: &str| {
        let (observations, history) =
            record_trial(&load_with_file(&text, trace).cases[0], 0).expect("nothing waits");
        let stale = |record: &edgelag_world::Record| {
            matches!(record.outcome, Outcome::Read { behind: 1.., .. })
        };
        assert!(
            history
                .records
                .iter()
                .filter(|record| stale(record))
                .count()
                > 100
        );
        serde_json::to_string(&observations).expect("JSON")
    };

    assert_eq!(observed(&with), observed(&without));
    let shorter = with.replace(",7\n", ",3\n");
    assert_ne!(observed(&shorter), observed(&without));
}

/// A TTL without effect is refused or reported. An invalid one makes the row invalid. The summary
/// of a run counts the rows with a TTL.
#[test]
fn invalid_ttls_are_reported() {
    let trace = indoc! {"
        time,location,op,key,ttl
        1,FRA,get,a,-5
        2,FRA,get,a,5
    "};
    let uncached = WORLD.replace(", cache.edge.ttl = \"10s\"", "");
    let failed = |text: &str, trace: &str| try_load(text, trace).expect_err("it is invalid");
    let failure = failed(WORLD, trace);
    assert_text(
        &failure,
        str![[r#"
error: `t.csv` has 1 row that cannot be replayed
 --> case.toml:7:65
  |
7 | client.users = { at = ["FRA", "SIN"], namespace = "kv", trace = { file = "t.csv", start = "0" } }
  |                                                                 ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
  |
  = help: t.csv:2: `-5` is not a TTL in seconds
  = help: correct them, or skip them with --skip-bad-rows (skip_bad_rows = true)

"#]],
    );

    let mapped = uncached.replace("start = \"0\"", "columns.ttl = \"ttl\"");
    let failure = failed(&mapped, trace);
    assert_text(
        &failure,
        str![[r#"
error: `columns.ttl` needs an edge cache; the namespace has none
 --> case.toml:7:65
  |
7 | client.users = { at = ["FRA", "SIN"], namespace = "kv", trace = { file = "t.csv", columns.ttl = "ttl" } }
  |                                                                 ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
  |
  = help: add one: cache.edge.ttl = "60s" (for rows without a TTL), or remove `columns.ttl`

"#]],
    );
    let warnings = load_with_file(&uncached, trace).warnings().join("\n");

    assert_text(
        &warnings,
        str![[r#"
one trial gives no confidence intervals; set `trials` to 2 or more
the column `ttl` of `t.csv` is ignored: the namespace has no edge cache
"#]],
    );

    let hedged = WORLD.replace(
        "namespace = \"kv\", trace",
        "namespace = \"kv\", hedge.after = \"1s\", trace",
    );
    let failure = failed(&hedged, &trace.replace("-5", "5"));
    assert_text(
        &failure,
        str![[r#"
error: `hedge` cannot be combined with a trace that has a `ttl` column
 --> case.toml:7:57
  |
7 | client.users = { at = ["FRA", "SIN"], namespace = "kv", hedge.after = "1s", trace = { file = "t.csv", start = "0" } }
  |                                                         ^^^^^
  |
  = help: remove `hedge`, or replay a trace without this column

"#]],
    );

    let folder = Folder::empty()
        .file("case.toml", WORLD)
        .file("t.csv", trace.replace("-5", "0"));
    folder
        .edgelag("run case.toml --quiet --out out")
        .run()
        .exits(0);

    let manifest: serde_json::Value =
        serde_json::from_slice(&folder.bytes("out/run.json")).expect("JSON");
    assert_eq!(manifest["cases"][0]["traces"][0]["rows_with_ttl"], 1);
}
