//! The output for people and for CI services: the answer first, one table that fits a terminal,
//! JUnit, Markdown, JSON.

mod formats;
mod visibility;
mod width;

use unicode_width::UnicodeWidthStr;

use crate::edgelag::{Folder, SMALL};
use crate::snapshot::{assert_text, stored};

/// The number of columns of a line, without codes for colours.
fn width(line: &str) -> usize {
    let parts = line.split('\u{1b}').enumerate();
    let visible = parts.map(|(at, part)| {
        if at == 0 {
            part
        } else {
            part.split_once('m').map_or("", |(_, rest)| rest)
        }
    });
    visible.map(UnicodeWidthStr::width).sum()
}

#[track_caller]
fn assert_narrow(text: &str) {
    let wide: Vec<&str> = text.lines().filter(|line| width(line) > 80).collect();
    assert!(wide.is_empty(), "{}\nin\n{text}", wide.join("\n"));
}

/// Five variants with long names do not fit side by side. The table has the same metrics as in a
/// wide terminal.
#[test]
fn a_table_of_five_variants_has_all_metrics() {
    let names = ["a", "b", "c", "d", "e"].map(|letter| format!("variant-{}", letter.repeat(9)));
    let folder = names.iter().fold(Folder::empty(), |folder, name| {
        folder.file(&format!("{name}.toml"), SMALL)
    });
    let command = format!("run {}.toml --trials 2 -o out", names.join(".toml "));
    let narrow = folder.edgelag(&command).run().exits(0).stdout();
    assert_narrow(&narrow);
    let wide = folder
        .edgelag(&format!("{command} --force"))
        .env("COLUMNS", "300")
        .run()
        .exits(0)
        .stdout();
    let metrics = wide
        .lines()
        .skip_while(|line| !line.starts_with('─'))
        .skip(1)
        .take_while(|line| !line.is_empty());
    for name in names {
        let rows = narrow
            .lines()
            .filter(|line| line.starts_with(&format!("{name}  ")));
        let cells: usize = rows
            .map(|row| row.split("  ").filter(|cell| !cell.is_empty()).count() - 1)
            .sum();
        assert_eq!(
            cells,
            metrics.clone().count(),
            "{name} in\n{narrow}\n{wide}"
        );
    }
}

/// A single run: how stale, why, how slow; then the metrics, one in each line.
#[test]
fn the_answer_comes_first() {
    let folder = Folder::with_small();
    let text = folder.edgelag("run small.toml").run().exits(0).stdout();
    assert_text(&text, stored("terminal/run"));
    let answer = text.split("\n\n").next().unwrap().replace("\n  ", " ");
    assert!(
        answer.contains("\nThe median read is answered at the user's location"),
        "{answer}"
    );
    assert_narrow(&text);
    assert!(
        !text.contains("Writes that are visible") && !text.contains('\u{1b}'),
        "{text}"
    );
    let verbose = folder.edgelag("run small.toml -v").run().exits(0).stdout();
    assert_text(verbose, stored("terminal/run_verbose"));
}

/// Seventeen systems with long names: the command once printed 353 lines.
#[test]
fn a_comparison_of_many_systems_fits_a_screen() {
    let variant = |at: u32| {
        format!(
            "[variant.system-with-a-long-name-{at}]\n\"namespace.kv.cache.edge.ttl\" = \"{}ms\"\n",
            10 + 300 * at
        )
    };
    let text = format!("{SMALL}{}", (0..17).map(variant).collect::<String>());
    let folder = Folder::empty().file("s.toml", text);
    let text = folder
        .edgelag("run s.toml --color always")
        .run()
        .exits(0)
        .stdout();
    assert_narrow(&text);
    assert!(text.lines().count() <= 30, "{text}");
    let table = text.split("\n\n").nth(1).unwrap();
    assert_eq!(table.lines().count(), 3 + 17, "{text}");
    // A TTL of 10 ms is freshest, and one of 4.8 s is not.
    assert!(
        text.starts_with("Freshest: system-with-a-long-name-0, stale reads "),
        "{text}"
    );
    let highlighted = |line: usize| {
        table
            .lines()
            .nth(3 + line)
            .unwrap()
            .contains("\u{1b}[1;32m")
    };
    assert!(highlighted(0), "{text}");
    let plain = folder.edgelag("run s.toml").run().exits(0).stdout();
    assert!(!plain.contains('\u{1b}'), "{plain}");
    assert_text(plain, stored("terminal/many_variants"));
}

/// Two variants have a column with their differences, if the width permits. With this seed the
/// intervals are short.
#[test]
fn two_variants_are_compared_side_by_side() {
    let variants = "[variant.weak]\n\"namespace.kv.replication\" = { quorum = { r = 1, w = 1 } \
                    }\n[variant.strict]\n\"namespace.kv.replication\" = { quorum = { r = 2, w = \
                    2 } }\n";
    let text = format!(
        "{}{variants}",
        SMALL.replace("cache.edge = { ttl = \"2s\" }\n", "")
    );
    let text = Folder::empty()
        .file("s.toml", text)
        .edgelag("run s.toml --seed 9")
        .run()
        .exits(0)
        .stdout();
    assert!(
        text.starts_with("Freshest: strict, stale reads 0 (< "),
        "{text}"
    );
    assert!(
        text.contains("; significantly better than weak\nFastest by median: weak, read p50 "),
        "{text}"
    );
    let stale = text
        .lines()
        .find(|line| line.starts_with("stale reads "))
        .unwrap();
    assert!(
        stale.contains(" 0 % ") && stale.ends_with(" points"),
        "{text}"
    );
    assert_narrow(&text);
    assert_text(text, stored("terminal/two_variants"));
}

/// A primary that is down for half of the time answers few writes, so its few stale reads do not
/// make it the best.
#[test]
fn a_system_that_answers_too_little_is_not_ranked() {
    let text = format!(
        "{SMALL}[variant.quorum]\n[variant.primary]\n\
         \"namespace.kv.replication\" = {{ primary-backup = {{ primary = \"IAD\" }} }}\n\
         \"namespace.kv.outages\" = [{{ replicas = [\"IAD\"], at = \"5s\", for = \"10s\" }}]\n\
         \"namespace.kv.timeout\" = \"1s\"\n"
    );
    let text = Folder::empty()
        .file("s.toml", text)
        .edgelag("run s.toml")
        .run()
        .exits(0)
        .stdout();
    let answer = text.split("\n\n").next().unwrap();
    assert!(
        answer.contains("\nRanked only by read latency: primary answers only "),
        "{text}"
    );
    assert!(
        answer.contains(" of writes") && !answer.contains("Freshest"),
        "{text}"
    );
}

/// The value `"off"` removes an optional table, also one that `--set` or a sweep replaces.
#[test]
fn off_removes_a_table() {
    let purged = SMALL.replace("{ ttl = \"2s\" }", "{ ttl = \"2s\", purge = {} }");
    let folder = Folder::with_small()
        .file("purged.toml", purged.clone())
        .file(
            "sweep.toml",
            format!(
                "{purged}[sweep]\n\"namespace.kv.cache.edge.purge\" = [\"off\", {{ loss = \
                 \"10%\" }}]\n"
            ),
        );
    let rows = |args: &str, start: &str| -> Vec<String> {
        folder
            .edgelag(&format!("run {args} -o out -q"))
            .run()
            .exits(0);
        let summary = folder.text("out/summary.csv");
        summary
            .lines()
            .filter_map(|line| Some(line.strip_prefix(start)?.to_owned()))
            .collect()
    };
    let without = rows("small.toml", "small,,");
    assert!(!without.is_empty());
    assert_ne!(rows("purged.toml", "purged,,"), without);
    assert_eq!(
        rows(
            "purged.toml --set namespace.kv.cache.edge.purge=off",
            "purged,,"
        ),
        without
    );
    assert_eq!(rows("sweep.toml", "sweep,purge=off,"), without);
}

/// A cache answers most reads at once and the others in 200 ms; without it, all take 50 ms. So the
/// first has the best median, the second the best p99. Only two of three variants have prices: 1
/// and 2 USD for a million writes.
#[test]
fn the_best_system_depends_on_the_figure() {
    let variants = r#"[variant.cached]
"network.rtt.constant" = "200ms"
"namespace.kv.price" = { writes.each_million = 2 }
[variant.direct]
"network.rtt.constant" = "50ms"
"namespace.kv.cache" = {}
"namespace.kv.price" = { writes.each_million = 1 }
[variant.free]
"network.rtt.constant" = "300ms"
"#;
    let text = SMALL.replace(
        "replicas = [\"FRA\", \"IAD\", \"SIN\"]",
        "replicas = [\"IAD\", \"SJC\"]",
    ) + variants;
    // Long enough for ten reads beyond the p99 of each trial.
    let text = text.replace("22s", "62s");
    let text = Folder::empty()
        .file("s.toml", text)
        .edgelag("run s.toml")
        .run()
        .exits(0)
        .stdout();
    let text = text.replace("\n  ", " ");
    assert!(
        text.contains("\nFastest by median: cached, read p50 local"),
        "{text}"
    );
    assert!(
        text.contains("\nFastest by p99: direct, read p99 50 ms"),
        "{text}"
    );
    assert!(
        text.contains("\nCheapest of 2 with prices: direct, "),
        "{text}"
    );
}
