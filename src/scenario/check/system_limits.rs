//! Finds the published limits of systems that a scenario exceeds.

use edgelag_core::base::{Bytes, NamespaceIx, Span};
use edgelag_core::case::{Case, Population};

/// A limit that a namespace exceeds.
#[derive(Clone, PartialEq, Debug)]
pub struct ExceededLimit {
    /// The key of the limit, such as `min_ttl`.
    pub key: &'static str,
    /// The value in the scenario and the limit, such as `50 MB of values; the limit is 5 MB`.
    pub text: String,
    /// Where the limit is published, and when.
    pub source: String,
}

/// The published limits of its system that a namespace exceeds.
pub fn exceeded_limits(case: &Case, namespace: NamespaceIx) -> Vec<ExceededLimit> {
    let spec = &case.namespaces[namespace];
    let Some(limits) = &spec.limits else {
        return Vec::new();
    };
    let keys = spec.catalogue.count();
    let data = Bytes::new((keys as f64 * spec.catalogue.mean_size()) as u64);
    let writes: f64 = case
        .clients(namespace)
        .map(Population::writes_per_second)
        .sum();
    let ttl = spec.edge.as_ref().map_or(Span::MAX, |edge| edge.ttl.mean);
    let value = spec.catalogue.largest_size();
    let is_above = |value: Bytes| move |limit: &Bytes| value > *limit;
    let exceeded = [
        (
            "data",
            limits.data.filter(is_above(data)).map(|limit| {
                format!(
                    "{} of values; the limit is {}",
                    format_bytes(data),
                    format_bytes(limit)
                )
            }),
        ),
        (
            "value",
            limits.value.filter(is_above(value)).map(|limit| {
                format!(
                    "values of {}; the limit is {}",
                    format_bytes(value),
                    format_bytes(limit)
                )
            }),
        ),
        (
            "keys",
            limits
                .keys
                .filter(|&limit| keys as u64 > limit)
                .map(|limit| format!("{keys} keys; the limit is {limit}")),
        ),
        (
            "writes",
            limits
                .writes
                .filter(|limit| writes > limit.as_per_second())
                .map(|limit| {
                    format!(
                        "{writes:.0} writes/s; the limit is {:.0}/s",
                        limit.as_per_second()
                    )
                }),
        ),
        (
            "min_ttl",
            limits
                .min_ttl
                .filter(|&limit| ttl < limit)
                .map(|limit| format!("an edge TTL of {ttl}; the minimum is {limit}")),
        ),
    ];
    let found = exceeded
        .into_iter()
        .filter_map(|(key, text)| Some((key, text?)));
    found
        .map(|(key, text)| ExceededLimit {
            key,
            text,
            source: limits.source.clone(),
        })
        .collect()
}

/// The warnings of a case: the subject and the text of each.
pub(crate) fn beyond_limits(case: &Case) -> impl Iterator<Item = (String, String)> {
    case.namespaces
        .iter()
        .enumerate()
        .flat_map(|(index, namespace)| {
            let exceeded = exceeded_limits(case, NamespaceIx::from_position(index)).into_iter();
            exceeded.map(|ExceededLimit { key, text, source }| {
                let subject = format!("{key} of {} in {source}", namespace.name);
                (
                    subject,
                    format!(
                        "beyond a limit of the system: `{}` has {text} ({source})",
                        namespace.name
                    ),
                )
            })
        })
}

/// A size with at most three digits, in binary units if it is a whole number of them: `64 kB`,
/// `25 MiB`.
fn format_bytes(bytes: Bytes) -> String {
    let is_binary = bytes.as_u64() > 0 && bytes.as_u64().is_multiple_of(1024);
    let (factor, units) = if is_binary {
        (1024.0, ["B", "KiB", "MiB", "GiB"])
    } else {
        (1000.0, ["B", "kB", "MB", "GB"])
    };
    let (mut value, mut unit) = (bytes.as_u64() as f64, 0);
    while value >= factor && unit + 1 < units.len() {
        (value, unit) = (value / factor, unit + 1);
    }
    let decimals = usize::from(value < 100.0);
    let number = format!("{value:.decimals$}");
    format!(
        "{} {}",
        number.strip_suffix(".0").unwrap_or(&number),
        units[unit]
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_have_few_digits_and_their_own_units() {
        let sizes = [
            64_000,
            5_000_000,
            1_024,
            26_214_400,
            1_572_864,
            1_800_000,
            999,
            1_234_567_890,
        ];
        let formatted = sizes.map(|bytes| format_bytes(Bytes::new(bytes)));
        assert_eq!(
            formatted,
            [
                "64 kB", "5 MB", "1 KiB", "25 MiB", "1.5 MiB", "1.8 MB", "999 B", "1.2 GB"
            ]
        );
    }
}
