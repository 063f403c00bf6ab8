//! Turns simulation results into a text summary, CSV tables, charts, and an HTML report.
//!
//! Start with `Bundle`, which pairs a scenario with its results and renders the files in a results
//! directory. `RunSummary` is the human-readable summary, `Report` holds the data behind the
//! tables, and `Chart` renders to SVG or PNG.

mod bundle;
pub mod charts;
mod contents;
mod files;
mod page;
mod part;
mod summary;
pub mod text;

pub use bundle::Bundle;
pub use bundle::checksums::Checksums;
pub use bundle::manifest::manifest_json;
pub use charts::{Chart, Tone};
pub use contents::{Report, ResultFile};
pub use files::columns::{Column, TABLES, TableFile};
pub use files::csv_table::csv;
pub use files::history::{HistoryColumns, WriteEnd, write_history};
pub use files::scenario_input::{InputContent, ScenarioInput};
pub use page::{Excerpt, PAGE, PageContent, PageError, THEME, csp_hash, head};
pub use part::ReportPart;
pub use summary::live_metrics::live_metrics;
pub use summary::sample::describe_sample;
pub use summary::setup::{cache_rules, describe_policy};
pub use summary::visuals::NARRATIVE;
pub use summary::visuals::Visuals;
pub use summary::{
    RunSummary, SetupLine, SummaryTable, TableCell, TableColumn, TableRow, Verbosity, VerdictMark,
};
pub use text::format::capitalized;
pub use text::numbers::{
    amount, exact_time, format_estimate, format_metric_value, interval, limit, with_separators,
};
pub use text::shell::{seed_and_trial_flags, shell_quote};

/// The file name for the table that `why` writes.
pub const WHY_TABLE: &str = "why.csv";

/// Returns whether `name` is a file that edgelag writes to a results directory. The manifest
/// doesn't count.
pub fn is_result(name: &str) -> bool {
    name == PAGE
        || TABLES.iter().any(|table| table.name == name)
        || is_chart(name)
        || is_explanation(name)
}

/// Returns whether `name` is one of the `why` command's output files.
pub fn is_explanation(name: &str) -> bool {
    let number = name
        .strip_prefix("why-")
        .and_then(|rest| rest.strip_suffix(".svg"));
    name == WHY_TABLE
        || name.strip_suffix(".svg") == Some(summary::visuals::FIXES)
        || number.is_some_and(|number| number.parse::<u32>().is_ok())
}

fn is_chart(file: &str) -> bool {
    let name = file.strip_suffix(".svg").or(file.strip_suffix(".png"));
    name.is_some_and(|name| summary::visuals::CHART_NAMES.contains(&name))
}
