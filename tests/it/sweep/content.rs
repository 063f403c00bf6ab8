//! Tests that saved trials are keyed by the scenario's content hash, which ignores formatting.

use std::fs;

use snapbox::str;

use edgelag_base::SourceFile;
use edgelag_scenario::{Scenario, Setting, load, presets};
use edgelag_test_support::fixtures::workloads::FOUR_POINT_SWEEP;
use edgelag_test_support::repository::root;

use super::baseline_results;
use crate::edgelag::TestDir;

/// Loads a scenario, resolving file references against the repository's `scenarios` directory.
fn load_scenario(text: &str, settings: &[&str]) -> Scenario {
    let dir = root().join("scenarios");
    let read_file = |name: &str| {
        fs::read(dir.join(name))
            .map(SourceFile::from)
            .map_err(|error| error.to_string())
    };
    let settings: Vec<_> = settings
        .iter()
        .map(|&setting| Setting::from_set(setting))
        .collect();
    load("scenario", text.as_bytes(), &settings, &read_file)
        .unwrap_or_else(|error| panic!("{error}"))
}

/// Returns the TOML source of each top-level bundled scenario and each preset's starter scenario.
fn bundled_scenarios() -> Vec<String> {
    let mut texts = Vec::new();
    for entry in fs::read_dir(root().join("scenarios")).unwrap() {
        let path = entry.unwrap().path();
        if path
            .extension()
            .is_some_and(|extension| extension == "toml")
        {
            texts.push(fs::read_to_string(path).unwrap());
        }
    }
    texts.extend(presets().iter().map(edgelag_scenario::starter_scenario));
    texts
}

/// The hash ignores comments, blank lines, table order after merging, and `limits`, but covers the
/// seed.
#[test]
#[ignore = "slow"]
fn formatting_does_not_change_content_hash() {
    for text in bundled_scenarios() {
        let Scenario {
            title,
            content,
            variants,
            merged_toml,
            ..
        } = load_scenario(&text, &[]);
        let commented = text.replace("\n[", "\n# a comment\n\n   [");
        assert!(commented != text);
        assert_eq!(load_scenario(&commented, &[]).content, content, "{title}");

        // Skip scenarios with variants. Each variant has its own merged TOML, so `merged_toml` is
        // empty.
        if variants.is_empty() {
            assert_eq!(load_scenario(&merged_toml, &[]).content, content, "{title}");
            assert_eq!(
                load_scenario(&text, &["limits.waiting=99"]).content,
                content,
                "{title}"
            );
            assert_ne!(
                load_scenario(&text, &["seed=4711"]).content,
                content,
                "{title}"
            );
        }
    }
}

/// A sweep with an upper cache tier. The tier's position in the TOML text must not leak into the
/// content hash.
const UPPER_TIER_SWEEP: &str = r#"seed = 1
trials = 2
duration = "10s"
[locations]
edges = ["GRU", "LHR"]
[network]
rtt.constant = "60ms"
[namespace.kv]
keys.count = 3
replicas = ["IAD"]
replication.single = {}
cache.edge.ttl = "1s"
cache.upper = { ttl = "2s", at = ["SYD", "NRT"] }
[client.users]
at = "edges"
per_location = true
namespace = "kv"
arrivals.poisson = "5/s"
[sweep]
seed = [1, 2]
"#;

#[test]
fn merges_shards_with_upper_tier() {
    let expected = baseline_results(UPPER_TIER_SWEEP);
    let dir = TestDir::empty().file("s.toml", UPPER_TIER_SWEEP);
    dir.edgelag("run s.toml --shard 1/2").run().exits(0);
    let dir = dir.file(
        "s.toml",
        format!("# Between the shards somebody has added a comment.\n{UPPER_TIER_SWEEP}"),
    );
    dir.edgelag("run s.toml --shard 2/2").run().exits(0);
    dir.edgelag("report results/s-shards").run().exits(0);
    assert!(dir.results("results/s") == expected, "the bytes differ");
}

/// Builds a CSV matrix with the same RTT between every pair of locations in `UPPER_TIER_SWEEP`.
fn rtt_matrix(rtt_ms: u32) -> String {
    let locations = ["GRU", "LHR", "IAD", "SYD", "NRT"];
    let mut table = "from,to,rtt_ms\n".to_owned();
    for (index, from) in locations.iter().enumerate() {
        for to in &locations[index + 1..] {
            table += &format!("{from},{to},{rtt_ms}\n");
        }
    }
    table
}

/// The content hash must cover the files that a scenario references.
#[test]
fn changed_rtt_matrix_invalidates_saved_trials() {
    let text = UPPER_TIER_SWEEP.replace(r#"rtt.constant = "60ms""#, r#"rtt.matrix = "m.csv""#);
    let dir = TestDir::empty()
        .file("s.toml", text)
        .file("m.csv", rtt_matrix(60));
    dir.edgelag("run s.toml -q --shard 1/2 -o shard")
        .run()
        .exits(0);
    dir.edgelag("run s.toml -q --shard 1/2 -o shard")
        .run()
        .exits(0);

    let dir = dir.file("m.csv", rtt_matrix(80));
    dir.edgelag("run s.toml --shard 1/2 -o shard")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: shard/trials.edgelag contains 2 trials from a different scenario, seed or settings
  = note: they were written by `edgelag run s.toml --trials 2`
  = note: this command is `edgelag run s.toml --trials 2`
  = help: rerun the first command to resume it
  = help: or choose another folder with --out, or delete the file to start again

"#]]);
}

/// A 100-point TTL sweep must print the range of the stale rate, and only the best cases and those that the
/// headline quotes.
#[test]
#[ignore = "slow"]
fn long_sweep_prints_trend_and_truncated_table() {
    let (scenario, _) = FOUR_POINT_SWEEP.split_once("[sweep]").unwrap();
    let axis = r#""namespace.kv.cache.edge.ttl" = { from = "50ms", to = "5s", steps = 100 }"#;
    let dir = TestDir::empty().file("s.toml", format!("{scenario}[sweep]\n{axis}\n"));
    let text = dir.edgelag("run s.toml").run().exits(0).stdout();
    assert!(
        text.contains("with TTL 50 ms\n")
            && text.contains(" of 100 cases")
            && text.lines().count() < 45,
        "{text}"
    );
}
