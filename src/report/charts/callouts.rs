//! Greedy label placement for point markers on maps and scatter plots.

use itertools::Itertools;
use plotters::prelude::*;
use plotters::style::text_anchor::HPos;

use super::canvas::{Canvas, DrawResult, rows};
use super::layout::{Layout, Point, Rect, rects_along};
use super::style::{MUTED, PX, stroke};
use super::typography::{LINE_HEIGHT, Label};

/// Candidate directions from a marker to its label, as `(right, down)`, in order of preference.
/// Components are doubled to keep them integers.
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

/// A label this close to its marker, in pixels, needs no leader line.
const ADJACENT_GAP: i32 = 3;
const GAPS: [i32; 5] = [ADJACENT_GAP, 12, 24, 40, 62];

// Placement penalties. One point costs as much as one pixel between a label and its marker.
const LINE_OVERLAP_PENALTY: i32 = 15;
const MARKER_CROSSING_PENALTY: i32 = 30;
const OMISSION_PENALTY: i32 = 500;

/// The maximum number of greedy passes. Each retry starts with the label that had the worst
/// placement in the previous pass.
const MAX_PASSES: usize = 6;

/// A point marker and its label.
pub(super) struct Callout {
    pub(super) marker: Point,
    pub(super) radius: i32,
    /// The label text. If empty, the marker is only an obstacle for other labels.
    pub(super) lines: Vec<Label>,
}

/// A set of labels to place within a bounding box.
pub(super) struct Callouts {
    /// The callouts, from highest to lowest priority.
    pub(super) items: Vec<Callout>,
    pub(super) bounds: Rect,
    /// Areas that labels may cover at a penalty, such as links on a map.
    pub(super) soft_obstacles: Vec<Rect>,
    /// The fill color behind a label that overlaps `soft_obstacles`.
    pub(super) background: RGBColor,
}

struct Placement {
    frame: Rect,
    align: HPos,
    leader: Option<[Point; 2]>,
    cost: i32,
}

impl Callouts {
    /// Draws the labels that fit and returns how many were drawn.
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

    /// Runs up to `MAX_PASSES` greedy passes and returns the lowest-cost layout.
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

            // A label with no leader line needs extra clearance, or it could appear to belong to a
            // neighboring marker.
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
