//! Runs that end when their estimates are precise enough.

use indoc::formatdoc;

use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, stored};

use crate::edgelag::Folder;

/// Writes the results to `out`, and returns the message about the trials.
fn run_until_precise(folder: &Folder, threads: u32) -> String {
    let until = r#"stale_rate{op="read"}+-3%"#;
    let command = format!("run small.toml -o out --force --threads {threads} --until {until}");
    folder.edgelag(&command).run().exits(0).stderr()
}

/// Four trials know the stale rate within some percent; the run doubles them until one point is
/// enough. The number of threads changes nothing, and the message names the trials.
#[test]
fn trials_are_added_until_the_precision_is_reached() {
    let folder = Folder::with_small();
    let message = run_until_precise(&folder, 1);
    let results = folder.results("out");
    let trials: u32 = message
        .split(' ')
        .next()
        .and_then(|count| count.parse().ok())
        .expect(&message);

    assert!(
        message.ends_with(" trials gave the requested precision\n"),
        "{message}"
    );
    assert!(trials > 4 && trials.is_power_of_two(), "{message}");
    assert_eq!(run_until_precise(&folder, 2), message);
    assert!(folder.results("out") == results);
}

/// Each point of a sweep gets as many trials as it needs.
#[test]
fn trials_are_added_to_the_points_of_a_sweep() {
    let until = r#"stale_rate{op="read"}+-1.5%"#;
    let folder = Folder::empty().file(
        "ttls.toml",
        formatdoc! {r#"
            {SMALL}
            [sweep]
            "namespace.kv.cache.edge.ttl" = ["1s", "20s"]
        "#},
    );

    let message = folder
        .edgelag(&format!("run ttls.toml --until {until} -o out"))
        .run()
        .exits(0)
        .stderr();
    assert!(
        message.ends_with(" trials gave the requested precision\n"),
        "{message}"
    );

    let cases = &folder.json("out/run.json")["cases"];
    let short = cases[0]["trials"].as_u64().unwrap();
    let long = cases[1]["trials"].as_u64().unwrap();
    assert_ne!(short, long);
    assert!(
        short.is_power_of_two() && long.is_power_of_two(),
        "{short} {long}"
    );
}

/// A precision that cannot be reached, and mistakes.
#[test]
fn a_wrong_precision_is_an_error() {
    let folder = Folder::with_small();

    let mut messages = Transcript::default();
    for until in ["0%", "soon", "stale_rat+-1%"] {
        let output = folder
            .edgelag(&format!("run small.toml -o out --until {until}"))
            .run()
            .exits(2);
        messages.add(until, output.stderr());
    }
    messages.assert_eq(stored("watch/a_wrong_precision_is_an_error"));
}
