//! Finds thresholds that cannot have a result, because the case lacks the feature that their metric
//! measures. An example is a threshold on `hit_ratio` in a case without caches.

use indexmap::IndexMap;

use edgelag_base::{LocationIx, NamespaceIx, Probability};
use edgelag_model::case::{
    Case, Coverage, Flow, FlowFailure, MetricDefinition, MetricKey, MetricName, MetricSelector,
    OpLabel, Population, Prerequisite, Stat, Stream,
};
use edgelag_model::station::StationSpec;
use edgelag_model::workload::{Mix, OpKind};

use super::warnings::{Occasion, Warning};

/// The cases that have a threshold with the same text.
#[derive(Default)]
struct CasesWithThreshold<'c> {
    count: usize,
    without_result: Vec<MissingResult<'c>>,
}

struct MissingResult<'c> {
    case: &'c Case,
    reason: String,
}

/// Warns of each threshold that has no result in some case.
pub(crate) fn thresholds_without_results(cases: &[Case], occasion: Occasion) -> Vec<Warning> {
    let case_count = cases.len();
    let mut cases_by_threshold: IndexMap<(&str, MetricKey), CasesWithThreshold> = IndexMap::new();
    for case in cases {
        for threshold in &case.thresholds {
            let cases = cases_by_threshold
                .entry((&threshold.text, threshold.selection.metric))
                .or_default();
            cases.count += 1;
            if let Some(reason) = why_no_value(case, &threshold.selection) {
                cases.without_result.push(MissingResult { case, reason });
            }
        }
    }

    let mut warnings = Vec::new();
    for ((threshold, _), cases) in cases_by_threshold {
        let Some(MissingResult { case, reason }) = cases.without_result.first() else {
            continue;
        };
        let missing = cases.without_result.len();
        // A run reports this as an error.
        if missing == case_count && occasion == Occasion::Run {
            continue;
        }

        let text = if missing == cases.count {
            format!("the threshold `{threshold}` has no result: {reason}")
        } else {
            format!(
                "the threshold `{threshold}` has no result in {missing} of {} cases, such \
                 as {}: {reason}",
                cases.count, case.label
            )
        };
        warnings.push(Warning::new("require", text));
    }
    warnings
}

/// The reason why this case has no value for a metric; `None` if it may have one.
pub fn why_no_value(case: &Case, selection: &MetricSelector) -> Option<String> {
    if selection.metric.is_of_flows() {
        return why_no_flow_value(case, selection);
    }

    match (selection.metric.coverage(), case.has_incidents()) {
        (Coverage::Incident, false) => {
            return Some("the scenario has no scheduled fault, peak, or cold start".to_owned());
        }
        (Coverage::SteadyCase, true) => {
            return Some(
                "it describes a steady state, but the scenario has an incident".to_owned(),
            );
        }
        _ => {}
    }

    if selection.metric == MetricKey::MONTHLY_COST
        && selection.namespace.is_none()
        && let Some(free) = case
            .namespaces
            .iter()
            .find(|namespace| namespace.price.is_none())
    {
        return Some(format!("`{}` has no price", free.name));
    }

    let mut first_reason = None;
    for measure in selection.metric.row_keys() {
        let rows = MetricSelector {
            metric: measure,
            ..selection.clone()
        };
        // If this measure has rows, there is no reason, and `?` returns `None`.
        let reason = why_no_rows(case, &rows)?;
        first_reason.get_or_insert(reason);
    }
    first_reason
}

/// The reason why no selected flow has a value for a metric; `None` if one may have it.
fn why_no_flow_value(case: &Case, selection: &MetricSelector) -> Option<String> {
    let mut flows = case.selected_flows(selection);
    if flows.is_empty() {
        return Some("no client has `steps`, so there are no flows".to_owned());
    }
    let of_client = match &selection.flow {
        Some(client) => format!(" of `{client}`"),
        None => String::new(),
    };

    if let Some(city) = selection.single_location() {
        flows.retain(|flow| {
            let users = &case.populations[flow.steps[0].population];
            users.at.iter().any(|&at| case.locations[at].name == city)
        });
        if flows.is_empty() {
            return Some(format!("no flow{of_client} begins at {city}"));
        }
    }

    let measure = selection.metric;
    let can_fail = |flow: &&Flow| {
        let is_counted = |&cause: &FlowFailure| {
            [MetricKey::FLOW_FAILURES, MetricKey::flow_failures_by(cause)].contains(&measure)
        };
        FlowFailure::ALL
            .into_iter()
            .filter(is_counted)
            .any(|cause| case.can_fail(flow, cause))
    };
    let compares_keys =
        |flow: &&Flow| (0..flow.steps.len()).any(|index| case.compared_keys(flow, index).is_some());
    let (is_present, missing) = match measure.definition().requires {
        Prerequisite::FlowRetries => (flows.iter().any(|flow| flow.has_retries()), "has `retries`"),
        Prerequisite::FlowFallbacks => (
            flows.iter().any(|flow| flow.has_fallback()),
            "has a `fallback`",
        ),
        Prerequisite::FlowChanges => (
            flows.iter().any(compares_keys),
            "requires a version that changes",
        ),
        Prerequisite::FlowFailures if measure == MetricKey::FLOW_FAILURES => (
            flows.iter().any(can_fail),
            "can fail, or requires a version that changes",
        ),
        Prerequisite::FlowFailures => (flows.iter().any(can_fail), "can fail for this reason"),
        _ => return None,
    };
    if is_present {
        return None;
    }
    Some(format!("no step{of_client} {missing}"))
}

/// The reason why the results of this case have no such rows; `None` if they may have some.
fn why_no_rows(case: &Case, rows: &MetricSelector) -> Option<String> {
    if matches!(
        rows.metric.definition().requires,
        Prerequisite::Servers | Prerequisite::ServersOrLink
    ) {
        return why_no_site_rows(case, rows);
    }

    let mut first_reason = None;
    for (position, namespace) in case.namespaces.iter().enumerate() {
        if rows
            .namespace
            .as_deref()
            .is_some_and(|selected| selected != namespace.name)
        {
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

fn selects_location(case: &Case, rows: &MetricSelector, location: LocationIx) -> bool {
    rows.single_location()
        .is_none_or(|selected| case.locations[location].is_within(selected, &case.locations))
}

/// The reason why a metric of servers or links has no rows; `None` if a selected location has the
/// servers or the link that the metric measures.
fn why_no_site_rows(case: &Case, rows: &MetricSelector) -> Option<String> {
    let metric = rows.metric.name;
    let is_selected = |station: &&StationSpec| {
        let has_namespace = rows.namespace.as_deref().is_none_or(|name| {
            let mut served = case.namespace_indices().filter(|&it| station.serves(it));
            served.any(|index| case.namespaces[index].name == name)
        });
        has_namespace && selects_location(case, rows, station.at)
    };
    let mut stations = case.stations.iter().filter(is_selected);

    let (is_present, feature) = match metric {
        _ if rows.metric.definition().requires == Prerequisite::ServersOrLink => {
            let mut locations = case.locations_with_egress().into_iter();
            (
                locations.any(|at| selects_location(case, rows, at)),
                "`service` or `bandwidth`",
            )
        }
        MetricName::QueueRejections => (stations.any(|it| it.queue.is_some()), "`queue`"),
        _ => (stations.any(|it| it.concurrency.is_some()), "`concurrency`"),
    };
    if is_present {
        return None;
    }

    let subject = match &rows.namespace {
        Some(name) => format!("`{name}`"),
        None => "the scenario".to_owned(),
    };
    Some(match rows.single_location() {
        Some(location) => format!("{subject} sets no {feature} at {location}"),
        None => format!("{subject} sets no {feature}"),
    })
}

/// The reason why a namespace has no rows for the metric; `None` if the namespace has the feature
/// that the metric measures.
fn why_no_feature(case: &Case, rows: &MetricSelector, index: NamespaceIx) -> Option<String> {
    let namespace = &case.namespaces[index];
    let name = &namespace.name;
    if let Some(missing) = missing_feature(case, index, rows.metric.definition().requires) {
        return Some(format!("`{name}` has {missing}"));
    }

    if rows.metric.name == MetricName::Staleness
        && rows.metric.stat != Stat::Max
        && namespace.visibility.followed_share == Probability::ZERO
    {
        return Some(format!(
            "`{name}` has no tracked writes, so `staleness` has only a maximum"
        ));
    }

    if rows.metric.name == MetricName::IncrementsKept && case.resets_counters(index) {
        return Some(format!(
            "writes, deletes, or expiry reset the values of `{name}`"
        ));
    }

    if let OpLabel::Tier(tier) = rows.metric.op
        && namespace.tier(tier).is_none()
    {
        return Some(format!("`{name}` has no {} cache", tier.name()));
    }

    // For the metric `cost`, the label `op` selects an item of the bill, such as storage.
    if rows.metric.name == MetricName::Cost
        && let OpLabel::Cost(item) = rows.metric.op
        && let Some(price) = &namespace.price
        && !price.parts.iter().any(|(priced, _)| *priced == item)
    {
        return Some(format!("`{name}` has no price for {}", item.name()));
    }
    None
}

/// Describes why a namespace has no such metric, for example "no edge caches". The text completes
/// the sentence "`NAME` has …". Returns `None` if nothing is missing.
fn missing_feature(
    case: &Case,
    index: NamespaceIx,
    required: Prerequisite,
) -> Option<&'static str> {
    let namespace = &case.namespaces[index];
    let edge = namespace.edge.as_ref();

    let (is_present, missing) = match required {
        Prerequisite::Price => (namespace.price.is_some(), "no price"),
        Prerequisite::Caches => (namespace.has_caches(), "no caches"),
        Prerequisite::Polling => (namespace.polls(), "nothing that polls"),
        Prerequisite::EdgePurges => (
            edge.is_some_and(|edge| edge.purge.is_some()),
            "no purges of its edge caches",
        ),
        Prerequisite::FilledCaches if !case.measures_evictions() => {
            (false, "a sample that is too short to fill its caches")
        }
        Prerequisite::BoundedCaches | Prerequisite::FilledCaches => (
            namespace.limits_edge_caches(),
            "no edge caches of limited capacity",
        ),

        Prerequisite::Leader => (
            namespace.policy.initial_leader().is_some(),
            "no primary or leader",
        ),
        Prerequisite::LeaderOrTokens => (
            case.has_leader_or_tokens(index),
            "no leader and no tokens, so no read waits for a replica",
        ),

        Prerequisite::Clocks => (
            namespace.conflicts.uses_clocks(),
            "no clocks that order writes",
        ),
        Prerequisite::WriteLoss if namespace.conflicts.merges() => (false, "replicas that merge"),
        Prerequisite::WriteLoss => (
            case.tests_for_lost_writes(namespace),
            "no faults that destroy disks or replace a leader",
        ),

        // Incidents, clients, sites and flows are checked separately.
        Prerequisite::Nothing
        | Prerequisite::Incidents
        | Prerequisite::Sessions
        | Prerequisite::Servers
        | Prerequisite::ServersOrLink
        | Prerequisite::FlowFailures
        | Prerequisite::FlowRetries
        | Prerequisite::FlowFallbacks
        | Prerequisite::FlowChanges => return None,
    };
    if is_present { None } else { Some(missing) }
}

/// The reason why a metric of client operations has no rows; `None` if clients perform these
/// operations at a selected location, or if the metric is of another kind.
fn why_no_clients(case: &Case, rows: &MetricSelector, index: NamespaceIx) -> Option<String> {
    if !counts_client_operations(rows.metric.definition()) {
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
    if is_session_guarantee(rows.metric.definition()) && !has_sessions {
        return Some(format!(
            "`{name}` has no clients with sessions{at_location}"
        ));
    }

    let operations = counted_operations(rows);
    let spans_keys = matches!(
        rows.metric.name,
        MetricName::MonotonicWritesViolations | MetricName::WritesFollowReadsViolations
    );
    if spans_keys && case.sample.is_some() && !operations.contains(&OpLabel::WRITE) {
        return Some("reads violate it across keys, which a sample cannot check".to_owned());
    }

    let counts_any_of = |mix: &Mix| {
        OpKind::ALL
            .into_iter()
            .any(|kind| operations.contains(&OpLabel::Op(kind)) && mix.share(kind) > 0.0)
    };
    for clients in local_clients {
        // The streams of traces and of flash crowds have mixes of their own.
        if counts_any_of(&clients.mix)
            || selected_streams(case, rows, clients).any(|stream| counts_any_of(&stream.mix))
        {
            return None;
        }
    }
    let names: Vec<&str> = operations.iter().map(|op| op.name()).collect();
    Some(format!(
        "no client of `{name}`{at_location} performs the operation {}",
        names.join(" or ")
    ))
}

fn selected_streams<'c>(
    case: &Case,
    rows: &MetricSelector,
    clients: &'c Population,
) -> impl Iterator<Item = &'c Stream> {
    clients
        .streams
        .iter()
        .filter(|stream| selects_location(case, rows, stream.location))
}

/// Whether a metric has rows only where clients start its operations.
fn counts_client_operations(metric: &MetricDefinition) -> bool {
    !metric.at_locations.is_empty()
        && metric.ops[0] != OpLabel::All
        // A read-back can start at a location that has no clients.
        && metric.id != MetricName::Staleness
        && !matches!(
            metric.id,
            MetricName::PrimaryReads | MetricName::WaitingReads | MetricName::ReadWait
        )
        && metric.id != MetricName::ByteHitRatio
}

fn is_session_guarantee(metric: &MetricDefinition) -> bool {
    metric.requires == Prerequisite::Sessions
}

/// The kinds of operations that count in these rows. An update consists of a read and a write, so
/// it counts in metrics that have no rows for updates.
fn counted_operations(rows: &MetricSelector) -> &[OpLabel] {
    let has_update_rows = rows.metric.definition().ops.contains(&OpLabel::UPDATE);
    match rows.metric.op {
        OpLabel::READ | OpLabel::Tier(_) if !has_update_rows => &[OpLabel::READ, OpLabel::UPDATE],
        OpLabel::WRITE if !has_update_rows => &[OpLabel::WRITE, OpLabel::UPDATE, OpLabel::DELETE],
        _ => std::slice::from_ref(&rows.metric.op),
    }
}
