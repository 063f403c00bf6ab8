//! The timelines of faults and peaks, with a panel for each case.

use std::ops::Add;

use itertools::Itertools;

use edgelag_experiment::{TimelineMetric, TimelinePoint};
use edgelag_model::case::{Case, Incident, MetricKey, Phase, Stage};

use super::chart_data::ChartData;
use crate::charts::lines::{Domain, Facet, LegendEntry, Line, Lines, MAX_FACETS};
use crate::charts::values::{AxisQuantity, Limit, SeriesPoint, round_for_chart};
use crate::charts::{Chart, Plot, Tone};
use crate::summary::sample::omits_time;
use crate::text::format::capitalized;
use crate::text::numbers::exact_time;

pub(super) const FAILURES: &str = "timeline";
pub(super) const LOAD: &str = "load";

/// A load is worth a timeline if its highest value is this many times its lowest.
const MIN_LOAD_RATIO: f64 = 1.5;

/// A metric, and its name in timelines.
type MetricPair = (MetricKey, TimelineMetric);

/// The lines of the first timeline; later ones are drawn on top.
const FAILURE_METRICS: [MetricPair; 3] = [
    (MetricKey::STALE_RATE, TimelineMetric::StaleRate),
    (MetricKey::WRITE_ERROR_RATE, TimelineMetric::WriteErrorRate),
    (MetricKey::READ_ERROR_RATE, TimelineMetric::ReadErrorRate),
];

/// What the second timeline may show, the most telling first.
const LOAD_METRICS: [MetricPair; 3] = [
    (MetricKey::UTILIZATION, TimelineMetric::Utilization),
    (MetricKey::ORIGIN_REQUESTS, TimelineMetric::OriginRequests),
    (MetricKey::READ_P99, TimelineMetric::ReadLatencyP99),
];

/// Errors and stale reads if there are any, and the load if it changes. For a peak, the load comes
/// first.
pub(super) fn charts(data: &ChartData) -> Vec<Chart> {
    let is_plan = is_capacity_plan(data);
    let leads_with_load = is_plan || data.run.incidents.may_add_load();
    let cases = if is_plan {
        data.best_first()[..1].to_vec()
    } else {
        data.representative_cases(MAX_FACETS)
    };
    let in_any_case = |pair: MetricPair, predicate: fn(f64, f64) -> bool| {
        cases.iter().any(|&case| {
            let values = points(data, case, pair)
                .into_iter()
                .map(|point| point.estimate.value);
            values
                .minmax()
                .into_option()
                .is_some_and(|(lowest, highest)| predicate(lowest, highest))
        })
    };

    let mut charts = Vec::new();
    let failure_metrics = FAILURE_METRICS
        .into_iter()
        .filter(|&pair| in_any_case(pair, |_, highest| highest > 0.0))
        .collect_vec();
    if leads_with_load
        || failure_metrics
            .iter()
            .all(|&(metric, _)| metric == MetricKey::STALE_RATE)
        || data.run.is_single_case()
    {
        let varies = |lowest, highest| highest > MIN_LOAD_RATIO * lowest;
        let load = LOAD_METRICS
            .into_iter()
            .find(|&pair| is_plan || in_any_case(pair, varies));
        charts.extend(load.map(|pair| chart(data, LOAD, &cases, &[pair])));
    }
    if !failure_metrics.is_empty() {
        let position = if leads_with_load { charts.len() } else { 0 };
        charts.insert(position, chart(data, FAILURES, &cases, &failure_metrics));
    }
    charts
}

/// Returns true if a search has sized the machines, or the traffic that they can take.
pub(super) fn is_capacity_plan(data: &ChartData) -> bool {
    let search = data.run.scenario.search.as_ref();
    search.is_some_and(|search| {
        search.series.len() == 1 && matches!(search.name(), "machines" | "concurrency" | "traffic")
    }) && data
        .best_first()
        .first()
        .is_some_and(|&case| !points(data, case, LOAD_METRICS[0]).is_empty())
}

/// `metrics` must not be empty, and must have one unit.
fn chart(data: &ChartData, name: &str, cases: &[usize], metrics: &[MetricPair]) -> Chart {
    let subjects = metrics.iter().rev().map(|&(metric, _)| match metric {
        MetricKey::READ_ERROR_RATE | MetricKey::WRITE_ERROR_RATE => "errors".to_owned(),
        MetricKey::UTILIZATION => "demand on the busiest machines".to_owned(),
        MetricKey::ORIGIN_REQUESTS => "origin requests per second".to_owned(),
        _ => metric.label(),
    });
    let series = metrics.iter().map(|&(metric, _)| LegendEntry {
        text: data.label_across_namespaces(&metric.into()),
        // The two error rates would have the same color.
        tone: Some(if metric == MetricKey::WRITE_ERROR_RATE {
            Tone::Neutral
        } else {
            Tone::for_metric(metric)
        }),
    });

    Chart {
        name: name.to_owned(),
        title: capitalized(&subjects.dedup().join(" and ")) + " over time",
        subtitle: subtitle(data, cases),
        plot: Plot::Lines(Lines {
            x: Domain::SecondsOfTrial,
            y: AxisQuantity::new(metrics[0].0.unit()),
            series: series.collect(),
            limit: (metrics[0].0 == MetricKey::UTILIZATION).then(|| usable_capacity(data)),
            facets: cases
                .iter()
                .map(|&case| facet(data, case, metrics))
                .collect(),
        }),
    }
}

/// Returns the utilization threshold if there is one, and otherwise 100%.
fn usable_capacity(data: &ChartData) -> Limit {
    match data.limit(&MetricKey::UTILIZATION.into()) {
        Some(limit) => Limit {
            label: limit.label + " of capacity",
            ..limit
        },
        None => Limit {
            at: 1.0,
            is_minimum: false,
            label: "capacity".to_owned(),
        },
    }
}

fn subtitle(data: &ChartData, cases: &[usize]) -> String {
    let when = data
        .run
        .incidents
        .describe_phase(&Phase::for_all(Stage::During));
    let is_shaded = cases
        .iter()
        .any(|&case| !incident_times(data.case(case)).is_empty());
    let mut text = if is_shaded {
        format!("Across all locations; shaded {when}.")
    } else {
        "Across all locations.".to_owned()
    };

    let first_point = |&case: &usize| data.results(case).curves.first()?.timeline.first();
    let intervals = cases
        .iter()
        .filter_map(first_point)
        .map(|point| point.to - point.from);
    if let Some(seconds) = intervals.reduce(f64::max) {
        text += &format!(" Each point covers {}.", exact_time(seconds));
    }
    if cases.iter().any(|&case| omits_time(data.case(case))) {
        text += " Quiet periods are sampled and drawn as their mean.";
    }
    if let [case] = *cases
        && !data.run.is_single_case()
    {
        return format!("Case shown: {}. {text}", data.run.names.name(case));
    }
    data.subtitle(&[&text], cases.len())
}

fn facet(data: &ChartData, case: usize, metrics: &[MetricPair]) -> Facet {
    let mut lines = Vec::new();
    for (series, &pair) in metrics.iter().enumerate() {
        let points = points(data, case, pair);
        // A line on the axis would only hide the others.
        if points.iter().all(|point| point.estimate.value == 0.0) {
            continue;
        }

        // A line across a gap would show what was never measured.
        for segment in points.chunk_by(|a, b| a.to >= b.from) {
            let samples = segment.iter().map(|point| SeriesPoint {
                x: point.from.midpoint(point.to),
                y: round_for_chart(point.estimate.value),
                interval: None,
            });
            lines.push(Line {
                series,
                samples: samples.collect(),
            });
        }
    }

    Facet {
        name: data.run.names.name(case),
        incidents: incident_times(data.case(case)),
        lines,
    }
}

/// The start and the end of each fault and peak at a fixed time, in seconds.
fn incident_times(case: &Case) -> Vec<(f64, f64)> {
    let incidents = case.timed_incidents();
    incidents
        .iter()
        .flat_map(Incident::periods)
        .filter(|period| !period.is_empty())
        .unique()
        .map(|period| (period.start.as_secs_f64(), period.end.as_secs_f64()))
        .collect()
}

/// At each time, the highest value of any namespace, pool of servers, or alternative of an
/// `any_of`. The rates of namespaces are added instead.
fn points(
    data: &ChartData,
    case: usize,
    (metric, timeline_metric): MetricPair,
) -> Vec<TimelinePoint> {
    let alternative_points = data.run.candidate(case).cases.iter().flat_map(|results| {
        let server_points = results
            .summary
            .server_timelines
            .iter()
            .flat_map(|timeline| &timeline.points);
        let all_points = results
            .curves
            .iter()
            .flat_map(|curves| &curves.timeline)
            .chain(server_points);
        let points = all_points
            .filter(|point| point.metric == timeline_metric)
            .copied();
        merge_by_time(
            points,
            if metric.is_additive() {
                f64::add
            } else {
                f64::max
            },
        )
    });
    merge_by_time(alternative_points, f64::max)
}

/// One point for each time. Only its value is meaningful, not its interval.
fn merge_by_time(
    points: impl Iterator<Item = TimelinePoint>,
    combine: fn(f64, f64) -> f64,
) -> Vec<TimelinePoint> {
    let mut points = points
        .sorted_by(|a, b| a.from.total_cmp(&b.from))
        .collect_vec();
    points.dedup_by(|next, previous| {
        let is_same_time = next.from == previous.from;
        if is_same_time {
            previous.estimate.value = combine(previous.estimate.value, next.estimate.value);
        }
        is_same_time
    });
    points
}
