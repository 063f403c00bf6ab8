//! The charts of a report. They use the same points and rows as the tables.

mod causes;
mod colours;
mod comparison_chart;
mod cost;
mod distributions;
pub(crate) mod drawn;
pub mod engine;
mod key_figures;
mod map;
mod names;
mod random_faults;
mod sweep;
mod timeline;
mod tradeoff;
mod visibility;

use crate::contents::Report;
use colours::Colours;
use edgelag_experiment::{CurvePoint, Row};
use engine::{
    Axis, Dot, DotGroup, Dots, Figure, Lines, Order, Panel, Scale, Series, Shape, Tint, Unit,
};

/// A chart: its file name without the extension, and the function that draws it.
type Chart = (&'static str, fn(&Report, &Colours) -> Option<Figure>);

/// In the order of the page.
const CHARTS: [Chart; 13] = [
    ("map", map::map),
    ("tradeoff", tradeoff::tradeoff),
    ("comparison", comparison_chart::comparison),
    ("latency_cdf", distributions::latency_cdf),
    ("staleness_cdf", distributions::staleness_cdf),
    ("visibility", visibility::visibility),
    ("propagation", distributions::propagation),
    ("causes", causes::causes),
    ("locations", key_figures::locations),
    ("cases", key_figures::cases),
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

/// A chart with the name of the scenario and the number of its trials; `None` without panels.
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
    if series.is_empty() {
        return None;
    }

    Some(Lines {
        x,
        y,
        series,
        shaded_periods: Vec::new(),
        reference_lines: Vec::new(),
        names: Vec::new(),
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

/// A panel of dots; none if no group has any.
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
    const FACTOR_ABOVE_MEDIAN: f64 = 20.0;

    let dots = groups.iter().flat_map(|group| &group.rows);
    let mut values: Vec<f64> = dots
        .map(|dot| dot.value)
        .filter(|&value| value > 0.0)
        .collect();
    values.sort_by(f64::total_cmp);

    let [_, _, .., largest] = values[..] else {
        return false;
    };
    largest > FACTOR_ABOVE_MEDIAN * values[values.len() / 2]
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
