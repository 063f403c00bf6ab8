//! Horizontal dot plots.

use super::axes;
use super::figure::{Dot, Dots, Order, Tint};
use super::fitted_axis::{Ends, FittedAxis, is_drawable};
use super::format::format_rounded;
use super::legend::{LegendEntry, Swatch};
use super::palette::{self, AXIS, FAINT, INK};
use super::scene::{Anchor, Rect, Scene, point};
use super::text::{Face, clean, regular};

const LABEL: Face = regular(12.5);
const MAX_LABEL_WIDTH: f64 = 320.0;
const RADIUS: f64 = 4.2;

/// The layout of a dot plot.
pub(super) struct DotsLayout<'a> {
    dots: &'a Dots,
    fitted: FittedAxis,
    rows: Vec<Row<'a>>,
    /// The number of rows omitted for lack of space.
    pub omitted_rows: usize,
}

struct Row<'a> {
    label: &'a str,
    /// Each dot with the index of its group.
    dots: Vec<(usize, &'a Dot)>,
}

impl<'a> DotsLayout<'a> {
    pub(super) fn new(dots: &'a Dots) -> DotsLayout<'a> {
        let mut rows = rows(dots);
        let omitted_rows = rows.len().saturating_sub(Dots::ROWS);
        rows.truncate(Dots::ROWS);
        let values = rows.iter().flat_map(|row| &row.dots).flat_map(|(_, dot)| {
            let (low, high) = dot.interval.unwrap_or((dot.value, dot.value));
            [dot.value, low, high]
        });
        let zero = dots.with_zero.then_some(0.0);
        let fitted = FittedAxis::fit(&dots.value, Ends::Round, values.chain(zero));
        DotsLayout {
            dots,
            fitted,
            rows,
            omitted_rows,
        }
    }

    pub(super) fn label_width(&self) -> f64 {
        let labels = self.rows.iter().map(|row| LABEL.width(&label(row)));
        labels.fold(0.0, f64::max) + 12.0
    }

    fn pitch(&self) -> f64 {
        let offset = self.offset();
        (20.0f64).max(offset * (self.dots.groups.len() as f64 - 1.0) + 12.0)
    }

    /// The vertical distance between the dots of one row.
    fn offset(&self) -> f64 {
        7.0f64.min(40.0 / self.dots.groups.len().max(1) as f64)
    }

    /// Draws the panel and returns its lower edge.
    pub(super) fn draw(&self, scene: &mut Scene, area: &Rect, left: f64) -> f64 {
        axes::panel_title(scene, area, &self.dots.value.label);
        let top = area.top + 24.0;
        let height = self.pitch() * self.rows.len().max(2) as f64;
        let frame = Rect {
            left: area.left + left,
            top,
            right: area.right,
            bottom: top + height,
        };
        axes::x_grid(scene, &self.fitted, &frame, true);
        if self.dots.with_zero {
            let x = frame.left + self.fitted.fraction(0.0) * frame.width();
            scene.line(point(x, frame.top), point(x, frame.bottom), AXIS, 1.2);
        }
        for (index, row) in self.rows.iter().enumerate() {
            self.draw_row(
                scene,
                row,
                frame.top + (index as f64 + 0.5) * self.pitch(),
                &frame,
            );
        }
        if self.rows.is_empty() {
            axes::no_data(scene, &frame);
        }
        frame.bottom + axes::LABEL_HEIGHT
    }

    fn draw_row(&self, scene: &mut Scene, row: &Row, y: f64, frame: &Rect) {
        scene.line(point(frame.left, y), point(frame.right, y), FAINT, 1.0);
        let at = point(frame.left - 12.0, y + axes::HALF_DIGIT * LABEL.size);
        scene.text(at, Anchor::End, LABEL, INK, &label(row));
        let x_of = |value: f64| frame.left + self.fitted.fraction(value) * frame.width();
        let middle = (self.dots.groups.len() as f64 - 1.0) / 2.0;
        for (group, dot) in &row.dots {
            let colour = palette::colour(dot.tint);
            let y = y + (*group as f64 - middle) * self.offset();
            if let Some((low, high)) = dot
                .interval
                .filter(|&(a, b)| is_drawable(a) && is_drawable(b))
            {
                let clamped = |v: f64| x_of(v).clamp(frame.left, frame.right);
                scene.line(
                    point(clamped(low), y),
                    point(clamped(high), y),
                    colour.lighter(),
                    2.6,
                );
            }
            let centre = point(x_of(dot.value), y);
            if frame.contains(centre) {
                scene.symbol(centre, RADIUS, colour, false, palette::shape(*group));
                let text = |value| format_rounded(self.dots.value.unit, value);
                let interval = dot
                    .interval
                    .map(|(low, high)| format!(" ({} to {})", text(low), text(high)));
                let group = &self.dots.groups[*group].name;
                let interval = interval.unwrap_or_default();
                scene.hint(
                    centre,
                    format!("{}, {group}: {}{interval}", row.label, text(dot.value)),
                );
            }
        }
    }
}

/// The entries of a legend for several groups. Their colour is that of their dots, if these have
/// the same.
pub(super) fn legend(dots: &Dots) -> impl Iterator<Item = LegendEntry> {
    let groups = dots
        .groups
        .iter()
        .enumerate()
        .filter(|(_, group)| dots.groups.len() > 1 && !group.rows.is_empty());
    groups.map(|(index, group)| {
        let first = group.rows[0].tint;
        let is_common = group.rows.iter().all(|dot| dot.tint == first);
        let swatch = Swatch::Dot {
            hollow: false,
            corners: palette::shape(index),
        };
        let colour = palette::colour(if is_common { first } else { Tint::Neutral });
        LegendEntry {
            name: clean(&group.name),
            colour,
            swatch,
        }
    })
}

fn rows(dots: &Dots) -> Vec<Row<'_>> {
    let mut rows: Vec<Row> = Vec::new();
    for (group, members) in dots.groups.iter().enumerate() {
        for dot in members.rows.iter().filter(|dot| is_drawable(dot.value)) {
            match rows.iter_mut().find(|row| row.label == dot.label) {
                Some(row) => row.dots.push((group, dot)),
                None => rows.push(Row {
                    label: &dot.label,
                    dots: vec![(group, dot)],
                }),
            }
        }
    }
    let badness = |row: &Row| {
        let signed = row.dots.iter().map(|(_, dot)| match dots.order {
            Order::LowestFirst => -dot.value,
            Order::HighestFirst | Order::AsGiven => dot.value,
        });
        signed.fold(f64::NEG_INFINITY, f64::max)
    };
    if dots.order != Order::AsGiven {
        rows.sort_by(|a, b| badness(b).total_cmp(&badness(a)));
    }
    rows
}

fn label(row: &Row) -> String {
    LABEL.fit(&clean(row.label), MAX_LABEL_WIDTH)
}
