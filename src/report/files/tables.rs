//! The tables as CSV: RFC 4180, UTF-8, `.` as decimal point.

use super::csv_table::csv;
use super::goals;
use super::map;
use super::sweep;
use crate::contents::{Report, ResultFile};
use crate::text::format::{
    csv_estimate, csv_interval, csv_number, csv_number_short, csv_text, instant,
};
use edgelag_core::base::parallel;
use edgelag_core::case::MetricUnit;
use edgelag_core::stats::Estimate;
use edgelag_experiment::{Comparison, Curves, Scope};

/// All tables.
pub(crate) fn tables(report: &Report) -> Vec<ResultFile> {
    let comparison = report.comparison.map(comparison);
    let has_trials = report
        .summary
        .cases()
        .iter()
        .any(|case| !case.trials.is_empty());
    let trials = has_trials.then(|| trials(report));
    let goals = goals::table(report);
    let sweep = (!report.axes.is_empty()).then(|| sweep::table(report));
    let of_run = [
        summary,
        latency_cdf,
        staleness_cdf,
        visibility,
        propagation,
        causes,
        timeline,
        spread,
    ];
    let first = [comparison, goals, sweep, trials].into_iter().flatten();
    first
        .chain(parallel::map(&of_run, |table| table(report)))
        .chain(map::tables(report))
        .collect()
}

fn comparison(Comparison { rows }: &Comparison) -> ResultFile {
    let rows = rows.iter().map(|row| {
        let (a, b, difference) = (&row.a, &row.b, &row.difference);
        let mut line = vec![
            csv_text(a.scope().namespace_or_star()),
            csv_text(a.scope().location_or_star()),
        ];
        line.extend(a.measure().names().map(str::to_owned));
        line.push(a.unit().to_string());
        line.extend([csv_text(&a.case), csv_text(&b.case)]);
        line.extend([a.estimate.value, b.estimate.value, difference.value].map(csv_number));
        let [lo, hi] = csv_interval(difference.interval, csv_number);
        let needed = difference
            .additional_trials
            .map_or_else(String::new, |more| more.to_string());
        line.extend([lo, hi, row.verdict.name().to_owned(), needed]);
        line
    });
    csv("comparison.csv", rows)
}

fn summary(report: &Report) -> ResultFile {
    let rows = report.summary.rows_with_phases().map(|row| {
        let key = row.measure().names().map(str::to_owned).to_vec();
        let mut values = csv_estimate(&row.estimate, Some(row.unit()), csv_number);
        values.push(csv_text(&row.scope().phase_or_star()));

        line(report, &row.case, row.scope(), key, values)
    });
    csv("summary.csv", rows)
}

fn trials(report: &Report) -> ResultFile {
    let trials = report.summary.cases().iter().flat_map(|case| &case.trials);
    let rows = trials.flat_map(|trial| {
        trial.rows.iter().map(move |row| {
            let key = row.measure().names().map(str::to_owned).to_vec();
            let Estimate { value, n, .. } = row.estimate;
            let values = vec![
                trial.number.to_string(),
                csv_number(value),
                row.unit().to_string(),
                n.to_string(),
                csv_text(&row.scope().phase_or_star()),
            ];
            line(report, &row.case, row.scope(), key, values)
        })
    });
    csv("trials.csv", rows)
}

fn latency_cdf(report: &Report) -> ResultFile {
    let rows = all_curves(report).flat_map(|curves| {
        curves.latency.iter().flat_map(move |(op, points)| {
            points.iter().map(move |point| {
                let key = vec![op.name().to_owned(), csv_number(point.at)];
                curve_line(report, curves, key, &point.estimate, None)
            })
        })
    });
    csv("latency_cdf.csv", rows)
}

fn staleness_cdf(report: &Report) -> ResultFile {
    let rows = all_curves(report).flat_map(|curves| {
        let measures = [("overdue_s", &curves.overdue), ("behind", &curves.behind)];
        measures.into_iter().flat_map(move |(measure, points)| {
            points.iter().map(move |point| {
                let key = vec![measure.to_owned(), instant(point.at)];
                curve_line(report, curves, key, &point.estimate, None)
            })
        })
    });
    csv("staleness_cdf.csv", rows)
}

fn visibility(report: &Report) -> ResultFile {
    let rows = all_curves(report).flat_map(|curves| {
        curves.visibility.iter().map(move |point| {
            let key = vec![
                point.source.to_owned(),
                point.from.to_owned(),
                instant(point.at),
            ];
            curve_line(report, curves, key, &point.fresh, None)
        })
    });
    csv("visibility.csv", rows)
}

fn propagation(report: &Report) -> ResultFile {
    let rows = all_curves(report).flat_map(|curves| {
        let points = curves.propagation.iter();
        points.map(move |point| {
            curve_line(
                report,
                curves,
                vec![instant(point.at)],
                &point.estimate,
                None,
            )
        })
    });
    csv("propagation.csv", rows)
}

fn causes(report: &Report) -> ResultFile {
    let rows = all_curves(report).flat_map(|curves| {
        curves.causes.iter().map(move |point| {
            let of_stale = point
                .of_stale
                .map_or_else(String::new, |estimate| csv_number(estimate.value));
            let key = vec![
                point.cause.name().to_owned(),
                point.count.to_string(),
                of_stale,
            ];
            curve_line(report, curves, key, &point.of_reads, None)
        })
    });
    csv("causes.csv", rows)
}

fn timeline(report: &Report) -> ResultFile {
    let rows = all_curves(report).flat_map(|curves| {
        curves.timeline.iter().map(move |point| {
            let key = vec![
                csv_number(point.from),
                csv_number(point.to),
                point.metric.name().to_owned(),
            ];
            curve_line(
                report,
                curves,
                key,
                &point.estimate,
                Some(point.metric.unit()),
            )
        })
    });
    csv("timeline.csv", rows.chain(timelines_of_sites(report)))
}

fn timelines_of_sites(report: &Report) -> impl Iterator<Item = Vec<String>> {
    let sites = report.summary.cases().iter().flat_map(|case| {
        case.server_timelines
            .iter()
            .map(move |site| (&case.label, site))
    });
    sites.flat_map(move |(case, site)| {
        site.points.iter().map(move |point| {
            let [from, to] = [point.from, point.to].map(csv_number);
            let key = vec![from, to, point.metric.name().to_owned()];
            line(
                report,
                case,
                &site.scope,
                key,
                csv_estimate(&point.estimate, Some(point.metric.unit()), csv_number_short),
            )
        })
    })
}

fn spread(report: &Report) -> ResultFile {
    let rows = report.curves.iter().flat_map(|curves| {
        curves.spread.iter().map(move |point| {
            let mut row = [report.scenario, &curves.case, &curves.namespace]
                .map(csv_text)
                .to_vec();
            let (pick, key, from) = (
                point.pick.to_owned(),
                csv_text(&point.key),
                csv_text(&point.from),
            );
            row.extend([
                pick,
                point.trial.to_string(),
                key,
                point.version.to_string(),
                from,
            ]);
            row.extend([point.began, point.committed].map(csv_number));
            row.extend([csv_text(&point.location), csv_number(point.after)]);
            row
        })
    });
    csv("spread.csv", rows)
}

/// All curves of each case and namespace: first over all locations, then for each location.
fn all_curves<'a>(report: &'a Report) -> impl Iterator<Item = &'a Curves> {
    report
        .curves
        .iter()
        .flat_map(|curves| std::iter::once(curves).chain(&curves.locations))
}

fn curve_line(
    report: &Report,
    curves: &Curves,
    key: Vec<String>,
    estimate: &Estimate,
    unit: Option<MetricUnit>,
) -> Vec<String> {
    let format_value = if curves.location.is_none() {
        csv_number
    } else {
        csv_number_short
    };
    line(
        report,
        &curves.case,
        &curves.scope(),
        key,
        csv_estimate(estimate, unit, format_value),
    )
}

/// A row: scenario, case, namespace, location, key columns and values.
fn line(
    report: &Report,
    case: &str,
    scope: &Scope,
    key: Vec<String>,
    values: Vec<String>,
) -> Vec<String> {
    [
        report.scenario,
        case,
        scope.namespace_or_star(),
        scope.location_or_star(),
    ]
    .into_iter()
    .map(csv_text)
    .chain(key)
    .chain(values)
    .collect()
}
