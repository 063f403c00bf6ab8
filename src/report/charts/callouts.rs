//! Labels for scattered markers, as on a map or in a scatter plot.

use itertools::Itertools;
use plotters::prelude::*;
use plotters::style::text_anchor::HPos;

use super::canvas::{Canvas, Drawn, rows};
use super::layout::{Frame, Layout, Point, frames_along};
use super::style::{PX, SOFT, stroke};
use super::typography::{LINE, Label};

/// From a marker to its label, in halves; the best first.
const DIRECTIONS: [(i32, i32); 16] = [
    (2, 0),
    (-2, 0),
    (0, -2),
    (0, 2),
    (1, -2),
    (-1, -2),
    (1, 2),
    (-1, 2),
    (2, -1),
    (2, 1),
    (-2, -1),
    (-2, 1),
    (2, -2),
    (-2, -2),
    (2, 2),
    (-2, 2),
];

/// The pixels between a marker and a label that needs no leader line.
const ADJACENT: i32 = 3;
const GAPS: [i32; 5] = [ADJACENT, 12, 24, 40, 62];

// Each flaw is as bad as a gap of this many pixels.
const COVERS_LINE: i32 = 15;
const CROSSES_MARKER: i32 = 30;
const LEFT_OUT: i32 = 500;

/// How often the label that fared worst gets to choose first.
const ROUNDS: usize = 6;

/// A marker with its label.
pub(super) struct Callout {
    pub(super) marker: Point,
    pub(super) radius: i32,
    /// Empty for a marker that labels only have to keep clear of.
    pub(super) lines: Vec<Label>,
}

/// Labels, and the part of a picture where they can go.
pub(super) struct Callouts {
    /// The most important first.
    pub(super) all: Vec<Callout>,
    pub(super) bounds: Frame,
    /// What a label covers only if it has no better position, such as the links of a map.
    pub(super) avoided: Vec<Frame>,
    /// The color behind a label that covers something.
    pub(super) background: RGBColor,
}

struct Position {
    frame: Frame,
    align: HPos,
    leader: Option<[Point; 2]>,
    cost: i32,
}

impl Callouts {
    /// Writes as many labels as there is room for, and returns their number.
    pub(super) fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> Drawn<B, usize> {
        let arranged = self.arrange(&canvas.layout);
        for (callout, position) in &arranged {
            let frame = position.frame;
            if self.covers_line(frame) {
                canvas.fill(frame, self.background.mix(0.85))?;
            }
            if let Some(leader) = position.leader {
                canvas
                    .area
                    .draw(&PathElement::new(leader, stroke(SOFT, 1.0)))?;
            }

            let x = match position.align {
                HPos::Left => frame.left,
                HPos::Center => frame.left.midpoint(frame.right),
                HPos::Right => frame.right,
            };
            canvas.write_lines((x, frame.top), position.align, &callout.lines)?;
        }
        Ok(arranged.len())
    }

    /// The best of a few greedy layouts.
    fn arrange(&self, layout: &Layout) -> Vec<(&Callout, Position)> {
        let labeled = self.all.iter().filter(|it| !it.lines.is_empty());
        let mut order = (1..).zip(labeled).collect_vec();

        let mut best = (i32::MAX, Vec::new());
        for _ in 0..ROUNDS {
            let mut layout = layout.clone();
            let mut arranged = Vec::new();
            let mut costs = Vec::new();
            for &(rank, callout) in &order {
                let Some(position) = self.find_position(callout, &layout) else {
                    costs.push(LEFT_OUT + 8 * LEFT_OUT / rank);
                    continue;
                };
                layout.add_text(position.frame);
                if let Some(leader) = &position.leader {
                    layout.add_line(leader);
                }
                costs.push(position.cost);
                arranged.push((callout, position));
            }

            let total = costs.iter().sum();
            if total < best.0 {
                best = (total, arranged);
            }
            match costs.iter().position_max() {
                Some(worst) if worst > 0 && costs[worst] > ADJACENT => {
                    order[..=worst].rotate_right(1);
                }
                _ => break,
            }
        }
        best.1
    }

    fn find_position(&self, callout: &Callout, layout: &Layout) -> Option<Position> {
        let others = self.all.iter().filter(|it| !std::ptr::eq(*it, callout));
        let others = others
            .map(|it| Frame::around(it.marker, it.radius))
            .collect_vec();
        let touches_marker = |frame: Frame| others.iter().any(|it| it.overlaps(frame));

        let mut best: Option<Position> = None;
        for (gap, direction) in GAPS.into_iter().cartesian_product(DIRECTIONS) {
            if best.as_ref().is_some_and(|it| it.cost <= gap) {
                break;
            }
            let mut position = callout.position(direction, gap);
            let frame = position.frame;

            // Without a leader line, a label would seem to name any marker that is as close.
            let clearance = if position.leader.is_some() {
                PX
            } else {
                (ADJACENT + 2) * PX
            };
            if !self.bounds.contains(frame)
                || touches_marker(frame.grown(clearance))
                || !layout.is_free(frame.grown(PX))
            {
                continue;
            }

            if let Some([from, to]) = position.leader {
                if frames_along(from, to).any(|part| layout.has_text_in(part)) {
                    continue;
                }
                if frames_along(from, to).any(touches_marker) {
                    position.cost += CROSSES_MARKER;
                }
            }
            if self.covers_line(frame) {
                position.cost += COVERS_LINE;
            }
            if best.as_ref().is_none_or(|it| position.cost < it.cost) {
                best = Some(position);
            }
        }
        best
    }

    fn covers_line(&self, frame: Frame) -> bool {
        self.avoided.iter().any(|it| it.overlaps(frame))
    }
}

impl Callout {
    fn position(&self, (right, down): (i32, i32), gap: i32) -> Position {
        let (x, y) = self.marker;
        let at_distance = |distance: i32| (x + right * distance / 2, y + down * distance / 2);
        let width = self.lines.iter().map(Label::width).max().unwrap_or(0);
        let height = rows(self.lines.len(), LINE);

        let (near_x, near_y) = at_distance(self.radius + gap * PX);
        let left = near_x + (right - 2) * width / 4;
        let top = near_y + (down - 2) * height / 4;
        let leader = [self.radius * 3 / 4, self.radius + (gap - 1) * PX].map(at_distance);

        Position {
            frame: Frame::between((left, top), (left + width, top + height)),
            align: match right {
                2 => HPos::Left,
                -2 => HPos::Right,
                _ => HPos::Center,
            },
            leader: (gap > ADJACENT).then_some(leader),
            cost: gap,
        }
    }
}
