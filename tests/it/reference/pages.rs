//! Generates the reference pages for exit codes, output files, and metrics.

use std::fmt::Write;

use edgelag_model::case::{IndependenceUnit, METRICS, MetricDefinition, Polarity, Stat};
use edgelag_report::TABLES;

use crate::edgelag::TestDir;

/// Renders a page's generated-file marker, title, and introduction.
pub(super) fn page_header(title: &str, intro: &str) -> String {
    format!("<!-- Generated. See tests/it/reference.rs. -->\n\n# {title}\n\n{intro}\n")
}

/// Formats `text` for a Markdown table cell by collapsing whitespace and escaping pipes.
pub(super) fn cell(text: &str) -> String {
    text.split_whitespace()
        .collect::<Vec<_>>()
        .join(" ")
        .replace('|', "\\|")
}

/// Renders the exit code page from the list in `edgelag run --help`.
pub(super) fn exit_codes() -> String {
    let help = TestDir::empty()
        .edgelag("run --help")
        .run()
        .exits(0)
        .stdout();
    let (_, list) = help
        .split_once("\nExit codes:\n")
        .expect("the help lists exit codes");

    let mut codes: Vec<(&str, String)> = Vec::new();
    for line in list.lines().take_while(|line| line.starts_with("  ")) {
        let first_word = line.trim_start().split(' ').next().unwrap();
        if first_word.parse::<u8>().is_ok() {
            codes.push((
                first_word,
                line.trim_start()[first_word.len()..].trim().to_owned(),
            ));
        } else {
            let (_, meaning) = codes.last_mut().expect("the list starts with a code");
            *meaning = format!("{meaning} {}", line.trim());
        }
    }

    assert!(
        codes.len() > 4,
        "exit codes are no longer found in `edgelag run --help`:\n{list}"
    );

    let mut page = page_header(
        "Exit codes",
        "All commands use the exit codes of `edgelag run`. For `validate`, 1 means that the \
         simulation does not match the measurements, and 3 that more samples are needed. \
         `report` exits with 5 if trials are missing and the results are partial.",
    );

    page += "\n| Code | Meaning |\n|---|---|\n";
    for (code, meaning) in codes {
        let _ = writeln!(page, "| {code} | {} |", cell(&meaning));
    }
    page
}

const CHARTS: &str = "
## Charts

Every run has a map. The other charts depend on its question.

| File | Shows | Data |
|---|---|---|
| `map.svg` | Clients, caches, replicas, links and faults; a diagram within one region or without coordinates | `summary.csv` |
| `comparison-1.svg` to `comparison-3.svg` | One metric across the cases: a curve for one setting, or a grid for two | `summary.csv` |
| `comparison.svg` | The table of cases, with bars and thresholds | `summary.csv` |
| `trade-off.svg` | Systems or variants by two metrics | `summary.csv` |
| `staleness.svg` | The share of locations that can still return the old value, by time since a write | `visibility.csv`, source `locations` |
| `latency.svg` | Latency by percentile, up to p99.9 | `latency.csv` |
| `causes.svg` | The causes of stale reads, unless one dominates | `causes.csv` |
| `timeline.svg`, `load.svg` | Errors, stale reads and load around a fault or a peak, or over a day | `timeline.csv` |
| `story.svg` | One typical stale read or failed flow | `run.json` |
| `why-fixes.svg` | The fixes that `edgelag why` compared | `run.json` |
";

/// Renders the page that describes the files in a results directory, including each CSV table's
/// columns.
pub(super) fn files() -> String {
    let intro = "`edgelag run` writes these files to the \
                 results folder. Start with `report.html`. Empty tables are omitted. \
                 CSV files use UTF-8, commas and decimal points.";
    let mut page = page_header("Files", intro);
    page += "\n| File | Content |\n|---|---|\n";
    page += "| `report.html` | The summary, map and charts on one page; works offline. |\n";

    for table in TABLES {
        let anchor = anchor(table.name);
        let _ = writeln!(
            page,
            "| [`{}`](#{anchor}) | {} |",
            table.name,
            cell(table.about)
        );
    }

    page += "| `*.svg` | The [charts](#charts) of the report, one per file. `--png` adds PNG copies. |\n";
    page += "| `run.json` | The scenario, seed, version and command that reproduce the run; \
             the report's data; and the SHA-256 of every other file. A file that you have \
             edited is replaced only with `--force`. |\n";
    page += CHARTS;

    for table in TABLES {
        let _ = write!(
            page,
            "\n## `{}`\n\n{}\n\n| Column | Content |\n|---|---|\n",
            table.name, table.about
        );
        for column in table.columns() {
            let _ = writeln!(page, "| `{}` | {} |", column.name, cell(column.description));
        }
    }
    page
}

/// Renders the metrics page, with one table row per metric.
pub(super) fn metrics() -> String {
    let intro = "A metric has the same name in thresholds, objectives, CSV, JSON and Python. A \
                 statistic or a cause can follow it: `staleness.p99`, `error_rate.timed_out`. \
                 Latencies need one. `utilization` alone is the peak, and other metrics default to \
                 their first statistic.\n\n\
                 An operation can come first: `read.error_rate`. There, `write` includes updates \
                 and deletes. `read.p99` is short for `read.latency.p99`. Without an operation, \
                 `stale_rate` is that of reads, `throughput` is the sum, `error_rate` and `latency` \
                 apply to reads and to writes, and otherwise the worst operation counts.\n\n\
                 *Independent* names the events that count as independent when a rate is 0 or 1: \
                 one late write, for example, causes many stale reads. All other intervals come from \
                 independent trials.";

    let mut page = page_header("Metrics", intro);
    page +=
        "\n| Metric | Meaning | Unit | Range | Statistics | Operations | Better | Independent |\n";
    page += "|---|---|---|---|---|---|---|---|\n";
    for metric in METRICS {
        let better = match metric.polarity {
            Polarity::Lower => "lower",
            Polarity::Higher => "higher",
            Polarity::Neither => "",
        };
        let independent = match metric.independence_unit {
            IndependenceUnit::Trials => "trials",
            IndependenceUnit::Operations => "operations",
            IndependenceUnit::Writes => "writes",
            IndependenceUnit::Fetches => "fetches",
            IndependenceUnit::Bursts => "bursts of writes",
            IndependenceUnit::Changes => "changes",
        };

        let MetricDefinition {
            name,
            meaning,
            unit,
            ops,
            ..
        } = metric;

        let ops = ops
            .iter()
            .map(|op| format!("`{op}`"))
            .collect::<Vec<_>>()
            .join(", ");
        let cells = [
            cell(meaning),
            format!("`{unit}`"),
            metric.range().to_owned(),
            format_stats(metric),
            ops,
        ];

        let _ = writeln!(
            page,
            "| `{name}` | {} | {better} | {independent} |",
            cells.join(" | ")
        );
    }

    page
}

fn format_stat_list(stats: &[Stat]) -> String {
    stats
        .iter()
        .map(|stat| format!("`{stat}`"))
        .collect::<Vec<_>>()
        .join(", ")
}

/// Formats a metric's statistics, noting where the per-location statistics differ.
fn format_stats(metric: &MetricDefinition) -> String {
    match (metric.stats, metric.location_stats) {
        (overall, per_location) if overall == per_location => format_stat_list(overall),
        (overall, []) => format!("{}; not by location", format_stat_list(overall)),
        ([], per_location) => format!("{}; only by location", format_stat_list(per_location)),
        (overall, per_location) => format!(
            "{}; by location: {}",
            format_stat_list(overall),
            format_stat_list(per_location)
        ),
    }
}

/// Converts a Markdown heading to its link anchor.
pub(super) fn anchor(heading: &str) -> String {
    let chars = heading
        .chars()
        .filter(|c| c.is_alphanumeric() || matches!(c, '-' | '_' | ' '));
    chars.collect::<String>().to_lowercase().replace(' ', "-")
}
