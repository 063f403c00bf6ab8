//! Decides which metrics get a row in the summary's table.
//!
//! The scenario's objective, thresholds, and `show` list come first. Every other metric gets a row if
//! the scenario can affect it.

use indexmap::IndexSet;
use itertools::Itertools;

use edgelag_base::NamespaceIx;
use edgelag_experiment::{MetricValue, has_gap};
use edgelag_model::case::{
    Case, IncidentKind, LocationFilter, MetricKey, MetricName, MetricSelector, Namespace, OpLabel,
    Severity, Stat, Threshold,
};
use edgelag_model::workload::OpKind;

use super::derived::Derived;
use super::{DecidedRun, Verbosity};

/// Maximum number of namespaces or flows to report separately. Past this limit, only the worst is
/// reported.
pub(super) const MAX_PARTS: usize = 8;

/// The metrics that get a row without being requested, in table order. See [`applies`].
pub(super) const DEFAULT_METRICS: [MetricKey; 28] = [
    MetricKey::LOST_WRITES,
    MetricKey::LOST_WRITE_RATE,
    MetricKey::DOWNTIME.with_op(OpLabel::READ),
    MetricKey::DOWNTIME.with_op(OpLabel::WRITE),
    MetricKey::FAILED_REQUESTS.with_op(OpLabel::READ),
    MetricKey::FAILED_REQUESTS.with_op(OpLabel::WRITE),
    MetricKey::RECOVERY,
    MetricKey::mean(OpKind::Read, MetricName::BlockedTime),
    MetricKey::mean(OpKind::Write, MetricName::BlockedTime).with_op(OpLabel::AllWrites),
    MetricKey::READ_ERROR_RATE,
    MetricKey::WRITE_ERROR_RATE,
    MetricKey::FLOW_FAILURES,
    MetricKey::LOST_UPDATES,
    MetricKey::STALE_RATE,
    MetricKey::MAX_STALENESS,
    MetricKey::rate(OpKind::Read, MetricName::ReadYourWritesViolations),
    MetricKey::rate(OpKind::Read, MetricName::MonotonicReadsViolations),
    MetricKey::rate(OpKind::Read, MetricName::NotFound),
    MetricKey::for_all_ops(MetricName::FlowFallbacks, Stat::Rate),
    MetricKey::HIT_RATIO,
    MetricKey::ORIGIN_REQUESTS,
    MetricKey::THROUGHPUT,
    MetricKey::UTILIZATION,
    MetricKey::READ_P50,
    MetricKey::READ_P99,
    MetricKey::WRITE_P50,
    MetricKey::WRITE_P99,
    MetricKey::MONTHLY_COST,
];

/// Metrics that a suggested configuration fix might make worse.
const TRADE_OFFS: [MetricKey; 12] = [
    MetricKey::LOST_WRITES,
    MetricKey::READ_ERROR_RATE,
    MetricKey::WRITE_ERROR_RATE,
    MetricKey::FLOW_FAILURES,
    MetricKey::LOST_UPDATES,
    MetricKey::FLOW_P99,
    MetricKey::READ_P50,
    MetricKey::READ_P99,
    MetricKey::WRITE_P99,
    MetricKey::ORIGIN_REQUESTS,
    MetricKey::UTILIZATION,
    MetricKey::MONTHLY_COST,
];

/// The reason that a metric has a row.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum MetricRole<'a> {
    Objective,
    Threshold(&'a Threshold),
    /// Listed in the scenario's `show` key.
    Shown,
    /// Included without the scenario requesting it.
    Default,
    /// Computed from the row above it.
    Derived(Derived),
}

impl MetricRole<'_> {
    pub(super) fn is_requested(self) -> bool {
        self.is_checked() || self == MetricRole::Shown
    }

    /// Returns true if the row's value decides the run's verdict or winner.
    pub(super) fn is_checked(self) -> bool {
        matches!(self, MetricRole::Objective | MetricRole::Threshold(_))
    }
}

/// Lists the run's objective, thresholds, and `show` list, followed by the other candidates for a row.
pub(super) fn candidates<'a>(
    run: &DecidedRun<'a>,
    verbosity: Verbosity,
) -> Vec<(MetricSelector, MetricRole<'a>)> {
    let mut rows = requested(run);
    let defaults = match verbosity {
        Verbosity::Normal => DEFAULT_METRICS.to_vec(),
        // A fix for anything but an anomaly may be paid for with staleness.
        Verbosity::WithTradeOffs => {
            let objective = run.decision.objective.map(|it| it.selector.metric);
            let is_anomaly = objective.is_some_and(|metric| {
                matches!(
                    metric.severity(),
                    Severity::LostWrites
                        | Severity::FailedFlows
                        | Severity::LostUpdates
                        | Severity::StaleReads
                )
            });
            let staleness = [MetricKey::STALE_RATE, MetricKey::MAX_STALENESS];
            let staleness = staleness.into_iter().filter(|_| !is_anomaly);
            staleness.chain(TRADE_OFFS).collect()
        }
        Verbosity::Everything => MetricKey::all().collect(),
    };
    rows.extend(
        defaults
            .into_iter()
            .map(|metric| (metric.into(), MetricRole::Default)),
    );

    // `why` adds an objective of its own, which needs no row next to a threshold on the same metric.
    if verbosity == Verbosity::WithTradeOffs {
        let has_threshold = |selector: &MetricSelector| {
            let mut thresholds = run.thresholds.iter();
            thresholds.any(|threshold| threshold.selector == *selector)
        };
        rows.retain(|(selector, role)| *role != MetricRole::Objective || !has_threshold(selector));
    }
    rows
}

pub(super) fn requested<'a>(run: &DecidedRun<'a>) -> Vec<(MetricSelector, MetricRole<'a>)> {
    let mut rows = Vec::new();
    if let Some(objective) = run.decision.objective {
        rows.push((objective.selector.clone(), MetricRole::Objective));
    }
    for &threshold in &run.thresholds {
        rows.push((threshold.selector.clone(), MetricRole::Threshold(threshold)));
    }
    for selector in run.decision.shown_metrics() {
        rows.push((selector.clone(), MetricRole::Shown));
    }
    rows
}

/// Returns true if `cases` can affect one of the [`DEFAULT_METRICS`], which has the given `values`.
pub(super) fn applies(cases: &[&Case], metric: MetricKey, values: &[&MetricValue]) -> bool {
    let any_case = |predicate: fn(&Case) -> bool| cases.iter().copied().any(predicate);
    let is_positive = values.iter().any(|value| value.value() > 0.0);

    let can_be_affected = match metric.name {
        MetricName::ErrorRate | MetricName::LongestOutage => is_positive || any_case(has_fault),
        MetricName::FailedRequests
        | MetricName::BlockedTime
        | MetricName::Recovery
        | MetricName::NotFound
        | MetricName::FlowFallbacks => is_positive,
        MetricName::Staleness => {
            is_positive && any_case(|case| read_namespaces(case).next().is_some())
        }
        MetricName::Latency => {
            let mut values = values.iter();
            values.any(|value| has_gap(metric, value.value(), 0.0))
        }
        // Without caches, every read is an origin request.
        MetricName::OriginRequests => {
            any_case(|case| case.namespaces.iter().any(Namespace::has_caches))
        }
        // Other clients send what the scenario says, however slow the system is.
        MetricName::Throughput => any_case(has_closed_loop),
        _ => true,
    };
    can_be_affected && !values.is_empty()
}

fn has_fault(case: &Case) -> bool {
    let mut incidents = case.incidents().into_iter();
    incidents.any(|incident| matches!(incident.kind, IncidentKind::Fault(_)))
}

pub(super) fn has_closed_loop(case: &Case) -> bool {
    case.closed_loop_clients().next().is_some()
}

/// Splits an error rate or stale rate by partition side. The sides behave so differently that their
/// average represents neither.
pub(super) fn split_by_side(cases: &[&Case], selector: MetricSelector) -> Vec<MetricSelector> {
    let is_per_location_rate = matches!(
        selector.metric.name,
        MetricName::ErrorRate | MetricName::StaleRate
    );
    let mut sides = cases.iter().map(|case| case.partition_sides());
    match sides.all_equal_value() {
        Ok(Some(sides))
            if is_per_location_rate && selector.locations == LocationFilter::Together =>
        {
            sides
                .map(|side| selector.clone().at_locations(side))
                .to_vec()
        }
        _ => vec![selector],
    }
}

/// Splits `selector` by namespace or flow, so that an aggregate doesn't hide their differences.
pub(super) fn split_by_namespace_or_flow(
    cases: &[&Case],
    selector: MetricSelector,
) -> Vec<MetricSelector> {
    let metric = selector.metric;
    let is_narrowed = selector.namespace.is_some() || selector.flow.is_some();
    let is_case_wide = matches!(metric, MetricKey::MONTHLY_COST | MetricKey::THROUGHPUT)
        || metric.name == MetricName::BlockedTime
        || metric.is_server_metric();
    if is_narrowed || is_case_wide {
        return vec![selector];
    }

    let is_read_metric = metric.row_keys().iter().all(|key| key.op == OpLabel::READ);
    let mut parts = IndexSet::new();
    for case in cases {
        if metric.is_flow_metric() && case.flows.len() > 1 {
            parts.extend(
                case.flows
                    .iter()
                    .map(|flow| selector.clone().in_flow(&flow.name)),
            );
        } else if metric.is_flow_metric() || case.namespaces.len() == 1 {
            return vec![selector];
        } else if is_read_metric {
            parts.extend(read_namespaces(case).map(|name| selector.clone().in_namespace(name)));
        } else {
            parts.extend(
                case.namespaces
                    .iter()
                    .map(|namespace| selector.clone().in_namespace(&namespace.name)),
            );
        }
    }

    if !(1..=MAX_PARTS).contains(&parts.len()) {
        return vec![selector];
    }
    parts.into_iter().collect()
}

pub(super) fn read_namespaces(case: &Case) -> impl Iterator<Item = &str> {
    let indices = (0..case.namespaces.len()).map(NamespaceIx::from_position);
    indices
        .filter(|&index| {
            case.clients(index)
                .any(|group| group.reads_per_second() > 0.0)
        })
        .map(|index| case.namespaces[index].name.as_str())
}
