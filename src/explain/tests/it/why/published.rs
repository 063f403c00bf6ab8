//! Cross-checks `why` output for the published scenarios against the exported history.
//!
//! The checks cover:
//! - The stale read, the newest version, and the read's staleness in versions and in time.
//! - The missed write, including its start and commit times.
//! - The next fresh read.
//!
//! Cache entries, replica responses and acks, purges, and outages appear only in the trace. The
//! handwritten tests in the top-level `tests/it/why/known.rs` cover some of those.

use std::fs;

use serde_json::Value;

use edgelag_explain::{
    Example, Explanation, ReadSelector, SelectedReads, TrialContext, WhyReport, pick,
};
use edgelag_model::case::Case;
use edgelag_report::{HistoryColumns, WriteEnd, write_history};
use edgelag_sim::History;
use edgelag_test_support::exported_history::{self, HistoryRow, ZERO};
use edgelag_test_support::lab::{first_history, load_with};
use edgelag_test_support::repository::root;

fn read_scenario(scenario: &str) -> String {
    let path = root().join("scenarios").join(format!("{scenario}.toml"));
    fs::read_to_string(path).unwrap()
}

/// Converts a JSON timestamp to the exported history's time base.
fn to_history_time(nanos: &Value) -> Option<u64> {
    Some(ZERO.wrapping_add_signed(nanos.as_i64()?))
}

/// Asserts that every read in the report matches the exported history.
fn assert_matches_history(why: &WhyReport, history: &History) {
    let case = why.trial_context.case;
    let client_rows = export_rows(case, history, WriteEnd::Return);
    let commit_rows = export_rows(case, history, WriteEnd::Commit);

    let json: Value = serde_json::from_str(&why.to_json()).unwrap();
    for reported_read in json["reads"].as_array().unwrap() {
        let key = format!(
            "{}/{}",
            reported_read["namespace"].as_str().unwrap(),
            reported_read["key"]
        );
        let reads = client_rows
            .iter()
            .filter(|row| row.key == key && row.is_read());
        let writes = commit_rows
            .iter()
            .filter(|row| row.key == key && !row.is_read());

        let read = reads
            .clone()
            .find(|row| Some(row.start) == to_history_time(&reported_read["begun_ns"]))
            .unwrap();
        assert_eq!(read.end, to_history_time(&reported_read["ended_ns"]));
        assert_eq!(read.version, reported_read["version"].as_u64());
        assert_eq!(read.behind, reported_read["behind"].as_u64());
        assert_eq!(read.stale_by, reported_read["stale_by_ns"].as_u64());

        let prior_writes = writes
            .clone()
            .filter(|row| row.ok && row.end <= Some(read.start));
        assert_eq!(
            prior_writes.filter_map(|row| row.version).max(),
            reported_read["newest"].as_u64()
        );

        let missed_write = writes
            .filter(|row| row.version > read.version)
            .min_by_key(|row| (row.end.unwrap_or(u64::MAX), row.version))
            .unwrap();
        assert_eq!(
            missed_write.version,
            reported_read["missed"]["version"].as_u64()
        );
        assert_eq!(
            Some(missed_write.start),
            to_history_time(&reported_read["missed"]["begun_ns"])
        );
        assert_eq!(
            missed_write.end,
            to_history_time(&reported_read["missed"]["committed_ns"])
        );

        if let Some(start) = to_history_time(&reported_read["next_fresh_read_ns"]) {
            let fresh_read = reads.clone().find(|row| row.start == start).unwrap();
            assert!(start > read.start && fresh_read.version >= missed_write.version);
        }
    }
}

/// Verifies the stale-read explanations for each case's first trial, and asserts that exactly
/// `expected_stale_cases` cases have stale reads.
fn assert_explanations_hold(text: &str, settings: &[&str], expected_stale_cases: usize) {
    let settings: Vec<String> = settings.iter().map(|&setting| setting.to_owned()).collect();
    let scenario = load_with(text, &settings);

    let mut stale_cases = 0;
    for (position, case) in scenario.cases.iter().enumerate() {
        let history = first_history(case);
        let SelectedReads::Stale(picks) = pick(&history, &ReadSelector::default()) else {
            continue;
        };
        stale_cases += 1;

        let single_case = scenario.single_case(position);
        let trial_context = TrialContext {
            case,
            single_case: &single_case,
            trial: 0,
        };
        let reads: Vec<Example> = picks
            .into_iter()
            .map(|pick| {
                Example::StaleRead(Box::new(Explanation::new(&trial_context, &history, pick)))
            })
            .collect();
        let why = WhyReport {
            scenario: "case",
            trial_context,
            examples: &reads,
            load_problem: None,
            fixes: None,
        };
        assert_matches_history(&why, &history);
    }
    assert_eq!(stale_cases, expected_stale_cases);
}

#[test]
#[ignore = "slow"]
fn user_preferences() {
    // Keep the run small: the test exports and parses every read, even though it checks only a few
    // keys.
    let settings = ["duration=9min", "client.users.reads=500/s"];
    assert_explanations_hold(&read_scenario("user-preferences"), &settings, 1);
}

/// Checks the explanations across quorum sizes. Only the three cases with R + W ≤ 3 have stale
/// reads. With R = 1 and W = 2, the stale rate is 0.2%.
#[test]
#[ignore = "slow"]
fn quorum_n_r_w() {
    assert_explanations_hold(&read_scenario("quorum-n-r-w"), &[], 3);
}

/// A scenario with a small, frequently updated key space.
const BUSY_KEYS: &str = r#"
warmup = "190s"
duration = "255s"
seed = 23

[namespace.kv]
keys = { count = 300, popularity.zipf = 0.9, existing = 1, size = "200B" }
timeout = "2s"

[client.users]
at = ["SJC", "IAD", "LHR", "FRA", "SIN", "NRT", "GRU", "SYD"]
reads = "114/s"
updates = "6/s"
access.lognormal = { median = "2ms", sigma = 0.5 }
sessions = { users = 80, route_change = "2%" }
"#;

/// Checks the explanations for 14 presets. The first eight produce stale reads, and the other six
/// are strongly consistent.
#[test]
#[ignore = "slow"]
fn representative_presets() {
    let systems = "sweep.system=['workers-kv', 'cdn-purge-fastly', 'vercel-edge-config', \
                   'turso-embedded', 'primary-backup', 'cosmos-session', 'dynamodb-mrec', \
                   'cockroachdb-follower', 'cosmos-strong', 'dynamo-quorum', 'dynamodb-mrsc', \
                   'etcd', 'spanner', 'cockroachdb']";
    assert_explanations_hold(BUSY_KEYS, &[systems], 8);
}

#[test]
#[ignore = "slow"]
fn gossip() {
    let settings = [
        "namespace.kv.replicas=['SJC', 'IAD', 'LHR', 'FRA', 'SIN', 'NRT', 'GRU', 'SYD']",
        "namespace.kv.replication.gossip={ every = '500ms', fan_out = 3, direction = 'both' }",
        "namespace.kv.conflicts.hybrid-clock.skew.normal='1ms'",
    ];
    assert_explanations_hold(BUSY_KEYS, &settings, 1);
}

/// Exports `history` and parses it back into rows. `write_end` selects whether a write ends at its
/// client response or at its commit.
fn export_rows(case: &Case, history: &History, write_end: WriteEnd) -> Vec<HistoryRow> {
    let mut bytes = Vec::new();
    write_history(
        &mut bytes,
        case,
        history,
        write_end,
        HistoryColumns::Checked,
    )
    .unwrap();
    exported_history::parse(&bytes)
}
