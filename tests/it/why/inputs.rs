//! Tests that `why` can replay a results directory whose scenario depends on external input files.

use std::fs;

use indoc::indoc;
use snapbox::str;

use edgelag_test_support::scenario_text::SMALL;

use crate::edgelag::TestDir;

const RTT_CSV: &str = indoc! {"
    from,to,rtt_ms
    FRA,SIN,160
    FRA,IAD,90
    SIN,IAD,220
"};

/// Returns the `SMALL` scenario, modified to load its RTTs from `rtt.csv`.
fn scenario_with_rtt_file() -> String {
    SMALL.replace(r#"rtt.constant = "80ms""#, r#"rtt.matrix = "rtt.csv""#)
}

/// `run.json` embeds small input files, so `why` still works after the originals are deleted.
#[test]
fn manifest_embeds_small_inputs() {
    let dir = TestDir::empty()
        .file("s.toml", scenario_with_rtt_file())
        .file("rtt.csv", RTT_CSV);
    dir.edgelag("run s.toml -q").run().exits(0);
    let manifest = dir.json("results/s/run.json");
    let inputs = serde_json::json!([
        { "name": "rtt.csv", "text": RTT_CSV },
    ]);
    assert_eq!(manifest["inputs"], inputs);

    let from_scenario = dir.edgelag("why s.toml -o other").run().exits(0).stdout();
    fs::remove_file(dir.join("rtt.csv")).unwrap();

    let from_results = dir
        .edgelag("why results/s")
        .run()
        .exits(0)
        .no_stderr()
        .stdout();
    let (explanation, _files_written) = from_results.rsplit_once("\n\n").unwrap();
    let (expected, _files_written) = from_scenario.rsplit_once("\n\n").unwrap();
    assert_eq!(explanation, expected);
}

/// Input files that share a name must not collide when they belong to different scenarios.
#[test]
#[ignore = "slow"]
fn compared_scenarios_keep_separate_inputs() {
    let dir = TestDir::empty();
    let longer = RTT_CSV.replace("220", "440");
    for (name, round_trips) in [("a", RTT_CSV), ("b", longer.as_str())] {
        fs::create_dir(dir.join(name)).unwrap();
        fs::write(
            dir.join(&format!("{name}/{name}.toml")),
            scenario_with_rtt_file(),
        )
        .unwrap();
        fs::write(dir.join(&format!("{name}/rtt.csv")), round_trips).unwrap();
    }

    dir.edgelag("run a/a.toml b/b.toml -q -o out")
        .run()
        .exits(0);
    let from_scenario = dir
        .edgelag("why b/b.toml -o other --format json")
        .run()
        .exits(0)
        .json();

    for name in ["a", "b"] {
        fs::remove_dir_all(dir.join(name)).unwrap();
    }
    let from_results = dir
        .edgelag("why out --case b --format json")
        .run()
        .exits(0)
        .json();
    assert_eq!(from_results["reads"], from_scenario["reads"]);
}

/// The manifest stores only a path and hash for a large input, so `why` must reject the file if it
/// has changed.
#[test]
fn large_inputs_are_reloaded_and_verified() {
    let mut trace = "time,location,key,op\n".to_owned();
    for row in 0..4_000 {
        let second = f64::from(row) / 200.0;
        let location = if row % 2 == 0 { "FRA" } else { "SIN" };
        let op = if row % 10 == 0 { "set" } else { "get" };
        trace += &format!("{second},{location},k{},{op}\n", row % 5);
    }
    assert!(trace.len() > 64 << 10);

    let text = SMALL
        .replace(
            r#"arrivals.poisson = "40/s""#,
            r#"trace = { file = "t.csv", start = "0" }"#,
        )
        .replace("mix = { read = 0.9, write = 0.1 }\n", "");
    let dir = TestDir::empty().file("s.toml", text).file("t.csv", &trace);
    dir.edgelag("run s.toml -q").run().exits(0);

    let manifest = dir.json("results/s/run.json");
    assert_eq!(manifest["inputs"][0]["file"]["path"], "t.csv");
    dir.edgelag("why results/s -q").run().exits(0);

    fs::write(dir.join("t.csv"), trace.replace("k1", "k2")).unwrap();
    dir.edgelag("why results/s -q")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: cannot read `t.csv`: t.csv has changed since the run
  --> s:29:1
   |
29 | [client.users.trace]
   | ^^^^^^^^^^^^^^^^^^^^

"#]]);
}
