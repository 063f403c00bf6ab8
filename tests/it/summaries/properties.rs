//! Property tests for invariants that every run summary must satisfy.

use regex_lite::Regex;
use unicode_width::UnicodeWidthStr;

use edgelag_report::{RunSummary, SummaryTable, TableColumn};
use edgelag_test_support::generator::part::{all, fields, maybe, one_of};
use edgelag_test_support::generator::{GeneratedScenario, Scenarios};

use super::stored_summary;
use crate::edgelag::{TableRow, TestDir};

/// The metrics that show errors or loss, as `(name in summary.csv, label)`.
const FAILURES: [(&str, &str); 6] = [
    ("error_rate", "errors"),
    ("longest_outage", "downtime"),
    ("failed_requests", "failed"),
    ("lost_updates", "lost updates"),
    ("flow_failures", "failed flows"),
    ("lost_writes", "lost writes"),
];

/// Matches the numbers in a headline that are settings, names, or advice rather than measurements.
const EXEMPT: &str = r"(?x)
    must\ be\ [^;)]* | (seed|traffic)\ [\d.]+x?(\ to\ [\d.]+x?)? | \d+\ others | --effort\ \d+
    | (\d+\ of\ )?\d+\ (cases|locations) | [\d.]+%\ of\ the\ keys | 95%\ CI | does\ not\ allow\ .*
    | `[^`]*` | [A-Za-z][A-Za-z_-]*[.\#]?\d[\w.]*";

fn scenarios() -> Scenarios {
    let thresholds = [
        "require = ['stale_rate < 5%']",
        "require = ['read.p99 < 100ms', 'staleness.max < 2s']",
    ];
    let sweeps = [
        "sweep.seed = [1, 2]",
        "sweep.traffic = ['0.5x', '1x', '2x']",
        // Too many cases for one column each.
        "sweep.seed = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]",
    ];
    Scenarios::all_settings().trials(2..=3).with(all([
        maybe(30, one_of(thresholds.map(fields))),
        maybe(20, fields("show = ['write.p50', 'stale_rate']")),
        maybe(40, one_of(sweeps.map(fields))),
    ]))
}

/// Returns the label of each failure that the `summary.csv` rows show, overall or in any phase.
fn observed_failures(rows: &[TableRow]) -> Vec<&'static str> {
    let is_observed = |metric: &str| {
        rows.iter().any(|row| {
            row["metric"] == metric && row["location"] == "*" && row["value"].parse() != Ok(0.0)
        })
    };
    let observed = FAILURES.iter().filter(|(metric, _)| is_observed(metric));
    observed.map(|&(_, label)| label).collect()
}

/// Returns all row names and column headings, in lowercase.
fn table_labels(summary: &RunSummary) -> String {
    let rows = summary.tables.iter().flat_map(|table| &table.rows);
    let columns = summary.tables.iter().flat_map(|table| &table.columns);

    let names = rows.map(|row| row.name.clone());
    let labels: String = names
        .chain(columns.map(TableColumn::full_heading))
        .collect();
    labels.to_lowercase()
}

fn numbers(text: &str) -> Vec<String> {
    let number = Regex::new(r"\d+(,\d{3})*(\.\d+)?").unwrap();
    let matches = number.find_iter(text);
    matches.map(|it| it.as_str().to_owned()).collect()
}

/// Cuts namespace timeouts to 1 µs if they exceed 1,000 times the trial duration. Returns `None` if
/// none do. Without this, a nanosecond-scale trial would issue billions of requests per second
/// until its last retry, many seconds later.
fn with_scaled_timeouts(scenario: &GeneratedScenario) -> Option<GeneratedScenario> {
    let case = scenario.case();
    let mut scaled: Option<GeneratedScenario> = None;
    for namespace in &case.namespaces {
        if namespace
            .timeout
            .is_some_and(|timeout| timeout.as_nanos() > 1_000 * case.plan.duration.as_nanos())
        {
            let setting = format!("namespace.{}.timeout = '1us'", namespace.name);
            scaled = Some(scaled.as_ref().unwrap_or(scenario).with(&setting));
        }
    }
    scaled
}

/// Returns the headings of the columns that a table could have left out instead of wrapping: those
/// that nobody asked for, that show no failure, and that the headline doesn't quote.
fn optional_columns(
    table: &SummaryTable,
    summary: &RunSummary,
    scenario: &GeneratedScenario,
) -> Vec<String> {
    let case = scenario.case();
    let thresholds = case.thresholds.iter();
    let mut needed: Vec<String> = thresholds.map(|it| it.selector.metric.label()).collect();
    needed.extend(FAILURES.map(|(_, label)| label.to_owned()));
    if scenario.text().contains("show = ") {
        needed.extend(["write latency p50", "stale reads"].map(str::to_owned));
    }

    let quoted = numbers(&summary.lines.join(" "));
    let is_quoted = |position: usize| {
        let cells = table.rows.iter().map(|row| &row.cells[position].text);
        cells
            .flat_map(|text| numbers(text))
            .any(|number| quoted.contains(&number))
    };

    let columns = table.columns.iter().enumerate();
    columns
        .filter(|&(position, column)| !column.is_text && !is_quoted(position))
        .map(|(_, column)| column.heading.to_lowercase())
        .filter(|heading| !needed.iter().any(|label| heading.contains(label)))
        .collect()
}

/// Runs `scenario`, asserts the summary invariants, and returns the number of failures it checked.
fn assert_valid_summary(scenario: &GeneratedScenario) -> usize {
    let mut dir = TestDir::empty().file("s.toml", scenario.text());
    for (name, content) in scenario.files() {
        dir = dir.file(name, content);
    }
    let output = dir.edgelag("run s.toml -o out").run();
    // The generator can put a read threshold on a scenario with no reads.
    if output.stderr().contains("error: can't check") {
        return 0;
    }

    let text = output.stdout();
    assert!(!text.is_empty(), "{}", output.stderr());
    assert!(text.lines().all(|line| line.width() <= 100), "{text}");

    let summary: RunSummary = stored_summary(&dir);
    assert!((1..=2).contains(&summary.lines.len()), "{text}");
    for table in summary.tables.iter().filter(|table| !table.fits()) {
        let optional = optional_columns(table, &summary, scenario);
        assert!(optional.is_empty(), "no room for {optional:?}:\n{text}");
    }

    let rows = summary.tables.iter().flat_map(|table| &table.rows);
    let cells = rows.flat_map(|row| &row.cells);
    let values: Vec<String> = cells.flat_map(|cell| numbers(&cell.text)).collect();
    let exempt = Regex::new(EXEMPT).unwrap();
    for line in &summary.lines {
        for number in numbers(&exempt.replace_all(line, "")) {
            // A range may start at 0, which the table can render as "never".
            assert!(
                number == "0" || values.contains(&number),
                "no {number} in the table:\n{text}"
            );
        }
    }

    let verdict = summary.lines[0].split(':').next();
    assert!(
        verdict != Some("PASS") || text.contains('✓') && !text.contains('✗'),
        "{text}"
    );
    assert!(
        verdict != Some("INCONCLUSIVE") || !text.contains('▶'),
        "{text}"
    );

    let labels = table_labels(&summary);
    for threshold in &scenario.case().thresholds {
        let label = threshold.selector.metric.label();
        assert!(labels.contains(&label), "no {label} in the table:\n{text}");
    }

    // A run with an overloaded link, or with no operation after its warm-up, produces no estimates.
    if !dir.join("out/summary.csv").exists() {
        let is_empty = summary.lines[0].starts_with("No results");
        assert!(is_empty || text.contains("can't keep up"), "{text}");
        return 0;
    }

    let mut failures = observed_failures(&dir.table("out/summary.csv"));
    // With one row per case or phase, there is only room for the most severe sign of an outage.
    if summary.tables[0]
        .rows
        .iter()
        .any(|row| row.name.starts_with("seed") || row.name == "Normal")
    {
        let has_downtime = failures.contains(&"downtime");
        failures.retain(|&label| label != "failed" && !(has_downtime && label == "errors"));
    }
    for label in &failures {
        assert!(labels.contains(label), "no {label} in the table:\n{text}");
    }
    failures.len()
}

#[test]
#[ignore = "slow"]
fn headline_matches_table_that_shows_all_failures_and_fits_100_columns() {
    let mut failure_count = 0;
    scenarios().check(100, |scenario| {
        failure_count +=
            assert_valid_summary(with_scaled_timeouts(scenario).as_ref().unwrap_or(scenario));
    });
    assert!(failure_count > 30, "only {failure_count} failures");
}

/// A recovery has no column of its own, and here no normal phase to be compared with either.
#[test]
#[ignore = "slow"]
fn table_shows_failures_that_only_a_recovery_had() {
    let dir = TestDir::empty().file("s.toml", include_str!("always-recovering.toml"));

    let mut runs_with_losses = 0;
    for seed in 1..=20 {
        let output = dir
            .edgelag(&format!("run s.toml -o out --seed {seed}"))
            .run();
        if observed_failures(&dir.table("out/summary.csv")).contains(&"lost updates") {
            runs_with_losses += 1;
            let labels = table_labels(&stored_summary(&dir));
            assert!(labels.contains("lost updates"), "{}", output.stdout());
        }
    }
    assert!(runs_with_losses > 0);
}
