//! Runs with thresholds: summaries of what is untested, and searches that can be repeated.

use indoc::indoc;

use edgelag_test_support::assessed::{check, value_of};
use edgelag_test_support::fixtures::thresholds::{EXACT, MIX, TTL, requiring, with_cache};

use crate::edgelag::Folder;
use crate::sweep::finish_after_kills;

/// A write every 5 s, and a fault of 0.1 s.
fn with_rare_writes() -> String {
    let outage = indoc! {"
        [fault.outage]
        what.site-down.at = 'IAD'
        start = '10s'
        for = '0.1s'
    "};
    let mix = "mix = { read = 0.995, write = 0.005 }";
    format!("{}{outage}", EXACT.replace(MIX, mix))
}

fn summary(thresholds: &[&str], text: &str, code: i32) -> String {
    let folder = Folder::empty().file("s.toml", requiring(thresholds, text));
    folder.edgelag("run s.toml").run().exits(code).stdout()
}

#[test]
fn writes_that_miss_the_fault_are_untested() {
    let said = summary(&["error_rate == 0"], &with_rare_writes(), 3);
    assert!(
        said.contains("write errors in the worst phase unknown"),
        "{said}"
    );
    assert!(said.contains("no such operation was measured"), "{said}");
}

#[test]
fn without_writes_the_summary_does_not_call_reads_fresh() {
    let said = summary(&[], &with_cache(&EXACT.replace(MIX, ""), "5s"), 0);
    assert!(
        said.contains("no writes") && !said.to_lowercase().contains("stale"),
        "{said}"
    );
}

/// The reads show all 10 s of the outage. The rare writes show less, and may hide up to 10 s.
#[test]
fn a_time_without_answers_is_the_longest_whatever_the_limit() {
    let text = with_rare_writes()
        .replace("'0.1s'", "'10s'")
        .replace("0.995, write = 0.005", "0.999, write = 0.001");

    for threshold in ["longest_outage < 11s", "longest_outage < 60s"] {
        assert!(
            value_of(&check(threshold, &text)).value() > 9.9,
            "{threshold}"
        );
    }
    let rare = text.replace("40/s", "0.2/s");
    let said = summary(
        &["longest_outage < 60s"],
        &rare.replace("0.999, write = 0.001", "1"),
        0,
    );
    assert!(said.contains('–'), "{said}");
    assert!(!said.contains('≥'), "{said}");
}

/// Nothing is written during the outage, so the reads that wait for its end are fresh. Outside of
/// it, each key is written 0.8 times a second and cached for 0.3 s.
#[test]
fn an_outage_does_not_hide_stale_reads() {
    let outage = indoc! {"
        [fault.outage]
        what.site-down.at = 'IAD'
        start = '10s'
        for = '100s'
    "};
    let cached = EXACT
        .replace("41s", "140s")
        .replace("keys.count = 5", "keys.count = 5\ncache.edge.ttl = '0.3s'");
    let text = requiring(&["stale_rate < 4%"], &format!("{cached}{outage}"));

    let folder = Folder::empty().file("s.toml", text);
    let said = folder.edgelag("run s.toml").run().exits(1).stdout();
    assert!(said.contains("FAIL: stale reads after the fault"), "{said}");
    assert!(said.contains("must be < 4%"), "{said}");
}

/// A folder in which `run s.toml` searches for the longest TTL that meets a threshold.
fn folder_with_search() -> Folder {
    Folder::empty().file("s.toml", requiring(&["stale_rate < 22%"], TTL))
}

/// The folder after a search that nothing has disturbed.
fn undisturbed_search(threads: u32) -> Folder {
    let folder = folder_with_search();
    let command = format!("run s.toml --threads {threads}");
    folder.edgelag(&command).run().exits(0);
    folder
}

#[test]
fn results_do_not_depend_on_threads() {
    let with_one = undisturbed_search(1).results("results/s");
    let with_three = undisturbed_search(3).results("results/s");
    assert!(with_one == with_three, "the bytes differ");
}

/// Completed trials are kept, and the result is the same.
#[test]
#[ignore = "slow"]
fn an_interrupted_search_gives_the_same_results() {
    let expected = undisturbed_search(2).results("results/s");

    let folder = folder_with_search();
    finish_after_kills(&folder, || folder.edgelag("run s.toml"), 8_000);
    assert!(folder.results("results/s") == expected, "the bytes differ");

    let names = folder.names("results/s");
    assert!(!names.contains(&"trials.edgelag".to_owned()), "{names:?}");
}
