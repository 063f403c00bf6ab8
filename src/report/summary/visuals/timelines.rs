//! Shows how errors, stale reads, and load evolve during incidents, with one facet per case.

use std::ops::Add;

use itertools::Itertools;

use edgelag_experiment::{TimelineMetric, TimelinePoint};
use edgelag_model::case::MetricKey;

use super::chart_data::ChartData;
use crate::charts::lines::{Band, Domain, Facet, LegendEntry, Line, Lines, MAX_FACETS};
use crate::charts::values::{AxisQuantity, Limit, SeriesPoint, round_for_chart};
use crate::charts::{Chart, Plot, Tone};
use crate::summary::labels::short_name;
use crate::summary::sample::omits_time;
use crate::summary::topics;
use crate::text::format::capitalized;
use crate::text::numbers::exact_time;

pub(super) const FAILURES: &str = "timeline";
pub(super) const LOAD: &str = "load";

/// A load metric is worth plotting if its max-to-min ratio exceeds this value.
const MIN_LOAD_RATIO: f64 = 1.5;

/// A summary metric paired with its timeline counterpart.
type MetricPair = (MetricKey, TimelineMetric);

/// The metrics on the failure timeline, in back-to-front drawing order.
const FAILURE_METRICS: [MetricPair; 3] = [
    (MetricKey::STALE_RATE, TimelineMetric::StaleRate),
    (MetricKey::WRITE_ERROR_RATE, TimelineMetric::WriteErrorRate),
    (MetricKey::READ_ERROR_RATE, TimelineMetric::ReadErrorRate),
];

/// Candidate metrics for the load timeline, most informative first.
const LOAD_METRICS: [MetricPair; 3] = [
    (MetricKey::UTILIZATION, TimelineMetric::Utilization),
    (MetricKey::ORIGIN_REQUESTS, TimelineMetric::OriginRequests),
    (MetricKey::READ_P99, TimelineMetric::ReadLatencyP99),
];

/// Builds up to two timelines: one for errors and stale reads, if any occur, and one for load. Load
/// comes first for peaks, cold starts, and capacity plans, and if it leads the `show` list.
pub(super) fn charts(data: &ChartData) -> Vec<Chart> {
    let is_plan = is_capacity_plan(data);
    let topics = topics::ranked(data.run, &data.matrix, &data.rows);
    let is_about_load = topics.first().is_some_and(|topic| {
        topic.is_requested()
            && LOAD_METRICS
                .iter()
                .any(|&(it, _)| it == topic.series.metric())
    });
    let leads_with_load = is_plan || is_about_load || data.run.incidents.may_add_load();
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
        let mut candidates = LOAD_METRICS.into_iter();
        let is_daily = cases.iter().any(|&case| data.case(case).has_daily_curve());
        let load = if is_plan || is_daily {
            candidates.find(|&pair| in_any_case(pair, |_, _| true))
        } else {
            candidates.find(|&pair| in_any_case(pair, varies))
        };
        charts.extend(load.map(|pair| chart(data, LOAD, &cases, &[pair])));
    }
    if !failure_metrics.is_empty() {
        let position = if leads_with_load { charts.len() } else { 0 };
        charts.insert(position, chart(data, FAILURES, &cases, &failure_metrics));
    }
    charts
}

/// Returns true if the run solved a single search over `machines`, `concurrency`, or `traffic`, and
/// the solution has a utilization timeline.
pub(super) fn is_capacity_plan(data: &ChartData) -> bool {
    let search = data.run.scenario.search.as_ref();
    search.is_some_and(|search| {
        search.series.len() == 1 && matches!(search.name(), "machines" | "concurrency" | "traffic")
    }) && data
        .best_first()
        .first()
        .is_some_and(|&case| !points(data, case, LOAD_METRICS[0]).is_empty())
}

/// Builds a timeline with one facet per case. `metrics` must be nonempty and share a unit.
fn chart(data: &ChartData, name: &str, cases: &[usize], metrics: &[MetricPair]) -> Chart {
    let subjects = metrics.iter().rev().map(|&(metric, _)| match metric {
        MetricKey::READ_ERROR_RATE | MetricKey::WRITE_ERROR_RATE => "errors".to_owned(),
        MetricKey::UTILIZATION => "demand on the busiest machines".to_owned(),
        MetricKey::ORIGIN_REQUESTS => "origin requests per second".to_owned(),
        _ => metric.label(),
    });
    let series = metrics.iter().map(|&(metric, _)| LegendEntry {
        text: data.label_across_namespaces(&metric.into()),
        // Read and write errors would otherwise share a color.
        tone: Some(if metric == MetricKey::WRITE_ERROR_RATE {
            Tone::Neutral
        } else {
            Tone::for_metric(metric)
        }),
    });

    Chart {
        name: name.to_owned(),
        title: capitalized(&subjects.dedup().join(" and ")) + " over time",
        subtitle: subtitle(data, cases, metrics[0].0),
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

/// Returns the capacity line: the utilization threshold, or 100% if there is none.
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

fn subtitle(data: &ChartData, cases: &[usize], metric: MetricKey) -> String {
    let mut text = "Across all locations.".to_owned();

    let first_point = |&case: &usize| data.results(case).curves.first()?.timeline.first();
    let intervals = cases
        .iter()
        .filter_map(first_point)
        .map(|point| point.to - point.from);
    if let Some(seconds) = intervals.reduce(f64::max) {
        text += &format!(" Each step covers {}.", exact_time(seconds));
    }
    if metric == MetricKey::UTILIZATION || cases.iter().any(|&case| omits_time(data.case(case))) {
        text += " Steady periods are drawn as their mean.";
    }
    if let [case] = *cases
        && !data.run.is_single_case()
    {
        return format!("Case shown: {}. {text}", data.run.names.name(case));
    }
    data.subtitle(&[&text], cases.len())
}

fn facet(data: &ChartData, case: usize, metrics: &[MetricPair]) -> Facet {
    let bands = bands(data, case);

    let mut lines = Vec::new();
    for (series, &pair) in metrics.iter().enumerate() {
        let points = points(data, case, pair);
        // Skip all-zero lines, which would only obscure the others.
        if points.iter().all(|point| point.estimate.value == 0.0) {
            continue;
        }

        // Break the line at gaps, to avoid interpolating over unmeasured time.
        for segment in points.chunk_by(|a, b| a.to >= b.from) {
            lines.push(Line {
                series,
                samples: steps(segment, &bands),
            });
        }
    }

    Facet {
        name: data.run.names.name(case),
        bands,
        lines,
    }
}

/// Draws each of the consecutive `points`, at least one, as a level over its time slice.
///
/// A slice in which an incident starts owes its change to that incident, and one in which it ends owes
/// any rise to the recovery. The previous level holds until then.
fn steps(points: &[TimelinePoint], bands: &[Band]) -> Vec<SeriesPoint> {
    let corner = |x, point: &TimelinePoint| SeriesPoint {
        x,
        y: round_for_chart(point.estimate.value),
        interval: None,
    };

    let mut corners = vec![corner(points[0].from, &points[0])];
    for [previous, point] in points.array_windows() {
        let rises = point.estimate.value > previous.estimate.value;
        let ends = bands.iter().map(|band| band.to).filter(|_| rises);
        let changes = bands.iter().map(|band| band.from).chain(ends);
        let within = changes.filter(|time| (point.from..point.to).contains(time));

        let start = within.reduce(f64::min).unwrap_or(point.from);
        corners.extend([corner(start, previous), corner(start, point)]);
    }
    corners.extend(points.last().map(|last| corner(last.to, last)));
    corners
}

/// Lists the fixed times of the incidents in any alternative of `case`, or else its busiest hour.
fn bands(data: &ChartData, case: usize) -> Vec<Band> {
    let mut periods = Vec::new();
    for results in &data.run.candidate(case).cases {
        for incident in results.case.timed_incidents() {
            let name = short_name(&incident.name);
            periods.extend(
                incident
                    .periods()
                    .iter()
                    .map(|times| (name.clone(), times.clone())),
            );
        }
    }
    if periods.is_empty() {
        for hour in data.case(case).busiest_hour() {
            periods.push((
                format!("busiest hour, from {} UTC", hour.start.time_of_day()),
                hour,
            ));
        }
    }

    let distinct = periods
        .into_iter()
        .filter(|(_, times)| !times.is_empty())
        .unique();
    distinct
        .map(|(name, times)| Band {
            name,
            from: times.start.as_secs_f64(),
            to: times.end.as_secs_f64(),
        })
        .collect()
}

/// Returns a metric's timeline for `case`, taking the pointwise maximum across namespaces, server
/// pools, and `any_of` alternatives. Additive metrics are summed within each alternative instead.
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

/// Sorts `points` by start time and merges simultaneous ones with `combine`. Only values are
/// merged, so the resulting confidence intervals are meaningless.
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
