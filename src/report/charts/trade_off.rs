//! Many cases by two figures, each as a named dot.

use plotters::prelude::*;
use plotters::style::text_anchor::HPos;
use serde::{Deserialize, Serialize};

use super::axis::Axis;
use super::canvas::{Canvas, Draw, Drawn, Panel, TICK_ROW, TITLE_ROW, at_most, rows};
use super::layout::{Frame, Layout, Point, Spot};
use super::style::{INK, PAPER, PX, SOFT, Tone, WIDTH};
use super::typography::{Font, LINE, Label};
use super::values::{Limit, Quantity, Value};

const MAX_DOTS: usize = 100;
/// Further dots have their names only in tooltips.
const MAX_NAMES: usize = 30;
/// How often the names that found no place are tried again, before all others.
const MAX_ROUNDS: usize = 40;
const TOP: i32 = 40 * PX;

/// The places beside a dot, the best first.
const BESIDE: [Spot; 15] = [
    Spot::new(9, 0),
    Spot::new(9, -5),
    Spot::new(9, 5),
    Spot::new(-9, 0),
    Spot::new(0, -16),
    Spot::new(0, 16),
    Spot::new(-9, -5),
    Spot::new(-9, 5),
    Spot::new(2, -16),
    Spot::new(-2, -16),
    Spot::new(2, 18),
    Spot::new(-2, 18),
    Spot::new(0, 23),
    Spot::new(2, 23),
    Spot::new(-2, 23),
];

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct TradeOff {
    pub(crate) x: Dimension,
    pub(crate) y: Dimension,
    /// The most important first.
    pub(crate) cases: Vec<NamedDot>,
}

/// The figure of an axis.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Dimension {
    /// Such as `Stale reads`.
    pub(crate) name: String,
    pub(crate) quantity: Quantity,
    pub(crate) limit: Option<Limit>,
}

/// A case. Infinite values lie at the end of their axis.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct NamedDot {
    pub(crate) name: String,
    pub(crate) x: Value,
    pub(crate) y: Value,
    pub(crate) tone: Tone,
    /// Whether its name is bold.
    pub(crate) stands_out: bool,
    /// Whether it misses a goal, so that its name is grey.
    pub(crate) is_rejected: bool,
}

/// The name of a dot, which still needs a place.
struct Name {
    dot: Point,
    label: Label,
    /// Whether another dot touches it, so that only a line can show which is meant.
    is_crowded: bool,
}

impl Draw for TradeOff {
    fn height(&self) -> i32 {
        self.bottom() + TICK_ROW + TITLE_ROW
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> Drawn<B> {
        let cases = at_most(MAX_DOTS, &self.cases);
        let x = self
            .x
            .axis(cases.iter().map(|case| &case.x))
            .with_lead(0.03);
        let y = self.vertical_axis(cases);
        let frame = Canvas::<B>::frame_for(TOP..self.bottom(), &x, &y);
        let mut panel = canvas.panel(frame, &x, &y)?;

        let y_title = Font::regular(SOFT).fit(&self.y.title(&y), WIDTH * 13 / 20);
        canvas.write((0, LINE / 2), HPos::Left, &y_title)?;
        canvas.x_title(frame, &self.x.title(&x))?;
        self.draw_limits(canvas, &mut panel)?;

        let mut names = Vec::new();
        for case in cases {
            let values = (
                case.x.number.unwrap_or(x.high()),
                case.y.number.unwrap_or(y.high()),
            );
            let dot = canvas.locate(&panel, values);
            canvas.layout.add_dot(dot, 6 * PX);
            canvas.tooltip(Frame::around(dot, 8 * PX), self.tooltip(case));
            names.push(case.name_at(dot));
        }

        mark_crowded(&mut names);
        draw_names(canvas, &names)?;
        self.label_limits(canvas, &panel, frame)?;

        // The dots cover the lines that lead to them.
        for (case, name) in cases.iter().zip(&names).rev() {
            canvas
                .area
                .draw(&Circle::new(name.dot, 6 * PX, PAPER.filled()))?;
            canvas
                .area
                .draw(&Circle::new(name.dot, 5 * PX, case.tone.colour().filled()))?;
            if case.is_lower_bound() {
                let hole = Circle::new(name.dot, 3 * PX, PAPER.filled());
                canvas.area.draw(&hole)?;
            }
        }
        Ok(())
    }
}

impl TradeOff {
    /// More names need more room.
    fn bottom(&self) -> i32 {
        TOP + rows(self.cases.len().clamp(10, 18), 28 * PX)
    }

    /// If several dots lie near zero, there is room for names below them, too.
    fn vertical_axis(&self, cases: &[NamedDot]) -> Axis {
        let axis = self.y.axis(cases.iter().map(|case| &case.y));
        let numbers = cases.iter().filter_map(|case| case.y.number);
        let near_zero = numbers.filter(|&number| number < axis.high() / 20.0);

        if near_zero.count() > 2 {
            axis.with_lead(0.07)
        } else {
            axis
        }
    }

    fn tooltip(&self, case: &NamedDot) -> String {
        format!(
            "{}. {}: {}. {}: {}.",
            case.name,
            self.x.name,
            case.x.with_interval(),
            self.y.name,
            case.y.with_interval()
        )
    }

    /// Without a tint: the names of dots within a limit often stand beyond it.
    fn draw_limits<B: DrawingBackend>(
        &self,
        canvas: &mut Canvas<B>,
        panel: &mut Panel<B>,
    ) -> Drawn<B> {
        let x = panel.x_range();
        let y = panel.y_range();
        if let Some(limit) = &self.x.limit {
            canvas.dashes(panel, [(limit.at, y.start), (limit.at, y.end)])?;
        }
        if let Some(limit) = &self.y.limit {
            canvas.dashes(panel, [(x.start, limit.at), (x.end, limit.at)])?;
        }
        Ok(())
    }

    fn label_limits<B: DrawingBackend>(
        &self,
        canvas: &mut Canvas<B>,
        panel: &Panel<B>,
        frame: Frame,
    ) -> Drawn<B> {
        let font = Font::regular(INK);
        if let Some(limit) = &self.x.limit {
            let (x, _) = canvas.locate(panel, (limit.at, 0.0));
            let label = font.fit(&limit.label, WIDTH / 2);
            canvas.label_line((x, frame.top), (x, frame.bottom), &label)?;
        }
        if let Some(limit) = &self.y.limit {
            let (_, y) = canvas.locate(panel, (0.0, limit.at));
            let label = font.fit(&limit.label, WIDTH / 2);
            canvas.label_line((frame.right, y), (frame.left, y), &label)?;
        }
        Ok(())
    }
}

impl Dimension {
    fn axis<'a>(&self, values: impl Iterator<Item = &'a Value>) -> Axis {
        let mut numbers: Vec<f64> = values.filter_map(|value| value.number).collect();
        numbers.extend(self.limit.as_ref().map(|limit| limit.at));

        let axis = Axis::for_values(self.quantity, &numbers, 6);
        if axis.is_logarithmic() {
            return axis;
        }
        axis.ending_at(1.08 * numbers.iter().copied().fold(0.0, f64::max))
    }

    fn title(&self, axis: &Axis) -> String {
        if axis.is_logarithmic() {
            format!("{}, logarithmic", self.name)
        } else {
            self.name.clone()
        }
    }
}

impl NamedDot {
    /// Whether its true place may be further right or further up. It is then drawn as a ring.
    pub(crate) fn is_lower_bound(&self) -> bool {
        self.x.is_at_least || self.y.is_at_least
    }

    fn name_at(&self, dot: Point) -> Name {
        let font = if self.stands_out {
            Font::bold(INK)
        } else if self.is_rejected {
            Font::regular(SOFT)
        } else {
            Font::regular(INK)
        };
        Name {
            dot,
            label: font.fit(&self.name, WIDTH / 2),
            is_crowded: false,
        }
    }
}

impl Name {
    /// Those of the [`spots`] that suit it.
    fn among<'a>(&self, spots: &'a [Spot]) -> &'a [Spot] {
        if self.is_crowded {
            &spots[BESIDE.len()..]
        } else {
            spots
        }
    }
}

fn mark_crowded(names: &mut [Name]) {
    let dots: Vec<Frame> = names
        .iter()
        .map(|name| Frame::around(name.dot, 5 * PX))
        .collect();
    for (name, dot) in names.iter_mut().zip(&dots) {
        name.is_crowded = dots.iter().filter(|other| other.overlaps(*dot)).count() > 1;
    }
}

/// Names as many dots as there is room for, and counts the others.
fn draw_names<B: DrawingBackend>(canvas: &mut Canvas<B>, names: &[Name]) -> Drawn<B> {
    let spots = spots();
    let row_of_count = Frame::between((0, 0), (WIDTH, LINE));
    canvas.layout.add_mark(row_of_count);

    let mut unnamed = names.len();
    for name in best_order(&canvas.layout, at_most(MAX_NAMES, names), &spots) {
        if canvas.label(name.dot, name.among(&spots), &name.label)? {
            unnamed -= 1;
        }
    }

    if unnamed == 0 {
        return Ok(());
    }
    let count = Font::regular(SOFT).fit(&format!("{unnamed} unnamed"), WIDTH * 3 / 10);
    canvas.write((WIDTH, LINE / 2), HPos::Right, &count)
}

/// Beside a dot, and then further and further away, with a line to it.
fn spots() -> Vec<Spot> {
    let mut further = Vec::new();
    for right in [24, 48, 84, -24, -48] {
        for down in (-99..=99).step_by(9) {
            further.push(Spot::new(right, down));
        }
    }

    further.sort_by_key(|spot| spot.distance());

    // Between an axis and a limit, a long name may fit only straight above or below its dot.
    // A long line shows best which dot is meant.
    for down in [-38, 38, -56, 56, 18] {
        further.extend([0, 30, -30, 60, -60, 90, -90].map(|shift| Spot::shifted(shift, down)));
    }
    [&BESIDE[..], &further].concat()
}

/// An order in which as many names as possible find a place, and those as near to their dots as
/// possible. Each round lets the name that fared worst choose first.
fn best_order<'a>(layout: &Layout, names: &'a [Name], spots: &[Spot]) -> Vec<&'a Name> {
    /// A name that is left out weighs as much as this many pixels of distance.
    const LEFT_OUT: i32 = 1_000;

    let mut order: Vec<&Name> = names.iter().collect();
    let mut best = order.clone();
    let mut least_cost = i32::MAX;
    for _ in 0..MAX_ROUNDS {
        let mut trial = layout.clone();
        let mut costs = Vec::new();
        for name in &order {
            let spot = trial.reserve(name.dot, name.among(spots), name.label.width());
            costs.push(spot.map_or(LEFT_OUT, Spot::distance));
        }

        let total = costs.iter().sum();
        if total < least_cost {
            least_cost = total;
            best.clone_from(&order);
        }
        let Some(worst) = (1..order.len()).max_by_key(|&position| costs[position]) else {
            break;
        };
        order[..=worst].rotate_right(1);
    }
    best
}
