//! `edgelag metrics`.

use std::fmt::Write;

use super::failure::CliError;
use super::output::print;
use edgelag_core::case::METRICS;

pub(super) fn list() -> Result<(), CliError> {
    let width = METRICS
        .iter()
        .map(|metric| metric.name.len())
        .max()
        .unwrap_or(0);
    let mut text = String::new();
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
        "\nUse in a scenario: gates = ['availability{{op=\"read\"}} >= 99.9%']"
    );
    print(&text)
}
