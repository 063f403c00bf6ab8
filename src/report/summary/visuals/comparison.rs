//! Shows how a metric varies across a sweep or search, as a curve for one setting or a heatmap for
//! two.

use std::cmp::Reverse;

use itertools::Itertools;

use edgelag_experiment::{Candidate, Status};
use edgelag_scenario::Search;

use super::chart_data::{ChartData, spaced_indices};
use crate::charts::heatmap::{Heatmap, HeatmapCell, MAX_SIDE};
use crate::charts::setting::{SettingChart, SettingPoint};
use crate::charts::values::AxisQuantity;
use crate::charts::{Chart, Plot, Tone};
use crate::summary::matrix::Series;
use crate::summary::names::{CaseGrid, series_name, setting_name, with_space_before_unit};
use crate::summary::rows::MetricRole;
use crate::summary::{VerdictMark, topics, with_nbsp};
use crate::text::format::capitalized;

pub(super) const NAMES: [&str; 3] = ["comparison-1", "comparison-2", "comparison-3"];

/// Two points show no trend that the table doesn't.
const MIN_POINTS: usize = 3;

/// Longer sweeps are downsampled to this many points per curve.
const MAX_POINTS: usize = 200;

/// Cases that differ only in one numeric setting.
struct Sweep {
    /// The setting's display name, such as `TTL`.
    setting: String,
    points: Vec<SweepPoint>,
}

struct SweepPoint {
    case: usize,
    /// The setting's value, in its base unit.
    number: f64,
    text: String,
}

pub(super) fn charts(data: &ChartData) -> Vec<Chart> {
    if let Some(search) = &data.run.scenario.search
        && search.series.len() > 1
    {
        return search_curves(data, search);
    }

    let subjects = &data.matrix.entries;
    let sweep = Sweep::from_run(data);
    let grid = data.run.names.grid();

    let metrics = deciding_metrics(data, &(0..subjects.len()).collect_vec());
    let chart = |series: &Series| match (&sweep, &grid) {
        (Some(sweep), _) => curve(data, series, sweep),
        (_, Some(grid)) => Some(heatmap(data, series, grid)),
        (None, None) => None,
    };
    with_names(metrics.into_iter().filter_map(chart))
}

/// Numbers as many of the `charts` as there are [`NAMES`].
fn with_names(charts: impl Iterator<Item = Chart>) -> Vec<Chart> {
    let named = NAMES.into_iter().zip(charts).map(|(name, chart)| Chart {
        name: name.to_owned(),
        ..chart
    });
    named.collect()
}

/// Ranks the metrics that distinguish `cases`: the objective, the most frequently failed thresholds,
/// and then the headline's topics. Skips metrics that neither vary nor fail.
///
/// Falls back to the first metric with a value, since "no difference" is also a result.
pub(super) fn deciding_metrics<'s>(data: &'s ChartData, cases: &[usize]) -> Vec<&'s Series<'s>> {
    let failures = |series: &Series| {
        let statuses = cases.iter().map(|&case| series.cells[case].status);
        statuses
            .filter(|&status| status == Some(Status::Fail))
            .count()
    };

    let all = data.matrix.series.iter();
    let measured = all.filter(|series| series.values().next().is_some());
    let checked = measured
        .clone()
        .filter(|series| series.role.is_checked())
        .sorted_by_key(|series| {
            (
                series.role != MetricRole::Objective,
                Reverse(failures(series)),
            )
        });
    let topics = topics::ranked(data.run, &data.matrix, cases).into_iter();
    let topics = topics.filter(|topic| topic.differs || topic.is_requested());

    let mut metrics = checked
        .chain(topics.map(|topic| topic.series))
        .filter(|series| series.varies() || failures(series) > 0)
        .unique_by(|series| &series.selector)
        .collect_vec();
    if metrics.is_empty() {
        metrics.extend(measured.take(1));
    }
    metrics
}

/// Plots a search curve for each top-ranked system or variant, using the first metric from
/// `deciding_metrics`.
fn search_curves(data: &ChartData, search: &Search) -> Vec<Chart> {
    let candidates = &data.run.decision.candidates;

    let mut sweeps = Vec::new();
    for search_series in &search.series {
        let points = search_series.points.iter().filter_map(|point| {
            let cases = point.cases.as_ref().ok()?;
            Some(SweepPoint {
                case: candidates
                    .iter()
                    .map(Candidate::position)
                    .position(|position| cases.contains(&position))?,
                number: point.value.number,
                text: with_space_before_unit(&point.value.text),
            })
        });
        let sweep = Sweep {
            setting: setting_name(search.name()),
            points: points.collect(),
        };
        sweeps.push((search_series, sweep));
    }

    let best = data.best_first();
    let rank = |sweep: &Sweep| {
        best.iter()
            .position(|&case| sweep.points.iter().any(|point| point.case == case))
    };
    sweeps.sort_by_key(|(_, sweep)| rank(sweep).unwrap_or(usize::MAX));

    with_names(sweeps.into_iter().filter_map(|(search_series, sweep)| {
        let cases = sweep.points.iter().map(|point| point.case).collect_vec();
        let mut chart = curve(data, deciding_metrics(data, &cases).first()?, &sweep)?;
        chart.title += &format!(": {}", series_name(data.run.scenario, &search_series.label));
        Some(chart)
    }))
}

impl Sweep {
    /// Orders the run's cases by the swept value. Returns `None` unless they differ in exactly one
    /// numeric setting.
    fn from_run(data: &ChartData) -> Option<Sweep> {
        let names = &data.run.names;
        let point = |case: usize| {
            let (number, text) = names
                .swept_value(case)
                .filter(|(number, _)| number.is_finite())?;
            Some(SweepPoint {
                case,
                number,
                text: text.to_owned(),
            })
        };

        let mut points: Vec<_> = (0..data.matrix.entries.len())
            .map(point)
            .collect::<Option<_>>()?;
        points.sort_by(|a, b| a.number.total_cmp(&b.number));
        Some(Sweep {
            setting: names.swept_setting()?,
            points,
        })
    }
}

fn curve(data: &ChartData, series: &Series, sweep: &Sweep) -> Option<Chart> {
    let best = sweep
        .points
        .iter()
        .position(|point| data.is_chosen(point.case));

    let mut points = Vec::new();
    for position in spaced_indices(sweep.points.len(), MAX_POINTS, best) {
        let SweepPoint {
            case,
            number,
            ref text,
        } = sweep.points[position];
        if let Some(value) = data.cell(series, case)
            && !data.is_forbidden(case)
        {
            let violates_limit = matches!(
                series.role,
                MetricRole::Threshold(threshold) if !value.number.is_some_and(|measurement| threshold.allows(measurement))
            );
            let misses = violates_limit && series.cells[case].status != Some(Status::Pass);
            points.push(SettingPoint {
                at: number,
                name: text.clone(),
                value,
                misses,
                is_chosen: data.is_chosen(case),
            });
        }
    }

    let hint = best.map(|_| "The large dot is the best value that passes.");
    (points.len() >= MIN_POINTS).then(|| Chart {
        name: String::new(),
        title: format!("{} by {}", data.axis_title(&series.selector), sweep.setting),
        subtitle: data.subtitle(hint.as_slice(), points.len()),
        plot: Plot::Setting(SettingChart {
            name: capitalized(&sweep.setting),
            quantity: AxisQuantity::new(series.metric().unit()),
            tone: Tone::for_metric(series.metric()),
            limit: data.limit(&series.selector),
            points,
        }),
    })
}

fn heatmap(data: &ChartData, series: &Series, grid: &CaseGrid) -> Chart {
    let mut positions = (0..grid.rows.len()).cartesian_product(0..grid.columns.len());
    let best = positions
        .find(|&(row, column)| grid.cases[row][column].is_some_and(|case| data.is_chosen(case)));
    let rows = spaced_indices(grid.rows.len(), MAX_SIDE, best.map(|(row, _)| row));
    let columns = spaced_indices(grid.columns.len(), MAX_SIDE, best.map(|(_, column)| column));

    let cell = |case: usize| {
        let value = series.cells[case].value.as_ref();
        let is_never = value.is_ok_and(|value| value.is_guaranteed && value.value() == 0.0);
        let reason = data.run.names.mechanism(case).filter(|_| is_never);
        HeatmapCell {
            value: data.cell(series, case),
            remark: annotation(data, series, case)
                .or(reason.map(str::to_owned))
                .unwrap_or_default(),
            is_never,
            is_chosen: data.is_chosen(case),
        }
    };
    let row = |&row: &usize| {
        let cases = columns.iter().map(|&column| grid.cases[row][column]);
        cases.map(|case| case.map_or_default(cell)).collect()
    };

    let [first, second] = &grid.settings;
    Chart {
        name: String::new(),
        title: format!("{} by {first} and {second}", data.title(&series.selector)),
        subtitle: subtitle(
            data,
            series,
            best.and(Some("The best cases are outlined.")),
            rows.len() * columns.len(),
        ),
        plot: Plot::Heatmap(Heatmap {
            tone: Tone::for_metric(series.metric()),
            rows: rows
                .iter()
                .map(|&index| with_nbsp(&grid.rows[index]))
                .collect(),
            columns: columns
                .iter()
                .map(|&index| with_nbsp(&grid.columns[index]))
                .collect(),
            cells: rows.iter().map(row).collect(),
        }),
    }
}

/// Returns a heatmap cell's annotation: why its value is missing, or its verdict unless that is a
/// plain pass.
///
/// Objective cells show the whole case's verdict, because a good value is useless if the case
/// fails.
fn annotation(data: &ChartData, series: &Series, case: usize) -> Option<String> {
    let cell = &series.cells[case];
    if data.is_forbidden(case) {
        return Some("not allowed".to_owned());
    }
    if cell.value.is_err() {
        return Some(data.run.cell_text(cell));
    }

    let mark = match series.role {
        MetricRole::Objective if data.is_chosen(case) => VerdictMark::Best,
        MetricRole::Objective => data.run.candidate(case).assessment.status().into(),
        _ => cell.status?.into(),
    };
    (mark != VerdictMark::Pass).then(|| mark.meaning().to_owned())
}

fn subtitle(data: &ChartData, series: &Series, hint: Option<&str>, shown_cases: usize) -> String {
    let limit = data
        .limit(&series.selector)
        .map(|limit| capitalized(&limit.label) + ".");
    data.subtitle(
        &limit.as_deref().into_iter().chain(hint).collect_vec(),
        shown_cases,
    )
}
