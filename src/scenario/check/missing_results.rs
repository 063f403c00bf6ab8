//! Finds gates that cannot have a result, because the case lacks what they are about.

use indexmap::IndexMap;

use edgelag_core::base::{LocationIx, Probability};
use edgelag_core::case::{Case, Namespace, Population};
use edgelag_core::case::{GateCondition, RowSelection};
use edgelag_core::model::cache::TierSpec;
use edgelag_core::model::workload::OpKind;

/// A warning for each gate without a result in some case.
pub(crate) fn gates_without_results(cases: &[Case]) -> Vec<String> {
    let mut cases_with_gate: IndexMap<&str, Vec<(&Case, &GateCondition)>> = IndexMap::new();
    for case in cases {
        for gate in &case.gates {
            cases_with_gate
                .entry(&gate.text)
                .or_default()
                .push((case, gate));
        }
    }
    let warning = |(text, cases_with_gate): (&str, Vec<(&Case, &GateCondition)>)| {
        let total = cases_with_gate.len();
        let missing_reason = |(case, gate): (&Case, &GateCondition)| {
            Some((case.label.clone(), why_no_rows(case, &gate.rows)?))
        };
        let mut reasons = cases_with_gate.into_iter().filter_map(missing_reason);
        let (case, reason) = reasons.next()?;
        Some(match reasons.count() + 1 {
            count if count == total => format!("the gate `{text}` has no result: {reason}"),
            some => {
                format!(
                    "the gate `{text}` has no result in {some} of {total} cases, such as {case}: {reason}"
                )
            }
        })
    };
    cases_with_gate.into_iter().filter_map(warning).collect()
}

const SITES: [&str; 4] = ["utilisation", "queue_wait", "queue_length", "egress"];
const RECOVERY: [&str; 3] = ["recovery", "recovered", "origin_surge"];
const CAPACITY_METRICS: [&str; 4] = [
    "byte_hit_ratio",
    "evictions",
    "cache_entries",
    "cache_bytes",
];

/// The reason why the results of this case have no such rows; `None` if they may have some.
pub fn why_no_rows(case: &Case, rows: &RowSelection) -> Option<String> {
    let metric = rows.metric.name;
    let is_of_sites = SITES.contains(&metric) || (metric == "overloaded" && rows.op == Some("*"));
    if is_of_sites {
        return why_no_site(case, rows);
    }
    let all = || case.namespaces.iter().enumerate();
    if rows.namespace.as_deref() == Some("*") && metric != "cost" {
        return Some(format!(
            "`{metric}` is reported for each namespace separately"
        ));
    }
    let is_selected = |namespace: &Namespace| {
        rows.namespace
            .as_ref()
            .is_none_or(|name| name == "*" || *name == namespace.name)
    };
    let mut reasons =
        all()
            .filter(|(_, namespace)| is_selected(namespace))
            .map(|(at, namespace)| {
                why_no_feature(case, rows, namespace).or_else(|| why_no_clients(case, rows, at))
            });
    let first = reasons.next()??;
    reasons.all(|reason| reason.is_some()).then_some(first)
}

/// Metrics of servers and links cover all namespaces together.
fn why_no_site(case: &Case, rows: &RowSelection) -> Option<String> {
    let metric = rows.metric.name;
    if let Some(name) = rows.namespace.as_deref().filter(|name| *name != "*") {
        return Some(format!(
            "`{metric}` is reported for all namespaces together, not for `{name}`"
        ));
    }
    let is_selected = |name: &str| {
        rows.single_location()
            .is_none_or(|location| location == name)
    };
    let mut sites = case
        .sites
        .iter()
        .zip(&case.locations)
        .filter(|(_, place)| is_selected(&place.name));
    let is_present = sites.any(|(site, _)| {
        let station = site.as_ref().and_then(|site| site.station.as_ref());
        match metric {
            "egress" => site.is_some(),
            "overloaded" => station.is_some_and(|station| station.queue.is_some()),
            _ => station.is_some(),
        }
    });
    let feature = match metric {
        "egress" => "has servers or a link",
        "overloaded" => "has servers with a queue that can be full",
        _ => "has servers",
    };
    let place = rows
        .single_location()
        .map_or("no location".to_owned(), |name| {
            format!("no [site] at {name}")
        });
    (!is_present).then(|| format!("{place} {feature}"))
}

fn why_no_feature(case: &Case, rows: &RowSelection, namespace: &Namespace) -> Option<String> {
    let Namespace { name, .. } = namespace;
    let metric = rows.metric.name;
    let edge = metric.strip_prefix("upper_").unwrap_or(metric);
    let is_upper = edge != metric;
    let purge = |rules: Option<&TierSpec>| rules.is_some_and(|rules| rules.purge.is_some());
    let upper = namespace.upper.as_ref().map(|upper| &upper.rules);
    let (is_present, missing_feature) = match edge {
        "cost" => (namespace.price.is_some(), "no price"),
        _ if RECOVERY.contains(&metric) => (namespace.has_faults, "no faults or outages"),
        "local_hit_ratio" => (namespace.local.is_some(), "no local caches"),
        "hit_ratio" | "coalesced_ratio" if !is_upper => {
            (namespace.edge.is_some(), "no edge caches")
        }
        "hit_ratio" => (upper.is_some(), "no upper tier of caches"),
        "purges" => (purge(upper), "no purges of its upper tier"),
        "edge_purges" => (
            purge(namespace.edge.as_ref()),
            "no purges of its edge caches",
        ),
        _ if CAPACITY_METRICS.contains(&edge) && is_upper => (
            case.limits_caches() && upper.is_some(),
            "no upper caches of limited capacity",
        ),
        _ if CAPACITY_METRICS.contains(&edge) => (
            case.limits_caches() && namespace.edge.is_some(),
            "no edge caches of limited capacity",
        ),
        _ if metric.starts_with("propagation_") => (
            namespace.visibility.followed_share != Probability::ZERO,
            "no writes that are followed",
        ),
        "concurrent_updates" => (namespace.conflicts.merges(), "no replicas that merge"),
        "hot_keys_stale_rate" | "other_keys_stale_rate" => (
            namespace.catalogue.hottest() > 0,
            "no keys that are hotter than others",
        ),
        "stale_read_backs" | "read_back_lag" => {
            let reads_back = |clients: &Population| clients.read_backs_per_second() > 0.0;
            (
                has_clients(case, namespace, reads_back),
                "no clients who read back their writes",
            )
        }
        "step_back" => (
            has_clients(case, namespace, |clients| clients.sessions.is_some()),
            "no clients with sessions",
        ),
        "lost_writes" if namespace.conflicts.merges() => (false, "replicas that merge"),
        "lost_writes" => (
            case.loses_writes(),
            "no faults that destroy disks or promote backups",
        ),
        _ => return None,
    };
    if !is_present {
        return Some(format!("`{name}` has {missing_feature}"));
    }
    let cost_item = rows.op.filter(|op| metric == "cost" && *op != "*")?;
    let is_priced = namespace
        .price
        .iter()
        .flat_map(|price| &price.parts)
        .any(|(priced, _)| priced.name() == cost_item);
    (!is_priced).then(|| format!("`{name}` has no price of {cost_item}"))
}

fn has_clients(
    case: &Case,
    namespace: &Namespace,
    is_wanted: impl Fn(&Population) -> bool,
) -> bool {
    let is_user = |clients: &&Population| case.namespaces[clients.namespace].name == namespace.name;
    case.populations.iter().filter(is_user).any(is_wanted)
}

/// For metrics of operations: checks that clients perform them at the location.
fn why_no_clients(case: &Case, rows: &RowSelection, namespace: usize) -> Option<String> {
    let metric = rows.metric.name;
    let is_of_clients = !rows.metric.at_locations.is_empty()
        && rows.metric.ops[0] != "*"
        // Read-backs can enter where no client is at home.
        && metric != "stale_read_backs"
        && !metric.ends_with("byte_hit_ratio");
    if !is_of_clients {
        return None;
    }
    let is_selected = |at: &LocationIx| {
        rows.single_location()
            .is_none_or(|location| case.locations[*at].name == location)
    };
    let name = &case.namespaces[namespace].name;
    let place = rows
        .single_location()
        .map_or(String::new(), |location| format!(" at {location}"));
    let namespace_clients = case
        .populations
        .iter()
        .filter(|clients| clients.namespace.index() == namespace);
    let is_local = |clients: &&Population| {
        clients.at.iter().any(is_selected)
            || clients
                .streams
                .iter()
                .any(|stream| is_selected(&stream.location))
    };
    let local_clients: Vec<&Population> = namespace_clients.filter(is_local).collect();
    if local_clients.is_empty() {
        return Some(format!("`{name}` has no clients{place}"));
    }
    if metric.ends_with("_violations")
        && local_clients
            .iter()
            .all(|clients| clients.sessions.is_none())
    {
        return Some(format!("`{name}` has no clients with sessions{place}"));
    }
    let ops: &[&str] = match rows.op {
        Some("read") if rows.metric.ops.len() == 1 || metric.ends_with("_violations") => {
            &["read", "update"]
        }
        Some("write") if metric.ends_with("_violations") => &["write", "update", "delete"],
        Some(ref op) => std::slice::from_ref(op),
        None if rows.metric.ops == ["read"] => &["read", "update"],
        None => rows.metric.ops,
    };
    let is_performed = OpKind::ALL
        .into_iter()
        .filter(|op| ops.contains(&op.name()))
        .any(|op| {
            local_clients.iter().any(|clients| {
                let mut streams = clients
                    .streams
                    .iter()
                    .filter(|stream| is_selected(&stream.location));
                clients.mix.share(op) > 0.0 || streams.any(|stream| stream.mix.share(op) > 0.0)
            })
        });
    (!is_performed).then(|| {
        format!(
            "no client of `{name}`{place} performs the operation {}",
            ops.join(" or ")
        )
    })
}
