//! The layout of a space-time diagram.

use super::axis::{BrokenTimeAxis, omitted_time, spread};
use super::{Arrow, Bar, EventShape, Freshness, SpaceTime};
use crate::charts::engine::format::format_rounded_time;
use crate::charts::engine::palette;
use crate::charts::engine::palette::{AXIS, Colour, FAINT, GREY, INK, WHITE};
use crate::charts::engine::scene::{Anchor, Point, Rect, Scene, point};
use crate::charts::engine::text::{Face, OTHER_FONTS, bold, clean, regular};
use edgelag_core::base::math::hypot;

const WIDTH: f64 = 960.0;
const MARGIN: f64 = 24.0;
const TITLE: Face = bold(17.0);
const SUBTITLE: Face = regular(13.0);
const NAME: Face = bold(13.0);
const SMALL: Face = regular(11.0);
const TINY: Face = regular(10.0);
const NUMBER: Face = bold(11.0);
/// The width of the column for location names and roles.
const NAMES_WIDTH: f64 = 150.0;
/// The room above a location's line, for event numbers.
const ABOVE: f64 = 32.0;
/// The distance from a location's line to its first lane.
const BELOW: f64 = 12.0;
const LANE_HEIGHT: f64 = 21.0;
const BAR_HEIGHT: f64 = 16.0;
/// The radius of the disc behind an event number.
const RADIUS: f64 = 8.5;
/// The dashes of messages that carry an old value.
const OLD_VALUE: &[f64] = &[6.0, 3.0];

fn colour(age: Freshness) -> Colour {
    palette::system(usize::from(age == Freshness::Old))
}

/// The positions of all parts.
struct DiagramLayout {
    axis: BrokenTimeAxis,
    /// The vertical position of each location's line.
    lines: Vec<f64>,
    top: f64,
    bottom: f64,
}

pub(in crate::charts::engine) fn compose(diagram: &SpaceTime) -> Scene {
    let mut scene = Scene::new(WIDTH, WIDTH);
    let text_width = (WIDTH - 2.0 * MARGIN) / OTHER_FONTS;
    let mut y = 12.0;
    for line in TITLE.wrap(&clean(&diagram.title), text_width, 3) {
        y += 23.0;
        scene.text(point(MARGIN, y), Anchor::Start, TITLE, INK, &line);
    }
    for line in SUBTITLE.wrap(&clean(&diagram.subtitle), text_width, 2) {
        y += 19.0;
        scene.text(point(MARGIN, y), Anchor::Start, SUBTITLE, GREY, &line);
    }
    let layout = layout(diagram, y + 30.0);
    draw_cuts(&mut scene, &layout);
    draw_locations(&mut scene, diagram, &layout);
    diagram
        .bars
        .iter()
        .for_each(|bar| draw_bar(&mut scene, &layout, bar));
    draw_zigzags(&mut scene, &layout);
    diagram
        .arrows
        .iter()
        .for_each(|arrow| draw_arrow(&mut scene, &layout, arrow));
    diagram
        .bars
        .iter()
        .for_each(|bar| draw_bar_label(&mut scene, &layout, bar));
    draw_events(&mut scene, diagram, &layout);
    let y = draw_times(&mut scene, &layout);
    let y = draw_legend(&mut scene, diagram, y + 28.0);
    scene.height = (draw_event_list(&mut scene, diagram, y + 10.0) + 20.0).ceil();
    scene
}

fn layout(diagram: &SpaceTime, top: f64) -> DiagramLayout {
    let axis = BrokenTimeAxis::new(diagram, MARGIN + NAMES_WIDTH, WIDTH - MARGIN);
    let mut lines = Vec::new();
    let mut y = top;
    for row in 0..diagram.rows.len() {
        y += ABOVE;
        lines.push(y);
        let lanes = diagram
            .bars
            .iter()
            .filter(|bar| bar.row == row)
            .map(|bar| bar.lane + 1)
            .max()
            .unwrap_or(0);
        y += BELOW + LANE_HEIGHT * lanes as f64;
    }
    DiagramLayout {
        axis,
        lines,
        top,
        bottom: y + 6.0,
    }
}

/// Draws the cuts in the background, each with its omitted time.
fn draw_cuts(scene: &mut Scene, layout: &DiagramLayout) {
    for (left, right, seconds) in layout.axis.cuts() {
        scene.area(
            Rect {
                left,
                top: layout.top,
                right,
                bottom: layout.bottom,
            }
            .corners(),
            FAINT,
            1.0,
        );
        let at = point(f64::midpoint(left, right), layout.top - 5.0);
        scene.text(at, Anchor::Middle, TINY, GREY, &omitted_time(seconds));
    }
}

fn draw_locations(scene: &mut Scene, diagram: &SpaceTime, layout: &DiagramLayout) {
    let right = WIDTH - MARGIN;
    for (row, &y) in diagram.rows.iter().zip(&layout.lines) {
        let name = NAME.fit(&clean(&row.name), NAMES_WIDTH - 16.0);
        scene.text(point(MARGIN, y + 4.0), Anchor::Start, NAME, INK, &name);
        for (at, line) in SMALL
            .wrap(&clean(&row.role), NAMES_WIDTH - 16.0, 2)
            .iter()
            .enumerate()
        {
            let below = point(MARGIN, y + 18.0 + 13.0 * at as f64);
            scene.text(below, Anchor::Start, SMALL, GREY, line);
        }
        scene.line(point(MARGIN + NAMES_WIDTH, y), point(right, y), AXIS, 1.2);
    }
}

/// Old values are outlined and new ones filled, so that they differ without colour.
fn draw_bar(scene: &mut Scene, layout: &DiagramLayout, bar: &Bar) {
    let (left, right, top) = bar_extent(layout, bar);
    draw_swatch(scene, [left, right], [top, top + BAR_HEIGHT], bar.age);
}

fn bar_extent(layout: &DiagramLayout, bar: &Bar) -> (f64, f64, f64) {
    let (left, right) = (layout.axis.x(bar.from), layout.axis.x(bar.to));
    (
        left,
        right.max(left + 3.0),
        layout.lines[bar.row] + BELOW + LANE_HEIGHT * bar.lane as f64 - 3.0,
    )
}

fn fill(age: Freshness) -> Colour {
    match age {
        Freshness::New => colour(age),
        Freshness::Old => colour(age).mix(WHITE, 0.84),
    }
}

fn draw_swatch(
    scene: &mut Scene,
    [left, right]: [f64; 2],
    [top, bottom]: [f64; 2],
    age: Freshness,
) {
    let outline = Rect {
        left,
        top,
        right,
        bottom,
    }
    .corners();
    scene.area(outline.clone(), fill(age), 1.0);
    if age == Freshness::Old {
        scene.stroke(
            [outline.clone(), vec![outline[0]]].concat(),
            colour(age),
            1.4,
        );
    }
}

/// Draws a bar's label above crossing messages, in the longest uncut part of the bar.
fn draw_bar_label(scene: &mut Scene, layout: &DiagramLayout, bar: &Bar) {
    let (left, right, top) = bar_extent(layout, bar);
    let label = clean(&bar.label);
    let parts = layout
        .axis
        .segments
        .iter()
        .map(|segment| (segment.left.max(left), segment.right.min(right)));
    let Some((from, to)) = parts.max_by(|a, b| (a.1 - a.0).total_cmp(&(b.1 - b.0))) else {
        return;
    };
    let first_word = label.split(' ').next().unwrap_or_default();
    let label = if SMALL.width(&label) + 10.0 <= to - from {
        &label
    } else {
        first_word
    };
    let width = SMALL.width(label);
    if width + 8.0 > to - from {
        return;
    }
    let ink = match bar.age {
        Freshness::New => WHITE,
        Freshness::Old => colour(bar.age).for_text().mix(INK, 0.4),
    };
    let (x, bottom) = (from + 5.0, top + BAR_HEIGHT - 2.0);
    let behind = Rect {
        left: x - 2.0,
        top: top + 2.0,
        right: x + width + 2.0,
        bottom,
    };
    scene.area(behind.corners(), fill(bar.age), 1.0);
    scene.text(point(x, top + 12.0), Anchor::Start, SMALL, ink, label);
}

/// Draws the zigzag lines that interrupt bars and lines at a cut.
fn draw_zigzags(scene: &mut Scene, layout: &DiagramLayout) {
    for (left, right, _) in layout.axis.cuts() {
        let middle = f64::midpoint(left, right);
        for shift in [-3.0, 3.0] {
            let zigzag = (0..)
                .map(|step| layout.top + 6.0 * f64::from(step))
                .take_while(|y| *y <= layout.bottom);
            let points = zigzag.enumerate().map(|(step, y)| {
                let side = if step % 2 == 0 { -2.0 } else { 2.0 };
                point(middle + shift + side, y)
            });
            let colour = if shift < 0.0 {
                WHITE
            } else {
                AXIS.mix(WHITE, 0.4)
            };
            scene.stroke(
                points.collect(),
                colour,
                if shift < 0.0 { 5.0 } else { 0.8 },
            );
        }
    }
}

fn draw_arrow(scene: &mut Scene, layout: &DiagramLayout, arrow: &Arrow) {
    let from = point(layout.axis.x(arrow.sent), layout.lines[arrow.from]);
    let to = point(layout.axis.x(arrow.arrives), layout.lines[arrow.to]);
    draw_message(scene, from, to, arrow.age);
}

/// An arrow in the style of the value that it carries.
fn draw_message(scene: &mut Scene, from: Point, to: Point, age: Option<Freshness>) {
    let ink = age.map_or(GREY, colour);
    let width = if age.is_some() { 1.8 } else { 1.0 };
    let dash = if age == Some(Freshness::Old) {
        OLD_VALUE
    } else {
        &[]
    };
    scene.dashed(vec![from, to], dash, ink, width);
    let length = hypot(to.x - from.x, to.y - from.y);
    if length < 1.0 {
        return;
    }
    let (dx, dy) = ((to.x - from.x) / length, (to.y - from.y) / length);
    let base = point(to.x - 8.0 * dx, to.y - 8.0 * dy);
    let side = |share: f64| point(base.x - 3.5 * share * dy, base.y + 3.5 * share * dx);
    scene.area(vec![to, side(1.0), side(-1.0)], ink, 1.0);
}

/// Draws the events on the locations' lines and their numbers above, without overlap.
fn draw_events(scene: &mut Scene, diagram: &SpaceTime, layout: &DiagramLayout) {
    for (row, &y) in layout.lines.iter().enumerate() {
        let row_events: Vec<usize> = (0..diagram.events.len())
            .filter(|&at| diagram.events[at].row == row)
            .collect();
        let event_xs: Vec<f64> = row_events
            .iter()
            .map(|&at| layout.axis.x(diagram.events[at].at))
            .collect();
        let (low, high) = (MARGIN + NAMES_WIDTH + RADIUS, WIDTH - MARGIN - RADIUS);
        let number_xs = spread(&event_xs, 2.0 * RADIUS + 2.0, low, high);
        for ((&at, &x), &number_x) in row_events.iter().zip(&event_xs).zip(&number_xs) {
            let above = point(number_x, y - 19.0);
            scene.line(above, point(x, y), GREY, 0.8);
            draw_mark(scene, point(x, y), diagram.events[at].shape);
            scene.disc(above, RADIUS, INK);
            let number = (at + 1).to_string();
            scene.text(
                point(above.x, above.y + 4.0),
                Anchor::Middle,
                NUMBER,
                WHITE,
                &number,
            );
        }
    }
}

fn draw_mark(scene: &mut Scene, at: Point, shape: EventShape) {
    match shape {
        EventShape::Dot => scene.disc(at, 3.5, INK),
        EventShape::Ring(age) => scene.dot(at, 5.0, colour(age), true),
        EventShape::Diamond => {
            let corners = [(0.0, -6.5), (6.5, 0.0), (0.0, 6.5), (-6.5, 0.0)];
            let corners = corners.map(|(dx, dy)| point(at.x + dx, at.y + dy));
            scene.area(corners.into(), colour(Freshness::New), 1.0);
        }
    }
}

/// An instant in seconds; within the first millisecond in a smaller unit.
fn instant(seconds: f64) -> String {
    if 0.0 < seconds && seconds < 1e-3 {
        format_rounded_time(seconds, 3)
    } else {
        format!("{seconds:.3} s")
    }
}

/// Draws the start time and length of each period.
fn draw_times(scene: &mut Scene, layout: &DiagramLayout) -> f64 {
    let y = layout.bottom + 6.0;
    for segment in &layout.axis.segments {
        let (left, right) = (layout.axis.x(segment.from), layout.axis.x(segment.to));
        scene.line(point(segment.left, y), point(segment.right, y), AXIS, 1.2);
        for x in [left, right] {
            scene.line(point(x, y), point(x, y + 4.0), AXIS, 1.2);
        }
        let begin = instant(segment.from);
        let begin_width = SMALL.width(&begin);
        let from = if right > left {
            left - 8.0
        } else {
            left - begin_width / 2.0
        };
        scene.text(point(from, y + 17.0), Anchor::Start, SMALL, GREY, &begin);
        let length = format!("+{}", format_rounded_time(segment.to - segment.from, 3));
        if right > left && from + begin_width + 10.0 + SMALL.width(&length) <= right + 8.0 {
            scene.text(
                point(right + 8.0, y + 17.0),
                Anchor::End,
                SMALL,
                GREY,
                &length,
            );
        }
    }
    y + 17.0
}

/// Draws the legend for colours and shapes.
fn draw_legend(scene: &mut Scene, diagram: &SpaceTime, y: f64) -> f64 {
    let mut x = MARGIN;
    for (age, text) in [Freshness::Old, Freshness::New]
        .into_iter()
        .zip(&diagram.values)
    {
        draw_swatch(scene, [x, x + 18.0], [y - 9.0, y + 1.0], age);
        x += 24.0;
        let text = SMALL.fit(&clean(text), 240.0);
        scene.text(point(x, y), Anchor::Start, SMALL, INK, &text);
        x += SMALL.width(&text) + 22.0;
    }
    // A diagram of a history has only bars and dots.
    if diagram
        .events
        .iter()
        .all(|event| event.shape == EventShape::Dot)
    {
        return y;
    }
    for (shape, text) in [
        (EventShape::Diamond, "commit"),
        (EventShape::Ring(Freshness::Old), "read"),
    ] {
        draw_mark(scene, point(x + 6.0, y - 4.0), shape);
        scene.text(point(x + 18.0, y), Anchor::Start, SMALL, INK, text);
        x += SMALL.width(text) + 36.0;
    }
    for (age, text) in [
        (None, "request or acknowledgement"),
        (Some(Freshness::Old), "old value sent"),
    ] {
        draw_message(scene, point(x, y - 4.0), point(x + 26.0, y - 4.0), age);
        scene.text(point(x + 32.0, y), Anchor::Start, SMALL, INK, text);
        x += 32.0 + SMALL.width(text) + 22.0;
    }
    y
}

/// Draws the numbered list of events.
fn draw_event_list(scene: &mut Scene, diagram: &SpaceTime, top: f64) -> f64 {
    let mut y = top;
    for (at, event) in diagram.events.iter().enumerate() {
        y += 20.0;
        scene.disc(point(MARGIN + RADIUS, y - 4.0), RADIUS, INK);
        let number = (at + 1).to_string();
        scene.text(
            point(MARGIN + RADIUS, y),
            Anchor::Middle,
            NUMBER,
            WHITE,
            &number,
        );
        let time = instant(event.at);
        scene.text(
            point(MARGIN + 96.0, y),
            Anchor::End,
            regular(12.0),
            GREY,
            &time,
        );
        for (line, text) in regular(12.0)
            .wrap(&clean(&event.text), WIDTH - MARGIN * 2.0 - 110.0, 2)
            .iter()
            .enumerate()
        {
            y += if line == 0 { 0.0 } else { 16.0 };
            scene.text(
                point(MARGIN + 108.0, y),
                Anchor::Start,
                regular(12.0),
                INK,
                text,
            );
        }
    }
    y
}
