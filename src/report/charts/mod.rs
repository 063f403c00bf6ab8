//! The charts of a report. They use the same points and rows as the tables.

mod causes;
mod colours;
mod comparison_chart;
mod cost;
pub(crate) mod drawn;
pub mod engine;
mod map;
mod names;
mod random_faults;
mod sweep;
mod timeline;
mod tradeoff;

use crate::contents::Report;
use crate::text::format::join_names;
use colours::Colours;
use edgelag_core::case::{Measure, MetricName};
use edgelag_core::model::workload::OpKind;
use edgelag_experiment::{CurvePoint, Curves, Row};
use engine::{
    Axis, Dot, DotGroup, Dots, Figure, Lines, Order, Panel, Scale, Series, Shape, Tint, Unit,
};
use names::{curve_name, namespaces};

/// A chart: its file name without the extension, and the function that draws it.
type Chart = (&'static str, fn(&Report, &Colours) -> Option<Figure>);

/// All charts.
const CHARTS: [Chart; 13] = [
    ("map", map::map),
    ("tradeoff", tradeoff::tradeoff),
    ("comparison", comparison_chart::comparison),
    ("latency_cdf", latency_cdf),
    ("staleness_cdf", staleness_cdf),
    ("visibility", visibility),
    ("propagation", propagation),
    ("causes", causes::causes),
    ("locations", locations),
    ("cases", cases),
    ("cost", cost::cost),
    ("sweep", sweep::sweep),
    ("timeline", timeline::timeline),
];

/// The charts for which the report has data. Their titles draw no conclusion: that is left to the
/// answer, which they could contradict.
pub(super) fn figures(report: &Report) -> Vec<(&'static str, Figure)> {
    let colours = Colours::new(report);
    let drawn = CHARTS.iter();
    drawn
        .filter_map(|(name, draw)| Some((*name, draw(report, &colours)?)))
        .collect()
}

/// Whether this is the file name of a chart in a results folder.
pub(super) fn is_chart(name: &str) -> bool {
    let chart = name
        .strip_suffix(".svg")
        .or_else(|| name.strip_suffix(".png"));
    chart.is_some_and(|chart| CHARTS.iter().any(|(known, ..)| *known == chart))
}

fn figure(report: &Report, title: &str, note: &str, panels: Vec<Panel>) -> Option<Figure> {
    if panels.is_empty() {
        return None;
    }
    let subtitle = if report.title.is_empty() {
        report.scenario
    } else {
        report.title
    };
    let trials = match report.case_runs.iter().map(|run| run.trials).min() {
        Some(least) if least < report.trials => format!(
            "{least} to {} independent trials: cases with more have seen more networks",
            report.trials
        ),
        _ => format!("{} independent trials", report.trials),
    };
    Some(Figure {
        title: title.to_owned(),
        subtitle: subtitle.to_owned(),
        note: format!("{note} · {trials}"),
        panels,
    })
}

/// A panel of curves; `None` without any.
pub(super) fn lines(x: Axis, y: Axis, mut series: Vec<Series>) -> Option<Lines> {
    series.retain(|curve| !curve.points.is_empty());
    let (shaded_periods, reference_lines, names) = Default::default();
    (!series.is_empty()).then_some(Lines {
        x,
        y,
        series,
        shaded_periods,
        reference_lines,
        names,
    })
}

pub(super) fn axis(label: &str, scale: Scale, unit: Unit) -> Axis {
    Axis {
        label: label.to_owned(),
        scale,
        unit,
        range: None,
    }
}

fn curve(name: String, tint: Tint, points: &[CurvePoint], shape: Shape) -> Series {
    Series {
        name,
        points: points
            .iter()
            .map(|point| (point.at, point.estimate.value))
            .collect(),
        band: points
            .iter()
            .filter_map(|point| point.estimate.interval.map(|(lo, hi)| (point.at, lo, hi)))
            .collect(),
        shape,
        tint,
    }
}

fn latency_cdf(report: &Report, colours: &Colours) -> Option<Figure> {
    let panel = |ops: &[OpKind], operations: &str| {
        let series = report.curves.iter().flat_map(|curves| {
            let matching = curves.latency.iter().filter(|(op, _)| ops.contains(op));
            matching.enumerate().map(|(at, (op, points))| Series {
                name: join_names(
                    &curve_name(report, curves),
                    if ops.len() > 1 { op.name() } else { "" },
                ),
                tint: if ops.len() > 1 {
                    Tint::System(at)
                } else {
                    colours.of(&curves.case, &curves.namespace)
                },
                points: points
                    .iter()
                    .map(|point| (point.estimate.value, point.at))
                    .collect(),
                band: Vec::new(),
                shape: Shape::Line,
            })
        });
        let y = axis(
            &format!("Share of {operations} answered within this latency"),
            Scale::Nines,
            Unit::Share,
        );
        lines(
            axis("Latency", Scale::Log, Unit::Seconds),
            y,
            series.collect(),
        )
        .map(Panel::Lines)
    };
    let panels: Vec<Panel> = match report.curves.len() {
        0 | 1 => panel(&OpKind::ALL, "operations").into_iter().collect(),
        _ => [
            ("reads", OpKind::Read),
            ("writes", OpKind::Write),
            ("updates", OpKind::Update),
        ]
        .into_iter()
        .filter_map(|(operations, op)| panel(&[op], operations))
        .collect(),
    };
    let note = "Latency: from the intended start to the answer, without failed operations · all \
                trials pooled";
    figure(report, "Latency distribution", note, panels)
}

fn staleness_cdf(report: &Report, colours: &Colours) -> Option<Figure> {
    if report.curves.iter().all(|curves| curves.overdue.len() <= 1) {
        return None;
    }
    let series_of = |points: fn(&Curves) -> &[CurvePoint], shape: Shape| -> Vec<Series> {
        let series = report.curves.iter().map(|curves| {
            let name = name_or_default(curve_name(report, curves), "reads");
            curve(
                name,
                colours.of(&curves.case, &curves.namespace),
                points(curves),
                shape,
            )
        });
        series.collect()
    };
    let overdue = axis("Age of staleness", Scale::Log, Unit::Seconds);
    let behind = axis("Versions behind", Scale::Linear, Unit::Count);
    let share = |limit: &str| {
        axis(
            &format!("Share of reads {limit}"),
            Scale::Linear,
            Unit::Share,
        )
    };
    let panels = [
        lines(
            overdue,
            share("at most this stale"),
            series_of(|curves| &curves.overdue, Shape::Line),
        ),
        lines(
            behind,
            share("at most this many versions behind"),
            series_of(|curves| &curves.behind, Shape::Step),
        ),
    ];
    let panels = panels.into_iter().flatten().map(Panel::Lines).collect();
    figure(
        report,
        "Staleness distribution",
        "Age: time since the first missed write committed · at 0: fresh reads · band: 95 % \
         interval over trials",
        panels,
    )
}

/// A fallback for a chart's only curve, which has no distinguishing name.
fn name_or_default(name: String, fallback: &str) -> String {
    if name.is_empty() {
        fallback.to_owned()
    } else {
        name
    }
}

/// Points with fewer reads appear only in the table.
const MIN_READS: u64 = 1_000;

/// Uses threshold probes if there are any, otherwise probes at fixed delays, otherwise the clients'
/// own reads. Of several systems, probes from other locations than the writer's.
fn visibility(report: &Report, colours: &Colours) -> Option<Figure> {
    let has =
        |curves: &Curves, source| curves.visibility.iter().any(|point| point.source == source);
    let has_threshold = report.curves.iter().any(|curves| has(curves, "threshold"));
    let elsewhere = "at other locations";
    let of_several = [(
        "probe",
        "elsewhere",
        if has_threshold { elsewhere } else { "" },
        Shape::Line,
    )];
    let mut series = Vec::new();
    for curves in &report.curves {
        let shown: &[(&str, &str, &str, Shape)] = match report.curves.len() {
            _ if has(curves, "threshold") => &[("threshold", "*", "", Shape::Line)],
            1 if has(curves, "probe") => &[
                ("probe", "own", "at the writer's location", Shape::Line),
                ("probe", "elsewhere", elsewhere, Shape::Line),
                ("reads", "*", "reads by clients", Shape::Points),
            ],
            _ if has(curves, "probe") => &of_several,
            _ => &[("reads", "*", "", Shape::Line)],
        };
        for (at, &(source, from, label, shape)) in shown.iter().enumerate() {
            let points = curves.visibility.iter();
            let points = points
                .filter(|point| point.source == source && point.from == from)
                .filter(|point| source != "reads" || point.fresh.n >= MIN_READS)
                .map(|point| CurvePoint {
                    at: point.at,
                    estimate: point.fresh,
                });
            let name = name_or_default(join_names(&curve_name(report, curves), label), "reads");
            let tint = match shown.len() {
                1 => colours.of(&curves.case, &curves.namespace),
                _ => Tint::System(at),
            };
            series.push(curve(name, tint, &points.collect::<Vec<_>>(), shape));
        }
    }
    if has_threshold {
        extend_to_common_end(&mut series);
    }
    let x = axis(
        "Time from the commit to the start of the read",
        Scale::Log,
        Unit::Seconds,
    );
    let has_probes = report.curves.iter().any(|curves| has(curves, "probe"));
    let is_elsewhere = report.curves.len() > 1 && has_probes && !has_threshold;
    let place = if is_elsewhere {
        " at other locations than the writer's"
    } else {
        ""
    };
    let y = axis(
        &format!("Probability that the write is visible{place}"),
        Scale::Linear,
        Unit::Share,
    );
    let panels = lines(x, y, series).map(Panel::Lines).into_iter().collect();
    figure(
        report,
        "Write visibility over time (t-visibility)",
        "Visible: a read returns this write or a newer one · band: 95 % interval over trials",
        panels,
    )
}

/// Once all writes are visible, they stay so: continues such curves to the end of the longest one.
fn extend_to_common_end(series: &mut [Series]) {
    let end = series
        .iter()
        .flat_map(|curve| &curve.points)
        .map(|point| point.0)
        .fold(0.0, f64::max);
    for curve in series {
        if curve
            .points
            .last()
            .is_some_and(|&(at, share)| share == 1.0 && at < end)
        {
            curve.points.push((end, 1.0));
        }
    }
}

fn propagation(report: &Report, colours: &Colours) -> Option<Figure> {
    let series = report.curves.iter().map(|curves| {
        let name = name_or_default(curve_name(report, curves), "writes");
        curve(
            name,
            colours.of(&curves.case, &curves.namespace),
            &curves.propagation,
            Shape::Line,
        )
    });
    let x = axis("Time since the commit", Scale::Log, Unit::Seconds);
    let y = axis(
        "Share of locations at which the write is visible",
        Scale::Linear,
        Unit::Share,
    );
    let panels = lines(x, y, series.collect())
        .map(Panel::Lines)
        .into_iter()
        .collect();
    figure(
        report,
        "Write propagation",
        "Mean over tracked writes and all locations with reads · band: 95 % interval over trials",
        panels,
    )
}

fn dots(mut value: Axis, order: Order, groups: Vec<DotGroup>) -> Vec<Panel> {
    if groups.iter().all(|group| group.rows.is_empty()) {
        return Vec::new();
    }
    if one_hides_others(&groups) {
        value.scale = Scale::Log;
    }
    vec![Panel::Dots(Dots {
        value,
        order,
        with_zero: false,
        groups,
    })]
}

/// Whether a value is so large that most of the others would lie on one another at zero of a linear
/// axis.
fn one_hides_others(groups: &[DotGroup]) -> bool {
    let values = groups
        .iter()
        .flat_map(|group| &group.rows)
        .map(|dot| dot.value);
    let mut values: Vec<f64> = values.filter(|value| *value > 0.0).collect();
    values.sort_by(f64::total_cmp);
    values.len() > 2
        && values
            .last()
            .is_some_and(|most| *most > 20.0 * values[values.len() / 2])
}

/// The dot of an estimate, in the colour of its system.
fn dot(colours: &Colours, label: &str, row: &Row) -> Dot {
    let tint = colours.of_row(row);
    Dot {
        label: label.to_owned(),
        value: row.estimate.value,
        interval: row.estimate.interval,
        tint,
    }
}

/// A dot for each row of the summary with that measure, and a group for each
/// namespace.
fn dot_panels(
    report: &Report,
    plots: &[DotPlot],
    as_given: bool,
    dot: impl Fn(&Row) -> Dot,
    is_included: impl Fn(&Row) -> bool,
) -> Vec<Panel> {
    let panels = plots.iter().flat_map(|&(key, title, scale, unit, order)| {
        let order = if as_given { Order::AsGiven } else { order };
        let groups = namespaces(report).into_iter().map(|namespace| {
            let rows = report
                .summary
                .of_measure(key)
                .filter(|row| is_included(row) && row.namespace() == Some(namespace));
            DotGroup {
                name: namespace.to_owned(),
                rows: rows.map(&dot).collect(),
            }
        });
        dots(axis(title, scale, unit), order, groups.collect())
    });
    panels.collect()
}

/// The rows of a dot plot, its title, scale and unit, and the order of its rows.
type DotPlot = (Measure, &'static str, Scale, Unit, Order);

const STALE: DotPlot = (
    Measure::STALE_READS,
    "Stale reads",
    Scale::Linear,
    Unit::Share,
    Order::HighestFirst,
);
const READ_P99: DotPlot = (
    Measure::READ_P99,
    "Read latency, p99",
    Scale::Log,
    Unit::Seconds,
    Order::HighestFirst,
);
const WRITE_P99: DotPlot = (
    Measure::WRITE_P99,
    "Write latency, p99",
    Scale::Log,
    Unit::Seconds,
    Order::HighestFirst,
);
const FRESH_AT_COMMIT: DotPlot = (
    Measure::rate(OpKind::Read, MetricName::FreshAtCommit),
    "Fresh reads at the moment a write commits",
    Scale::Linear,
    Unit::Share,
    Order::LowestFirst,
);
const HITS: DotPlot = (
    Measure::EDGE_HITS,
    "Edge cache hit ratio",
    Scale::Linear,
    Unit::Share,
    Order::LowestFirst,
);

fn locations(report: &Report, colours: &Colours) -> Option<Figure> {
    let first = report.curves.first()?;
    let one_case = report.curves.iter().all(|curves| curves.case == first.case);
    let location_names = report.summary.rows().filter_map(Row::location);
    let has_several_locations = location_names
        .collect::<std::collections::BTreeSet<_>>()
        .len()
        > 1;
    if !one_case || !has_several_locations {
        return None;
    }
    let panels = dot_panels(
        report,
        &[STALE, READ_P99, HITS],
        false,
        |row| dot(colours, row.scope().location_or_star(), row),
        |row| row.location().is_some(),
    );
    figure(
        report,
        "Staleness and latency by location",
        "Line: 95 % interval over trials",
        panels,
    )
}

fn cases(report: &Report, colours: &Colours) -> Option<Figure> {
    let first = report.curves.first()?;
    if report.curves.iter().all(|curves| curves.case == first.case) {
        return None;
    }
    // Otherwise values without intervals would differ by the luck of the further trials.
    let have_same_trials = report
        .case_runs
        .windows(2)
        .all(|runs| runs[0].trials == runs[1].trials);
    let plots = [STALE, FRESH_AT_COMMIT, READ_P99, WRITE_P99, HITS];
    let panels = dot_panels(
        report,
        &plots,
        true,
        |row| dot(colours, &row.case, row),
        |row| row.is_overall() && (row.estimate.interval.is_some() || have_same_trials),
    );
    let row_kind = if report.comparison.is_some() {
        "variant"
    } else {
        "case"
    };
    figure(
        report,
        &format!("Key figures by {row_kind}, over the whole run"),
        "Line: 95 % interval over trials",
        panels,
    )
}
