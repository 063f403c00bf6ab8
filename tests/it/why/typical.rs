//! The stale read that a run explains on its report page.

use std::fs;

use serde_json::Value;

use crate::edgelag::Folder;

/// Whether the page in `results` shows a stale read. Asserts that the files there agree.
fn shows_a_stale_read(folder: &Folder, results: &str) -> bool {
    let names = folder.names(results);
    assert!(
        !names.iter().any(|name| name.starts_with("why")),
        "{names:?}"
    );

    let page = folder.text(&format!("{results}/report.html"));
    let has_file = names.contains(&"story.svg".to_owned());
    assert_eq!(page.contains("A typical stale read"), has_file);
    has_file
}

/// A run writes the chart of its page, and nothing else about the read.
#[test]
fn the_page_of_a_single_case_shows_a_stale_read() {
    let folder = Folder::with_small();
    folder.edgelag("run small.toml -q -o one").run().exits(0);
    assert!(shows_a_stale_read(&folder, "one"));

    let several = folder.edgelag("run small.toml -q -o several --vary ttl=1s,2s");
    several.run().exits(0);
    assert!(!shows_a_stale_read(&folder, "several"));

    folder
        .edgelag("run small.toml -q -o strict")
        .set("namespace.kv.cache={}")
        .set("namespace.kv.replication.quorum.r=2")
        .run()
        .exits(0);
    assert!(!shows_a_stale_read(&folder, "strict"));
}

fn manifest_after_why(folder: &Folder) -> Value {
    folder.edgelag("why out -q --at 10s").run().exits(0);
    folder.json("out/run.json")
}

#[test]
fn why_draws_no_read_that_the_page_already_shows() {
    let folder = Folder::with_small();
    folder.edgelag("run small.toml -q -o out").run().exits(0);

    // Makes the explained read that of the run.
    let mut manifest = manifest_after_why(&folder);
    let chart = manifest["parts"][0]["chart"].clone();
    assert!(chart.is_object());
    manifest["illustrations"]["charts"][1] = chart;
    fs::write(folder.at("out/run.json"), manifest.to_string()).unwrap();

    let part = &manifest_after_why(&folder)["parts"][0];
    assert!(
        part["lines"].is_array() && part["chart"].is_null(),
        "{part}"
    );
}

/// In lesson 5, writes are 20 s apart on average, and the TTL is 60 s. Fewer than a tenth of the stale
/// reads get a value that was outdated within a second; the read with the median age is one of them.
#[test]
fn the_typical_read_is_no_extreme_in_either_of_its_times() {
    let text = include_str!("../../../scenarios/lessons/05-what-a-ttl-costs/scenario.toml");
    let folder = Folder::empty().file("lesson.toml", text.replace("require =", "# require ="));
    folder.edgelag("run lesson.toml -q -o out").run().exits(0);

    let manifest: Value = serde_json::from_slice(&folder.bytes("out/run.json")).unwrap();
    let charts = manifest["illustrations"]["charts"].as_array().unwrap();
    let chart = charts.iter().find(|it| it["name"] == "story").unwrap();
    let time = |step: usize| {
        chart["plot"]["story"]["steps"][step]["at"]
            .as_f64()
            .unwrap()
    };
    let [stored, committed, read] = [0, 1, 2].map(time);

    assert!((2.0..40.0).contains(&(committed - stored)), "{chart}");
    assert!((5.0..45.0).contains(&(read - committed)), "{chart}");
}
