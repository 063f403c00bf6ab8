//! Tests per-row TTLs in replayed traces.

use snapbox::str;

use edgelag_sim::record_trial;
use edgelag_test_support::fixtures::traces::{NEGATIVE_TTL, TTL_WORLD, stale_reads};
use edgelag_test_support::lab::{first_history, load_with_file, try_load};
use edgelag_test_support::snapshot::assert_text;

/// The expected outcome of replaying a trace row.
#[derive(Clone, Copy)]
enum Expected {
    Hit,
    /// A hit that is one version behind.
    StaleHit,
    Miss,
    Write,
}

/// Checks which TTL each cache entry gets, using latency to tell hits (instant) from misses (100
/// ms). A TTL starts when the fetch completes and defaults to 10 s.
#[test]
fn entries_expire_by_row_ttl() {
    use Expected::{Hit, Miss, StaleHit, Write};

    let rows = [
        // The read sets the TTL, so the entry expires at 4.1 s.
        ("1,FRA,get,a,3", Miss),
        ("4,FRA,get,a,", Hit),
        // Zero means unset, so the namespace TTL applies: the entry expires at 14.3 s.
        ("4.2,FRA,get,a,0", Miss),
        ("14.2,FRA,get,a,1", Hit),
        ("20,SIN,set,a,2", Write),
        // The write's TTL applies, so the entry expires at 23.1 s. A hit ignores the read's TTL.
        ("21,FRA,get,a,", Miss),
        ("23,FRA,get,a,30", Hit),
        // The read's TTL overrides the write's, so the entry expires at 54.1 s.
        ("24,FRA,get,a,30", Miss),
        ("25,SIN,set,a,", Write),
        ("54,FRA,get,a,", StaleHit),
        // The latest write set no TTL, so the entry expires at 64.3 s.
        ("54.2,FRA,get,a,", Miss),
        ("64.2,FRA,get,a,", Hit),
        ("64.4,FRA,get,a,", Miss),
        // A tiny TTL must not be treated as unset.
        ("80,FRA,get,a,1e-12", Miss),
        ("80.2,FRA,get,a,", Miss),
    ];
    let mut trace = "time,location,operation,key,ttl\n".to_owned();
    for (row, _) in rows {
        trace += &format!("{row}\n");
    }

    let history = first_history(&load_with_file(TTL_WORLD, &trace).cases[0]);
    assert_eq!(history.records.len(), rows.len());

    for (record, (row, expected)) in history.records.iter().zip(rows) {
        let nanos_and_behind = match expected {
            Hit => (0, 0),
            StaleHit => (0, 1),
            Miss => (100_000_000, 0),
            Write => continue,
        };
        assert!(!record.is_write(), "{row} is not answered");
        let latency = record.ended_at().since(record.started_at).as_nanos();
        assert_eq!(
            (latency, record.versions_behind()),
            nanos_and_behind,
            "{row}"
        );
    }
}

/// Runs the first trial and returns its result as JSON. Asserts that it has over 100 stale reads.
fn trial_json(text: &str, trace: &str) -> String {
    let scenario = load_with_file(text, trace);
    let (result, history) = record_trial(&scenario.cases[0], 0).expect("nothing waits");
    assert!(stale_reads(&history) > 100);
    serde_json::to_string(&result).expect("JSON")
}

/// A `ttl` column that repeats the tiers' TTL changes the trace's fingerprint, but not the trial
/// result.
#[test]
fn redundant_ttl_column_has_no_effect() {
    let tiers = "cache.edge = { ttl = \"7s\", refresh_ahead = \"1s\", write_through = 0.3 }, \
                 cache.upper = { ttl = \"7s\", at = [\"IAD\"] }";
    let text = TTL_WORLD.replace(r#"cache.edge.ttl = "10s""#, tiers);
    let mut with_ttl = "time,key,op,ttl\n".to_owned();
    let mut without_ttl = "time,key,op\n".to_owned();
    for row in 0..8_000u32 {
        let hash = row.wrapping_mul(2_654_435_761) >> 16;
        let at = f64::from(row) / 80.0;
        let op = ["get", "get", "get", "get", "get", "get", "set", "incr"][(hash % 8) as usize];
        let key = hash / 8 % 40;
        with_ttl += &format!("{at},k{key},{op},7\n");
        without_ttl += &format!("{at},k{key},{op}\n");
    }

    assert_eq!(
        trial_json(&text, &with_ttl),
        trial_json(&text, &without_ttl)
    );
    let shorter = with_ttl.replace(",7\n", ",3\n");
    assert_ne!(trial_json(&text, &shorter), trial_json(&text, &without_ttl));
}

#[track_caller]
fn load_error(text: &str, trace: &str) -> String {
    try_load(text, trace).expect_err("it is invalid")
}

#[test]
fn rejects_row_with_invalid_ttl() {
    let error = load_error(TTL_WORLD, NEGATIVE_TTL);
    assert_text(
        &error,
        str![[r#"
error: `t.csv` has 1 row that cannot be replayed
 --> case.toml:7:65
  |
7 | client.users = { at = ["FRA", "SIN"], namespace = "kv", trace = { file = "t.csv", start = "0" } }
  |                                                                 ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
  |
  = help: t.csv:2: `-5` is not a TTL in seconds
  = help: fix them, or skip them with --skip-bad-rows (skip_bad_rows = true)

"#]],
    );
}

/// Without an edge cache, an explicitly mapped TTL column is an error. An auto-detected column is
/// ignored with a warning.
#[test]
fn reports_ttl_column_without_cache() {
    let uncached = TTL_WORLD.replace(r#", cache.edge.ttl = "10s""#, "");
    let mapped = uncached.replace(r#"start = "0""#, r#"columns.ttl = "ttl""#);
    let error = load_error(&mapped, NEGATIVE_TTL);
    assert_text(
        &error,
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

    let warnings = load_with_file(&uncached, NEGATIVE_TTL)
        .warnings()
        .join("\n");
    assert_text(
        &warnings,
        str![[r#"
one trial gives no confidence intervals; set `trials` to 2 or more
the column `ttl` of `t.csv` is ignored: the namespace has no edge cache
"#]],
    );
}

#[test]
fn ttls_cannot_be_combined_with_hedges() {
    let hedged = TTL_WORLD.replace(
        r#"namespace = "kv", trace"#,
        r#"namespace = "kv", hedge.after = "1s", trace"#,
    );
    let error = load_error(&hedged, &NEGATIVE_TTL.replace("-5", "5"));
    assert_text(
        &error,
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
}
