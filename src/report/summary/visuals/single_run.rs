//! Builds the visuals specific to single-case reports: request paths and the per-location table.

use itertools::Itertools;
use serde::{Deserialize, Serialize};

use edgelag_base::words::pluralize;
use edgelag_base::{Duration, NamespaceIx};
use edgelag_model::cache::Tier;
use edgelag_model::case::{MetricKey, MetricSelector, OpLabel, TimeFilter};

use super::chart_data::ChartData;
use crate::summary::names::declared_clients;
use crate::summary::setup::{cache_rules, describe_policy, format_rate};
use crate::summary::{SummaryTable, TableCell, TableColumn, TableRow};
use crate::text::format::capitalized;
use crate::text::numbers::percent;

const MAX_REQUEST_PATHS: usize = 4;

const LOCATION_METRICS: [MetricKey; 6] = [
    MetricKey::STALE_RATE,
    MetricKey::READ_P50,
    MetricKey::READ_P99,
    MetricKey::WRITE_P99,
    MetricKey::READ_ERROR_RATE,
    MetricKey::WRITE_ERROR_RATE,
];

/// A namespace's read path, from the clients through the cache tiers to the replicas.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct RequestPath {
    pub(crate) clients: PathNode,
    pub(crate) hops: Vec<Hop>,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct PathNode {
    pub(crate) name: String,
    pub(crate) details: String,
}

/// The traffic into one node on a request path, during normal operation.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Hop {
    pub(crate) per_second: f64,
    /// The formatted rate, such as `39 reads/s`.
    pub(crate) text: String,
    pub(crate) to: PathNode,
}

pub(super) fn request_paths(data: &ChartData) -> Vec<RequestPath> {
    let namespaces = data.case(0).namespace_indices();
    let paths = namespaces.filter_map(|index| request_path(data, index));
    paths.take(MAX_REQUEST_PATHS).collect()
}

/// Builds a namespace's read path, with the request rate at each hop. Returns `None` if the
/// namespace is never read.
fn request_path(data: &ChartData, index: NamespaceIx) -> Option<RequestPath> {
    let results = data.results(0);
    let case = results.case;
    let namespace = &case.namespaces[index];
    let estimate = |metric| {
        let selector = MetricSelector::new(metric)
            .in_namespace(&namespace.name)
            .in_period(TimeFilter::Normal);
        results
            .metrics()
            .get(selector)
            .ok()
            .map(|value| value.estimate)
    };
    let has_refreshes = namespace.tiers().any(|tier| {
        tier.refresh_ahead.max(tier.stale_while_revalidate) > Duration::ZERO
            || tier.refresh_every.is_some()
    });
    let hop = |per_second: f64, misses: Option<f64>, to: PathNode| Hop {
        per_second,
        text: describe_traffic(per_second, misses, has_refreshes),
        to,
    };

    // Recover the total measured time across trials, to convert counts to rates.
    let throughput = estimate(MetricKey::THROUGHPUT).filter(|rate| rate.value > 0.0)?;
    let seconds = throughput.n as f64 / throughput.value;

    let mut hops = Vec::new();
    let mut misses = None;
    for tier in Tier::ALL {
        let metric = MetricKey::HIT_RATIO.with_op(OpLabel::Tier(tier));
        let Some((rules, hit_ratio)) = namespace.tier(tier).zip(estimate(metric)) else {
            continue;
        };

        let cache = PathNode {
            name: format!("{} caches", capitalized(tier.name())),
            details: format!(
                "{} · hit ratio {}",
                cache_rules(rules),
                percent(hit_ratio.value)
            ),
        };
        let reads = hit_ratio.n as f64 / seconds;
        hops.push(hop(reads, misses, cache));
        misses = Some(reads * (1.0 - hit_ratio.value));
    }

    let copies = namespace.policy.copies_per_key(&namespace.placement);
    let replicas = PathNode {
        name: pluralize(copies, "replica"),
        details: describe_policy(case, namespace),
    };
    hops.push(hop(
        estimate(MetricKey::ORIGIN_REQUESTS)?.value,
        misses,
        replicas,
    ));

    let locations = declared_clients(case)
        .filter(|group| group.namespace == index)
        .flat_map(|group| &group.at);
    let clients = PathNode {
        name: match data.name(0, &namespace.name).as_str() {
            "" => "Clients".to_owned(),
            name => format!("Clients of {name}"),
        },
        details: pluralize(locations.unique().count(), "location"),
    };
    Some(RequestPath { clients, hops })
}

/// Formats a hop's request rate. If it differs from `misses`, the previous cache's misses per
/// second, appends the reason.
fn describe_traffic(per_second: f64, misses: Option<f64>, has_refreshes: bool) -> String {
    /// Rates within this relative difference are treated as equal, since rounding would hide the
    /// gap.
    const TOLERANCE: f64 = 0.03;

    let Some(misses) = misses else {
        return format_rate(per_second, "read");
    };
    let extra = per_second - misses;
    if extra.abs() <= TOLERANCE * per_second {
        return format_rate(per_second, "read");
    }

    // Refreshes and request coalescing can offset each other, so report only the dominant effect.
    let reason = match (extra > 0.0, has_refreshes) {
        (true, true) => "plus refreshes",
        (true, false) => "plus reads that bypass the cache",
        (false, _) => "some coalesced",
    };
    format!(
        "{} ({}, {reason})",
        format_rate(per_second, "request"),
        format_rate(misses, "missed read")
    )
}

/// Builds a metric table with one row per client location. Returns `None` if it would have fewer
/// than two rows.
pub(super) fn by_location(data: &ChartData) -> Option<SummaryTable> {
    let metrics = LOCATION_METRICS
        .into_iter()
        .map(|metric| (metric, data.by_location(0, &metric.into())));
    let metrics = metrics
        .filter(|(_, values)| values.iter().any(|value| value.value() > 0.0))
        .collect_vec();

    let mut rows = Vec::new();
    let all_values = metrics.iter().flat_map(|(_, values)| values);
    for location in all_values
        .filter_map(|value| value.location.as_ref())
        .unique()
    {
        let cells = metrics.iter().map(|(metric, values)| {
            let value = values
                .iter()
                .find(|value| value.location.as_ref() == Some(location))?;
            Some(TableCell {
                text: data.run.value_text(*metric, value),
                mark: None,
                gauge: None,
                interval: data.run.interval_text(*metric, value),
            })
        });
        rows.push(TableRow {
            name: data.run.names.location(location),
            cells: cells.map(Option::unwrap_or_default).collect(),
            ..TableRow::default()
        });
    }
    rows.sort_by(|a, b| a.name.cmp(&b.name));

    let titles = metrics
        .iter()
        .map(|&(metric, _)| data.title_by_location(&metric.into()));
    let columns = titles.map(|title| TableColumn::titled(capitalized(&title)));
    (rows.len() > 1).then(|| SummaryTable::new(columns.collect(), rows))
}
