//! Labels for scattered markers, as on a map or in a scatter plot.

use itertools::Itertools;
use plotters::prelude::*;
use plotters::style::text_anchor::HPos;

use super::canvas::{Canvas, DrawResult, rows};
use super::layout::{Layout, Point, Rect, rects_along};
use super::style::{MUTED, PX, stroke};
use super::typography::{LINE_HEIGHT, Label};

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
const ADJACENT_GAP: i32 = 3;
const GAPS: [i32; 5] = [ADJACENT_GAP, 12, 24, 40, 62];

// Each flaw is as bad as a gap of this many pixels.
const LINE_OVERLAP_PENALTY: i32 = 15;
const MARKER_CROSSING_PENALTY: i32 = 30;
const OMISSION_PENALTY: i32 = 500;

/// How often the label that fared worst gets to choose first.
const MAX_PASSES: usize = 6;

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
    pub(super) items: Vec<Callout>,
    pub(super) bounds: Rect,
    /// What a label covers only if it has no better position, such as the links of a map.
    pub(super) soft_obstacles: Vec<Rect>,
    /// The color behind a label that covers something.
    pub(super) background: RGBColor,
}

struct Placement {
    frame: Rect,
    align: HPos,
    leader: Option<[Point; 2]>,
    cost: i32,
}

impl Callouts {
    /// Writes as many labels as there is room for, and returns their number.
    pub(super) fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> DrawResult<B, usize> {
        let placements = self.arrange(&canvas.layout);
        for (callout, placement) in &placements {
            let frame = placement.frame;
            if self.covers_line(frame) {
                canvas.fill(frame, self.background.mix(0.85))?;
            }
            if let Some(leader) = placement.leader {
                canvas
                    .area
                    .draw(&PathElement::new(leader, stroke(MUTED, 1.0)))?;
            }

            let x = match placement.align {
                HPos::Left => frame.left,
                HPos::Center => frame.left.midpoint(frame.right),
                HPos::Right => frame.right,
            };
            canvas.write_lines((x, frame.top), placement.align, &callout.lines)?;
        }
        Ok(placements.len())
    }

    /// The best of a few greedy layouts.
    fn arrange(&self, layout: &Layout) -> Vec<(&Callout, Placement)> {
        let labeled = self
            .items
            .iter()
            .filter(|callout| !callout.lines.is_empty());
        let mut order = (1..).zip(labeled).collect_vec();

        let mut best = (i32::MAX, Vec::new());
        for _ in 0..MAX_PASSES {
            let mut layout = layout.clone();
            let mut placements = Vec::new();
            let mut costs = Vec::new();
            for &(rank, callout) in &order {
                let Some(placement) = self.find_placement(callout, &layout) else {
                    costs.push(OMISSION_PENALTY + 8 * OMISSION_PENALTY / rank);
                    continue;
                };
                layout.add_text(placement.frame);
                if let Some(leader) = &placement.leader {
                    layout.add_line(leader);
                }
                costs.push(placement.cost);
                placements.push((callout, placement));
            }

            let total = costs.iter().sum();
            if total < best.0 {
                best = (total, placements);
            }
            match costs.iter().position_max() {
                Some(worst) if worst > 0 && costs[worst] > ADJACENT_GAP => {
                    order[..=worst].rotate_right(1);
                }
                _ => break,
            }
        }
        best.1
    }

    fn find_placement(&self, callout: &Callout, layout: &Layout) -> Option<Placement> {
        let others = self
            .items
            .iter()
            .filter(|other| !std::ptr::eq(*other, callout));
        let others = others
            .map(|other| Rect::around(other.marker, other.radius))
            .collect_vec();
        let touches_marker = |frame: Rect| others.iter().any(|marker| marker.overlaps(frame));

        let mut best: Option<Placement> = None;
        for (gap, direction) in GAPS.into_iter().cartesian_product(DIRECTIONS) {
            if best.as_ref().is_some_and(|best| best.cost <= gap) {
                break;
            }
            let mut placement = callout.placement(direction, gap);
            let frame = placement.frame;

            // Without a leader line, a label would seem to name any marker that is as close.
            let clearance = if placement.leader.is_some() {
                PX
            } else {
                (ADJACENT_GAP + 2) * PX
            };
            if !self.bounds.contains(frame)
                || touches_marker(frame.inflate(clearance))
                || !layout.is_free(frame.inflate(PX))
            {
                continue;
            }

            if let Some([from, to]) = placement.leader {
                if rects_along(from, to).any(|part| layout.has_text_in(part)) {
                    continue;
                }
                if rects_along(from, to).any(touches_marker) {
                    placement.cost += MARKER_CROSSING_PENALTY;
                }
            }
            if self.covers_line(frame) {
                placement.cost += LINE_OVERLAP_PENALTY;
            }
            if best.as_ref().is_none_or(|best| placement.cost < best.cost) {
                best = Some(placement);
            }
        }
        best
    }

    fn covers_line(&self, frame: Rect) -> bool {
        self.soft_obstacles
            .iter()
            .any(|obstacle| obstacle.overlaps(frame))
    }
}

impl Callout {
    fn placement(&self, (right, down): (i32, i32), gap: i32) -> Placement {
        let (x, y) = self.marker;
        let at_distance = |distance: i32| (x + right * distance / 2, y + down * distance / 2);
        let width = self.lines.iter().map(Label::width).max().unwrap_or(0);
        let height = rows(self.lines.len(), LINE_HEIGHT);

        let (near_x, near_y) = at_distance(self.radius + gap * PX);
        let left = near_x + (right - 2) * width / 4;
        let top = near_y + (down - 2) * height / 4;
        let leader = [self.radius * 3 / 4, self.radius + (gap - 1) * PX].map(at_distance);

        Placement {
            frame: Rect::between((left, top), (left + width, top + height)),
            align: match right {
                2 => HPos::Left,
                -2 => HPos::Right,
                _ => HPos::Center,
            },
            leader: (gap > ADJACENT_GAP).then_some(leader),
            cost: gap,
        }
    }
}
