//! Prints each metric's name, meaning, and range for `edgelag list metrics`.

use edgelag_model::case::METRICS;

use crate::failure::CliError;
use crate::output::print;

const HOW_TO_USE: &str = "\
Add a statistic or a cause after a name, and `read` or `write` before it; `read.p99` is a latency:
require = [\"staleness.max < 5s\", \"read.p99 < 50ms\", \"write.error_rate.timed_out < 0.1%\"]
";

pub(super) fn list() -> Result<(), CliError> {
    let width = METRICS
        .iter()
        .map(|metric| metric.name.len())
        .max()
        .unwrap_or(0);

    let mut text = String::new();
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
