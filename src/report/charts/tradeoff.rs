//! The chart of the trade-off between latency and staleness.

use super::colours::Colours;
use super::engine::{Figure, Panel};
use super::figure;
use super::reads_scatter::{NOTE, RINGS, has_rings, reads, scatter};
use crate::Report;

/// One point for each case. `None` for a single case, and for `solve`, whose own chart has the
/// figures of goals.
pub(super) fn tradeoff(report: &Report, colours: &Colours) -> Option<Figure> {
    let first = report.curves.first()?;
    let cases = reads(report);
    if cases.len() < 2 || report.curves.iter().all(|curves| curves.case == first.case) {
        return None;
    }
    let rings = if has_rings(&cases) { RINGS } else { "" };
    let panel = Panel::Scatter(scatter(&cases, |case| {
        colours.of(case.system.0, case.system.1)
    }));
    figure(
        report,
        "Latency and staleness of reads",
        &format!("{NOTE}{rings}"),
        vec![panel],
    )
}
