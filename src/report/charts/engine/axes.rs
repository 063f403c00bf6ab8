//! Grid lines, tick labels and titles around a plot.

use super::fitted_axis::{DIVISIONS, FittedAxis};
use super::palette::{self, AXIS, Colour, FAINT, GREY, GRID, INK};
use super::scene::{Anchor, Rect, Scene, point};
use super::text::{Face, bold, clean, regular};
use super::ticks::{self, LabelSpace, Tick};

pub(super) const TICK: Face = regular(12.0);
const TITLE: Face = bold(12.5);
/// Height of the title above a plot, and of labels and title below it.
pub(super) const TITLE_HEIGHT: f64 = 26.0;
pub(super) const LABEL_HEIGHT: f64 = 22.0;
pub(super) const X_TITLE_HEIGHT: f64 = 20.0;
/// Distance from the baseline to the middle of the digits, in ems.
pub(super) const HALF_DIGIT: f64 = 0.36;

pub(super) fn panel_title(scene: &mut Scene, area: &Rect, title: &str) {
    let title = TITLE.fit(&clean(title), area.width());
    scene.text(
        point(area.left, area.top + 11.0),
        Anchor::Start,
        TITLE,
        INK,
        &title,
    );
}

/// Draws the x axis title below the tick labels.
pub(super) fn x_axis_title(scene: &mut Scene, area: &Rect, frame: &Rect, title: &str) {
    let title = TITLE.fit(&clean(title), area.width());
    let middle = f64::midpoint(frame.left, frame.right);
    let at = point(middle, frame.bottom + LABEL_HEIGHT + 16.0);
    scene.text(at, Anchor::Middle, TITLE, INK, &title);
}

/// Draws the y axis grid lines and labels.
pub(super) fn y_grid(scene: &mut Scene, fitted: &FittedAxis, frame: &Rect) {
    for tick in y_ticks(fitted, frame.height()) {
        let y = frame.bottom - tick.at * frame.height();
        scene.line(
            point(frame.left, y),
            point(frame.right, y),
            shade(&tick),
            1.0,
        );
        let at = point(frame.left - 8.0, y + HALF_DIGIT * TICK.size);
        scene.text(at, Anchor::End, TICK, GREY, &tick.label);
    }
}

/// The width of the labels of a y axis of this height.
pub(super) fn y_label_width(fitted: &FittedAxis, height: f64) -> f64 {
    let ticks = y_ticks(fitted, height);
    ticks
        .iter()
        .map(|tick| TICK.width(&tick.label))
        .fold(0.0, f64::max)
        + 8.0
}

fn y_ticks(fitted: &FittedAxis, height: f64) -> Vec<Tick> {
    let space = LabelSpace {
        length: height,
        extent: &|_| 22.0,
        divisions: DIVISIONS,
    };
    ticks::ticks(fitted, &space)
}

/// Draws the x axis line and grid lines, and the tick labels if `with_labels`.
pub(super) fn x_grid(scene: &mut Scene, fitted: &FittedAxis, frame: &Rect, with_labels: bool) {
    let extent = |label: &str| TICK.width(label) + 18.0;
    let space = LabelSpace {
        length: frame.width(),
        extent: &extent,
        divisions: 8.0,
    };
    let ticks = ticks::ticks(fitted, &space);
    let bottom = frame.bottom;
    for tick in &ticks {
        let x = frame.left + tick.at * frame.width();
        scene.line(point(x, frame.top), point(x, bottom), shade(tick), 1.0);
    }
    scene.line(
        point(frame.left, bottom),
        point(frame.right, bottom),
        AXIS,
        1.2,
    );
    if fitted.has_zero_tick {
        axis_break(scene, fitted, frame);
    }
    for tick in ticks
        .iter()
        .filter(|tick| with_labels && !tick.label.is_empty())
    {
        let x = frame.left + tick.at * frame.width();
        scene.line(point(x, bottom), point(x, bottom + 4.0), AXIS, 1.0);
        // A long label at the right end stays on the page.
        let x = x.min(scene.width - TICK.width(&tick.label) / 2.0 - 2.0);
        scene.text(
            point(x, bottom + LABEL_HEIGHT - 4.0),
            Anchor::Middle,
            TICK,
            GREY,
            &tick.label,
        );
    }
}

/// Draws the axis break between zero and the logarithmic part.
fn axis_break(scene: &mut Scene, fitted: &FittedAxis, frame: &Rect) {
    let (low, _) = fitted.regular_range();
    let share = (low - fitted.low) / (fitted.high - fitted.low) / 2.0;
    let (x, y) = (frame.left + share * frame.width(), frame.bottom);
    scene.line(point(x - 3.0, y), point(x + 3.0, y), palette::WHITE, 3.0);
    for x in [x - 3.0, x + 3.0] {
        scene.line(point(x - 2.0, y + 5.0), point(x + 2.0, y - 5.0), AXIS, 1.2);
    }
}

pub(super) fn no_data(scene: &mut Scene, frame: &Rect) {
    let middle = point(
        f64::midpoint(frame.left, frame.right),
        f64::midpoint(frame.top, frame.bottom),
    );
    scene.text(middle, Anchor::Middle, regular(15.0), GREY, "no data");
}

fn shade(tick: &Tick) -> Colour {
    if tick.major { GRID } else { FAINT }
}
