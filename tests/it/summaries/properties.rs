//! What holds for the summary of any run.

use unicode_width::UnicodeWidthStr;

use edgelag_report::{RunSummary, Table, TableColumn};
use edgelag_test_support::generator::part::{all, fields, maybe, one_of};
use edgelag_test_support::generator::{Sample, Scenarios};

use super::stored_summary;
use crate::edgelag::{Folder, TableRow};

/// The harms of the design with their labels, and a share from which they must be reported.
const HARMS: [(&str, &str, f64); 6] = [
    ("error_rate", "errors", 0.01),
    ("not_found", "not-found reads", 0.01),
    ("lost_updates", "lost updates", 0.01),
    ("flow_failures", "failed flows", 0.01),
    ("lost_writes", "lost writes", f64::MIN_POSITIVE),
    ("utilization", "utilization", 0.9),
];

fn runs() -> Scenarios {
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

/// The labels of the harms in `summary.csv`, over the whole run or in any phase.
fn harms(rows: &[TableRow]) -> Vec<&'static str> {
    let is_harm = |row: &TableRow, metric: &str, least: f64| {
        let is_whole = match metric {
            "utilization" | "lost_writes" => true,
            // The kinds of writes are pooled, so one of them may be above the whole.
            "error_rate" => row["stat"] == "rate" && row["op"] == "read" && row["location"] == "*",
            _ => row["stat"] == "rate" && row["location"] == "*",
        };
        row["metric"] == metric && is_whole && row["value"].parse::<f64>().unwrap() >= least
    };

    let mut harms = HARMS.to_vec();
    harms.retain(|&(metric, _, least)| rows.iter().any(|row| is_harm(row, metric, least)));
    harms.into_iter().map(|(_, label, _)| label).collect()
}

/// The numbers of the values that a line states. Limits, intervals, bounds and factors stand in
/// parentheses, and names of cases before the first colon.
fn stated_numbers(line: &str) -> Vec<String> {
    // An outage's share and count refer to the affected locations, so only its length is tabulated.
    if let Some((_, length)) = ["down for ", "fail for ", "stall for "]
        .iter()
        .find_map(|verb| line.split_once(verb))
    {
        return Vec::from_iter(length.split(' ').next().map(str::to_owned));
    }

    let (_, values) = line.split_once(": ").unwrap_or(("", line));
    let outside = values
        .split('(')
        .map(|it| it.rsplit(')').next().unwrap_or(it));

    let words = outside.flat_map(|it| it.split([' ', '–']));
    let numbers =
        words.filter(|it| it.starts_with(|c: char| c.is_ascii_digit()) && !it.ends_with('x'));
    numbers
        .map(|it| {
            it.trim_end_matches(|c: char| !c.is_ascii_digit())
                .to_owned()
        })
        .collect()
}

/// Scales the default timeout down for trials of a few nanoseconds. Their billions of requests per
/// second would otherwise continue until the last retry, many seconds later.
fn with_scaled_timeouts(sample: &Sample) -> Option<Sample> {
    let case = sample.case();
    let mut scaled: Option<Sample> = None;
    for namespace in &case.namespaces {
        if namespace
            .timeout
            .is_some_and(|timeout| timeout.as_nanos() > 1_000 * case.duration.as_nanos())
        {
            let setting = format!("namespace.{}.timeout = '1us'", namespace.name);
            scaled = Some(scaled.as_ref().unwrap_or(sample).with(&setting));
        }
    }
    scaled
}

/// Returns the number of harms.
fn assert_sound(sample: &Sample) -> usize {
    let mut folder = Folder::empty().file("s.toml", sample.text());
    for (name, content) in sample.files() {
        folder = folder.file(name, content);
    }
    let ran = folder.edgelag("run s.toml -o out").run();
    // A generated scenario can lack the reads that its threshold is about.
    if ran.stderr().contains("error: can't check") {
        return 0;
    }

    let text = ran.stdout();
    assert!(!text.is_empty(), "{}", ran.stderr());
    assert!(text.lines().all(|line| line.width() <= 100), "{text}");

    let summary: RunSummary = stored_summary(&folder);
    assert!((1..=3).contains(&summary.lines.len()), "{text}");
    let tables: String = summary.tables.iter().map(Table::to_text).collect();

    for line in summary.lines.iter().filter(|it| !it.contains(" cases")) {
        let has_obstacle = ["overload", "does not allow", "sample=off"]
            .iter()
            .any(|it| line.contains(it));
        for number in stated_numbers(line).iter().filter(|_| !has_obstacle) {
            // A range can start at a zero that the table spells out.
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
        .flat_map(|it| &it.rows)
        .map(edgelag_report::TableRow::marked_name)
        .collect();
    assert!(verdict != Some("PASS") || marks.contains('✓'), "{text}");
    assert!(
        verdict != Some("INCONCLUSIVE") || !text.contains('▶'),
        "{text}"
    );

    // An overloaded link leaves no estimates.
    if !folder.at("out/summary.csv").exists() {
        assert!(text.contains("can't keep up"), "{text}");
        return 0;
    }

    let columns = summary.tables.iter().flat_map(|it| &it.columns);
    let labels =
        (marks + &columns.map(TableColumn::full_heading).collect::<String>()).to_lowercase();
    let harms = harms(&folder.table("out/summary.csv"));
    for harm in &harms {
        assert!(labels.contains(harm), "no {harm} in the table:\n{text}");
    }
    harms.len()
}

#[test]
#[ignore = "slow"]
fn a_summary_agrees_with_its_table_has_every_harm_and_fits_100_columns() {
    let mut harms = 0;
    runs().check(100, |sample| {
        harms += assert_sound(with_scaled_timeouts(sample).as_ref().unwrap_or(sample));
    });
    assert!(harms > 30, "only {harms} harms");
}
