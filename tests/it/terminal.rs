//! Tests for terminal and CI output (JUnit, Markdown, and JSON). Terminal output must lead with the
//! summary, followed by one table that fits the screen.

mod formats;
mod visibility;
mod width;

use indoc::{formatdoc, indoc};
use unicode_width::UnicodeWidthStr;

use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{assert_text, stored};

use crate::edgelag::TestDir;

/// Returns the display width of `line` in columns, ignoring ANSI color codes.
fn width(line: &str) -> usize {
    let parts = line.split('\u{1b}').enumerate();
    let visible = parts.map(|(index, part)| {
        if index == 0 {
            part
        } else {
            part.split_once('m').map_or("", |(_, rest)| rest)
        }
    });
    visible.map(UnicodeWidthStr::width).sum()
}

#[track_caller]
fn assert_fits_terminal(text: &str) {
    let wide_lines: Vec<&str> = text.lines().filter(|line| width(line) > 100).collect();
    assert!(
        wide_lines.is_empty(),
        "{}\nin\n{text}",
        wide_lines.join("\n")
    );
}

/// A single run reports staleness, its cause, and latency first, followed by one metric per line.
#[test]
fn summary_comes_first() {
    let dir = TestDir::with_small();
    let text = dir.edgelag("run small.toml").run().exits(0).stdout();
    assert_text(&text, stored("terminal/run"));
    assert_fits_terminal(&text);

    let verbose = dir.edgelag("run small.toml -v").run().exits(0).stdout();
    assert_text(verbose, stored("terminal/run_verbose"));
}

/// Regression test: comparing 17 systems with long names used to print 353 lines.
#[test]
#[ignore = "slow"]
fn large_comparison_fits_screen() {
    let mut text = SMALL.to_owned();
    for number in 0..17 {
        let ttl = 10 + 300 * number;
        text += &formatdoc! {r#"
            [variant.system-with-a-long-name-{number}]
            "namespace.kv.cache.edge.ttl" = "{ttl}ms"
        "#};
    }
    let dir = TestDir::empty().file("s.toml", text);
    let text = dir.edgelag("run s.toml").run().exits(0).stdout();
    assert_fits_terminal(&text);
    assert!(text.lines().count() <= 35, "{text}");

    // Variant 0 sorts first because the shortest TTL gives the lowest stale rate.
    let first = text.lines().find(|line| line.starts_with("system-with"));
    assert!(
        first.unwrap().starts_with("system-with-a-long-name-0 "),
        "{text}"
    );
    assert_text(text, stored("terminal/many_variants"));
}

/// A primary that's down half the time accepts few writes, which makes its stale rate look good.
/// The summary must lead with the outage.
#[test]
fn failures_come_before_stale_reads() {
    let fault = indoc! {"
        [fault.iad]
        what.site-down.at = ['IAD']
        start = '6s'
        for = '12s'
    "};
    let variants = indoc! {"
        [variant.quorum]
        [variant.primary]
        'namespace.kv.cache' = {}
        'namespace.kv.replication' = { primary-backup = { primary = 'IAD' } }
    "};
    let dir = TestDir::empty().file("s.toml", format!("{SMALL}{fault}{variants}"));
    let text = dir.edgelag("run s.toml").run().exits(0).stdout();

    assert!(text.contains("\n\nWith primary, writes are down"), "{text}");
    assert_text(text, stored("terminal/two_variants"));
}

/// Runs a scenario and returns the `summary.csv` rows that start with `prefix`, with the prefix
/// stripped.
fn summary_rows(dir: &TestDir, args: &str, prefix: &str) -> Vec<String> {
    dir.edgelag(&format!("run {args} -o out -q")).run().exits(0);
    let summary = dir.text("out/summary.csv");
    summary
        .lines()
        .filter_map(|line| Some(line.strip_prefix(prefix)?.to_owned()))
        .collect()
}

/// Setting an optional TOML table to `"off"` removes it, even when the value comes from `--set` or
/// a sweep.
#[test]
fn off_removes_table() {
    let purged = SMALL.replace(r#"{ ttl = "2s" }"#, r#"{ ttl = "2s", purge = {} }"#);
    let sweep = formatdoc! {r#"
        {purged}[sweep]
        "namespace.kv.cache.edge.purge" = ["off", {{ loss = "10%" }}]
    "#};
    let dir = TestDir::with_small()
        .file("purged.toml", purged)
        .file("sweep.toml", sweep);

    let baseline = summary_rows(&dir, "small.toml", "small,,");
    assert!(!baseline.is_empty());
    assert_ne!(summary_rows(&dir, "purged.toml", "purged,,"), baseline);
    assert_eq!(
        summary_rows(
            &dir,
            "purged.toml --set namespace.kv.cache.edge.purge=off",
            "purged,,"
        ),
        baseline
    );

    // The sweep appends a column for the swept value.
    let with_column: Vec<String> = baseline.iter().map(|row| format!("{row},off")).collect();
    assert_eq!(
        summary_rows(&dir, "sweep.toml", "sweep,purge=off,"),
        with_column
    );
}
