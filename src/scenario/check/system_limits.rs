//! Detects scenarios that exceed a real system's published limits, such as its maximum value size.

use std::collections::BTreeMap;

use itertools::Itertools;

use edgelag_base::{Bytes, Duration, KeyId, NamespaceIx, Rate, Time};
use edgelag_model::case::{Case, ClientGroup, Namespace, SystemLimits, TrafficStream};
use edgelag_model::price::CostItem;
use edgelag_model::workload::OpKind;

use crate::check::warnings::{Warning, key_in};

/// `min_expiry` is violated only if too-short expiries affect at least this fraction of writes. The
/// cutoff is nonzero because most distributions produce a few very short expiries.
const MIN_VIOLATION_FRACTION: f64 = 0.01;

/// A published system limit that a namespace violates.
#[derive(Clone, PartialEq, Debug)]
pub struct ExceededLimit {
    /// The limit's scenario key, such as `min_ttl`.
    pub key: &'static str,
    /// A description of the violation, such as `50 MB of values; the limit is 5 MB`.
    pub text: String,
    /// A dated citation for the limit.
    pub source: String,
}

/// Returns the published system limits that a namespace violates. The list is empty if the
/// namespace declares no limits.
pub fn exceeded_limits(case: &Case, index: NamespaceIx) -> Vec<ExceededLimit> {
    if case.namespaces.len() == 1 {
        return find_violations(case, index, "");
    }
    let name = &case.namespaces[index].name;
    find_violations(case, index, &format!(" in \"{name}\""))
}

/// Collects a namespace's limit violations. `scope` is either empty or a phrase such as ` in "kv"`,
/// and follows the offending value in each message.
fn find_violations(case: &Case, index: NamespaceIx, scope: &str) -> Vec<ExceededLimit> {
    let namespace = &case.namespaces[index];
    let Some(limits) = &namespace.limits else {
        return Vec::new();
    };

    let mut violations = Vec::new();
    let mut report = |key, text| {
        let source = limits.source.clone();
        violations.push(ExceededLimit { key, text, source });
    };

    let keys = namespace.catalog.count();
    let data = Bytes::new((keys as f64 * namespace.catalog.mean_size()) as u64);
    if let Some(limit) = limits.data
        && data > limit
    {
        let data = format_bytes(data);
        let limit = format_bytes(limit);
        report(
            "data",
            format!("{data} of values{scope}; the limit is {limit}"),
        );
    }

    let largest_value = namespace.catalog.largest_size();
    if let Some(limit) = limits.value
        && largest_value > limit
    {
        let size = format_bytes(largest_value);
        let limit = format_bytes(limit);
        report(
            "value",
            format!("values of {size}{scope}; the limit is {limit}"),
        );
    }

    if let Some(limit) = limits.keys
        && keys as u64 > limit
    {
        report("keys", format!("{keys} keys{scope}; the limit is {limit}"));
    }

    check_placement(namespace, limits, scope, &mut report);

    if let Some(limit) = limits.writes.map(Rate::as_per_second) {
        let writes = highest_write_rate(case, index);
        if writes > limit {
            report(
                "writes",
                format!("{writes:.0} writes/s{scope}; the limit is {limit:.0}/s"),
            );
        }
    }

    let per_key_limits = [
        ("reads_per_key", OpKind::Read, limits.reads_per_key),
        ("writes_per_key", OpKind::Write, limits.writes_per_key),
    ];
    for (key, kind, limit) in per_key_limits {
        if let Some(limit) =
            limit.map(|limit| limit.as_per_second() / billing_units(namespace, kind))
            && let rate = hottest_key_rate(case, index, kind)
            && rate > limit
        {
            let noun = kind.name();
            report(
                key,
                format!("{rate:.0} {noun}s/s for one key{scope}; the limit is {limit:.0}/s"),
            );
        }
    }

    if let Some(minimum) = limits.min_ttl
        && let Some(ttl) = ttl_below(case, index, minimum)
    {
        report("min_ttl", format!("{ttl}{scope}; the minimum is {minimum}"));
    }

    if let Some(minimum) = limits.min_expiry
        && let Some(expiry) = case
            .clients(index)
            .find_map(|clients| expiry_below(clients, minimum))
    {
        report(
            "min_expiry",
            format!("{expiry}{scope}; the minimum is {minimum}"),
        );
    }

    violations
}

/// Reports the key and a description of each limit that the namespace's replicas exceed.
fn check_placement(
    namespace: &Namespace,
    limits: &SystemLimits,
    scope: &str,
    mut report: impl FnMut(&'static str, String),
) {
    let placement = &namespace.placement;
    let regions = placement
        .replicas()
        .unique_by(|&replica| placement.enclosing_location(replica))
        .count();
    if let Some(minimum) = limits.min_regions
        && regions < minimum
    {
        report(
            "min_regions",
            format!("fewer than {minimum} regions{scope}"),
        );
    }
    if let Some(limit) = limits.max_regions
        && regions > limit
    {
        report(
            "max_regions",
            format!("{regions} regions{scope}; the limit is {limit}"),
        );
    }

    if let Some((limit, voters)) = limits.max_voters.zip(namespace.policy.voter_count())
        && voters > limit
    {
        report(
            "max_voters",
            format!("{voters} voters{scope}; the limit is {limit}, so make the others `learners`"),
        );
    }
}

/// Describes an edge cache TTL or trace TTL below `minimum`, if there is one.
fn ttl_below(case: &Case, index: NamespaceIx, minimum: Duration) -> Option<String> {
    let namespace = &case.namespaces[index];
    let ttl = namespace.edge.as_ref()?.ttl.mean;
    if ttl < minimum {
        return Some(format!("an edge TTL of {ttl}"));
    }

    let ttl = case
        .clients(index)
        .filter_map(|clients| clients.trace.as_ref()?.counts.shortest_ttl)
        .min()?;
    (ttl < minimum).then(|| format!("a TTL of {ttl} in a trace"))
}

/// Describes the violation if `clients` write values that expire sooner than `minimum`.
fn expiry_below(clients: &ClientGroup, minimum: Duration) -> Option<String> {
    if let Some(trace) = &clients.trace
        && let Some(expiry) = trace.counts.shortest_expiry
        && expiry < minimum
    {
        return Some(format!("an expiry of {expiry} in a trace"));
    }

    let expires = clients.expires.as_ref()?;
    if let Some(expiry) = expires.as_constant() {
        return (expiry < minimum).then(|| format!("an expiry of {expiry}"));
    }

    let fraction = expires.fraction_below(minimum);
    let percent = 100.0 * fraction;
    (fraction >= MIN_VIOLATION_FRACTION)
        .then(|| format!("too short an expiry in {percent:.0}% of the writes"))
}

/// Returns a namespace's writes per second during the highest peak, or the mean rate if the case
/// has no peaks.
fn highest_write_rate(case: &Case, index: NamespaceIx) -> f64 {
    case.clients(index)
        .flat_map(|clients| &clients.streams)
        .map(|stream| peak_rate(case, stream) * stream.mix.write_fraction())
        .sum()
}

/// Returns the peak rate of reads or writes for the busiest key and region.
///
/// Writes replicate to every region, whereas reads go to the nearest one. The read rate is zero if
/// any tier has a nonzero TTL, since that cache absorbs a hot key's reads.
fn hottest_key_rate(case: &Case, index: NamespaceIx, kind: OpKind) -> f64 {
    let namespace = &case.namespaces[index];
    if kind == OpKind::Read && namespace.tiers().any(|tier| tier.ttl.mean > Duration::ZERO) {
        return 0.0;
    }

    let placement = &namespace.placement;
    let busiest_hour = case.busiest_hour();
    let mut rates = BTreeMap::new();
    for clients in case.clients(index) {
        let popularity = clients
            .keys_for(kind)
            .map_or(namespace.catalog.popularity(), |keys| &keys.popularity);
        for stream in &clients.streams {
            let key = stream.key().unwrap_or(KeyId(0));
            let rate = if stream.key().is_some() {
                stream.process.max_rate()
            } else {
                let daily_peak = busiest_hour
                    .iter()
                    .map(|hour| stream.process.rate_at(hour.start));
                daily_peak.fold(peak_rate(case, stream), f64::max)
                    * popularity.fraction(key, Time::ZERO)
            };

            let (region, fraction) = if kind == OpKind::Read {
                let nearest = placement.nearest[stream.location][0];
                (
                    Some(placement.enclosing_location(nearest)),
                    stream.mix.fraction(kind),
                )
            } else {
                (None, stream.mix.write_fraction())
            };
            *rates.entry((key, region)).or_insert(0.0) += rate * fraction;
        }
    }
    rates.into_values().fold(0.0, f64::max)
}

/// Returns the billing units per request, where one unit is a small, eventually consistent request.
fn billing_units(namespace: &Namespace, kind: OpKind) -> f64 {
    let Some(price) = &namespace.price else {
        return 1.0;
    };
    let bytes = namespace.catalog.mean_size() as u64;
    if kind == OpKind::Read {
        price.read_units(bytes, namespace.policy.reads_are_fresh()) as f64
    } else {
        1.0 + price.extra_units(CostItem::Writes, bytes) as f64
    }
}

fn peak_rate(case: &Case, stream: &TrafficStream) -> f64 {
    case.highest_peak()
        .map_or(stream.per_second, |peak| case.rate_at_peak(stream, peak))
}

/// Returns one warning per violated system limit, across all namespaces.
pub(crate) fn system_limit_warnings(case: &Case) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for (position, Namespace { name, .. }) in case.namespaces.iter().enumerate() {
        let index = NamespaceIx::from_position(position);
        for ExceededLimit { key, text, source } in find_violations(case, index, "") {
            warnings.push(Warning {
                subject: format!("{key} of {name} in {source}"),
                key: key_in("namespace", name, "system"),
                text: format!("system limit violated: `{name}` has {text} ({source})"),
            });
        }
    }
    warnings
}

/// Formats a size with at most one decimal place, such as `64 kB` or `1.5 MiB`. Uses binary units
/// for multiples of 1,024 bytes.
fn format_bytes(bytes: Bytes) -> String {
    let bytes = bytes.as_u64();
    let (factor, larger_units) = if bytes > 0 && bytes.is_multiple_of(1024) {
        (1024.0, ["KiB", "MiB", "GiB"])
    } else {
        (1000.0, ["kB", "MB", "GB"])
    };

    let mut value = bytes as f64;
    let mut unit = "B";
    for larger_unit in larger_units {
        if value < factor {
            break;
        }
        value /= factor;
        unit = larger_unit;
    }

    let decimals = usize::from(value < 100.0);
    let number = format!("{value:.decimals$}");
    let number = number.strip_suffix(".0").unwrap_or(&number);
    format!("{number} {unit}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_decimal_and_binary_sizes() {
        let examples = [
            (64_000, "64 kB"),
            (5_000_000, "5 MB"),
            (1_024, "1 KiB"),
            (26_214_400, "25 MiB"),
            (1_572_864, "1.5 MiB"),
            (1_800_000, "1.8 MB"),
            (999, "999 B"),
            (1_234_567_890, "1.2 GB"),
        ];
        for (bytes, expected) in examples {
            assert_eq!(format_bytes(Bytes::new(bytes)), expected);
        }
    }
}
