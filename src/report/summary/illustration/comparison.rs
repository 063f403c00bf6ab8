//! Charts one metric across a sweep: as a curve over one setting, or a grid over two.

use std::cmp::Reverse;

use itertools::Itertools;

use edgelag_experiment::{Candidate, Status};
use edgelag_model::case::{MetricSelector, Stat};
use edgelag_scenario::Search;

use super::source::{Source, spread};
use crate::charts::heatmap::{Heatmap, HeatmapCell, MAX_SIDE};
use crate::charts::setting::{Setting, SettingPoint};
use crate::charts::values::Quantity;
use crate::charts::{Chart, Plot, Tone};
use crate::summary::findings::factor;
use crate::summary::names::{CaseGrid, series_name, setting_name, with_space_before_unit};
use crate::summary::sheet::{Role, Series};
use crate::summary::{Mark, unbroken};
use crate::text::format::capitalized;

pub(super) const NAMES: [&str; 3] = ["comparison-1", "comparison-2", "comparison-3"];

/// A curve can't show more values of a setting.
const MAX_POINTS: usize = 200;

/// Cases that differ only in one number.
struct Sweep {
    /// Such as `TTL`.
    setting: String,
    points: Vec<SweepPoint>,
}

struct SweepPoint {
    case: usize,
    /// In the base unit of the setting.
    number: f64,
    text: String,
}

pub(super) fn charts(source: &Source) -> Vec<Chart> {
    if let Some(search) = &source.run.scenario.search
        && search.series.len() > 1
    {
        return searches(source, search);
    }

    let subjects = &source.sheet.subjects;
    let sweep = Sweep::from_run(source);
    let grid = source.run.names.grid();

    let metrics = telling_metrics(source, &(0..subjects.len()).collect_vec());
    let chart = |(name, series): (&str, &Series)| match (&sweep, &grid) {
        (Some(sweep), _) => Some(curve(source, name, series, sweep)),
        (_, Some(grid)) => Some(heatmap(source, name, series, grid)),
        (None, None) => None,
    };
    NAMES.into_iter().zip(metrics).filter_map(chart).collect()
}

/// The metrics that decide among some cases: the objective, the thresholds that the most cases
/// fail, harms, and then whatever else differs. If nothing does, that is the result.
pub(super) fn telling_metrics<'s>(source: &'s Source, cases: &[usize]) -> Vec<&'s Series<'s>> {
    let failures = |series: &Series| {
        let statuses = cases.iter().map(|&case| series.cells[case].status);
        statuses.filter(|&it| it == Some(Status::Fail)).count()
    };
    // Unless the scenario asks for it, another percentile of the same times would add little.
    let subject = |it: &Series| match it.role {
        Role::Default => MetricSelector {
            metric: it.metric().with_stat(Stat::P50),
            ..it.selection.clone()
        },
        _ => it.selection.clone(),
    };

    let known = source
        .sheet
        .series
        .iter()
        .filter(|it| it.values().next().is_some());
    let mut telling: Vec<&Series> = Vec::new();
    for series in known.clone().sorted_by_key(|it| {
        (
            it.role != Role::Objective,
            Reverse(failures(it)),
            !it.has_harm(),
        )
    }) {
        if !series.varies() && failures(series) == 0 {
            continue;
        }
        match telling.iter_mut().find(|it| subject(it) == subject(series)) {
            None => telling.push(series),
            // The summary, too, states the percentile that differs the most.
            Some(kept) if factor(series, cases) > factor(kept, cases) => *kept = series,
            Some(_) => {}
        }
    }

    if telling.is_empty() {
        telling.extend(known.take(1));
    }
    telling
}

/// For each of the best systems or variants, the curve of the metric that limits its search.
fn searches(source: &Source, search: &Search) -> Vec<Chart> {
    let candidates = &source.run.decision.candidates;

    let mut sweeps = Vec::new();
    for searched in &search.series {
        let points = searched.points.iter().filter_map(|point| {
            let cases = point.cases.as_ref().ok()?;
            Some(SweepPoint {
                case: candidates
                    .iter()
                    .map(Candidate::position)
                    .position(|it| cases.contains(&it))?,
                number: point.value.number,
                text: with_space_before_unit(&point.value.text),
            })
        });
        let sweep = Sweep {
            setting: setting_name(search.name()),
            points: points.collect(),
        };
        sweeps.push((searched, sweep));
    }

    let best = source.best_first();
    let rank = |sweep: &Sweep| {
        best.iter()
            .position(|&case| sweep.points.iter().any(|it| it.case == case))
    };
    sweeps.sort_by_key(|(_, sweep)| rank(sweep).unwrap_or(usize::MAX));

    let mut charts = Vec::new();
    for (name, (searched, sweep)) in NAMES.into_iter().zip(sweeps) {
        let cases = sweep.points.iter().map(|it| it.case).collect_vec();
        if let Some(series) = telling_metrics(source, &cases).first()
            && !cases.is_empty()
        {
            let mut chart = curve(source, name, series, &sweep);
            chart.title += &format!(": {}", series_name(source.run.scenario, &searched.label));
            charts.push(chart);
        }
    }
    charts
}

impl Sweep {
    /// `None` unless one number is all that varies.
    fn from_run(source: &Source) -> Option<Sweep> {
        let names = &source.run.names;
        let point = |case: usize| {
            let (number, text) = names.value(case).filter(|(number, _)| number.is_finite())?;
            Some(SweepPoint {
                case,
                number,
                text: text.to_owned(),
            })
        };

        let mut points: Vec<_> = (0..source.sheet.subjects.len())
            .map(point)
            .collect::<Option<_>>()?;
        points.sort_by(|a, b| a.number.total_cmp(&b.number));
        Some(Sweep {
            setting: names.varied_setting()?,
            points,
        })
    }
}

fn curve(source: &Source, name: &str, series: &Series, sweep: &Sweep) -> Chart {
    let best = sweep.points.iter().position(|it| source.is_chosen(it.case));

    let mut points = Vec::new();
    for position in spread(sweep.points.len(), MAX_POINTS, best) {
        let SweepPoint {
            case,
            number,
            ref text,
        } = sweep.points[position];
        if let Some(value) = source.cell(series, case)
            && !source.is_forbidden(case)
        {
            let is_beyond = matches!(
                series.role,
                Role::Threshold(threshold) if !value.number.is_some_and(|it| threshold.allows(it))
            );
            let misses = is_beyond && series.cells[case].status != Some(Status::Pass);
            points.push(SettingPoint {
                at: number,
                name: text.clone(),
                value,
                misses,
                is_chosen: source.is_chosen(case),
            });
        }
    }

    let hint = best.map(|_| "The large dot is the best value that passes.");
    Chart {
        name: name.to_owned(),
        title: format!(
            "{} by {}",
            source.axis_title(&series.selection),
            sweep.setting
        ),
        subtitle: source.subtitle(hint.as_slice(), points.len()),
        plot: Plot::Setting(Setting {
            name: capitalized(&sweep.setting),
            quantity: Quantity::new(series.metric().unit()),
            tone: Tone::new(series.metric()),
            limit: source.limit(&series.selection),
            points,
        }),
    }
}

fn heatmap(source: &Source, name: &str, series: &Series, grid: &CaseGrid) -> Chart {
    let mut positions = (0..grid.rows.len()).cartesian_product(0..grid.columns.len());
    let best = positions
        .find(|&(row, column)| grid.cases[row][column].is_some_and(|it| source.is_chosen(it)));
    let rows = spread(grid.rows.len(), MAX_SIDE, best.map(|(row, _)| row));
    let columns = spread(grid.columns.len(), MAX_SIDE, best.map(|(_, column)| column));

    let cell = |case: usize| {
        let value = series.cells[case].value.as_ref();
        let is_never = value.is_ok_and(|it| it.is_guaranteed && it.value() == 0.0);
        let reason = if is_never {
            mechanism(source, case)
        } else {
            ""
        };
        HeatmapCell {
            value: source.cell(series, case),
            remark: remark(source, series, case).unwrap_or_else(|| reason.to_owned()),
            is_never,
            is_chosen: source.is_chosen(case),
        }
    };
    let row = |&row: &usize| {
        let cases = columns.iter().map(|&column| grid.cases[row][column]);
        cases
            .map(|case| case.map(cell).unwrap_or_default())
            .collect()
    };

    let [first, second] = &grid.settings;
    Chart {
        name: name.to_owned(),
        title: format!(
            "{} by {first} and {second}",
            source.title(&series.selection)
        ),
        subtitle: subtitle(
            source,
            series,
            best.and(Some("The best cases are outlined.")),
            rows.len() * columns.len(),
        ),
        plot: Plot::Heatmap(Heatmap {
            tone: Tone::new(series.metric()),
            rows: rows.iter().map(|&it| unbroken(&grid.rows[it])).collect(),
            columns: columns
                .iter()
                .map(|&it| unbroken(&grid.columns[it]))
                .collect(),
            cells: rows.iter().map(row).collect(),
        }),
    }
}

/// How a case replicates; empty if all cases do it the same way.
fn mechanism<'s>(source: &'s Source, case: usize) -> &'s str {
    let subjects = &source.sheet.subjects;
    if subjects.iter().map(|it| &it.mechanism).all_equal() {
        return "";
    }
    &subjects[case].mechanism
}

/// Why a case has no value, or how it does against the threshold of the series. An objective has
/// the verdict of the whole case, because its best value is useless if that case fails.
fn remark(source: &Source, series: &Series, case: usize) -> Option<String> {
    let cell = &series.cells[case];
    if source.is_forbidden(case) {
        return Some("not allowed".to_owned());
    }
    if cell.value.is_err() {
        return Some(source.run.cell_text(cell));
    }

    let mark = match series.role {
        Role::Objective if source.is_chosen(case) => Mark::Best,
        Role::Objective => source.run.candidate(case).assessment.status().into(),
        _ => cell.status?.into(),
    };
    (mark != Mark::Pass).then(|| mark.meaning().to_owned())
}

fn subtitle(source: &Source, series: &Series, hint: Option<&str>, shown_cases: usize) -> String {
    let limit = source
        .limit(&series.selection)
        .map(|it| capitalized(&it.label) + ".");
    source.subtitle(
        &limit.as_deref().into_iter().chain(hint).collect_vec(),
        shown_cases,
    )
}
