//! What a simulation predicts beside what a user measured: the verdict, what explains the
//! differences, and all values.

mod causes;

use serde_json::json;

use crate::charts::engine::{self, Figure, Panel, Scale, Series, Shape, Tint, Unit};
use crate::charts::{axis, lines};
use crate::text::format::{format_estimate, formatter, percentage_points};
use crate::text::grid::Grid;
use crate::text::part::Part;
use causes::differences;
use edgelag_core::case::{MetricUnit, Stat};
use edgelag_core::dist::PercentileKey;
use edgelag_experiment::{Conformity, Observation, Validated, overall_validation};

/// The sentences and the table of a comparison with measurements.
pub fn validation(title: &str, values: &[Validated]) -> Part {
    let mut rows = vec![
        ["", "measured", "predicted", "difference"]
            .map(Into::into)
            .to_vec(),
    ];
    rows.extend(values.iter().map(|value| {
        let format = formatter(value.unit, Stat::Rate);
        let (measured, predicted) = (value.measured.estimate, value.predicted);
        let difference = match value.unit {
            MetricUnit::Number => percentage_points(predicted.value - measured.value),
            _ if measured.value == 0.0 => format(predicted.value),
            _ if predicted.value > 10.0 * measured.value => {
                format!("× {:.0}", predicted.value / measured.value)
            }
            // An integer has no negative zero.
            _ => format!(
                "{:+} %",
                (100.0 * (predicted.value / measured.value - 1.0)).round() as i64
            ),
        };
        let difference = format!("{difference} {}", value.verdict.symbol());
        [
            measured_name(&value.measured),
            format_estimate(&measured, format),
            format_estimate(&predicted, format),
            difference,
        ]
        .map(Into::into)
        .to_vec()
    }));
    Part {
        title: title.to_owned(),
        lines: sentences(values),
        table: Some(Grid::new(rows)),
        ..Part::default()
    }
}

/// The latencies as an SVG picture, predicted percentiles as lines and measured ones as dots;
/// `None` without percentiles.
pub fn validation_chart(title: &str, values: &[Validated]) -> Option<String> {
    let share = |value: &Validated| match PercentileKey::parse(&value.measured.stat) {
        Some(PercentileKey::At(share)) if value.measured.metric == "latency" => Some(share),
        _ => None,
    };
    let groups = values.chunk_by(|a, b| a.measured.is_alike(&b.measured));
    let series = groups
        .take(Tint::SYSTEMS)
        .enumerate()
        .flat_map(|(at, group)| {
            let Observation {
                location,
                operation,
                ..
            } = &group[0].measured;
            let points = |value: fn(&Validated) -> f64| {
                group
                    .iter()
                    .filter_map(|it| Some((value(it), share(it)?)))
                    .collect::<Vec<_>>()
            };
            let of = |name: String, points, shape| Series {
                name,
                points,
                band: Vec::new(),
                shape,
                tint: Tint::System(at),
            };
            [
                of(
                    format!("{location} {operation}"),
                    points(|it| it.predicted.value),
                    Shape::Line,
                ),
                of(
                    String::new(),
                    points(|it| it.measured.estimate.value),
                    Shape::Points,
                ),
            ]
        });
    let y = axis(
        "Share of operations answered within this latency",
        Scale::Nines,
        Unit::Share,
    );
    let panel = lines(
        axis("Latency", Scale::Log, Unit::Seconds),
        y,
        series.collect(),
    )?;
    let (note, panels) = (
        "lines: predicted · dots: measured".to_owned(),
        vec![Panel::Lines(panel)],
    );
    Some(engine::svg(&Figure {
        title: sentences(values).swap_remove(0),
        subtitle: title.to_owned(),
        note,
        panels,
    }))
}

/// The verdict, its sentences and all values as JSON.
pub fn validation_json(values: &[Validated]) -> String {
    let verdict = overall_validation(values);
    format!(
        "{:#}\n",
        json!({ "verdict": verdict, "sentences": sentences(values), "values": values })
    )
}

/// `AMS read p50`, `SIN hit ratio`.
pub fn measured_name(
    Observation {
        location,
        operation,
        metric,
        stat,
        ..
    }: &Observation,
) -> String {
    let name = match *metric {
        "latency" => format!("{location} {operation} {stat}"),
        "stale_rate" => format!("{location} stale reads"),
        "t_visibility" => format!("{location} write visible {stat}"),
        _ => format!(
            "{location} {} {}",
            metric.replace('_', " "),
            stat.replace("rate", "")
        ),
    };
    name.trim().to_owned()
}

fn sentences(values: &[Validated]) -> Vec<String> {
    let count = |verdict| {
        values
            .iter()
            .filter(|value| value.verdict == verdict)
            .count()
    };
    let (agree, unclear) = (count(Conformity::Pass), count(Conformity::Inconclusive));
    let agree = if agree == 1 {
        "1 value agrees".to_owned()
    } else {
        format!("{agree} values agree")
    };
    let rest = if unclear > 0 {
        format!(", too few samples for {unclear}")
    } else {
        String::new()
    };
    match overall_validation(values) {
        Conformity::Pass => {
            vec![format!(
                "The simulation fits your measurements: {agree}{rest}."
            )]
        }
        Conformity::Inconclusive => vec![
            format!("Too few samples to tell whether the simulation fits: {agree}{rest}."),
            "Measure for longer; if the predicted intervals are wide, add `--trials`.".to_owned(),
        ],
        Conformity::Fail => differences(values),
    }
}
