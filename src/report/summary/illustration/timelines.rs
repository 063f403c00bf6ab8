//! The timelines of faults and peaks, with a panel for each case.

use std::ops::Add;

use itertools::Itertools;

use edgelag_experiment::{TimelineMetric, TimelinePoint};
use edgelag_model::case::{Case, Incident, MetricKey, Phase, Stage};

use super::source::Source;
use crate::charts::lines::{Domain, Facet, LegendEntry, Line, Lines, MAX_FACETS};
use crate::charts::values::{Limit, Quantity, Sample, for_drawing};
use crate::charts::{Chart, Plot, Tone};
use crate::summary::sample::omits_time;
use crate::text::format::capitalized;
use crate::text::numbers::exact_time;

pub(super) const FAILURES: &str = "timeline";
pub(super) const LOAD: &str = "load";

/// A load is worth a timeline if its highest value is this many times its lowest.
const NOTABLE_CHANGE: f64 = 1.5;

/// A metric, and its name in timelines.
type Tracked = (MetricKey, TimelineMetric);

/// The lines of the first timeline; later ones are drawn on top.
const SHARES: [Tracked; 3] = [
    (MetricKey::STALE_RATE, TimelineMetric::StaleRate),
    (MetricKey::WRITE_ERROR_RATE, TimelineMetric::WriteErrorRate),
    (MetricKey::READ_ERROR_RATE, TimelineMetric::ReadErrorRate),
];

/// What the second timeline may show, the most telling first.
const LOADS: [Tracked; 3] = [
    (MetricKey::UTILIZATION, TimelineMetric::Utilization),
    (MetricKey::ORIGIN_REQUESTS, TimelineMetric::OriginRequests),
    (MetricKey::READ_P99, TimelineMetric::ReadLatencyP99),
];

/// Errors and stale reads if there are any, and the load if it changes. For a peak, the load comes
/// first.
pub(super) fn charts(source: &Source) -> Vec<Chart> {
    let is_plan = is_capacity_plan(source);
    let leads_with_load = is_plan || source.run.incidents.add_load();
    let cases = if is_plan {
        source.best_first()[..1].to_vec()
    } else {
        source.few_cases(MAX_FACETS)
    };
    let in_any_case = |tracked: Tracked, holds: fn(f64, f64) -> bool| {
        cases.iter().any(|&case| {
            let values = points(source, case, tracked)
                .into_iter()
                .map(|it| it.estimate.value);
            values
                .minmax()
                .into_option()
                .is_some_and(|(lowest, highest)| holds(lowest, highest))
        })
    };

    let mut charts = Vec::new();
    let shares = SHARES
        .into_iter()
        .filter(|&it| in_any_case(it, |_, highest| highest > 0.0))
        .collect_vec();
    if leads_with_load
        || shares.iter().all(|&(it, _)| it == MetricKey::STALE_RATE)
        || source.run.is_single()
    {
        let changes = |lowest, highest| highest > NOTABLE_CHANGE * lowest;
        let load = LOADS
            .into_iter()
            .find(|&tracked| is_plan || in_any_case(tracked, changes));
        charts.extend(load.map(|it| chart(source, LOAD, &cases, &[it])));
    }
    if !shares.is_empty() {
        let position = if leads_with_load { charts.len() } else { 0 };
        charts.insert(position, chart(source, FAILURES, &cases, &shares));
    }
    charts
}

/// Returns true if a search has sized the machines, or the traffic that they can take.
pub(super) fn is_capacity_plan(source: &Source) -> bool {
    let search = source.run.scenario.search.as_ref();
    search.is_some_and(|search| {
        search.series.len() == 1 && matches!(search.name(), "machines" | "concurrency" | "traffic")
    }) && source
        .best_first()
        .first()
        .is_some_and(|&case| !points(source, case, LOADS[0]).is_empty())
}

/// `metrics` must not be empty, and must have one unit.
fn chart(source: &Source, name: &str, cases: &[usize], metrics: &[Tracked]) -> Chart {
    let subjects = metrics.iter().rev().map(|&(metric, _)| match metric {
        MetricKey::READ_ERROR_RATE | MetricKey::WRITE_ERROR_RATE => "errors".to_owned(),
        MetricKey::UTILIZATION => "demand on the busiest machines".to_owned(),
        MetricKey::ORIGIN_REQUESTS => "origin requests per second".to_owned(),
        _ => metric.label(),
    });
    let series = metrics.iter().map(|&(metric, _)| LegendEntry {
        text: source.label_across_namespaces(&metric.into()),
        // The two error rates would have the same color.
        tone: Some(if metric == MetricKey::WRITE_ERROR_RATE {
            Tone::Neutral
        } else {
            Tone::new(metric)
        }),
    });

    Chart {
        name: name.to_owned(),
        title: capitalized(&subjects.dedup().join(" and ")) + " over time",
        subtitle: subtitle(source, cases),
        plot: Plot::Lines(Lines {
            x: Domain::SecondsOfTrial,
            y: Quantity::new(metrics[0].0.unit()),
            series: series.collect(),
            limit: (metrics[0].0 == MetricKey::UTILIZATION).then(|| usable_capacity(source)),
            facets: cases
                .iter()
                .map(|&case| facet(source, case, metrics))
                .collect(),
        }),
    }
}

/// Returns the utilization threshold if there is one, and otherwise 100%.
fn usable_capacity(source: &Source) -> Limit {
    match source.limit(&MetricKey::UTILIZATION.into()) {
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

fn subtitle(source: &Source, cases: &[usize]) -> String {
    let when = source.run.incidents.when(&Phase::for_all(Stage::During));
    let is_shaded = cases
        .iter()
        .any(|&case| !incident_times(source.case(case)).is_empty());
    let mut text = if is_shaded {
        format!("Across all locations; shaded {when}.")
    } else {
        "Across all locations.".to_owned()
    };

    let first_point = |&case: &usize| source.results(case).curves.first()?.timeline.first();
    let intervals = cases
        .iter()
        .filter_map(first_point)
        .map(|it| it.to - it.from);
    if let Some(seconds) = intervals.reduce(f64::max) {
        text += &format!(" Each point covers {}.", exact_time(seconds));
    }
    if cases.iter().any(|&case| omits_time(source.case(case))) {
        text += " Quiet periods are sampled and drawn as their mean.";
    }
    if let [case] = *cases
        && !source.run.is_single()
    {
        return format!("Case shown: {}. {text}", source.run.names.name(case));
    }
    source.subtitle(&[&text], cases.len())
}

fn facet(source: &Source, case: usize, metrics: &[Tracked]) -> Facet {
    let mut lines = Vec::new();
    for (series, &tracked) in metrics.iter().enumerate() {
        let points = points(source, case, tracked);
        // A line on the axis would only hide the others.
        if points.iter().all(|it| it.estimate.value == 0.0) {
            continue;
        }

        // A line across a gap would show what was never measured.
        for connected in points.chunk_by(|a, b| a.to >= b.from) {
            let samples = connected.iter().map(|it| Sample {
                x: it.from.midpoint(it.to),
                y: for_drawing(it.estimate.value),
                interval: None,
            });
            lines.push(Line {
                series,
                samples: samples.collect(),
            });
        }
    }

    Facet {
        name: source.run.names.name(case),
        incidents: incident_times(source.case(case)),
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
        .map(|it| (it.start.as_secs_f64(), it.end.as_secs_f64()))
        .collect()
}

/// At each time, the highest value of any namespace, pool of servers, or alternative of an
/// `any_of`. The rates of namespaces are added instead.
fn points(source: &Source, case: usize, (metric, tracked): Tracked) -> Vec<TimelinePoint> {
    let of_alternatives = source.run.candidate(case).cases.iter().flat_map(|results| {
        let of_servers = results
            .summary
            .server_timelines
            .iter()
            .flat_map(|it| &it.points);
        let all = results
            .curves
            .iter()
            .flat_map(|it| &it.timeline)
            .chain(of_servers);
        let points = all.filter(|it| it.metric == tracked).copied();
        combined(
            points,
            if metric.is_additive() {
                f64::add
            } else {
                f64::max
            },
        )
    });
    combined(of_alternatives, f64::max)
}

/// One point for each time. Only its value is meaningful, not its interval.
fn combined(
    points: impl Iterator<Item = TimelinePoint>,
    combine: fn(f64, f64) -> f64,
) -> Vec<TimelinePoint> {
    let mut points = points
        .sorted_by(|a, b| a.from.total_cmp(&b.from))
        .collect_vec();
    points.dedup_by(|next, kept| {
        let is_same_time = next.from == kept.from;
        if is_same_time {
            kept.estimate.value = combine(kept.estimate.value, next.estimate.value);
        }
        is_same_time
    });
    points
}
