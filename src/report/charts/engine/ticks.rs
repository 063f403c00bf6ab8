//! Ticks of an axis and their labels.

use super::figure::{Scale, Unit};
use super::fitted_axis::{FittedAxis, linear_step, nines_of};
use super::format;
use edgelag_core::base::math::{log10, pow, power_of_ten};

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Tick {
    /// The position: 0 at the lower end of the axis, 1 at the upper end.
    pub at: f64,
    /// The label; empty if it would not fit or is not needed.
    pub label: String,
    /// Whether the grid line is drawn more strongly.
    pub major: bool,
}

/// The space for labels along an axis.
pub(super) struct LabelSpace<'a> {
    pub length: f64,
    /// The length of a label along the axis, including the space around it.
    pub extent: &'a dyn Fn(&str) -> f64,
    /// The maximum number of divisions on a linear axis.
    pub divisions: f64,
}

pub(super) fn ticks(fitted: &FittedAxis, space: &LabelSpace) -> Vec<Tick> {
    match fitted.scale {
        Scale::Linear => linear(fitted, space),
        Scale::Log => logarithmic(fitted, space),
        Scale::Nines => nines(fitted, space),
    }
}

fn linear(fitted: &FittedAxis, space: &LabelSpace) -> Vec<Tick> {
    let (low, high) = match fitted.scale {
        Scale::Log => (pow(10.0, fitted.low), pow(10.0, fitted.high)),
        _ => (fitted.low, fitted.high),
    };
    let mut step = linear_step(fitted.unit, (high - low) / space.divisions);
    for _ in 0..8 {
        let ticks = multiples(fitted, step, low, high);
        if !labels_collide(&ticks, space) {
            return ticks;
        }
        step = linear_step(fitted.unit, step * 1.01);
    }
    multiples(fitted, high - low, low, high)
}

fn multiples(fitted: &FittedAxis, step: f64, low: f64, high: f64) -> Vec<Tick> {
    let first = (low / step - 1e-9).ceil();
    let last = (high / step + 1e-9).floor();
    let max = high.abs().max(low.abs());
    (0..=(last - first).clamp(0.0, 200.0) as usize)
        .map(|i| (first + i as f64) * step)
        .map(|value| Tick {
            at: fitted.fraction(value),
            label: format::format_tick(fitted.unit, value, step, max),
            major: true,
        })
        .collect()
}

fn labels_collide(ticks: &[Tick], space: &LabelSpace) -> bool {
    let half = |tick: &Tick| (space.extent)(&tick.label) / 2.0;
    ticks
        .windows(2)
        .any(|pair| (pair[1].at - pair[0].at) * space.length < half(&pair[0]) + half(&pair[1]))
}

/// A division of a logarithmic axis. Rank 0: decades and natural units; rank 1: twos and fives;
/// rank 2: the rest.
pub(super) struct Division {
    pub value: f64,
    pub rank: usize,
}

fn logarithmic(fitted: &FittedAxis, space: &LabelSpace) -> Vec<Tick> {
    let (low, high) = fitted.regular_range();
    let inside = |d: &Division| (low - 1e-9..=high + 1e-9).contains(&log10(d.value));
    let divisions: Vec<Division> = divisions(fitted.unit, low, high)
        .into_iter()
        .filter(inside)
        .collect();
    let decades = divisions.iter().filter(|d| d.rank == 0).count();
    let has_minor_ticks = high - low < 12.0;
    let mut ticks: Vec<Tick> = Vec::new();
    if fitted.has_zero_tick {
        ticks.push(Tick {
            at: 0.0,
            label: "0".to_owned(),
            major: true,
        });
    }
    let stride = stride(&divisions, fitted, space);
    for (index, division) in divisions.iter().filter(|d| d.rank == 0).enumerate() {
        let label = if index % stride == 0 {
            format::format_value(fitted.unit, division.value)
        } else {
            String::new()
        };
        add(
            &mut ticks,
            space,
            fitted.fraction(division.value),
            label,
            true,
        );
    }
    for rank in 1..=2 {
        let labelled = rank == 1 && decades <= 2;
        for division in divisions
            .iter()
            .filter(|d| d.rank == rank && (has_minor_ticks || labelled))
        {
            let label = if labelled {
                format::format_value(fitted.unit, division.value)
            } else {
                String::new()
            };
            add(
                &mut ticks,
                space,
                fitted.fraction(division.value),
                label,
                false,
            );
        }
    }
    if !fitted.has_zero_tick && ticks.iter().filter(|t| !t.label.is_empty()).count() < 3 {
        return linear(fitted, space);
    }
    if ticks.iter().filter(|tick| !tick.label.is_empty()).count() < 2 {
        let middle = pow(10.0, f64::midpoint(low, high));
        add(
            &mut ticks,
            space,
            fitted.fraction(middle),
            format::format_rounded(fitted.unit, middle),
            true,
        );
    }
    ticks.sort_by(|a, b| a.at.total_cmp(&b.at));
    ticks
}

/// The smallest stride at which the labels of the decades fit.
fn stride(divisions: &[Division], fitted: &FittedAxis, space: &LabelSpace) -> usize {
    let decades: Vec<Tick> = divisions
        .iter()
        .filter(|d| d.rank == 0)
        .map(|d| Tick {
            at: fitted.fraction(d.value),
            label: format::format_value(fitted.unit, d.value),
            major: true,
        })
        .collect();
    let fits = |stride: &usize| {
        let kept: Vec<Tick> = decades.iter().step_by(*stride).cloned().collect();
        !labels_collide(&kept, space)
    };
    (1..decades.len())
        .find(fits)
        .unwrap_or(decades.len().max(1))
}

/// Adds a tick and drops its label if it would touch another one.
fn add(ticks: &mut Vec<Tick>, space: &LabelSpace, at: f64, label: String, major: bool) {
    let half = |label: &str| (space.extent)(label) / 2.0;
    let touches = |tick: &Tick| {
        !tick.label.is_empty()
            && (tick.at - at).abs() * space.length < half(&tick.label) + half(&label)
    };
    let label = if !label.is_empty() && ticks.iter().any(touches) {
        String::new()
    } else {
        label
    };
    ticks.push(Tick { at, label, major });
}

pub(super) fn divisions(unit: Unit, low: f64, high: f64) -> Vec<Division> {
    let first = low.floor() as i32;
    let last = high.ceil() as i32;
    if unit != Unit::Seconds {
        return (first..=last)
            .flat_map(|k| decade(power_of_ten(k), 10.0))
            .collect();
    }
    let below = (first..=last.min(0)).flat_map(|k| decade(power_of_ten(k), 10.0));
    let clock = [
        (10.0, 6.0),
        (60.0, 10.0),
        (600.0, 6.0),
        (3_600.0, 10.0),
        (36_000.0, 2.4),
    ];
    let clock = clock
        .into_iter()
        .flat_map(|(unit, ratio)| decade(unit, ratio));
    let days = (0..=(last - 4).max(0)).flat_map(|k| decade(86_400.0 * power_of_ten(k), 10.0));
    below.chain(clock).chain(days).collect()
}

/// `start` and its multiples below `start * ratio`.
fn decade(start: f64, ratio: f64) -> impl Iterator<Item = Division> {
    let rank = |m: u32| match m {
        1 => 0,
        2 | 5 => 1,
        _ => 2,
    };
    (1..10)
        .filter(move |&m| f64::from(m) < ratio - 1e-9)
        .map(move |m| Division {
            value: start * f64::from(m),
            rank: rank(m),
        })
}

fn nines(fitted: &FittedAxis, space: &LabelSpace) -> Vec<Tick> {
    let (low, high) = fitted.regular_range();
    let inside = |n: f64| (low - 1e-9..=high + 1e-9).contains(&n);
    let at = |n: f64| (n - fitted.low) / (fitted.high - fitted.low);
    let mut ticks = Vec::new();
    if fitted.has_one_tick {
        ticks.push(Tick {
            at: 1.0,
            label: "100 %".to_owned(),
            major: true,
        });
    }
    for n in (0..=15).filter(|&n| inside(f64::from(n))) {
        add(&mut ticks, space, at(f64::from(n)), nines_label(n), true);
    }
    let half = nines_of(0.5);
    if inside(half) {
        add(&mut ticks, space, at(half), "50 %".to_owned(), false);
    }
    for n in (1..15).map(|n| f64::from(n) + half).filter(|&n| inside(n)) {
        add(&mut ticks, space, at(n), String::new(), false);
    }
    ticks.sort_by(|a, b| a.at.total_cmp(&b.at));
    ticks
}

/// 0 %, 90 %, 99 %, 99.9 %, …
fn nines_label(n: u32) -> String {
    match n {
        0 => "0 %".to_owned(),
        1 => "90 %".to_owned(),
        2 => "99 %".to_owned(),
        n => format!("99.{} %", "9".repeat(n as usize - 2)),
    }
}
