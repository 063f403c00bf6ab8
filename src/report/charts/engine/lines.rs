//! Panels of curves.

use super::axes;
use super::figure::{Lines, PointName, Series, Shape, Tint};
use super::fitted_axis::{Ends, FittedAxis, is_drawable};
use super::format::format_rounded;
use super::legend::{LegendEntry, Swatch};
use super::palette::{self, CROSS};
use super::scene::{Point, Rect, Scene, point};
use super::shaded_periods;
use super::text::clean;
use super::{path, point_names, reference_lines};

/// The maximum number of discs in one panel.
const MAX_DISCS: usize = 1200;
/// The most points of a curve with values at the pointer.
const MAX_HINTS: usize = 20;
/// Curves with more points get a thinner line.
const MANY_POINTS: usize = 150;
/// The length of each colour along identical curves.
const ALTERNATION: f64 = 14.0;

/// A panel with fitted axes.
pub(super) struct LinesLayout<'a> {
    lines: &'a Lines,
    x: FittedAxis,
    y: FittedAxis,
    /// Whether this panel has the tick labels and title of the shared x axis.
    pub has_x_labels: bool,
    /// Whether this panel names the shaded periods.
    pub names_periods: bool,
}

impl<'a> LinesLayout<'a> {
    /// `sharing_x` are the panels with the same horizontal axis, including this one.
    pub(super) fn new(lines: &'a Lines, sharing_x: &[&Lines]) -> LinesLayout<'a> {
        let xs = sharing_x
            .iter()
            .flat_map(|lines| &lines.series)
            .flat_map(xs);
        let reference_lines = lines
            .reference_lines
            .iter()
            .map(|reference_line| reference_line.at);
        let x = FittedAxis::fit(&lines.x, Ends::Tight, xs);
        let y = FittedAxis::fit(
            &lines.y,
            Ends::Round,
            lines.series.iter().flat_map(ys).chain(reference_lines),
        );
        LinesLayout {
            lines,
            x,
            y,
            has_x_labels: true,
            names_periods: true,
        }
    }

    /// The width of the y axis labels.
    pub(super) fn y_label_width(&self, height: f64) -> f64 {
        axes::y_label_width(&self.y, height)
    }

    /// `left` is the width of the labels of the vertical axis.
    pub(super) fn draw(&self, scene: &mut Scene, area: &Rect, left: f64) {
        let x_label_height = if self.has_x_labels {
            axes::LABEL_HEIGHT + axes::X_TITLE_HEIGHT
        } else {
            0.0
        };
        let frame = Rect {
            left: area.left + left,
            top: area.top + axes::TITLE_HEIGHT,
            right: area.right,
            bottom: area.bottom - x_label_height,
        };
        axes::panel_title(scene, area, &self.lines.y.label);
        shaded_periods::draw(
            scene,
            &self.lines.shaded_periods,
            &self.x,
            &frame,
            self.names_periods,
        );
        axes::y_grid(scene, &self.y, &frame);
        axes::x_grid(scene, &self.x, &frame, self.has_x_labels);
        reference_lines::draw(scene, &self.lines.reference_lines, &self.y, &frame);
        self.draw_curves(scene, &frame);
        if self.has_x_labels {
            axes::x_axis_title(scene, area, &frame, &self.lines.x.label);
        }
        let position = |(x, y)| self.position(x, y, &frame);
        for PointName { at, name, .. } in &self.lines.names {
            if let Some(at) = position(*at) {
                scene.hint(at, name.clone());
            }
        }
        point_names::draw(scene, &self.lines.names, position, &frame);
    }

    /// Draws the curves, the grey ones below the others.
    fn draw_curves(&self, scene: &mut Scene, frame: &Rect) {
        let (others, own): (Vec<&Series>, _) = self
            .lines
            .series
            .iter()
            .rev()
            .partition(|series| series.tint == Tint::Other);
        for series in &own {
            self.draw_band(scene, series, frame, 0.18_f64.min(0.6 / own.len() as f64));
        }
        let mut empty = true;
        for series in others.into_iter().chain(own) {
            let parts = self.visible_parts(series, frame);
            empty &= parts.concat().is_empty();
            self.draw_curve(scene, parts, series);
        }
        self.lines
            .series
            .iter()
            .for_each(|series| self.draw_hints(scene, series, frame));
        if empty {
            axes::no_data(scene, frame);
        }
    }

    /// Shows the name and the values of some points at the pointer.
    fn draw_hints(&self, scene: &mut Scene, series: &Series, frame: &Rect) {
        let stride = series.points.len().div_ceil(MAX_HINTS).max(1);
        for &(x, y) in series.points.iter().step_by(stride) {
            if let Some(at) = self.position(x, y, frame).filter(|at| frame.contains(*at)) {
                let [x, y] = [(&self.lines.x, x), (&self.lines.y, y)]
                    .map(|(axis, at)| format_rounded(axis.unit, at));
                let name = if series.name.is_empty() {
                    String::new()
                } else {
                    format!("{}: ", series.name)
                };
                scene.hint(at, format!("{name}{y} at {x}"));
            }
        }
    }

    /// The dashes of a curve. Identical curves lie on one another; their dashes let each colour
    /// appear in turn.
    fn dashes(&self, series: &Series) -> Vec<f64> {
        let is_identical = |other: &&Series| {
            (&other.points, other.shape) == (&series.points, series.shape)
                && other.tint != Tint::Other
        };
        let identical: Vec<&Series> = self.lines.series.iter().filter(is_identical).collect();
        // The first one is drawn last, the last one is solid.
        let above = identical
            .iter()
            .take_while(|other| !std::ptr::eq(**other, series))
            .count();
        match identical.len() {
            _ if series.tint == Tint::Other => Vec::new(),
            0 | 1 => palette::dash(series.tint).to_vec(),
            count if above + 1 == count => Vec::new(),
            count => vec![
                ALTERNATION * (above + 1) as f64,
                ALTERNATION * (count - above - 1) as f64,
            ],
        }
    }

    fn position(&self, x: f64, y: f64, frame: &Rect) -> Option<Point> {
        (is_drawable(x) && is_drawable(y)).then(|| {
            let across = frame.left + self.x.fraction(x) * frame.width();
            point(across, frame.bottom - self.y.fraction(y) * frame.height())
        })
    }

    /// The visible parts of a series.
    fn visible_parts(&self, series: &Series, frame: &Rect) -> Vec<Vec<Point>> {
        let position = |&(x, y): &(f64, f64)| self.position(x, y, frame);
        let points: Vec<Point> = series.points.iter().filter_map(position).collect();
        match series.shape {
            Shape::Points | Shape::Crosses | Shape::Rings => {
                vec![points.into_iter().filter(|&p| frame.contains(p)).collect()]
            }
            Shape::Line => path::clipped(&points, frame),
            Shape::Step => path::clipped(&path::stepped(&points), frame),
        }
    }

    fn draw_band(&self, scene: &mut Scene, series: &Series, frame: &Rect, opacity: f64) {
        let clamped = |p: Point| {
            point(
                p.x.clamp(frame.left, frame.right),
                p.y.clamp(frame.top, frame.bottom),
            )
        };
        let edge = |side: fn(&(f64, f64, f64)) -> f64| {
            let drawable = series
                .band
                .iter()
                .filter(|b| is_drawable(b.1) && is_drawable(b.2));
            let points: Vec<Point> = drawable
                .filter_map(|b| self.position(b.0, side(b), frame))
                .collect();
            let points = match series.shape {
                Shape::Step => path::stepped(&points),
                _ => points,
            };
            path::simplified(points.into_iter().map(clamped).collect())
        };
        let mut outline = edge(|b| b.1);
        if outline.len() > 1 {
            outline.extend(edge(|b| b.2).into_iter().rev());
            scene.area(outline, palette::colour(series.tint), opacity);
        }
    }

    fn draw_curve(&self, scene: &mut Scene, parts: Vec<Vec<Point>>, series: &Series) {
        let (colour, dashes) = (palette::colour(series.tint), self.dashes(series));
        for part in parts {
            let is_single_position = part.iter().all(|p| Some(p) == part.first());
            if is_cloud(series.shape) || is_single_position {
                for centre in path::thinned(part, MAX_DISCS / self.lines.series.len()) {
                    scene.symbol(
                        centre,
                        3.0,
                        colour,
                        series.shape == Shape::Rings,
                        corners(series.shape),
                    );
                }
            } else {
                let part = path::simplified(part);
                let width = match series.tint {
                    Tint::Other => 1.2,
                    _ if part.len() > MANY_POINTS && series.shape == Shape::Line => 1.7,
                    _ => 2.2,
                };
                scene.dashed(part, &dashes, colour, width);
            }
        }
    }
}

fn xs(series: &Series) -> Vec<f64> {
    let points = series.points.iter().map(|p| p.0);
    points.chain(series.band.iter().map(|b| b.0)).collect()
}

fn ys(series: &Series) -> Vec<f64> {
    let points = series.points.iter().map(|p| p.1);
    points
        .chain(series.band.iter().flat_map(|b| [b.1, b.2]))
        .collect()
}

fn is_cloud(shape: Shape) -> bool {
    matches!(shape, Shape::Points | Shape::Crosses | Shape::Rings)
}

fn corners(shape: Shape) -> palette::Corners {
    if shape == Shape::Crosses { CROSS } else { &[] }
}

/// The entries of a legend.
pub(super) fn legend(lines: &Lines) -> impl Iterator<Item = LegendEntry> {
    let drawn = lines
        .series
        .iter()
        .filter(|series| !series.points.is_empty());
    drawn.map(|series| {
        let swatch = if is_cloud(series.shape) {
            Swatch::Dot {
                hollow: series.shape == Shape::Rings,
                corners: corners(series.shape),
            }
        } else {
            Swatch::Line(palette::dash(series.tint))
        };
        LegendEntry {
            name: clean(&series.name),
            colour: palette::colour(series.tint),
            swatch,
        }
    })
}
