//! Tests that the terminal, HTML, JSON, and Markdown outputs all show the same summary.

use serde_json::Value;
use unicode_width::UnicodeWidthStr;

use edgelag_test_support::generator::part::{
    SettingsStrategy, all, fields, maybe, number, one_of, set,
};
use edgelag_test_support::generator::{Context, Feature, GeneratedScenario, Scenarios, policy};

use crate::edgelag::TestDir;
use crate::summaries::{self, stored_summary};

/// Generates scenarios that compare two to four random systems on one small workload, with optional
/// faults, caches, and prices.
fn comparisons() -> Scenarios {
    Scenarios::simple()
        .trials(2..=6)
        .replicas(3..=3)
        .policies(&[policy::multi_primary])
        .mixes(&["read = 0.8, write = 0.2"])
        .never(Feature::HeavyTails)
        .without("warmup")
        .replace("duration", "4s")
        .with_in_context(|context| {
            let partition = all([
                set("what.partition.at", context.replica()),
                fields("start = '1s', for = '2s'"),
            ]);
            let system = system(context);
            all([
                maybe(33, set("fault.cut", partition)),
                set("variant.'system 0'", system.clone()),
                set("variant.'system 1'", system.clone()),
                maybe(67, set("variant.'system 2'", system.clone())),
                maybe(33, set("variant.'system 3'", system)),
            ])
        })
}

fn system(context: &Context) -> SettingsStrategy {
    let quorum = all([
        set("quorum.r", number(1..=3)),
        set("quorum.w", number(1..=3)),
    ]);
    let primary_backup = set("primary-backup.primary", context.replica());
    let price = one_of([set("reads.each_million", 1), set("list", "rds-postgresql")]);

    let namespace = all([
        set(
            "replication",
            one_of([primary_backup, quorum.clone(), quorum]),
        ),
        maybe(67, set("cache.edge.ttl", one_of(["1s", "1min"]))),
        maybe(67, set("price", price)),
    ]);
    set("namespace.kv", namespace)
}

/// Asserts that every output format shows the same summary for `sample`. Returns whether that
/// summary reports a difference between the systems.
#[track_caller]
fn assert_summaries_match(sample: &GeneratedScenario) -> bool {
    let dir = TestDir::empty().file("case.toml", sample.text());
    let compare = |format: &str| {
        let command = format!("run case.toml -o out --format {format}");
        dir.edgelag(&command).run().exits(0)
    };

    let terminal = compare("human");
    summaries::assert_summaries_match(&dir, &terminal);
    let terminal = terminal.stdout();
    assert!(
        terminal.lines().all(|line| line.width() <= 100),
        "{terminal}"
    );

    let verdict = stored_summary(&dir).lines;
    let json = compare("json").json();
    assert_eq!(json["summary"], Value::from(verdict.clone()));

    let markdown = compare("markdown").stdout().replace(['\\', '*'], "");
    let paragraphs = markdown.split("\n\n").skip(1).take(verdict.len());
    assert_eq!(paragraphs.collect::<Vec<_>>(), verdict);

    verdict
        .iter()
        .any(|line| !line.starts_with("In both cases"))
}

/// Checks the summaries of `cases` random comparisons and returns how many report a difference
/// between systems.
fn check_random_comparisons(cases: usize) -> usize {
    let mut with_difference = 0;
    comparisons().check(cases, |sample| {
        with_difference += usize::from(assert_summaries_match(sample));
    });
    with_difference
}

#[test]
#[ignore = "slow"]
fn summary_matches_across_formats() {
    assert!(check_random_comparisons(8) > 0);
}

#[test]
#[ignore = "slow"]
fn summary_matches_across_formats_in_100_comparisons() {
    let with_difference = check_random_comparisons(100);
    assert!(with_difference > 33, "{with_difference} have a difference");
}
