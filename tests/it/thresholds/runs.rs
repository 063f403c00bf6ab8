//! Tests that threshold summaries disclose what went untested and that searches are reproducible.

use indoc::indoc;

use edgelag_test_support::assessed::{check, metric_value};
use edgelag_test_support::fixtures::thresholds::{EXACT, MIX, TTL, with_cache, with_thresholds};

use crate::edgelag::TestDir;
use crate::sweep::finish_after_kills;

/// Builds a scenario with a 0.1 s outage. Writes average one every 5 s.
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
    let dir = TestDir::empty().file("s.toml", with_thresholds(thresholds, text));
    dir.edgelag("run s.toml").run().exits(code).stdout()
}

#[test]
fn writes_are_untested_if_none_overlap_fault() {
    let stdout = summary(&["error_rate == 0"], &with_rare_writes(), 3);
    assert!(
        stdout.contains("write errors in the worst phase unknown"),
        "{stdout}"
    );
    assert!(
        stdout.contains("no such operation was measured"),
        "{stdout}"
    );
}

#[test]
fn summary_omits_staleness_without_writes() {
    let stdout = summary(&[], &with_cache(&EXACT.replace(MIX, ""), "5s"), 0);
    assert!(
        stdout.contains("no writes") && !stdout.to_lowercase().contains("stale"),
        "{stdout}"
    );
}

/// The measured outage must be the full 10 s regardless of the threshold's limit. Only reads are
/// frequent enough to measure it, since most or all of the outage can fall between two writes.
#[test]
fn longest_outage_is_independent_of_limit() {
    let text = with_rare_writes()
        .replace("'0.1s'", "'10s'")
        .replace("0.995, write = 0.005", "0.999, write = 0.001");

    for threshold in ["longest_outage < 11s", "longest_outage < 60s"] {
        assert!(
            metric_value(&check(threshold, &text)).value() > 9.9,
            "{threshold}"
        );
    }
    let rare = text.replace("40/s", "0.2/s");
    let stdout = summary(
        &["longest_outage < 60s"],
        &rare.replace("0.999, write = 0.001", "1"),
        0,
    );
    assert!(stdout.contains('–'), "{stdout}");
    assert!(!stdout.contains('≥'), "{stdout}");
}

/// The threshold must fail because of stale reads outside the outage (0.8 writes/s per key, 0.3 s
/// TTL). No write commits during the outage, so the reads it delays are fresh and dilute the
/// overall rate.
#[test]
fn outage_does_not_mask_stale_reads() {
    let outage = indoc! {"
        [fault.outage]
        what.site-down.at = 'IAD'
        start = '10s'
        for = '100s'
    "};
    let cached = EXACT
        .replace("41s", "140s")
        .replace("keys.count = 5", "keys.count = 5\ncache.edge.ttl = '0.3s'");
    let text = with_thresholds(&["stale_rate < 4%"], &format!("{cached}{outage}"));

    let dir = TestDir::empty().file("s.toml", text);
    let stdout = dir.edgelag("run s.toml").run().exits(1).stdout();
    assert!(
        stdout.contains("FAIL: ") && stdout.contains("of reads are stale after the fault"),
        "{stdout}"
    );
    assert!(stdout.contains("must be < 4%"), "{stdout}");
}

/// Creates a directory where `run s.toml` searches for the longest TTL that meets a threshold.
fn search_dir() -> TestDir {
    TestDir::empty().file("s.toml", with_thresholds(&["stale_rate < 22%"], TTL))
}

/// Runs the search to completion and returns its working directory.
fn run_uninterrupted_search(threads: u32) -> TestDir {
    let dir = search_dir();
    let command = format!("run s.toml --threads {threads}");
    dir.edgelag(&command).run().exits(0);
    dir
}

#[test]
fn results_are_independent_of_thread_count() {
    let single_threaded = run_uninterrupted_search(1).results("results/s");
    let multi_threaded = run_uninterrupted_search(3).results("results/s");
    assert!(single_threaded == multi_threaded, "the bytes differ");
}

/// A killed search resumes from its completed trials and must produce byte-identical results.
#[test]
#[ignore = "slow"]
fn interrupted_search_gives_same_results() {
    let expected = run_uninterrupted_search(2).results("results/s");

    let dir = search_dir();
    finish_after_kills(&dir, || dir.edgelag("run s.toml"), 8_000);
    assert!(dir.results("results/s") == expected, "the bytes differ");

    let names = dir.file_names("results/s");
    assert!(!names.contains(&"trials.edgelag".to_owned()), "{names:?}");
}
