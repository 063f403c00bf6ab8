//! Snapshot tests for scenario errors and warnings, plus a check that warnings reach the results.

mod faults;
mod files;
mod flows;
mod hostile;
mod limits;
mod policies;
mod sites;
mod suggestions;
mod together;

use snapbox::{IntoData, str};

use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, assert_text, assert_text_like, stored};

use crate::edgelag::{CommandOutput, TestDir};

/// Runs `edgelag check` on `text` and asserts that it exits with code 2 and an empty stdout.
#[track_caller]
fn check_invalid(text: impl AsRef<[u8]>) -> CommandOutput {
    let dir = TestDir::empty().file("s.toml", text);
    dir.edgelag("check s.toml").run().exits(2).no_stdout()
}

/// Asserts that `edgelag check` rejects `text` with exactly the `expected` message.
#[track_caller]
fn assert_error(text: &str, expected: impl IntoData) {
    check_invalid(text).stderr_eq(expected);
}

/// Applies `(from, to)` replacements to the small scenario. Panics if a pattern doesn't match.
#[track_caller]
fn edit_small(replacements: &[(&str, &str)]) -> String {
    let mut text = SMALL.to_owned();
    for (from, to) in replacements {
        assert!(text.contains(from), "{from} is not in the small scenario");
        text = text.replace(from, to);
    }
    text
}

#[test]
fn misspelled_key() {
    assert_error(
        &edit_small(&[("duration", "duraton")]),
        str![[r#"
error: unknown key `duraton`
 --> s.toml:4:1
  |
4 | duraton = "22s"
  | ^^^^^^^ not a key of the scenario
  |
  = help: did you mean `duration`?

"#]],
    );
}

#[test]
fn missing_unit() {
    assert_error(
        &edit_small(&[(r#"ttl = "2s""#, "ttl = 2")]),
        str![[r#"
error: `2` has no unit
  --> s.toml:13:22
   |
13 | cache.edge = { ttl = 2 }
   |                      ^ the value of `namespace.kv.cache.edge.ttl`
   |
   = help: use "2s", or a time with a unit, such as "250ms", "60s" or "1h30m"

"#]],
    );
}

#[test]
fn more_acknowledgments_than_replicas() {
    assert_error(
        &edit_small(&[("w = 2", "w = 4")]),
        str![[r#"
error: `w` is 4; it must be from 1 to n, the number of replicas (3)
  --> s.toml:12:35
   |
12 | replication.quorum = { r = 1, w = 4 }
   |                                   ^

"#]],
    );
}

#[test]
fn unknown_location() {
    assert_error(
        &edit_small(&[("\"SIN\"]\n[network]", "\"SNI\"]\n[network]")]),
        str![[r#"
error: unknown location `SNI`
 --> s.toml:6:17
  |
6 | edges = ["FRA", "SNI"]
  |                 ^^^^^
  |
  = help: did you mean `SIN`?

"#]],
    );
    assert_error(
        &edit_small(&[(r#"at = "edges""#, r#"at = "Mordor-upon-Sea""#)]),
        str![[r#"
error: unknown location `Mordor-upon-Sea`
  --> s.toml:15:6
   |
15 | at = "Mordor-upon-Sea"
   |      ^^^^^^^^^^^^^^^^^
   |
   = help: pick one from `edgelag list locations`, or define it under [locations.own]

"#]],
    );
    assert_error(
        &edit_small(&[(r#"at = "edges""#, r#"at = "San Jose""#)]),
        str![[r#"
error: several locations are called `San Jose`
  --> s.toml:15:6
   |
15 | at = "San Jose"
   |      ^^^^^^^^^^
   |
   = help: use `SJO` (CR) or `SJC` (US)

"#]],
    );
}

#[test]
fn empty_file() {
    assert_error(
        "",
        str![[r#"
error: the scenario is empty
--> s.toml
 = help: run `edgelag new` to create one

"#]],
    );
}

#[test]
fn invalid_isolated_writes() {
    let count = "visibility.isolated_writes = 10_000_000_001";
    assert_error(
        &edit_small(&[
            (
                "w = 2 }",
                &format!("w = 2, writes_to = \"random\" }}\n{count}"),
            ),
            ("mix = { read = 0.9, write = 0.1 }", ""),
        ]),
        str![[r#"
error: `isolated_writes` is 10000000001; the limit is 10000000000
  --> s.toml:13:30
   |
13 | visibility.isolated_writes = 10_000_000_001
   |                              ^^^^^^^^^^^^^^
   |
   = help: increase `trials` instead; each trial draws its own isolated writes

error: isolated writes need direct reads from replicas, but this namespace has caches
  --> s.toml:13:30
   |
13 | visibility.isolated_writes = 10_000_000_001
   |                              ^^^^^^^^^^^^^^
   |
   = help: remove `isolated_writes`; probes and reads measure visibility behind caches

error: isolated writes must reach all replicas, but this policy does not send writes to all
  --> s.toml:13:30
   |
13 | visibility.isolated_writes = 10_000_000_001
   |                              ^^^^^^^^^^^^^^
   |
   = help: send writes to all replicas (writes_to = "all"), or remove `isolated_writes`

error: isolated writes need clients that write, but no client writes to this namespace
  --> s.toml:13:30
   |
13 | visibility.isolated_writes = 10_000_000_001
   |                              ^^^^^^^^^^^^^^
   |
   = help: add writes to a mix, such as { read = 0.99, write = 0.01 }

"#]],
    );

    // `isolated_writes = 0` is always valid.
    let none = edit_small(&[("w = 2 }", "w = 2 }\nvisibility.isolated_writes = 0")]);
    TestDir::empty()
        .file("s.toml", none)
        .edgelag("check s.toml")
        .run()
        .exits(0)
        .no_stderr();
}

#[test]
fn syntax_errors_are_reported_together() {
    assert_error(
        &edit_small(&[
            ("seed = 7", r#"seed = "x""#),
            (r#"duration = "22s""#, r#"duration = "22""#),
            ("quorum", "quorm"),
            (r#"ttl = "2s""#, r#"ttl = "2s", tttl = "1s""#),
            ("\"40/s\"", "\"20\""),
        ]),
        str![[r#"
error: expected an integer, found a string
 --> s.toml:1:8
  |
1 | seed = "x"
  |        ^^^ the value of `seed`

error: `22` has no unit
 --> s.toml:4:12
  |
4 | duration = "22"
  |            ^^^^ the value of `duration`
  |
  = help: use "22s", or a time with a unit, such as "250ms", "60s" or "1h30m"

error: unknown choice `quorm`
  --> s.toml:12:13
   |
12 | replication.quorm = { r = 1, w = 2 }
   |             ^^^^^ not a choice for `namespace.kv.replication`
   |
   = help: did you mean `quorum`?

error: unknown key `tttl`
  --> s.toml:13:28
   |
13 | cache.edge = { ttl = "2s", tttl = "1s" }
   |                            ^^^^ not a key of `namespace.kv.cache.edge`
   |
   = help: did you mean `ttl`?

error: `20` has no unit
  --> s.toml:17:20
   |
17 | arrivals.poisson = "20"
   |                    ^^^^ the value of `client.users.arrivals.poisson`
   |
   = help: use "20/s", or a rate with a unit, such as "400/s" or "12/h"

"#]],
    );
}

/// Validation, like parsing, keeps going after the first error.
#[test]
fn semantic_errors_are_reported_together() {
    assert_error(
        &edit_small(&[
            (r#"warmup = "2s""#, r#"warmup = "30s""#),
            ("\"IAD\"", "\"IDA\""),
            (r#"at = "edges""#, r#"at = "edgs""#),
            (r#"namespace = "kv""#, r#"namespace = "kw""#),
        ]),
        str![[r#"
error: nothing is measured: `duration` is not later than `warmup`
 --> s.toml:4:12
  |
4 | duration = "22s"
  |            ^^^^^
  |
  = help: only operations that start between `warmup` and `duration` are measured

error: unknown location `IDA`
  --> s.toml:11:20
   |
11 | replicas = ["FRA", "IDA", "SIN"]
   |                    ^^^^^
   |
   = help: did you mean `IAD`?

error: unknown location `edgs`
  --> s.toml:15:6
   |
15 | at = "edgs"
   |      ^^^^^^
   |
   = help: did you mean `edges`?

error: unknown namespace `kw`
  --> s.toml:16:13
   |
16 | namespace = "kw"
   |             ^^^^
   |
   = help: did you mean `kv`?

"#]],
    );
}

#[test]
fn error_points_into_extended_file() {
    let base = edit_small(&[(r#"ttl = "2s""#, "ttl = 2")]);
    let dir = TestDir::empty()
        .file("base.toml", base)
        .file("s.toml", "extends = \"base.toml\"\nseed = 1\n");
    let output = dir.edgelag("check s.toml").run().exits(2).no_stdout();

    assert_text(
        output.stderr(),
        str![[r#"
error: `2` has no unit
  --> base.toml:13:22
   |
13 | cache.edge = { ttl = 2 }
   |                      ^ the value of `namespace.kv.cache.edge.ttl`
   |
   = help: use "2s", or a time with a unit, such as "250ms", "60s" or "1h30m"

"#]],
    );
}

#[test]
fn error_points_at_preset_override() {
    assert_error(
        "extends = \"cards/workers-kv.toml\"\nnamespace.kv.cache.edge.tll = \"5s\"\n",
        str![[r#"
error: unknown key `tll`
 --> s.toml:2:25
  |
2 | namespace.kv.cache.edge.tll = "5s"
  |                         ^^^ not a key of `namespace.kv.cache.edge`
  |
  = help: did you mean `ttl`?

"#]],
    );
}

#[test]
fn error_points_at_set_flag() {
    let dir = TestDir::with_small();
    let output = dir
        .edgelag("check small.toml")
        .set("namespace.kv.cache.egde.ttl=5s")
        .run()
        .exits(2);
    assert_text(
        output.stderr(),
        str![[r#"
error: unknown key `egde`
 --> --set:1:20
  |
1 | namespace.kv.cache.egde.ttl=5s
  |                    ^^^^ not a key of `namespace.kv.cache`
  |
  = help: did you mean `edge`?

"#]],
    );
}

#[test]
fn invalid_sweep_point() {
    assert_error(
        &format!("{SMALL}[sweep]\n\"namespace.kv.replication.quorum.w\" = [1, 4]\n"),
        str![[r#"
error: `w` is 4; it must be from 1 to n, the number of replicas (3)
  --> s.toml:20:43
   |
20 | "namespace.kv.replication.quorum.w" = [1, 4]
   |                                           ^
   |
   = help: this error is in the case `w=4`

"#]],
    );
}

#[test]
fn malformed_settings() {
    let dir = TestDir::with_small();

    let mut messages = Transcript::default();
    for assignment in [
        "duration",
        "=1",
        "duration=",
        "a..b=1",
        "seed.x=1",
        r#"namespace.kv.replicas=["FRA""#,
        "namespace.kv.cache.edge.ttl=5",
        "namespace.kv.cache.edge.ttl=inf",
        "client.users.mix.read=-1",
        "namespace.kv.replication.quorum.w=4",
        "sweep=[1]",
        "sweep={seed=1}",
        "sweep={seed=[]}",
        "sweep={seed=[1,2,1]}",
        r#"sweep={"nothing.here"=[1,2]}"#,
    ] {
        dir.edgelag("check small.toml")
            .set(assignment)
            .run()
            .exits(2)
            .no_stdout()
            .add_stderr_to(&mut messages, assignment);
    }

    messages.assert_eq(stored("diagnostics/malformed_settings"));

    // This path nests far deeper than any valid key.
    let deep = format!("{}b=1", "a.".repeat(10_000));
    dir.edgelag("check small.toml")
        .set(&deep)
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: a path can have at most 40 keys
 --> --set:1:1
  |
1 | a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a...a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.b=1
  | ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^...^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^

"#]]);
}

#[test]
fn memory_limit_exceeded() {
    let dir = TestDir::with_small();
    let run = dir
        .edgelag("run small.toml -o out")
        .set("limits.memory=1MiB")
        .set("namespace.kv.keys.count=1000000")
        .set("client.users.arrivals.poisson=40000/s")
        .run()
        .exits(2);

    // Thread scheduling decides whether a trial finishes before the run hits the limit, hence the
    // wildcards.
    assert_text_like(
        run.stderr(),
        str![[r#"
error: the run needs more memory than its limit of 1 MiB
  = help: use fewer --threads, reduce trials, `sample` or the duration, or raise the limit: [limits] memory = "…GiB"
interrupted[..]
...
"#]],
    );
}

/// Results get shared without the run's stderr, so they must carry the warnings too.
#[test]
fn results_include_warnings() {
    let dir = TestDir::empty().file("s.toml", SMALL);
    let run_with = |extra_args: &str| {
        dir.edgelag(&format!("run s.toml --trials 1 {extra_args}"))
            .run()
            .exits(0)
    };
    let warning = "one trial gives no confidence intervals";
    assert!(
        run_with("--format markdown")
            .stdout()
            .contains(&format!("- **Note:** {warning}"))
    );

    let document = run_with("--format json").json();
    assert!(document["notes"][0].as_str().unwrap().contains(warning));
    assert!(dir.text("results/s/run.json").contains(warning));

    let page = crate::report::page::plain_text(&dir.text("results/s/report.html"));
    assert!(
        page.contains("One trial gives no confidence intervals"),
        "{page}"
    );

    dir.edgelag("run s.toml").run().exits(0);
    let manifest = dir.json("results/s/run.json");
    assert!(manifest.get("warnings").is_none());
}

#[test]
fn warnings_point_at_user_input() {
    let scenario = "\
[namespace.prefs]
system = 'workers-kv'
keys = 100
cache.edge.ttl = '5s'

[namespace.db]
keys = 100
replicas = ['IAD']
concurrency = 1
service = '20ms'

[client.users]
at = 'IAD'
namespace = 'db'
reads = '100/s'

[client.edge]
at = 'IAD'
namespace = 'prefs'
reads = '1/s'
";
    TestDir::empty()
        .file("s.toml", scenario)
        .edgelag("check s.toml --trials 1")
        .run()
        .exits(0)
        .stderr_eq(str![[r#"
warning: one trial gives no confidence intervals; set `trials` to 2 or more
 --> --trials:1:8
  |
1 | trials=1
  |        ^
warning: the upper tier's TTL of 1m limits the effect of shorter edge TTLs on `prefs`; shorten `namespace.prefs.cache.upper.ttl` too
 --> s.toml:4:18
  |
4 | cache.edge.ttl = '5s'
  |                  ^^^^
warning: offered load exceeds capacity: the load on the servers of `db` in Washington is 2.00; the queue grows without bound
 --> s.toml:9:15
  |
9 | concurrency = 1
  |               ^
warning: system limit violated: `prefs` has an edge TTL of 5s; the minimum is 30s (developers.cloudflare.com/kv, limits and API, 2026)
 --> s.toml:1:1
  |
1 | [namespace.prefs]
  | ^^^^^^^^^^^^^^^^^

"#]]);
}
