//! Checks that hostile input is rejected quickly, with exit code 2 and a helpful message.

use indoc::{formatdoc, indoc};
use snapbox::str;

use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, stored};

use super::{check_invalid, edit_small};
use crate::edgelag::{CommandOutput, TestDir};

/// A case name, and the `(old, new)` replacements that make the small scenario invalid.
type InvalidEdit = (&'static str, &'static [(&'static str, &'static str)]);

const INVALID_EDITS: &[InvalidEdit] = &[
    // Syntax
    ("truncated", &[("[client.users]", "[client.\"use")]),
    ("key twice", &[("seed = 7", "seed = 7\nseed = 8")]),
    ("table twice", &[("mix =", "[network]\n#")]),
    ("unknown key", &[("seed = 7", r#"runtime = "60s""#)]),
    ("wrong type", &[("seed = 7", "seed = [1]")]),
    ("lone CR", &[("seed = 7\n", "seed = 7\r")]),
    ("NUL", &[("namespace.kv", "namespace.\"k\\u0000v\"")]),
    ("wrong type of table", &[("keys.count = 5", "keys = true")]),
    // Units and numbers
    ("ambiguous M", &[("\"80ms\"", "\"5M\"")]),
    (
        "bits for bytes",
        &[("keys.count = 5", r#"keys = { count = 5, size = "3Mb" }"#)],
    ),
    (
        "nothing to simulate",
        &[(r#"warmup = "2s""#, ""), ("\"22s\"", "\"0s\"")],
    ),
    ("infinity", &[("\"40/s\"", "\"inf/s\"")]),
    ("NaN", &[("\"40/s\"", "\"nan/s\"")]),
    ("overflow", &[("\"22s\"", "\"1000000y\"")]),
    ("negative rate", &[("\"40/s\"", "\"-1/s\"")]),
    ("negative time", &[("\"80ms\"", "\"-80ms\"")]),
    (
        "share beyond 1",
        &[("keys.count = 5", "keys = { count = 5, existing = 5 }")],
    ),
    (
        "percent",
        &[(
            "keys.count = 5",
            r#"keys = { count = 5, existing = "101%" }"#,
        )],
    ),
    (
        "zipf 1e6",
        &[(
            "keys.count = 5",
            "keys = { count = 5, popularity.zipf = 1e6 }",
        )],
    ),
    (
        "zipf < 0",
        &[(
            "keys.count = 5",
            "keys = { count = 5, popularity.zipf = -1.0 }",
        )],
    ),
    (
        "zipf nan",
        &[(
            "keys.count = 5",
            "keys = { count = 5, popularity.zipf = nan }",
        )],
    ),
    ("comma", &[("\"40/s\"", "\"0,5/s\"")]),
    (
        "seed above i64",
        &[("seed = 7", "seed = 9223372036854775808")],
    ),
    ("seed below 0", &[("seed = 7", "seed = -1")]),
    ("no trials", &[("trials = 4", "trials = 0")]),
    ("trials above u32", &[("trials = 4", "trials = 4294967296")]),
    ("no keys", &[("keys.count = 5", "keys.count = 0")]),
    (
        "too many keys",
        &[("keys.count = 5", "keys.count = 100000001")],
    ),
    (
        "no sub-caches",
        &[(r#"ttl = "2s""#, r#"ttl = "2s", sub_caches = 0"#)],
    ),
    (
        "many sub-caches",
        &[(r#"ttl = "2s""#, r#"ttl = "2s", sub_caches = 1001"#)],
    ),
    (
        "no processes",
        &[(
            "cache.edge",
            "cache.local = { ttl = \"1s\", sub_caches = 0 }\ncache.edge",
        )],
    ),
    (
        "no entries",
        &[(
            "cache.edge",
            "cache.local = { ttl = \"1s\", capacity.entries = 0 }\ncache.edge",
        )],
    ),
    (
        "refresh beyond TTL",
        &[(r#"ttl = "2s""#, r#"ttl = "2s", refresh_ahead = "3s""#)],
    ),
    (
        "no tags",
        &[(r#"ttl = "2s""#, r#"ttl = "2s", purge.by.tags = 0"#)],
    ),
    (
        "purges lost",
        &[(r#"ttl = "2s""#, r#"ttl = "2s", purge.loss = "101%""#)],
    ),
    (
        "purge by what",
        &[(r#"ttl = "2s""#, r#"ttl = "2s", purge.by = "tag""#)],
    ),
    (
        "purge of what",
        &[(r#"ttl = "2s""#, r#"ttl = "2s", purge = { key = 1 }"#)],
    ),
    (
        "purge without cache",
        &[(r#"ttl = "2s""#, r#"purge = { by = "key" }"#)],
    ),
    (
        "lease for several",
        &[(
            r#"ttl = "2s""#,
            r#"ttl = "2s", coalesce = false, purge.lease = true"#,
        )],
    ),
    (
        "period of 0 s",
        &[(r#"arrivals.poisson = "40/s""#, r#"arrivals.every = "0s""#)],
    ),
    (
        "empty mix",
        &[("{ read = 0.9, write = 0.1 }", "{ read = 0 }")],
    ),
    ("negative weight", &[("read = 0.9", "read = -0.9")]),
    ("infinite weight", &[("read = 0.9", "read = inf")]),
    (
        "latitude",
        &[(
            "[network]",
            indoc! {"
                [locations.own]
                x = { latitude = 91, longitude = 0 }
                [network]"},
        )],
    ),
    (
        "longitude",
        &[(
            "[network]",
            indoc! {"
                [locations.own]
                x = { latitude = 0, longitude = nan }
                [network]"},
        )],
    ),
    (
        "one coordinate",
        &[(
            "[network]",
            indoc! {"
                [locations.own]
                x = { latitude = 0 }
                [network]"},
        )],
    ),
    // Consistency
    ("R = 0", &[("r = 1", "r = 0")]),
    ("N as stated", &[("r = 1", "n = 5, r = 1")]),
    (
        "case",
        &[(
            "mix =",
            indoc! {r#"
                [client.Users]
                at = "FRA"
                namespace = "kv"
                arrivals.poisson = "1/s"
                #"#},
        )],
    ),
    (
        "case beyond ASCII",
        &[(
            "[network]",
            indoc! {r#"
                [locations.own]
                "é" = {}
                "É" = {}
                [network]"#},
        )],
    ),
    (
        "decomposed",
        &[("[network]", "[locations.own]\n\"e\u{301}\" = {}\n[network]")],
    ),
    (
        "name of a city",
        &[("[network]", "[locations.own]\nFRA = {}\n[network]")],
    ),
    (
        "name of the group",
        &[("[network]", "[locations.own]\nedges = {}\n[network]")],
    ),
    ("no replicas", &[(r#"["FRA", "IAD", "SIN"]"#, "[]")]),
    (
        "empty edges",
        &[(r#"edges = ["FRA", "SIN"]"#, "edges = []")],
    ),
    ("no edges", &[(r#"edges = ["FRA", "SIN"]"#, "")]),
    (
        "edges of edges",
        &[(r#"edges = ["FRA", "SIN"]"#, r#"edges = "edges""#)],
    ),
    (
        "two policies",
        &[(
            "quorum = { r = 1, w = 2 }",
            "quorum = { r = 1, w = 2 }\nreplication.stores.ack = \"all\"",
        )],
    ),
    (
        "foreign primary",
        &[(
            "quorum = { r = 1, w = 2 }",
            r#"primary-backup = { primary = "GRU" }"#,
        )],
    ),
    (
        "too many backups",
        &[(
            "quorum = { r = 1, w = 2 }",
            r#"primary-backup = { primary = "FRA", mode.semi-synchronous = 3 }"#,
        )],
    ),
    (
        "too many stores",
        &[("quorum = { r = 1, w = 2 }", "stores = { ack.k = 4 }")],
    ),
    ("upper tier nowhere", &[("cache.edge", "cache.upper")]),
    (
        "edge cache somewhere",
        &[(r#"ttl = "2s""#, r#"ttl = "2s", at = ["FRA"]"#)],
    ),
    (
        "no place on earth",
        &[
            (
                r#"rtt.constant = "80ms""#,
                r#"rtt.geo = { profile = "backbone" }"#,
            ),
            ("[network]", "[locations.own]\nx = {}\n[network]"),
            (r#"at = "edges""#, r#"at = "x""#),
        ],
    ),
    // Resource exhaustion
    (
        "1e15 events",
        &[("\"40/s\"", "\"1e9/s\""), ("\"22s\"", "\"30d\"")],
    ),
    (
        "period of 1 ns",
        &[(r#"arrivals.poisson = "40/s""#, r#"arrivals.every = "1ns""#)],
    ),
    (
        "1e18 apart",
        &[
            (
                "mix =",
                indoc! {r#"
                    [client.fast]
                    at = "FRA"
                    namespace = "kv"
                    arrivals.poisson = "1e9/s"
                    #"#},
            ),
            ("\"40/s\"", "\"1e-9/s\""),
            ("seed = 7", "seed = 7\nsample = \"off\""),
        ],
    ),
    (
        "isolated writes of a year",
        &[
            ("trials = 4", "trials = 3"),
            (
                r#"cache.edge = { ttl = "2s" }"#,
                "visibility.isolated_writes = 9_999_999_999",
            ),
        ],
    ),
    // Names and paths
    (
        "long name",
        &[(
            "users",
            "uuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuu",
        )],
    ),
    (
        "traversal",
        &[("client.users", r#"client."../../etc/cron.d/x""#)],
    ),
    ("parent", &[("client.users", r#"client."..""#)]),
    (
        "escape",
        &[("client.users", "client.\"\\u001b]0;pwn\\u0007\"")],
    ),
    ("bidi", &[("client.users", "client.\"fra\u{202e}\"")]),
    ("zero width", &[("client.users", "client.\"fra\u{200b}\"")]),
    ("tab", &[("client.users", "client.\"\\t=1\"")]),
    ("blank name", &[("client.users", r#"client." ""#)]),
    (
        "not expanded",
        &[(r#"rtt.constant = "80ms""#, r#"rtt.matrix = "$HOME/x""#)],
    ),
];

#[test]
fn rejects_hostile_scenarios() {
    let mut messages = Transcript::default();
    for (case, edits) in INVALID_EDITS {
        messages.add(case, check_invalid(edit_small(edits)).stderr());
    }
    messages.assert_eq(stored("diagnostics/hostile/hostile_scenarios_are_refused"));
}

/// Runs a valid scenario and returns its `summary.csv`.
///
/// Asserts that the file contains no NaNs, and that exactly `unbounded_rows` rows have an infinite
/// upper bound, all of them for maximum staleness.
#[track_caller]
fn summary_csv(text: &str, unbounded_rows: usize) -> String {
    let dir = TestDir::empty().file("small.toml", text);
    dir.edgelag("run small.toml -o out").run().exits(0);

    let summary = dir.text("out/summary.csv");
    assert!(!summary.contains("NaN"), "{summary}");
    for pattern in ["1e999", ",staleness,max,0,s,0,1e999,"] {
        assert_eq!(
            summary.matches(pattern).count(),
            unbounded_rows,
            "{summary}"
        );
    }
    summary
}

/// Returns the value of a read rate `metric` across all locations, or `None` if the summary has no
/// such row.
fn read_rate_value<'s>(summary: &'s str, metric: &str) -> Option<&'s str> {
    let (_, cells) = summary.split_once(&format!(",kv,*,read,{metric},rate,"))?;
    cells.split(',').next()
}

#[test]
fn bom_and_crlf_do_not_affect_results() {
    let plain = summary_csv(SMALL, 0);
    assert_eq!(summary_csv(&format!("\u{feff}{SMALL}"), 0), plain);
    assert_eq!(summary_csv(&SMALL.replace('\n', "\r\n"), 0), plain);
}

#[test]
fn accepts_subnormal_rate_and_empty_probe_list() {
    let idle = TestDir::empty().file("s.toml", edit_small(&[("40/s", "5e-324/s")]));
    assert!(
        idle.edgelag("run s.toml")
            .run()
            .exits(0)
            .stdout()
            .contains("No results")
    );

    summary_csv(
        &edit_small(&[("[client", "visibility.delays = []\n[client")]),
        0,
    );
}

#[test]
fn read_only_workload_has_no_stale_reads() {
    let summary = summary_csv(&edit_small(&[("write = 0.1", "write = 0")]), 0);
    assert_eq!(read_rate_value(&summary, "stale_rate"), Some("0"));
}

#[test]
fn zero_ttl_yields_no_hits() {
    let summary = summary_csv(&edit_small(&[(r#"ttl = "2s""#, r#"ttl = "0s""#)]), 0);
    assert_eq!(read_rate_value(&summary, "hit_ratio"), Some("0"));
}

#[test]
fn write_only_workload_has_no_stale_rate() {
    let summary = summary_csv(&edit_small(&[("read = 0.9", "read = 0")]), 0);
    assert_eq!(read_rate_value(&summary, "stale_rate"), None);
}

/// A confidence interval takes at least two trials, so a single-trial run leaves the interval cells
/// empty and prints a warning.
#[test]
fn one_trial_has_no_interval() {
    let dir = TestDir::with_small();
    dir.edgelag("run small.toml --trials 1 -o out")
        .run()
        .exits(0)
        .stderr_eq(str![[r#"
warning: one trial gives no confidence intervals; set `trials` to 2 or more
 --> --trials:1:8
  |
1 | trials=1
  |        ^

"#]]);

    for row in dir.table("out/summary.csv") {
        // Skip maxima and zero counts, which get an upper bound even from a single trial.
        if row["value"] != "0" && row["stat"] != "max" {
            assert_eq!(&row["ci_lo"], "", "{row:?}");
            assert_eq!(&row["ci_hi"], "", "{row:?}");
        }
    }
}

/// Decoding must not be lossy. The error reports the invalid byte and its offset.
#[test]
fn rejects_invalid_utf8() {
    let mut bytes = SMALL.as_bytes().to_vec();
    bytes.splice(0..0, *b"title = \"a\xffb\"\n");
    let output = check_invalid(&bytes);
    assert!(output.stderr().contains("0xFF at offset 10"), "{output:?}");

    output.stderr_eq(str![[r#"
error: byte 0xFF at offset 10 is not valid UTF-8
 --> s.toml:1:11
  |
1 | title = "a�b"
  |           ^ invalid UTF-8
  |
  = help: save the file as UTF-8

"#]]);
}

#[track_caller]
fn assert_rejected_quickly(text: String) -> CommandOutput {
    let dir = TestDir::empty().file("s.toml", text);
    dir.edgelag("check s.toml").cpu_limit(20).run().exits(2)
}

/// Oversized and deeply nested inputs must fail within seconds, without exhausting CPU or memory.
#[test]
#[ignore = "slow"]
fn rejects_oversized_input_quickly() {
    let long_title = format!("title = \"{}\"\n", "x".repeat(50_000_000));
    assert_rejected_quickly(long_title).stderr_eq(str![[r#"
error: cannot read the scenario s.toml: it is larger than the limit of 4 MiB

"#]]);

    let mut messages = Transcript::default();
    for nested_toml in [
        format!("{}b = 1\n", "a.".repeat(200_000)),
        format!("a = {}\n", "[".repeat(300_000)),
        format!("[{}b]\n", "a.".repeat(200_000)),
        format!("a = {}\n", "{b=".repeat(200_000)),
    ] {
        let prefix = format!("{}…", &nested_toml[..10]);
        assert_rejected_quickly(nested_toml).add_stderr_to(&mut messages, prefix);
    }

    messages.assert_eq(stored(
        "diagnostics/hostile/hostile_sizes_are_refused_quickly",
    ));

    let unknown_keys: String = (0..20_000).map(|i| format!("bad{i} = 1\n")).collect();
    let bytes = assert_rejected_quickly(unknown_keys + SMALL).stderr().len();
    assert!(bytes < 100_000, "{bytes} bytes of messages");
}

/// The case limit must be checked before any sweep points are allocated.
#[test]
fn rejects_million_point_sweep() {
    let values: Vec<String> = (1..=100).map(|i| i.to_string()).collect();
    let list = values.join(", ");
    let sweep = formatdoc! {r#"
        [sweep]
        seed = [{list}]
        trials = [{list}]
        "namespace.kv.keys.count" = [{list}]
    "#};
    check_invalid(format!("{SMALL}{sweep}")).stderr_eq(str![[r#"
error: the run has 1000000 cases; the limit is 1000
  --> s.toml:22:29
   |
22 | ... = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 1... 90, 91, 92, 93, 94, 95, 96, 97, 98, 99, 100]
   |       ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^...^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
   |
   = help: use fewer values, or raise the limit: [limits] cases = …

"#]]);
}

#[test]
fn rejects_too_many_locations() {
    let definitions: String = (0..5_001).map(|i| format!("l{i} = {{}}\n")).collect();
    let names: Vec<String> = (0..5_001).map(|i| format!("\"l{i}\"")).collect();
    let text = edit_small(&[
        (
            r#"edges = ["FRA", "SIN"]"#,
            &format!("edges = [{}]", names.join(",")),
        ),
        (
            "[network]",
            &format!("[locations.own]\n{definitions}[network]"),
        ),
    ]);

    check_invalid(text).stderr_eq(str![[r#"
error: 5001 locations exceed the limit of 2000
 --> s.toml:6:9
  |
6 | ... = ["l0","l1","l2","l3","l4","l5","l6","l7","l8"...995","l4996","l4997","l4998","l4999","l5000"]
  |       ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^...^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^

error: 5001 locations exceed the limit of 2000
 --> s.toml:7:1
  |
7 | [locations.own]
  | ^^^^^^^^^^^^^^^

"#]]);
}

/// The number of `visibility.delays` and `network.link` entries is capped, because probe reads and
/// network legs have 16-bit indices.
#[test]
fn rejects_too_many_delays_and_links() {
    let delays: Vec<String> = (1..=1_001).map(|i| format!("\"{i}ms\"")).collect();
    let delays = format!("visibility.delays = [{}]\n[client", delays.join(","));
    check_invalid(edit_small(&[("[client", &delays)])).stderr_eq(str![[r#"
error: 1001 delays exceed the limit of 1000
  --> s.toml:14:21
   |
14 | ... = ["1ms","2ms","3ms","4ms","5ms","6ms","7ms","8...s","997ms","998ms","999ms","1000ms","1001ms"]
   |       ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^...^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^

"#]]);

    let links = "[[network.link]]\nlegs.request = \"1s\"\n".repeat(10_000);
    check_invalid(format!("{SMALL}{links}")).stderr_eq(str![[r#"
error: 10000 links exceed the limit of 1000
  --> s.toml:19:1
   |
19 | [[network.link]]
   | ^^^^^^^^^^^^^^^^

"#]]);
}

/// An all-to-all link over hundreds of locations must resolve in a single pass.
#[test]
fn all_to_all_link_resolves_quickly() {
    let link = indoc! {r#"
        [[network.link]]
        from = "edges"
        to = "edges"
        legs.request = "1ms"
    "#};
    let text = edit_small(&[(r#"edges = ["FRA", "SIN"]"#, r#"edges = "all""#)]) + link;
    let dir = TestDir::empty().file("s.toml", text);
    dir.edgelag("check s.toml").cpu_limit(5).run().exits(0);
}
