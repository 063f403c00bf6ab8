//! Named points. The points of the front have intervals; points at zero share one label.

use super::axes;
use super::figure::{Axis, PointName, PointRole, Scale, Scatter, ScatterPoint};
use super::fitted_axis::{Ends, FittedAxis, is_drawable};
use super::format::format_rounded;
use super::palette::{self, GREY, INK, WHITE};
use super::point_names;
use super::scene::{Anchor, Point, Rect, Scene, point};
use super::text::{Face, OTHER_FONTS, clean, regular};

const RADIUS: f64 = 4.5;
const LARGE_RADIUS: f64 = 6.0;
/// A white rim separates points from lines that belong to other points.
const RIM: f64 = 2.0;
const LIST: Face = regular(11.0);
const LINE_HEIGHT: f64 = 14.0;
/// The room between the lowest value and the axis, without the lines of the shared label.
const ROOM_BELOW: f64 = 20.0;
/// The room for names to the right of the plot, as a share of the width.
const MARGIN: f64 = 0.07;
/// Half the length of the bar at the end of an interval.
const CAP: f64 = 4.0;

/// An axis as drawn: maps values to logical pixels.
#[derive(Clone, Debug)]
pub(super) struct DrawnAxis {
    fitted: FittedAxis,
    /// The pixels of both ends.
    ends: (f64, f64),
}

impl DrawnAxis {
    /// The pixel of a value. Values beyond the axis are drawn at its end.
    pub(super) fn pixel(&self, value: f64) -> f64 {
        let share = self.fitted.fraction(value).clamp(0.0, 1.0);
        self.ends.0 + share * (self.ends.1 - self.ends.0)
    }
}

/// Both axes of a picture.
#[derive(Clone, Debug)]
pub(super) struct DrawnAxes {
    /// The horizontal axis.
    pub(super) x: DrawnAxis,
    /// The vertical axis.
    pub(super) y: DrawnAxis,
}

impl DrawnAxes {
    fn position(&self, (x, y): (f64, f64)) -> Point {
        point(self.x.pixel(x), self.y.pixel(y))
    }
}

/// Draws the points with their axes into the area.
pub(super) fn draw(scene: &mut Scene, scatter: &Scatter, area: &Rect) -> DrawnAxes {
    let points: Vec<&ScatterPoint> = scatter
        .points
        .iter()
        .filter(|point| is_drawable(point.at.0) && is_drawable(point.at.1))
        .collect();
    let (mut at_zero, mut others): (Vec<&ScatterPoint>, _) =
        points.iter().copied().partition(|point| point.at.1 == 0.0);
    if at_zero.len() == 1 {
        others.append(&mut at_zero);
    }
    let list = shared_label(scatter, &mut at_zero, (area.width() - 60.0) / OTHER_FONTS);
    let (axes, frame) = draw_axes(
        scene,
        scatter,
        &points,
        area,
        LINE_HEIGHT * list.len().max(1) as f64,
    );
    if points.is_empty() {
        axes::no_data(scene, &frame);
        return axes;
    }
    let front: Vec<&ScatterPoint> = points
        .iter()
        .copied()
        .filter(|point| point.role == PointRole::Front)
        .collect();
    draw_steps(scene, &front, &axes);
    let positions: Vec<Point> = points.iter().map(|point| axes.position(point.at)).collect();
    for point in &front {
        draw_intervals(scene, point, &positions, &axes);
    }
    for role in [PointRole::Other, PointRole::Incomparable, PointRole::Front] {
        for drawn in points.iter().filter(|point| point.role == role) {
            let at = axes.position(drawn.at);
            let radius = if role == PointRole::Front {
                LARGE_RADIUS
            } else {
                RADIUS
            };
            scene.disc(at, radius + RIM, WHITE);
            scene.dot(
                at,
                radius,
                palette::colour(drawn.tint),
                role == PointRole::Incomparable,
            );
            let [x, y] = [(&scatter.x, drawn.at.0), (&scatter.y, drawn.at.1)]
                .map(|(axis, value)| format_rounded(axis.unit, value));
            scene.hint(at, format!("{}: {x}, {y}", drawn.name));
        }
    }
    let frame = Rect {
        right: area.right,
        ..frame
    };
    draw_shared_label(scene, &list, &at_zero, &axes, &frame);
    let names: Vec<PointName> = others
        .iter()
        .map(|point| PointName {
            at: point.at,
            name: point.name.clone(),
            is_written: true,
        })
        .collect();
    point_names::draw(scene, &names, |at| Some(axes.position(at)), &frame);
    axes
}

/// Draws the axes with `list_height` of room for the shared label. Returns them with the frame of
/// the plot.
fn draw_axes(
    scene: &mut Scene,
    scatter: &Scatter,
    points: &[&ScatterPoint],
    area: &Rect,
    list_height: f64,
) -> (DrawnAxes, Rect) {
    let fit = |axis: &Axis, value: fn(&ScatterPoint) -> f64, interval: usize| {
        let front = points.iter().filter(|point| point.role == PointRole::Front);
        let ends = front
            .filter_map(|point| point.intervals[interval])
            .flat_map(|(low, high)| [low, high]);
        // An interval that reaches zero does not extend a logarithmic axis.
        let ends = ends.filter(|end| axis.scale != Scale::Log || *end > 0.0);
        FittedAxis::fit(
            axis,
            Ends::Round,
            points.iter().map(|point| value(point)).chain(ends),
        )
    };
    let x = fit(&scatter.x, |point| point.at.0, 0);
    let y = fit(&scatter.y, |point| point.at.1, 1);
    axes::panel_title(scene, area, &scatter.y.label);
    let bottom = area.bottom - axes::LABEL_HEIGHT - axes::X_TITLE_HEIGHT;
    let top = area.top + axes::TITLE_HEIGHT;
    let left = area.left + axes::y_label_width(&y, bottom - top);
    let frame = Rect {
        left,
        top,
        right: area.right - MARGIN * area.width(),
        bottom,
    };
    let values = Rect {
        bottom: bottom - ROOM_BELOW - list_height,
        ..frame
    };
    axes::y_grid(scene, &y, &values);
    axes::x_grid(scene, &x, &frame, true);
    axes::x_axis_title(scene, area, &frame, &scatter.x.label);
    let x = DrawnAxis {
        fitted: x,
        ends: (frame.left, frame.right),
    };
    let y = DrawnAxis {
        fitted: y,
        ends: (values.bottom, values.top),
    };
    (DrawnAxes { x, y }, frame)
}

/// The lines of the label that the points at zero share. Sorts the points from left to right, like
/// their names.
fn shared_label(scatter: &Scatter, at_zero: &mut [&ScatterPoint], width: f64) -> Vec<String> {
    at_zero.sort_by(|a, b| a.at.0.total_cmp(&b.at.0));
    let mut lines: Vec<String> = Vec::new();
    for (index, point) in at_zero.iter().enumerate() {
        let name = clean(&point.name_in_list);
        let separator = if index == 0 { "" } else { " · " };
        match lines.last_mut() {
            Some(line) if LIST.width(&format!("{line}{separator}{name}")) <= width => {
                *line = format!("{line}{separator}{name}");
            }
            Some(_) => lines.push(LIST.fit(&name, width)),
            None => lines.push(format!("{}: {name}", scatter.zero_label)),
        }
    }
    lines
}

/// Draws the shared label below its points.
fn draw_shared_label(
    scene: &mut Scene,
    lines: &[String],
    at_zero: &[&ScatterPoint],
    axes: &DrawnAxes,
    frame: &Rect,
) {
    let (Some(first), Some(last)) = (at_zero.first(), at_zero.last()) else {
        return;
    };
    let middle = f64::midpoint(axes.position(first.at).x, axes.position(last.at).x);
    let width = OTHER_FONTS
        * lines
            .iter()
            .map(|line| LIST.width(line))
            .fold(0.0, f64::max);
    let left = (middle - width / 2.0)
        .min(frame.right - width)
        .max(frame.left + 4.0);
    for (index, line) in lines.iter().enumerate() {
        let baseline = axes.position(first.at).y + 19.0 + LINE_HEIGHT * index as f64;
        scene.text(point(left, baseline), Anchor::Start, LIST, INK, line);
    }
}

/// Draws the 95 % intervals of a point, except those that cross other points and would seem to
/// belong to them. A value of zero has only an upper bound, drawn as a short bar.
fn draw_intervals(scene: &mut Scene, drawn: &ScatterPoint, points: &[Point], axes: &DrawnAxes) {
    let colour = palette::colour(drawn.tint).mix(WHITE, 0.25);
    let at = axes.position(drawn.at);
    let [across, up] = drawn
        .intervals
        .map(|ends| ends.filter(|&(a, b)| is_drawable(a) && is_drawable(b)));
    if let Some((low, high)) = across {
        let ends = [low, high].map(|end| point(axes.x.pixel(end), at.y));
        let crossed = Rect {
            left: ends[0].x - RADIUS,
            top: at.y - RADIUS,
            right: ends[1].x + RADIUS,
            bottom: at.y + RADIUS,
        };
        let crosses_other = points
            .iter()
            .any(|other| *other != at && crossed.contains(*other));
        if ends[1].x - ends[0].x > 2.0 * RADIUS && !crosses_other {
            scene.line(ends[0], ends[1], colour, 1.3);
            for end in &ends {
                scene.line(
                    point(end.x, end.y - CAP),
                    point(end.x, end.y + CAP),
                    colour,
                    1.3,
                );
            }
        }
    }
    if let Some((low, high)) = up {
        let ends = [low, high].map(|end| point(at.x, axes.y.pixel(end)));
        if ends[0].y - ends[1].y > 2.0 * RADIUS {
            let capped = if drawn.at.1 == 0.0 {
                &ends[1..]
            } else {
                &ends[..]
            };
            if capped.len() == 2 {
                scene.line(ends[0], ends[1], colour, 1.3);
            }
            for end in capped {
                scene.line(
                    point(end.x - CAP, end.y),
                    point(end.x + CAP, end.y),
                    colour,
                    1.3,
                );
            }
        }
    }
}

/// Draws the lowest value that the front reaches up to each horizontal position.
fn draw_steps(scene: &mut Scene, front: &[&ScatterPoint], axes: &DrawnAxes) {
    let mut corners: Vec<Point> = front.iter().map(|point| axes.position(point.at)).collect();
    corners.sort_by(|a, b| a.x.total_cmp(&b.x).then(b.y.total_cmp(&a.y)));
    let mut steps: Vec<Point> = Vec::new();
    for corner in corners {
        match steps.last().copied() {
            Some(last) if corner.y <= last.y => {}
            Some(last) => steps.extend([point(corner.x, last.y), corner]),
            None => steps.push(corner),
        }
    }
    if steps.len() > 1 {
        scene.stroke(steps, GREY, 1.6);
    }
}
