//! The hostile inputs of `reference/bad_inputs.csv`, with their BI numbers. Each must be refused
//! quickly, with exit code 2 and a helpful message.

use indoc::{formatdoc, indoc};
use snapbox::str;

use super::{refused, small};
use crate::edgelag::{Folder, SMALL};
use crate::snapshot::{Transcript, stored};

/// An edit of the small scenario that must be refused: its name, and the texts to replace.
type Bad = (&'static str, &'static [(&'static str, &'static str)]);

const BAD: &[Bad] = &[
    // Syntax
    ("BI003 truncated", &[("[client.users]", "[client.\"use")]),
    ("BI005 key twice", &[("seed = 7", "seed = 7\nseed = 8")]),
    ("BI005 table twice", &[("mix =", "[network]\n#")]),
    ("BI007 unknown key", &[("seed = 7", "duration = \"60s\"")]),
    ("BI009 wrong type", &[("seed = 7", "seed = [1]")]),
    ("BI013 lone CR", &[("seed = 7\n", "seed = 7\r")]),
    ("BI017 NUL", &[("namespace.kv", "namespace.\"k\\u0000v\"")]),
    ("wrong type of table", &[("keys.count = 5", "keys = 5")]),
    // Units and numbers
    ("BI028 ambiguous M", &[("\"80ms\"", "\"5M\"")]),
    (
        "BI028 bits for bytes",
        &[("keys.count = 5", "keys = { count = 5, size = \"3Mb\" }")],
    ),
    (
        "BI030 nothing to simulate",
        &[("warmup = \"2s\"", ""), ("\"22s\"", "\"0s\"")],
    ),
    ("BI032 infinity", &[("\"20/s\"", "\"inf/s\"")]),
    ("BI032 NaN", &[("\"20/s\"", "\"nan/s\"")]),
    ("BI036 overflow", &[("\"22s\"", "\"1000000y\"")]),
    ("BI038 negative rate", &[("\"20/s\"", "\"-1/s\"")]),
    ("BI038 negative time", &[("\"80ms\"", "\"-80ms\"")]),
    (
        "BI042 share beyond 1",
        &[("keys.count = 5", "keys = { count = 5, existing = 5 }")],
    ),
    (
        "BI042 percent",
        &[(
            "keys.count = 5",
            "keys = { count = 5, existing = \"101%\" }",
        )],
    ),
    (
        "BI044 zipf 1e6",
        &[(
            "keys.count = 5",
            "keys = { count = 5, popularity.zipf = 1e6 }",
        )],
    ),
    (
        "BI044 zipf < 0",
        &[(
            "keys.count = 5",
            "keys = { count = 5, popularity.zipf = -1.0 }",
        )],
    ),
    (
        "BI044 zipf nan",
        &[(
            "keys.count = 5",
            "keys = { count = 5, popularity.zipf = nan }",
        )],
    ),
    ("BI046 comma", &[("\"20/s\"", "\"0,5/s\"")]),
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
        &[("ttl = \"2s\"", "ttl = \"2s\", sub_caches = 0")],
    ),
    (
        "many sub-caches",
        &[("ttl = \"2s\"", "ttl = \"2s\", sub_caches = 1001")],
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
            "cache.local = { ttl = \"1s\", entries = 0 }\ncache.edge",
        )],
    ),
    (
        "refresh beyond TTL",
        &[("ttl = \"2s\"", "ttl = \"2s\", refresh_ahead = \"3s\"")],
    ),
    (
        "no tags",
        &[("ttl = \"2s\"", "ttl = \"2s\", purge.by.tags = 0")],
    ),
    (
        "purges lost",
        &[("ttl = \"2s\"", "ttl = \"2s\", purge.loss = \"101%\"")],
    ),
    (
        "purge by what",
        &[("ttl = \"2s\"", "ttl = \"2s\", purge.by = \"tag\"")],
    ),
    (
        "purge of what",
        &[("ttl = \"2s\"", "ttl = \"2s\", purge = { key = 1 }")],
    ),
    (
        "purge without cache",
        &[("ttl = \"2s\"", "purge = { by = \"key\" }")],
    ),
    (
        "lease for several",
        &[(
            "ttl = \"2s\"",
            "ttl = \"2s\", coalesce = false, purge.lease = true",
        )],
    ),
    (
        "period of 0 s",
        &[("arrivals.poisson = \"20/s\"", "arrivals.every = \"0s\"")],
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
    ("BI049 R = 0", &[("r = 1", "r = 0")]),
    ("BI051 N as stated", &[("r = 1", "n = 5, r = 1")]),
    (
        "BI065 case",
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
        "BI065 case beyond ASCII",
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
        "BI065 decomposed",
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
    ("replica twice", &[("\"IAD\"", "\"FRA\"")]),
    ("no replicas", &[("[\"FRA\", \"IAD\", \"SIN\"]", "[]")]),
    (
        "empty edges",
        &[("edges = [\"FRA\", \"SIN\"]", "edges = []")],
    ),
    ("no edges", &[("edges = [\"FRA\", \"SIN\"]", "")]),
    (
        "edges of edges",
        &[("edges = [\"FRA\", \"SIN\"]", "edges = \"edges\"")],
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
            "primary-backup = { primary = \"GRU\" }",
        )],
    ),
    (
        "too many backups",
        &[(
            "quorum = { r = 1, w = 2 }",
            "primary-backup = { primary = \"FRA\", mode.semi-synchronous = 3 }",
        )],
    ),
    (
        "too many stores",
        &[("quorum = { r = 1, w = 2 }", "stores = { ack.k = 4 }")],
    ),
    ("upper tier nowhere", &[("cache.edge", "cache.upper")]),
    (
        "edge cache somewhere",
        &[("ttl = \"2s\"", "ttl = \"2s\", at = [\"FRA\"]")],
    ),
    (
        "no place on earth",
        &[
            (
                "rtt.constant = \"80ms\"",
                "rtt.geo = { profile = \"backbone\" }",
            ),
            ("[network]", "[locations.own]\nx = {}\n[network]"),
            ("at = \"edges\"", "at = \"x\""),
        ],
    ),
    // Hostile size
    (
        "BI075 1e15 events",
        &[("\"20/s\"", "\"1e9/s\""), ("\"22s\"", "\"30d\"")],
    ),
    (
        "BI075 period of 1 ns",
        &[("arrivals.poisson = \"20/s\"", "arrivals.every = \"1ns\"")],
    ),
    (
        "BI075 1e18 apart",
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
            ("\"20/s\"", "\"1e-9/s\""),
            ("seed = 7", "seed = 7\nsample = \"off\""),
        ],
    ),
    (
        "isolated writes of a year",
        &[
            ("trials = 4", "trials = 3"),
            (
                "cache.edge = { ttl = \"2s\" }",
                "visibility.isolated_writes = 9_999_999_999",
            ),
        ],
    ),
    // Names and paths
    (
        "BI067 long name",
        &[(
            "users",
            "uuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuuu",
        )],
    ),
    (
        "BI082 traversal",
        &[("client.users", "client.\"../../etc/cron.d/x\"")],
    ),
    ("BI082 parent", &[("client.users", "client.\"..\"")]),
    (
        "BI117 escape",
        &[("client.users", "client.\"\\u001b]0;pwn\\u0007\"")],
    ),
    ("BI119 bidi", &[("client.users", "client.\"fra\u{202e}\"")]),
    (
        "BI119 zero width",
        &[("client.users", "client.\"fra\u{200b}\"")],
    ),
    ("BI115 tab", &[("client.users", "client.\"\\t=1\"")]),
    ("blank name", &[("client.users", "client.\" \"")]),
    (
        "BI121 not expanded",
        &[("rtt.constant = \"80ms\"", "rtt.matrix = \"$HOME/x\"")],
    ),
];

#[test]
fn hostile_scenarios_are_refused() {
    let mut messages = Transcript::default();
    for (case, edits) in BAD {
        messages.add(case, refused(small(edits)).stderr());
    }
    messages.assert_eq(stored("diagnostics/hostile/hostile_scenarios_are_refused"));
}

/// Unusual but valid scenarios.
#[test]
fn unusual_scenarios_are_accepted() {
    let folder = Folder::with_small();
    folder.edgelag("run small.toml -o plain").run().exits(0);
    let plain = folder.bytes("plain/summary.csv");
    let odd: [(&str, String); 7] = [
        ("BI011 byte order mark", format!("\u{feff}{SMALL}")),
        ("CR LF", SMALL.replace('\n', "\r\n")),
        (
            "BI034 a rate of 5e-324",
            small(&[("\"20/s\"", "\"5e-324/s\"")]),
        ),
        (
            "BI040 nobody writes",
            small(&[("write = 0.1", "write = 0")]),
        ),
        ("BI053 TTL 0", small(&[("ttl = \"2s\"", "ttl = \"0s\"")])),
        ("nobody reads", small(&[("read = 0.9", "read = 0")])),
        (
            "no probes",
            small(&[("[client", "visibility.delays = []\n[client")]),
        ),
    ];

    for (case, text) in odd {
        let folder = Folder::empty().file("small.toml", text);
        let ran = folder.edgelag("run small.toml -o out").run();
        assert_eq!(ran.code(), 0, "{case}: {}", ran.stderr());
        let summary = folder.text("out/summary.csv");
        assert!(!summary.contains("NaN"), "{case}: {summary}");

        // Without reads no cache is filled, so no write meets the TTL. The maximum is then "at
        // least 0 s", overall and in both cities: an interval without an upper end.
        let unbounded_rows = if case == "nobody reads" { 3 } else { 0 };
        for text in ["inf", ",stale_for,max,0,s,0,inf,"] {
            let count = summary.matches(text).count();
            assert_eq!(count, unbounded_rows, "{case}: {summary}");
        }

        if case.starts_with("BI011") || case == "CR LF" {
            assert_eq!(summary.as_bytes(), plain, "{case}");
        }
        let row = |op: &str, metric: &str| {
            let row = summary
                .lines()
                .find(|row| row.contains(&format!(",kv,*,{op},{metric},rate,")));
            row.map(|row| row.split(',').nth(7).unwrap().to_owned())
        };
        match case {
            "BI040 nobody writes" => assert_eq!(row("read", "stale_rate").as_deref(), Some("0")),
            "BI053 TTL 0" => assert_eq!(row("read", "hit_ratio").as_deref(), Some("0")),
            "nobody reads" => assert_eq!(row("read", "stale_rate"), None),
            _ => {}
        }
    }
}

/// BI069: an interval needs two trials. With one trial the cell is empty, and a warning explains
/// it.
#[test]
fn one_trial_has_no_interval() {
    let folder = Folder::with_small();
    folder
        .edgelag("run small.toml --trials 1 -o out")
        .run()
        .exits(0)
        .stderr_eq(str![[r#"
warning: one trial gives no confidence intervals; set `trials` to 2 or more

"#]]);

    for row in folder.text("out/summary.csv").lines().skip(1) {
        let cells: Vec<&str> = row.split(',').collect();
        // Events that never occurred have an upper bound even with one trial.
        if cells[7] != "0" {
            assert_eq!(cells[9..11], ["", ""], "{row}");
        }
    }
}

/// BI015: the message names the invalid byte and its offset. Nothing is replaced silently.
#[test]
fn bytes_that_are_not_utf8() {
    let mut bytes = SMALL.as_bytes().to_vec();
    bytes.splice(0..0, *b"title = \"a\xffb\"\n");
    let ran = refused(&bytes);
    assert!(ran.stderr().contains("0xFF at offset 10"), "{ran:?}");

    ran.stderr_eq(str![[r#"
error: byte 0xFF at offset 10 is not valid UTF-8
 --> s.toml:1:11
  |
1 | title = "a�b"
  |           ^ invalid UTF-8
  |
  = help: save the file as UTF-8

"#]]);
}

/// BI019 and other inputs that aim to exhaust time or memory are refused within seconds.
#[test]
fn hostile_sizes_are_refused_quickly() {
    let refused = |text: String| {
        let folder = Folder::empty().file("s.toml", text);
        folder.edgelag("check s.toml").cpu_limit(20).run().exits(2)
    };
    refused(format!("title = \"{}\"\n", "x".repeat(50_000_000))).stderr_eq(str![[r#"
error: cannot read the scenario s.toml: it is larger than the limit of 4 MiB

"#]]);

    let mut messages = Transcript::default();
    for deep in [
        format!("{}b = 1\n", "a.".repeat(200_000)),
        format!("a = {}\n", "[".repeat(300_000)),
        format!("[{}b]\n", "a.".repeat(200_000)),
        format!("a = {}\n", "{b=".repeat(200_000)),
    ] {
        let start = format!("{}…", &deep[..10]);
        refused(deep).add_stderr_to(&mut messages, start);
    }

    messages.assert_eq(stored(
        "diagnostics/hostile/hostile_sizes_are_refused_quickly",
    ));

    let many: String = (0..20_000).map(|i| format!("bad{i} = 1\n")).collect();
    let ran = refused(many + SMALL);
    assert!(
        ran.stderr().len() < 100_000,
        "{} bytes of messages",
        ran.stderr().len()
    );
}

/// BI079: the number of points is refused before any allocation.
#[test]
fn a_sweep_of_a_million_points_is_refused() {
    let hundred: Vec<String> = (1..=100).map(|i| i.to_string()).collect();
    let list = hundred.join(", ");
    let sweep = formatdoc! {r#"
        [sweep]
        seed = [{list}]
        trials = [{list}]
        "namespace.kv.keys.count" = [{list}]
    "#};
    refused(format!("{SMALL}{sweep}")).stderr_eq(str![[r#"
error: the sweep has 1000000 points; the limit is 1000
  --> s.toml:19:1
   |
19 | [sweep]
   | ^^^^^^^
   |
   = help: use fewer values, or raise the limit: [limits] cases = …

"#]]);
}

/// BI073: more location names than the limit are refused.
#[test]
fn too_many_locations_are_refused() {
    let own: String = (0..5_001).map(|i| format!("l{i} = {{}}\n")).collect();
    let names: Vec<String> = (0..5_001).map(|i| format!("\"l{i}\"")).collect();
    let text = small(&[
        (
            "edges = [\"FRA\", \"SIN\"]",
            &format!("edges = [{}]", names.join(",")),
        ),
        ("[network]", &format!("[locations.own]\n{own}[network]")),
    ]);

    refused(text).stderr_eq(str![[r#"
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

/// Probes and legs are numbered with sixteen bits, so more are refused.
#[test]
fn too_many_delays_and_links_are_refused() {
    let delays: Vec<String> = (1..=1_001).map(|i| format!("\"{i}ms\"")).collect();
    let delays = format!("visibility.delays = [{}]\n[client", delays.join(","));
    refused(small(&[("[client", &delays)])).stderr_eq(str![[r#"
error: 1001 delays exceed the limit of 1000
  --> s.toml:14:21
   |
14 | ... = ["1ms","2ms","3ms","4ms","5ms","6ms","7ms","8...s","997ms","998ms","999ms","1000ms","1001ms"]
   |       ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^...^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^

"#]]);

    let links = "[[network.link]]\nlegs.request = \"1s\"\n".repeat(10_000);
    refused(format!("{SMALL}{links}")).stderr_eq(str![[r#"
error: 10000 links exceed the limit of 1000
  --> s.toml:19:1
   |
19 | [[network.link]]
   | ^^^^^^^^^^^^^^^^

"#]]);
}

/// Links between all pairs of a long list are processed in one pass.
#[test]
fn links_between_hundreds_of_locations_are_quick() {
    let link = indoc! {r#"
        [[network.link]]
        from = "edges"
        to = "edges"
        legs.request = "1ms"
    "#};
    let text = small(&[("edges = [\"FRA\", \"SIN\"]", "edges = \"all\"")]) + link;
    let folder = Folder::empty().file("s.toml", text);
    folder.edgelag("check s.toml").cpu_limit(5).run().exits(0);
}
