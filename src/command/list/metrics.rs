//! `edgelag list metrics`.

use std::fmt::Write;

use crate::failure::CliError;
use crate::output::print;
use edgelag_core::case::{Figure, METRICS};

pub(super) fn list() -> Result<(), CliError> {
    let width = METRICS
        .iter()
        .map(|metric| metric.name.len())
        .max()
        .unwrap_or(0);
    let mut text = String::from("Figures\n");
    for figure in Figure::all_named() {
        let _ = writeln!(text, "{:width$}  {}", figure.name(), figure.label());
    }
    text.push_str("\nMetrics of summary.csv\n");
    for metric in METRICS {
        let _ = writeln!(
            text,
            "{:width$}  {} ({})",
            metric.name,
            metric.meaning,
            metric.range()
        );
    }
    let _ = writeln!(
        text,
        "\nUse in a scenario: require = [\"stale_for < 5s\", \"failed < 0.1%\"]"
    );
    print(&text)
}
