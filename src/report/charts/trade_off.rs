//! A labeled scatter plot that compares cases on two metrics.

use plotters::prelude::*;
use plotters::style::text_anchor::HPos;
use serde::{Deserialize, Serialize};

use super::axis::Axis;
use super::callouts::{Callout, Callouts};
use super::canvas::{Canvas, Draw, DrawResult, Panel, TICK_ROW, TITLE_ROW, at_most, rows};
use super::layout::{Point, Rect};
use super::style::{INK, MUTED, PAPER, PX, SERIES, WIDTH};
use super::typography::{Font, LINE_HEIGHT, Label};
use super::values::{AxisQuantity, LabeledValue, Limit};

const MAX_DOTS: usize = 100;
/// The maximum number of labeled dots. The rest show their names only in tooltips.
const MAX_LABELS: usize = 30;
const TOP: i32 = 40 * PX;
const RADIUS: i32 = 5 * PX;

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct TradeOff {
    pub(crate) x: Dimension,
    pub(crate) y: Dimension,
    /// Sorted by descending importance.
    pub(crate) cases: Vec<NamedDot>,
}

/// The metric plotted on one axis.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Dimension {
    /// The axis title, such as `Stale reads`.
    pub(crate) name: String,
    pub(crate) quantity: AxisQuantity,
    pub(crate) limit: Option<Limit>,
}

/// One case in the scatter plot. Infinite values are clamped to the end of the axis.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct NamedDot {
    pub(crate) name: String,
    pub(crate) x: LabeledValue,
    pub(crate) y: LabeledValue,
    pub(crate) is_chosen: bool,
}

impl Draw for TradeOff {
    fn height(&self, _width: i32) -> i32 {
        self.bottom() + TICK_ROW + TITLE_ROW
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> DrawResult<B> {
        let cases = at_most(MAX_DOTS, &self.cases);
        let x = self
            .x
            .axis(cases.iter().map(|case| &case.x))
            .with_start_padding(0.03);
        let y = self.vertical_axis(cases);
        let frame = canvas.frame_for(TOP..self.bottom(), &x, &y);
        let mut panel = canvas.panel(frame, &x, &y)?;

        let y_title = Font::regular(MUTED).fit(&y.title(&self.y.name), WIDTH * 13 / 20);
        canvas.write((0, LINE_HEIGHT / 2), HPos::Left, &y_title)?;
        canvas.draw_x_title(frame, &x.title(&self.x.name))?;
        self.draw_limits(canvas, &mut panel)?;

        let mut callouts = Callouts {
            items: Vec::new(),
            bounds: Rect {
                top: LINE_HEIGHT + PX,
                right: canvas.width,
                ..frame
            },
            soft_obstacles: Vec::new(),
            background: PAPER,
        };
        for (index, case) in cases.iter().enumerate() {
            let values = (
                case.x.number.unwrap_or(x.high()),
                case.y.number.unwrap_or(y.high()),
            );
            let dot = canvas.locate(&panel, values);
            case.draw(canvas, dot)?;
            canvas.tooltip(Rect::around(dot, 8 * PX), self.tooltip(case));
            callouts.items.push(Callout {
                marker: dot,
                radius: RADIUS + PX,
                lines: Vec::from_iter((index < MAX_LABELS).then(|| case.label())),
            });
        }

        let unlabeled = cases.len() - callouts.draw(canvas)?;
        if unlabeled > 0 {
            let count = Font::regular(MUTED).fit(&format!("{unlabeled} unlabeled"), WIDTH * 3 / 10);
            canvas.write((canvas.width, LINE_HEIGHT / 2), HPos::Right, &count)?;
        }
        self.label_limits(canvas, &panel, frame)
    }
}

impl TradeOff {
    /// Returns true if the cases are spread out along both axes. Otherwise, the plot shows nothing
    /// that a table wouldn't.
    pub(crate) fn separates_cases(&self) -> bool {
        const MIN_POSITIONS: usize = 3;
        /// The minimum gap for two dot positions to count as distinct, as a percentage of the axis
        /// length.
        const MIN_GAP: i32 = 5;

        let spreads_out = |dimension: &Dimension, value: fn(&NamedDot) -> &LabeledValue| {
            let axis = dimension.axis(self.cases.iter().map(value));
            let numbers = self
                .cases
                .iter()
                .map(|case| value(case).number.unwrap_or(f64::INFINITY));
            let mut positions: Vec<i32> =
                numbers.map(|number| axis.map(&number, (0, 100))).collect();
            positions.sort_unstable();
            positions.dedup_by(|next, previous| *next - *previous < MIN_GAP);
            positions.len() >= MIN_POSITIONS
        };
        spreads_out(&self.x, |case| &case.x) && spreads_out(&self.y, |case| &case.y)
    }

    /// Returns the y-coordinate of the panel's bottom edge. The panel grows with the case count to
    /// fit the labels.
    fn bottom(&self) -> i32 {
        TOP + rows(self.cases.len().clamp(9, 18), 28 * PX)
    }

    /// Builds the y-axis. If three or more dots are near zero, pads the bottom to make room for
    /// labels underneath.
    fn vertical_axis(&self, cases: &[NamedDot]) -> Axis {
        let axis = self.y.axis(cases.iter().map(|case| &case.y));
        let numbers = cases.iter().filter_map(|case| case.y.number);
        let near_zero = numbers.filter(|&number| number < axis.high() / 20.0);

        if near_zero.count() > 2 {
            axis.with_start_padding(0.07)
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

    /// Draws each threshold as a dashed line. The failing side isn't shaded, because labels for
    /// passing dots often extend into it.
    fn draw_limits<B: DrawingBackend>(
        &self,
        canvas: &mut Canvas<B>,
        panel: &mut Panel<B>,
    ) -> DrawResult<B> {
        let x = panel.x_range();
        let y = panel.y_range();
        if let Some(limit) = &self.x.limit {
            canvas.draw_dashed_line(panel, [(limit.at, y.start), (limit.at, y.end)])?;
        }
        if let Some(limit) = &self.y.limit {
            canvas.draw_dashed_line(panel, [(x.start, limit.at), (x.end, limit.at)])?;
        }
        Ok(())
    }

    fn label_limits<B: DrawingBackend>(
        &self,
        canvas: &mut Canvas<B>,
        panel: &Panel<B>,
        frame: Rect,
    ) -> DrawResult<B> {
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
    fn axis<'a>(&self, values: impl Iterator<Item = &'a LabeledValue>) -> Axis {
        let mut numbers: Vec<f64> = values.filter_map(|value| value.number).collect();
        numbers.extend(self.limit.as_ref().map(|limit| limit.at));

        let axis = Axis::for_values(self.quantity, &numbers, 6);
        if axis.is_logarithmic() {
            return axis;
        }
        axis.ending_at(1.08 * numbers.iter().copied().fold(0.0, f64::max))
    }
}

impl NamedDot {
    /// Returns true if either coordinate is only a lower bound. Such dots are drawn hollow.
    pub(crate) fn is_lower_bound(&self) -> bool {
        self.x.is_at_least || self.y.is_at_least
    }

    fn label(&self) -> Label {
        let font = if self.is_chosen {
            Font::bold(INK)
        } else {
            Font::regular(INK)
        };
        font.fit(&self.name, WIDTH * 3 / 5)
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>, at: Point) -> DrawResult<B> {
        canvas.layout.add_mark(Rect::around(at, RADIUS));
        canvas
            .area
            .draw(&Circle::new(at, RADIUS + PX, PAPER.filled()))?;
        canvas
            .area
            .draw(&Circle::new(at, RADIUS, SERIES[0].filled()))?;
        if self.is_lower_bound() {
            canvas.area.draw(&Circle::new(at, 3 * PX, PAPER.filled()))?;
        }
        Ok(())
    }
}
