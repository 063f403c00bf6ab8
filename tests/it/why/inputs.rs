//! Explanations from results folders whose scenarios have files beside them.

use std::fs;

use indoc::indoc;
use snapbox::str;

use edgelag_test_support::scenario_text::SMALL;

use crate::edgelag::Folder;

const ROUND_TRIPS: &str = indoc! {"
    from,to,rtt_ms
    FRA,SIN,160
    FRA,IAD,90
    SIN,IAD,220
"};

/// `SMALL` with round trips from a file.
fn with_files() -> String {
    SMALL.replace(r#"rtt.constant = "80ms""#, r#"rtt.matrix = "rtt.csv""#)
}

/// `run.json` contains the text of small files, so the originals are not needed.
#[test]
fn small_files_are_stored_with_the_results() {
    let folder = Folder::empty()
        .file("s.toml", with_files())
        .file("rtt.csv", ROUND_TRIPS);
    folder.edgelag("run s.toml -q").run().exits(0);
    let manifest = folder.json("results/s/run.json");
    let inputs = serde_json::json!([
        { "name": "rtt.csv", "text": ROUND_TRIPS },
    ]);
    assert_eq!(manifest["inputs"], inputs);

    let of_scenario = folder
        .edgelag("why s.toml -o other")
        .run()
        .exits(0)
        .stdout();
    fs::remove_file(folder.at("rtt.csv")).unwrap();

    let of_results = folder
        .edgelag("why results/s")
        .run()
        .exits(0)
        .says_nothing()
        .stdout();
    let (explanation, _files_written) = of_results.rsplit_once("\n\n").unwrap();
    let (expected, _files_written) = of_scenario.rsplit_once("\n\n").unwrap();
    assert_eq!(explanation, expected);
}

/// Each of several compared scenarios has its own files, even if their names are equal.
#[test]
#[ignore = "slow"]
fn compared_scenarios_have_their_own_files() {
    let folder = Folder::empty();
    let longer = ROUND_TRIPS.replace("220", "440");
    for (name, round_trips) in [("a", ROUND_TRIPS), ("b", longer.as_str())] {
        fs::create_dir(folder.at(name)).unwrap();
        fs::write(folder.at(&format!("{name}/{name}.toml")), with_files()).unwrap();
        fs::write(folder.at(&format!("{name}/rtt.csv")), round_trips).unwrap();
    }

    folder
        .edgelag("run a/a.toml b/b.toml -q -o out")
        .run()
        .exits(0);
    let of_scenario = folder
        .edgelag("why b/b.toml -o other --format json")
        .run()
        .exits(0)
        .json();

    for name in ["a", "b"] {
        fs::remove_dir_all(folder.at(name)).unwrap();
    }
    let of_results = folder
        .edgelag("why out --case b --format json")
        .run()
        .exits(0)
        .json();
    assert_eq!(of_results["reads"], of_scenario["reads"]);
}

/// Of larger files, only path and hash are stored. A changed file is rejected.
#[test]
fn large_files_are_found_again() {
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
    let folder = Folder::empty().file("s.toml", text).file("t.csv", &trace);
    folder.edgelag("run s.toml -q").run().exits(0);

    let manifest = folder.json("results/s/run.json");
    assert_eq!(manifest["inputs"][0]["file"]["path"], "t.csv");
    folder.edgelag("why results/s -q").run().exits(0);

    fs::write(folder.at("t.csv"), trace.replace("k1", "k2")).unwrap();
    folder
        .edgelag("why results/s -q")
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
