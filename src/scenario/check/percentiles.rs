//! Says how far a distribution that is known by few percentiles may be off.

use crate::text::Node;
use edgelag_core::base::{Quantity, Span};
use edgelag_core::dist::{PercentileKey, Percentiles};

/// Values on both sides of a gap with a smaller ratio are accurate enough.
const CLOSE: f64 = 2.0;

/// The warnings about all tables of times such as `{ p50 = "12ms", p99 = "80ms" }` in the part
/// `path` of a scenario.
pub(crate) fn unsure_percentiles(node: &Node, path: &str) -> Vec<String> {
    if let Some(items) = node.as_array() {
        return items
            .iter()
            .flat_map(|item| unsure_percentiles(item, path))
            .collect();
    }
    let Some(table) = node.as_table() else {
        return Vec::new();
    };
    let (mut given, mut mean) = (Vec::new(), None);
    for entry in table {
        let value = || entry.node.deserialize::<Span>().ok().map(Span::to_base);
        match PercentileKey::parse(&entry.key) {
            Some(PercentileKey::At(share)) => given.extend(value().map(|value| (share, value))),
            Some(PercentileKey::Mean) => mean = value(),
            None => {}
        }
    }
    if let Ok(percentiles) = Percentiles::new(given, mean) {
        return warning(&percentiles, mean.is_some(), path)
            .into_iter()
            .collect();
    }
    let below = |key: &str| {
        if path.is_empty() {
            key.to_owned()
        } else {
            format!("{path}.{key}")
        }
    };
    table
        .iter()
        .flat_map(|entry| unsure_percentiles(&entry.node, &below(&entry.key)))
        .collect()
}

fn warning(percentiles: &Percentiles, has_mean: bool, path: &str) -> Option<String> {
    let time = |nanos| Span::from_nanos_f64(nanos).rounded(2);
    let (at, (from, to)) = percentiles.most_useful();
    let name = format!("p{}", (at * 1e5).round() / 1e3);
    if to < CLOSE * from {
        return None;
    }
    if has_mean {
        return Some(format!(
            "`{path}`: {name} may be anything from {} to {}; add it if the shape matters",
            time(from),
            time(to)
        ));
    }
    Some(format!(
        "`{path}`: these percentiles allow any mean above {}; edgelag assumes {}. The mean decides how busy servers are: add \
         `mean`, or else `{name}`",
        time(percentiles.least_mean()),
        time(percentiles.mean())
    ))
}
