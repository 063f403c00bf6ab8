//! Warns about duration distributions that have too few percentiles to pin down their shape.

use edgelag_base::dist::{PercentileKey, Percentiles, Quantile};
use edgelag_base::{Duration, Quantity};

use super::Warning;
use crate::text::{Node, Table, element_key};

/// An unspecified percentile triggers a warning if the known percentiles on either side of it
/// differ by at least this factor.
const BOUNDS_RATIO_LIMIT: f64 = 2.0;

/// Recursively lints the duration percentile tables in `node`, such as
/// `{ p50 = "12ms", p99 = "80ms" }`. `path` is the node's dotted key, or empty for the root.
pub(crate) fn percentile_warnings(node: &Node, path: &str) -> Vec<Warning> {
    let mut warnings = Vec::new();
    collect_warnings(node, path, &mut warnings);
    warnings
}

fn collect_warnings(node: &Node, path: &str, warnings: &mut Vec<Warning>) {
    if let Some(items) = node.as_array() {
        for (index, item) in items.iter().enumerate() {
            // Add the step number to the path, since several steps can set the same key.
            if path.rsplit('.').next() == Some("steps") {
                collect_warnings(item, &format!("{path}.{}", element_key(index)), warnings);
            } else {
                collect_warnings(item, path, warnings);
            }
        }
        return;
    }
    let Some(table) = node.as_table() else {
        return;
    };

    if let Some(distribution) = PercentileTable::parse(table) {
        warnings.extend(
            distribution
                .warning(path)
                .map(|text| Warning::new(path, text)),
        );
        return;
    }
    for entry in table {
        let entry_path = if path.is_empty() {
            entry.key.clone()
        } else {
            format!("{path}.{}", entry.key)
        };
        collect_warnings(&entry.node, &entry_path, warnings);
    }
}

/// A duration distribution specified by percentiles.
struct PercentileTable {
    /// Percentile values, in nanoseconds.
    percentiles: Percentiles,
    has_mean: bool,
}

impl PercentileTable {
    /// Parses `table`, returning `None` unless it is a valid duration distribution.
    fn parse(table: &Table) -> Option<PercentileTable> {
        let mut points = Vec::new();
        let mut mean = None;
        for entry in table {
            let Some(key) = PercentileKey::parse(&entry.key) else {
                continue;
            };
            let Ok(time) = entry.node.deserialize::<Duration>() else {
                continue;
            };
            match key {
                PercentileKey::At(q) => points.push(Quantile::new(q, time.to_base())),
                PercentileKey::Mean => mean = Some(time.to_base()),
            }
        }

        Some(PercentileTable {
            percentiles: Percentiles::new(points, mean).ok()?,
            has_mean: mean.is_some(),
        })
    }

    /// Suggests the most informative percentile to add. Returns `None` if the existing percentiles
    /// already bound it tightly.
    fn warning(&self, path: &str) -> Option<String> {
        let missing = self.percentiles.suggest_percentile();
        if missing.upper_bound < BOUNDS_RATIO_LIMIT * missing.lower_bound {
            return None;
        }

        // Round to three decimal places, as in `p99.999`.
        let name = format!("p{}", (missing.q * 1e5).round() / 1e3);
        let consequence = if self.has_mean {
            None
        } else {
            mean_dependent_metric(path)
        };
        let Some(consequence) = consequence else {
            return Some(format!(
                "`{path}`: {name} may be anywhere from {} to {}; add it if the shape matters",
                format_nanos(missing.lower_bound),
                format_nanos(missing.upper_bound)
            ));
        };
        Some(format!(
            "`{path}`: these percentiles allow any mean above {}; edgelag assumes {}. The mean \
             determines {consequence}: add `mean`, or else `{name}`",
            format_nanos(self.percentiles.min_mean()),
            format_nanos(self.percentiles.mean())
        ))
    }
}

/// Names the metric that depends on the mean of the distribution at `path`. Returns `None` for
/// settings such as network delays, whose percentiles carry straight through to the results.
fn mean_dependent_metric(path: &str) -> Option<&'static str> {
    let is_below = |table: &str, keys: &[&str]| {
        path.split('.')
            .skip_while(|&key| key != table)
            .any(|key| keys.contains(&key))
    };

    if is_below("site", &["service"]) || is_below("namespace", &["service"]) {
        Some("server utilization")
    } else if is_below("replication", &["lag", "replay_lag"]) || is_below("source", &["lag"]) {
        Some("the stale read rate")
    } else {
        None
    }
}

/// Formats a duration to two significant digits.
fn format_nanos(nanos: f64) -> String {
    Duration::from_nanos_f64(nanos).format_rounded(2)
}
