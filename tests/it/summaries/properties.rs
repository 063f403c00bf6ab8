//! Property tests for invariants that every run summary must satisfy.

use unicode_width::UnicodeWidthStr;

use edgelag_report::{RunSummary, SummaryTable, TableColumn};
use edgelag_test_support::generator::part::{all, fields, maybe, one_of};
use edgelag_test_support::generator::{GeneratedScenario, Scenarios};

use super::stored_summary;
use crate::edgelag::{TableRow, TestDir};

/// The problems that a summary must flag, as `(metric, label, lowest value that must be reported)`.
const ALERTS: [(&str, &str, f64); 6] = [
    ("error_rate", "errors", 0.01),
    ("not_found", "not-found reads", 0.01),
    ("lost_updates", "lost updates", 0.01),
    ("flow_failures", "failed flows", 0.01),
    ("lost_writes", "lost writes", f64::MIN_POSITIVE),
    ("utilization", "utilization", 0.9),
];

fn scenarios() -> Scenarios {
    let thresholds = [
        "require = ['stale_rate < 5%']",
        "require = ['read.p99 < 100ms', 'staleness.max < 2s']",
    ];
    let sweeps = [
        "sweep.seed = [1, 2]",
        "sweep.traffic = ['0.5x', '1x', '2x']",
    ];
    Scenarios::all_settings().trials(2..=3).with(all([
        maybe(30, one_of(thresholds.map(fields))),
        maybe(20, fields("show = ['write.p50', 'stale_rate']")),
        maybe(40, one_of(sweeps.map(fields))),
    ]))
}

/// Returns a label for each alert that the `summary.csv` rows trigger, either overall or in any
/// phase.
fn expected_alerts(rows: &[TableRow]) -> Vec<&'static str> {
    let triggers_alert = |row: &TableRow, metric: &str, min_value: f64| {
        let is_aggregate = match metric {
            "utilization" | "lost_writes" => true,
            // Check reads only. The summary pools all write types, so a single type's rate can
            // exceed the pooled rate.
            "error_rate" => row["stat"] == "rate" && row["op"] == "read" && row["location"] == "*",
            _ => row["stat"] == "rate" && row["location"] == "*",
        };
        row["metric"] == metric && is_aggregate && row["value"].parse::<f64>().unwrap() >= min_value
    };

    let mut alerts = ALERTS.to_vec();
    alerts.retain(|&(metric, _, min_value)| {
        rows.iter()
            .any(|row| triggers_alert(row, metric, min_value))
    });
    alerts.into_iter().map(|(_, label, _)| label).collect()
}

/// Extracts the metric values from a summary line. Skips case names (before the first colon) and
/// limits, intervals, bounds, and factors (in parentheses).
fn reported_values(line: &str) -> Vec<String> {
    // For an outage, extract only the duration. The line's rate and count cover just the affected
    // locations, so they don't appear in the table.
    if let Some((_, duration)) = ["down for ", "fail for ", "stall for "]
        .iter()
        .find_map(|verb| line.split_once(verb))
    {
        return Vec::from_iter(duration.split(' ').next().map(str::to_owned));
    }

    let (_, values) = line.split_once(": ").unwrap_or(("", line));
    let outside_parens = values
        .split('(')
        .map(|part| part.rsplit(')').next().unwrap_or(part));

    let words = outside_parens.flat_map(|part| part.split([' ', '–']));
    let numbers =
        words.filter(|word| word.starts_with(|c: char| c.is_ascii_digit()) && !word.ends_with('x'));
    numbers
        .map(|number| {
            number
                .trim_end_matches(|c: char| !c.is_ascii_digit())
                .to_owned()
        })
        .collect()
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

/// Runs `scenario`, asserts the summary invariants, and returns the number of alerts it checked.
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
    assert!((1..=3).contains(&summary.lines.len()), "{text}");
    let tables: String = summary.tables.iter().map(SummaryTable::to_text).collect();

    for line in summary.lines.iter().filter(|line| !line.contains(" cases")) {
        let has_blocker = ["overload", "does not allow", "sample=off"]
            .iter()
            .any(|phrase| line.contains(phrase));
        for number in reported_values(line).iter().filter(|_| !has_blocker) {
            // A range may start at 0, which the table renders as "none seen".
            let is_spelled_out = number == "0" && tables.contains("none seen");
            assert!(
                is_spelled_out || tables.contains(number),
                "no {number} in the table:\n{text}"
            );
        }
    }

    let verdict = summary.lines[0].split(':').next();
    let marks: String = summary
        .tables
        .iter()
        .flat_map(|table| &table.rows)
        .map(edgelag_report::TableRow::marked_name)
        .collect();
    assert!(verdict != Some("PASS") || marks.contains('✓'), "{text}");
    assert!(
        verdict != Some("INCONCLUSIVE") || !text.contains('▶'),
        "{text}"
    );

    // A run with an overloaded link produces no estimates.
    if !dir.join("out/summary.csv").exists() {
        assert!(text.contains("can't keep up"), "{text}");
        return 0;
    }

    let columns = summary.tables.iter().flat_map(|table| &table.columns);
    let labels =
        (marks + &columns.map(TableColumn::full_heading).collect::<String>()).to_lowercase();
    let alerts = expected_alerts(&dir.table("out/summary.csv"));
    for alert in &alerts {
        assert!(labels.contains(alert), "no {alert} in the table:\n{text}");
    }
    alerts.len()
}

#[test]
#[ignore = "slow"]
fn summary_matches_table_lists_all_alerts_and_fits_100_columns() {
    let mut alert_count = 0;
    scenarios().check(100, |scenario| {
        alert_count +=
            assert_valid_summary(with_scaled_timeouts(scenario).as_ref().unwrap_or(scenario));
    });
    assert!(alert_count > 30, "only {alert_count} harms");
}
