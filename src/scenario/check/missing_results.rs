//! Finds gates that cannot have a result, because the case lacks the feature that their metric
//! measures. An example is a gate on `hit_ratio` in a case without caches.

use indexmap::IndexMap;

use edgelag_core::base::{LocationIx, NamespaceIx, Probability};
use edgelag_core::case::{Case, Metric, Population, RowSelection, Stream};
use edgelag_core::model::workload::{Mix, OpKind};

/// The metrics of servers and links, which cover all namespaces together.
const SITE_METRICS: [&str; 4] = ["utilisation", "queue_wait", "queue_length", "egress"];

/// The metrics of edge caches with a limited capacity. The upper tier has the same metrics with the
/// prefix `upper_`.
const CAPACITY_METRICS: [&str; 4] = [
    "byte_hit_ratio",
    "evictions",
    "cache_entries",
    "cache_bytes",
];

/// The cases that have a gate with the same text.
#[derive(Default)]
struct CasesWithGate<'c> {
    count: usize,
    without_result: Vec<MissingResult<'c>>,
}

struct MissingResult<'c> {
    case: &'c Case,
    reason: String,
}

/// A warning for each gate without a result in some case.
pub(crate) fn gates_without_results(cases: &[Case]) -> Vec<String> {
    let mut cases_by_gate: IndexMap<&str, CasesWithGate> = IndexMap::new();
    for case in cases {
        for gate in &case.gates {
            let cases = cases_by_gate.entry(&gate.text).or_default();
            cases.count += 1;
            if let Some(reason) = why_no_rows(case, &gate.rows) {
                cases.without_result.push(MissingResult { case, reason });
            }
        }
    }

    let mut warnings = Vec::new();
    for (gate, cases) in cases_by_gate {
        let Some(MissingResult { case, reason }) = cases.without_result.first() else {
            continue;
        };
        let missing = cases.without_result.len();
        if missing == cases.count {
            warnings.push(format!("the gate `{gate}` has no result: {reason}"));
        } else {
            warnings.push(format!(
                "the gate `{gate}` has no result in {missing} of {} cases, such as {}: {reason}",
                cases.count, case.label
            ));
        }
    }
    warnings
}

/// The reason why the results of this case have no such rows; `None` if they may have some.
pub fn why_no_rows(case: &Case, rows: &RowSelection) -> Option<String> {
    let metric = rows.metric.name;
    if SITE_METRICS.contains(&metric) || (metric == "overloaded" && rows.op == Some("*")) {
        return why_no_site_rows(case, rows);
    }
    if rows.namespace.as_deref() == Some("*") && metric != "cost" {
        return Some(format!(
            "`{metric}` is reported for each namespace separately"
        ));
    }

    let mut first_reason = None;
    for (position, namespace) in case.namespaces.iter().enumerate() {
        if single_namespace(rows).is_some_and(|selected| selected != namespace.name) {
            continue;
        }
        let index = NamespaceIx::from_position(position);
        // If this namespace has rows, there is no reason, and `?` returns `None`.
        let reason =
            why_no_feature(case, rows, index).or_else(|| why_no_clients(case, rows, index))?;
        first_reason.get_or_insert(reason);
    }
    first_reason
}

/// The namespace that `rows` selects; `None` if it selects all namespaces.
fn single_namespace(rows: &RowSelection) -> Option<&str> {
    rows.namespace.as_deref().filter(|name| *name != "*")
}

fn selects_location(case: &Case, rows: &RowSelection, location: LocationIx) -> bool {
    rows.single_location()
        .is_none_or(|selected| selected == case.locations[location].name)
}

/// The reason why a metric of servers or links has no rows; `None` if a selected location has the
/// servers or the link that the metric measures.
fn why_no_site_rows(case: &Case, rows: &RowSelection) -> Option<String> {
    let metric = rows.metric.name;
    if let Some(name) = single_namespace(rows) {
        return Some(format!(
            "`{metric}` is reported for all namespaces together, not for `{name}`"
        ));
    }

    let mut sites = (0..case.sites.len())
        .map(LocationIx::from_position)
        .filter(|&at| selects_location(case, rows, at))
        .filter_map(|at| case.sites[at].as_ref());
    let (is_present, feature) = match metric {
        "egress" => (sites.next().is_some(), "servers or a link"),
        "overloaded" => (
            sites.any(|site| {
                site.station
                    .as_ref()
                    .is_some_and(|station| station.queue.is_some())
            }),
            "servers with a queue that can be full",
        ),
        _ => (sites.any(|site| site.station.is_some()), "servers"),
    };
    if is_present {
        return None;
    }

    Some(match rows.single_location() {
        Some(location) => format!("no [site] at {location} has {feature}"),
        None => format!("no location has {feature}"),
    })
}

/// The reason why a namespace has no rows for the metric; `None` if the namespace has the feature
/// that the metric measures.
fn why_no_feature(case: &Case, rows: &RowSelection, index: NamespaceIx) -> Option<String> {
    let namespace = &case.namespaces[index];
    let name = &namespace.name;
    if let Some(missing) = missing_feature(case, index, rows.metric.name) {
        return Some(format!("`{name}` has {missing}"));
    }

    // For the metric `cost`, the label `op` selects an item of the bill, such as storage.
    if rows.metric.name == "cost"
        && let Some(item) = rows.op
        && item != "*"
        && let Some(price) = &namespace.price
        && !price.parts.iter().any(|(priced, _)| priced.name() == item)
    {
        return Some(format!("`{name}` has no price of {item}"));
    }
    None
}

/// Describes why a namespace has no such metric, for example "no edge caches". The text completes
/// the sentence "`NAME` has …". Returns `None` if nothing is missing.
fn missing_feature(case: &Case, index: NamespaceIx, metric: &str) -> Option<&'static str> {
    let namespace = &case.namespaces[index];
    let edge = namespace.edge.as_ref();
    let upper = namespace.upper.as_ref().map(|upper| &upper.rules);
    let is_upper_capacity_metric = metric
        .strip_prefix("upper_")
        .is_some_and(|edge_metric| CAPACITY_METRICS.contains(&edge_metric));

    let (is_present, missing) = match metric {
        "cost" => (namespace.price.is_some(), "no price"),
        "recovery" | "recovered" | "origin_surge" => (namespace.has_faults, "no faults or outages"),

        "local_hit_ratio" => (namespace.local.is_some(), "no local caches"),
        "hit_ratio" | "coalesced_ratio" => (edge.is_some(), "no edge caches"),
        "upper_hit_ratio" => (upper.is_some(), "no upper tier of caches"),
        "upper_purges" => (
            upper.is_some_and(|upper| upper.purge.is_some()),
            "no purges of its upper tier",
        ),
        "edge_purges" => (
            edge.is_some_and(|edge| edge.purge.is_some()),
            "no purges of its edge caches",
        ),
        _ if is_upper_capacity_metric => (
            case.limits_caches() && upper.is_some(),
            "no upper caches of limited capacity",
        ),
        _ if CAPACITY_METRICS.contains(&metric) => (
            case.limits_caches() && edge.is_some(),
            "no edge caches of limited capacity",
        ),

        _ if metric.starts_with("propagation_") => (
            namespace.visibility.followed_share != Probability::ZERO,
            "no writes that are followed",
        ),
        "hot_keys_stale_rate" | "other_keys_stale_rate" => (
            namespace.catalogue.hottest_count() > 0,
            "no keys that are hotter than others",
        ),

        "stale_read_backs" | "read_back_lag" => (
            case.clients(index)
                .any(|clients| clients.read_backs_per_second() > 0.0),
            "no clients who read back their writes",
        ),
        "step_back" => (
            case.clients(index)
                .any(|clients| clients.sessions.is_some()),
            "no clients with sessions",
        ),

        "concurrent_updates" => (namespace.conflicts.merges(), "no replicas that merge"),
        "lost_writes" if namespace.conflicts.merges() => (false, "replicas that merge"),
        "lost_writes" => (
            case.loses_writes(),
            "no faults that destroy disks or promote backups",
        ),

        _ => return None,
    };
    if is_present { None } else { Some(missing) }
}

/// The reason why a metric of client operations has no rows; `None` if clients perform these
/// operations at a selected location, or if the metric is of another kind.
fn why_no_clients(case: &Case, rows: &RowSelection, index: NamespaceIx) -> Option<String> {
    if !counts_client_operations(rows.metric) {
        return None;
    }
    let name = &case.namespaces[index].name;
    let at_location = match rows.single_location() {
        Some(location) => format!(" at {location}"),
        None => String::new(),
    };

    let local_clients: Vec<&Population> = case
        .clients(index)
        .filter(|clients| {
            clients
                .at
                .iter()
                .any(|&at| selects_location(case, rows, at))
                || selected_streams(case, rows, clients).next().is_some()
        })
        .collect();
    if local_clients.is_empty() {
        return Some(format!("`{name}` has no clients{at_location}"));
    }

    let has_sessions = local_clients
        .iter()
        .any(|clients| clients.sessions.is_some());
    if is_session_guarantee(rows.metric) && !has_sessions {
        return Some(format!(
            "`{name}` has no clients with sessions{at_location}"
        ));
    }

    let operations = counted_operations(rows);
    let counts_any_of = |mix: &Mix| {
        OpKind::ALL
            .into_iter()
            .any(|kind| operations.contains(&kind.name()) && mix.share(kind) > 0.0)
    };
    for clients in local_clients {
        // The streams of traces and of flash crowds have mixes of their own.
        if counts_any_of(&clients.mix)
            || selected_streams(case, rows, clients).any(|stream| counts_any_of(&stream.mix))
        {
            return None;
        }
    }
    Some(format!(
        "no client of `{name}`{at_location} performs the operation {}",
        operations.join(" or ")
    ))
}

fn selected_streams<'c>(
    case: &Case,
    rows: &RowSelection,
    clients: &'c Population,
) -> impl Iterator<Item = &'c Stream> {
    clients
        .streams
        .iter()
        .filter(|stream| selects_location(case, rows, stream.location))
}

/// Whether a metric has rows only where clients start its operations.
fn counts_client_operations(metric: &Metric) -> bool {
    !metric.at_locations.is_empty()
        && metric.ops[0] != "*"
        // A read-back can start at a location that has no clients.
        && metric.name != "stale_read_backs"
        && !metric.name.ends_with("byte_hit_ratio")
}

fn is_session_guarantee(metric: &Metric) -> bool {
    metric.name.ends_with("_violations")
}

/// The kinds of operations that count in these rows. An update consists of a read and a write, so
/// it counts in metrics that have no rows for updates.
fn counted_operations(rows: &RowSelection) -> &[&'static str] {
    let metric = rows.metric;
    match &rows.op {
        Some("read") if metric.ops.len() == 1 || is_session_guarantee(metric) => {
            &["read", "update"]
        }
        Some("write") if is_session_guarantee(metric) => &["write", "update", "delete"],
        Some(op) => std::slice::from_ref(op),
        None if metric.ops == ["read"] => &["read", "update"],
        None => metric.ops,
    }
}
