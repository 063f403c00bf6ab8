//! Checks that workload comparison is semantic rather than textual: `22/s` equals `1320/min`.

use snapbox::str;

use edgelag_scenario::{self as scenario, SourceText, WorkloadPolicy};
use edgelag_test_support::snapshot::assert_text;

const WORKLOAD: &str = r#"duration = "60s"
locations.edges = ["FRA", "SIN"]
[namespace.kv]
keys.count = 50
replicas = ["IAD"]
replication.single = {}
[client.users]
at = ["FRA", "IAD"]
per_location = true
namespace = "kv"
arrivals.poisson = "22/s"
mix = { read = 0.9, write = 0.1 }
[client.jobs]
at = "edges"
per_location = true
namespace = "kv"
arrivals.poisson = "7/min"
mix = { read = 0.6, write = 0.3, delete = 0.1 }
[fault.cut]
what.partition.at = "SIN"
start = "10s"
for = "5s"
"#;

/// Loads `WORKLOAD` side by side with a copy edited by `replacements`. Returns the error message if
/// the workloads differ or fail to load.
fn compare_with(replacements: &[(&str, &str)]) -> Result<(), String> {
    let mut other = WORKLOAD.to_owned();
    for (original, replacement) in replacements {
        assert!(other.contains(original), "{original}");
        other = other.replace(original, replacement);
    }

    let no_files = |_: &str| Err("there are no files here".to_owned());
    let texts = [("first", WORKLOAD), ("other", other.as_str())];
    let texts = texts.map(|(name, text)| SourceText {
        name,
        path: name,
        bytes: text.as_bytes(),
        files: &no_files,
    });
    scenario::load_side_by_side(&texts, &[], WorkloadPolicy::Equal)
        .map(drop)
        .map_err(|error| error.to_string())
}

#[test]
fn equivalent_spellings_compare_equal() {
    #[track_caller]
    fn assert_equal(replacements: &[(&str, &str)]) {
        assert_eq!(compare_with(replacements), Ok(()));
    }

    assert_equal(&[("22/s", "1320/min")]);
    assert_equal(&[(r#""FRA", "IAD""#, r#""Washington", "Frankfurt""#)]);
    assert_equal(&[("read = 0.9, write = 0.1", "read = 9, write = 1")]);
    assert_equal(&[("0.6, write = 0.3, delete = 0.1", "6, write = 3, delete = 1")]);
    assert_equal(&[(r#"at = "SIN""#, r#"at = ["Singapore"]"#), ("5s", "5000ms")]);
    assert_equal(&[(
        "keys.count = 50",
        "keys = { count = 50, popularity = 'uniform' }",
    )]);
    assert_equal(&[
        (r#"at = "edges""#, r#"at = ["SIN", "FRA"]"#),
        (r#"locations.edges = ["FRA", "SIN"]"#, ""),
    ]);

    // Replicas and caches aren't part of the workload, so the comparison ignores them.
    assert_equal(&[(r#"["IAD"]"#, "['FRA']\ncache.edge.ttl = '5s'")]);
}

/// The error lists only the keys that differ, and quotes both values verbatim.
#[test]
fn differences_are_quoted_verbatim() {
    let error = compare_with(&[
        ("\"22/s\"", "\"1380/min\""),
        ("\"7/min\"", "\"420/h\""),
        ("keys.count = 50", "keys.count = 5"),
    ]);
    let error = error.unwrap_err();
    let differences: Vec<&str> = error
        .lines()
        .filter(|line| line.contains(" in `other`"))
        .collect();
    let expected = [
        "namespace.kv.keys: `{ count = 5 }` in `other`, `{ count = 50 }` in `first`",
        "client.users.arrivals: `{ poisson = \"1380/min\" }` in `other`, `{ poisson = \"22/s\" \
         }` in `first`",
    ];

    assert_eq!(differences.len(), expected.len(), "{error}");
    for (line, expected) in differences.iter().zip(expected) {
        assert!(line.ends_with(expected), "{line}");
    }
}

/// Location groups are compared by membership, not by name.
#[test]
fn detects_changed_group_membership() {
    let error = compare_with(&[(r#"["FRA", "SIN"]"#, r#"["SIN", "NRT"]"#)]).unwrap_err();
    assert_text(
        &error,
        str![[r#"
error: `other` and `first` have different workloads
 --> other:2:19
  |
2 | locations.edges = ["SIN", "NRT"]
  |                   ^^^^^^^^^^^^^^
  |
  = help: locations.edges: `["SIN", "NRT"]` in `other`, `["FRA", "SIN"]` in `first`
  = help: to compare systems under one workload: edgelag run SCENARIO --on SYSTEM,SYSTEM
  = help: to compare them anyway: --allow-different-workloads

"#]],
    );
}
