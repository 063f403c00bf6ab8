//! Detects thresholds that can never be evaluated because the case lacks the feature being
//! measured, such as a `hit_ratio` threshold in a case with no caches.

use indexmap::IndexMap;

use edgelag_base::{LocationIx, NamespaceIx, Probability};
use edgelag_model::case::{
    Case, ClientGroup, Flow, FlowFailure, MetricDefinition, MetricKey, MetricName, MetricSelector,
    OpLabel, Prerequisite, Stat, TimeCoverage, TrafficStream,
};
use edgelag_model::station::StationSpec;
use edgelag_model::workload::{Mix, OpKind};
use edgelag_plan::guarantees::tests_for_lost_writes;
use edgelag_plan::writes::resets_counters;

use super::warnings::{Warning, WarningMode};

/// Tracks how many cases share a threshold and which of them can't evaluate it.
#[derive(Default)]
struct ThresholdCoverage<'c> {
    count: usize,
    without_result: Vec<MissingResult<'c>>,
}

struct MissingResult<'c> {
    case: &'c Case,
    reason: String,
}

/// Returns a warning for each threshold that at least one case can't evaluate.
pub(crate) fn missing_result_warnings(cases: &[Case], mode: WarningMode) -> Vec<Warning> {
    let case_count = cases.len();
    let mut coverage_by_threshold: IndexMap<(&str, MetricKey), ThresholdCoverage> = IndexMap::new();
    for case in cases {
        for threshold in &case.thresholds {
            let coverage = coverage_by_threshold
                .entry((&threshold.text, threshold.selector.metric))
                .or_default();
            coverage.count += 1;
            if let Some(reason) = why_no_value(case, &threshold.selector) {
                coverage.without_result.push(MissingResult { case, reason });
            }
        }
    }

    let mut warnings = Vec::new();
    for ((threshold, _), coverage) in coverage_by_threshold {
        let Some(MissingResult { case, reason }) = coverage.without_result.first() else {
            continue;
        };
        let missing_count = coverage.without_result.len();
        // Skip the warning, since the run itself reports an error if no case can evaluate a
        // threshold.
        if missing_count == case_count && mode == WarningMode::Run {
            continue;
        }

        let text = if missing_count == coverage.count {
            format!("the threshold `{threshold}` has no result: {reason}")
        } else {
            format!(
                "the threshold `{threshold}` has no result in {missing_count} of {} cases, such \
                 as {}: {reason}",
                coverage.count, case.label
            )
        };
        warnings.push(Warning::new("require", text));
    }
    warnings
}

/// Explains why `case` can't produce the selected metric, or returns `None` if it might.
pub fn why_no_value(case: &Case, selector: &MetricSelector) -> Option<String> {
    if selector.metric.is_flow_metric() {
        return why_no_flow_value(case, selector);
    }

    match (selector.metric.coverage(), case.has_incidents()) {
        (TimeCoverage::Incident, false) => {
            return Some("the scenario has no scheduled fault, peak, or cold start".to_owned());
        }
        (TimeCoverage::SteadyCase, true) => {
            return Some(
                "it describes a steady state, but the scenario has an incident".to_owned(),
            );
        }
        _ => {}
    }

    if selector.metric == MetricKey::MONTHLY_COST
        && selector.namespace.is_none()
        && let Some(unpriced_namespace) = case
            .namespaces
            .iter()
            .find(|namespace| namespace.price.is_none())
    {
        return Some(format!("`{}` has no price", unpriced_namespace.name));
    }

    let mut first_reason = None;
    for metric in selector.metric.row_keys() {
        let row_selector = MetricSelector {
            metric,
            ..selector.clone()
        };
        // If any underlying metric might have result rows, `?` returns `None` early.
        let reason = why_no_rows(case, &row_selector)?;
        first_reason.get_or_insert(reason);
    }
    first_reason
}

/// Explains why none of the selected flows can produce the metric, or returns `None` if one might.
fn why_no_flow_value(case: &Case, selector: &MetricSelector) -> Option<String> {
    let mut flows = case.selected_flows(selector);
    if flows.is_empty() {
        return Some("no client has `steps`, so there are no flows".to_owned());
    }
    let client_suffix = match &selector.flow {
        Some(client) => format!(" of `{client}`"),
        None => String::new(),
    };

    if let Some(city) = selector.single_location() {
        flows.retain(|flow| {
            let group = &case.client_groups[flow.steps[0].client_group];
            group.at.iter().any(|&at| case.locations[at].name == city)
        });
        if flows.is_empty() {
            return Some(format!("no flow{client_suffix} begins at {city}"));
        }
    }

    let metric = selector.metric;
    let can_fail = |flow: &&Flow| {
        let is_counted = |&cause: &FlowFailure| {
            [MetricKey::FLOW_FAILURES, MetricKey::flow_failures_by(cause)].contains(&metric)
        };
        FlowFailure::ALL
            .into_iter()
            .filter(is_counted)
            .any(|cause| case.can_fail(flow, cause))
    };
    let compares_keys =
        |flow: &&Flow| (0..flow.steps.len()).any(|index| case.compared_keys(flow, index).is_some());
    let (is_present, missing) = match metric.definition().requires {
        Prerequisite::FlowRetries => (flows.iter().any(|flow| flow.has_retries()), "has `retries`"),
        Prerequisite::FlowFallbacks => (
            flows.iter().any(|flow| flow.has_fallback()),
            "has a `fallback`",
        ),
        Prerequisite::FlowChanges => (
            flows.iter().any(compares_keys),
            "requires a version that changes",
        ),
        Prerequisite::FlowFailures if metric == MetricKey::FLOW_FAILURES => (
            flows.iter().any(can_fail),
            "can fail, or requires a version that changes",
        ),
        Prerequisite::FlowFailures => (flows.iter().any(can_fail), "can fail for this reason"),
        _ => return None,
    };
    if is_present {
        return None;
    }
    Some(format!("no step{client_suffix} {missing}"))
}

/// Explains why no result row can match `selector`, or returns `None` if one might.
fn why_no_rows(case: &Case, selector: &MetricSelector) -> Option<String> {
    if matches!(
        selector.metric.definition().requires,
        Prerequisite::Servers | Prerequisite::ServersOrLink
    ) {
        return why_no_server_rows(case, selector);
    }

    let mut first_reason = None;
    for (position, namespace) in case.namespaces.iter().enumerate() {
        if selector
            .namespace
            .as_deref()
            .is_some_and(|selected| selected != namespace.name)
        {
            continue;
        }
        let index = NamespaceIx::from_position(position);
        // If any selected namespace might have result rows, `?` returns `None` early.
        let reason = why_no_feature(case, selector, index)
            .or_else(|| why_no_clients(case, selector, index))?;
        first_reason.get_or_insert(reason);
    }
    first_reason
}

fn selects_location(case: &Case, selector: &MetricSelector, location: LocationIx) -> bool {
    selector
        .single_location()
        .is_none_or(|selected| case.locations[location].is_within(selected, &case.locations))
}

/// Explains why a server or link metric has no result rows. Returns `None` if a selected location
/// has the resource being measured.
fn why_no_server_rows(case: &Case, selector: &MetricSelector) -> Option<String> {
    let metric = selector.metric.name;
    let is_selected = |station: &&StationSpec| {
        let has_namespace = selector.namespace.as_deref().is_none_or(|name| {
            let mut namespaces = case
                .namespace_indices()
                .filter(|&index| station.serves(index));
            namespaces.any(|index| case.namespaces[index].name == name)
        });
        has_namespace && selects_location(case, selector, station.at)
    };
    let mut stations = case.stations.iter().filter(is_selected);

    let (is_present, feature) = match metric {
        _ if selector.metric.definition().requires == Prerequisite::ServersOrLink => {
            let mut locations = case.locations_with_egress().into_iter();
            (
                locations.any(|at| selects_location(case, selector, at)),
                "`service` or `bandwidth`",
            )
        }
        MetricName::QueueRejections => (stations.any(|station| station.queue.is_some()), "`queue`"),
        _ => (
            stations.any(|station| station.concurrency.is_some()),
            "`concurrency`",
        ),
    };
    if is_present {
        return None;
    }

    let subject = match &selector.namespace {
        Some(name) => format!("`{name}`"),
        None => "the scenario".to_owned(),
    };
    Some(match selector.single_location() {
        Some(location) => format!("{subject} sets no {feature} at {location}"),
        None => format!("{subject} sets no {feature}"),
    })
}

/// Describes a feature that the selected metric needs but the namespace lacks, if any.
fn why_no_feature(case: &Case, selector: &MetricSelector, index: NamespaceIx) -> Option<String> {
    let namespace = &case.namespaces[index];
    let name = &namespace.name;
    if let Some(missing) = missing_feature(case, index, selector.metric.definition().requires) {
        return Some(format!("`{name}` has {missing}"));
    }

    if selector.metric.name == MetricName::Staleness
        && selector.metric.stat != Stat::Max
        && case.plan.namespaces[index].observation.tracked_fraction == Probability::ZERO
    {
        return Some(format!(
            "`{name}` has no tracked writes, so `staleness` has only a maximum"
        ));
    }

    if selector.metric.name == MetricName::IncrementsKept && resets_counters(case, index) {
        return Some(format!(
            "writes, deletes, or expiry reset the values of `{name}`"
        ));
    }

    if let OpLabel::Tier(tier) = selector.metric.op
        && namespace.tier(tier).is_none()
    {
        return Some(format!("`{name}` has no {} cache", tier.name()));
    }

    // The `cost` metric uses its `op` label to select a line item, such as storage.
    if selector.metric.name == MetricName::Cost
        && let OpLabel::Cost(item) = selector.metric.op
        && let Some(price) = &namespace.price
        && !price
            .items
            .iter()
            .any(|(priced_item, _)| *priced_item == item)
    {
        return Some(format!("`{name}` has no price for {}", item.name()));
    }
    None
}

/// Describes an unmet prerequisite with a phrase that completes "`NAME` has …", such as "no
/// caches". Returns `None` if the prerequisite is met or is checked elsewhere.
fn missing_feature(
    case: &Case,
    index: NamespaceIx,
    prerequisite: Prerequisite,
) -> Option<&'static str> {
    let namespace = &case.namespaces[index];
    let edge = namespace.edge.as_ref();

    let (is_present, missing) = match prerequisite {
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
            namespace.has_limited_edge_caches(),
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
            tests_for_lost_writes(case, namespace),
            "no faults that destroy disks or replace a leader",
        ),

        // Other functions check the incident, session, server, and flow prerequisites.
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

/// Explains why a client operation metric has no result rows. Returns `None` if clients issue those
/// operations at a selected location, or if the metric doesn't count client operations.
fn why_no_clients(case: &Case, selector: &MetricSelector, index: NamespaceIx) -> Option<String> {
    if !counts_client_operations(selector.metric.definition()) {
        return None;
    }
    let name = &case.namespaces[index].name;
    let location_suffix = match selector.single_location() {
        Some(location) => format!(" at {location}"),
        None => String::new(),
    };

    let selected_groups: Vec<&ClientGroup> = case
        .clients(index)
        .filter(|group| {
            group
                .at
                .iter()
                .any(|&at| selects_location(case, selector, at))
                || selected_streams(case, selector, group).next().is_some()
        })
        .collect();
    if selected_groups.is_empty() {
        return Some(format!("`{name}` has no clients{location_suffix}"));
    }

    let has_sessions = selected_groups.iter().any(|group| group.sessions.is_some());
    if is_session_guarantee(selector.metric.definition()) && !has_sessions {
        return Some(format!(
            "`{name}` has no clients with sessions{location_suffix}"
        ));
    }

    let operations = counted_operations(selector);
    let spans_keys = matches!(
        selector.metric.name,
        MetricName::MonotonicWritesViolations | MetricName::WritesFollowReadsViolations
    );
    if spans_keys && case.plan.sample.is_some() && !operations.contains(&OpLabel::WRITE) {
        return Some("reads violate it across keys, which a sample cannot check".to_owned());
    }

    let has_counted_op = |mix: &Mix| {
        OpKind::ALL
            .into_iter()
            .any(|kind| operations.contains(&OpLabel::Op(kind)) && mix.fraction(kind) > 0.0)
    };
    for group in selected_groups {
        // Trace and flash crowd streams have their own operation mixes.
        if has_counted_op(&group.mix)
            || selected_streams(case, selector, group).any(|stream| has_counted_op(&stream.mix))
        {
            return None;
        }
    }
    let names: Vec<&str> = operations.iter().map(|op| op.name()).collect();
    Some(format!(
        "no client of `{name}`{location_suffix} performs the operation {}",
        names.join(" or ")
    ))
}

fn selected_streams<'c>(
    case: &Case,
    selector: &MetricSelector,
    group: &'c ClientGroup,
) -> impl Iterator<Item = &'c TrafficStream> {
    group
        .streams
        .iter()
        .filter(|stream| selects_location(case, selector, stream.location))
}

/// Returns true if `metric` only has result rows at locations where clients issue the operations it
/// counts.
fn counts_client_operations(metric: &MetricDefinition) -> bool {
    !metric.location_stats.is_empty()
        && metric.ops[0] != OpLabel::All
        // Staleness includes users reading back their own writes, which can happen at a location
        // with no clients.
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

/// Returns the operation kinds that contribute to the selected metric. Unless the metric reports
/// updates separately, an update counts as both a read and a write.
fn counted_operations(selector: &MetricSelector) -> &[OpLabel] {
    let has_update_rows = selector.metric.definition().ops.contains(&OpLabel::UPDATE);
    match selector.metric.op {
        OpLabel::READ | OpLabel::Tier(_) if !has_update_rows => &[OpLabel::READ, OpLabel::UPDATE],
        OpLabel::WRITE if !has_update_rows => &[OpLabel::WRITE, OpLabel::UPDATE, OpLabel::DELETE],
        _ => std::slice::from_ref(&selector.metric.op),
    }
}
