//! `edgelag list metrics`: the figures that goals can name, and the metrics of `summary.csv`.

use edgelag_model::case::{Figure, METRICS};

use crate::failure::CliError;
use crate::output::print;

const HOW_TO_USE: &str = "Use in a scenario: require = [\"stale_for < 5s\", \"failed < 0.1%\"]\n";

pub(super) fn list() -> Result<(), CliError> {
    let width = METRICS
        .iter()
        .map(|metric| metric.name.len())
        .max()
        .unwrap_or(0);

    let mut text = String::from("Figures\n");
    for figure in Figure::all_named() {
        text.push_str(&format!("{:width$}  {}\n", figure.name(), figure.label()));
    }

    text.push_str("\nMetrics of summary.csv\n");
    for metric in METRICS {
        text.push_str(&format!(
            "{:width$}  {} ({})\n",
            metric.name,
            metric.meaning,
            metric.range()
        ));
    }
    print(&format!("{text}\n{HOW_TO_USE}"))
}
