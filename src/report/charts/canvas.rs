//! Wraps a plotters drawing area and tracks occupied space so that labels don't collide.

use std::ops::Range;

use plotters::coord::Shift;
use plotters::prelude::*;
use plotters::style::text_anchor::HPos;

use super::axis::Axis;
use super::layout::{LabelPosition, Layout, Point, Rect};
use super::style::{INK, MUTED, PX, Tone, stroke};
use super::typography::{Font, LINE_HEIGHT, Label};
use super::values::{Limit, SeriesPoint};

/// The height reserved for x-axis tick labels.
pub(super) const TICK_ROW: i32 = 28 * PX;
/// The height reserved for the x-axis title, below the tick labels.
pub(super) const TITLE_ROW: i32 = 22 * PX;
/// The distance between an axis and its labels.
const TICK_GAP: i32 = 4 * PX;

pub(super) type DrawResult<B, T = ()> =
    Result<T, DrawingAreaErrorKind<<B as DrawingBackend>::ErrorType>>;
/// A plotting area with x and y axes.
pub(super) type Panel<'a, B> = ChartContext<'a, B, Cartesian2d<Axis, Axis>>;

/// A chart element that can render to any plotters backend.
pub(super) trait Draw {
    /// Returns the height needed at the given `width`. Both are in canvas units.
    fn height(&self, width: i32) -> i32;

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> DrawResult<B>;
}

/// Hover text and the area that triggers it.
pub(super) struct Tooltip {
    pub(super) frame: Rect,
    pub(super) text: String,
    /// The location name, set only for maps. The host page uses it to tell which location was
    /// clicked.
    pub(super) location: Option<String>,
}

/// A drawing area that tracks its labels and tooltips. The origin is the top-left corner.
pub(super) struct Canvas<B: DrawingBackend> {
    pub(super) area: DrawingArea<B, Shift>,
    pub(super) layout: Layout,
    pub(super) tooltips: Vec<Tooltip>,
    pub(super) width: i32,
    height: i32,
}

impl<B: DrawingBackend> Canvas<B> {
    pub(super) fn new(area: DrawingArea<B, Shift>) -> Canvas<B> {
        let (width, height) = area.dim_in_pixel();
        let [width, height] = [width, height].map(|size| i32::try_from(size).unwrap_or(i32::MAX));
        Canvas {
            area,
            layout: Layout::new(Rect::between((0, 0), (width, height))),
            tooltips: Vec::new(),
            width,
            height,
        }
    }

    /// Creates a child canvas covering `frame`. Tooltips added to the child are discarded.
    pub(super) fn subcanvas(&self, frame: Rect) -> Canvas<B> {
        let size = (frame.width(), frame.height());
        Canvas::new(self.area.clone().shrink((frame.left, frame.top), size))
    }

    pub(super) fn fill(&self, frame: Rect, color: impl Color) -> DrawResult<B> {
        let corners = [(frame.left, frame.top), (frame.right, frame.bottom)];
        self.area.draw(&Rectangle::new(corners, color.filled()))
    }

    /// Computes the bounds for a panel spanning the vertical range `rows`, with side margins for
    /// tick labels.
    pub(super) fn frame_for(&self, rows: Range<i32>, x: &Axis, y: &Axis) -> Rect {
        let y_label_margin = match y.label_width() {
            0 => 0,
            width => width + 2 * TICK_GAP,
        };
        Rect {
            left: y_label_margin.max(6 * PX),
            top: rows.start,
            right: self.width - (x.label_width() / 2 + PX).max(6 * PX),
            bottom: rows.end,
        }
    }

    /// Creates a panel whose data area fills `frame`, and draws its tick labels, horizontal
    /// gridlines, and baseline. The caller must leave a [`TICK_ROW`] of space below `frame`.
    pub(super) fn panel<'a>(
        &mut self,
        frame: Rect,
        x: &Axis,
        y: &Axis,
    ) -> DrawResult<B, Panel<'a, B>> {
        let mut x = x.clone();
        x.prune_ticks(frame.left..frame.right, 0..self.width);
        let baseline = [(x.low(), 0.0), (x.high(), 0.0)];
        if x.label_width() > 0 {
            let x_label_area =
                Rect::between((0, frame.bottom), (self.width, frame.bottom + TICK_ROW));
            self.layout.add_mark(x_label_area);
        }
        if y.label_width() > 0 {
            let top_left = (0, frame.top - LINE_HEIGHT / 2);
            let y_label_area =
                Rect::between(top_left, (frame.left, frame.bottom + LINE_HEIGHT / 2));
            self.layout.add_mark(y_label_area);
        }

        let mut panel = ChartBuilder::on(&self.area)
            .margin_top(frame.top)
            .margin_right(self.width - frame.right)
            .margin_bottom((self.height - frame.bottom - TICK_ROW).max(0))
            .y_label_area_size(frame.left)
            .x_label_area_size(TICK_ROW)
            .build_cartesian_2d(x, y.clone())?;
        panel
            .configure_mesh()
            .disable_x_mesh()
            .bold_line_style(stroke(MUTED.mix(0.2), 1.0))
            .axis_style(TRANSPARENT)
            // Tick marks are invisible and only control label spacing. The x labels need extra
            // space to clear the lowest y label.
            .set_tick_mark_size(LabelAreaPosition::Left, TICK_GAP)
            .set_tick_mark_size(LabelAreaPosition::Bottom, TICK_GAP + 3 * PX / 2)
            .label_style(Font::regular(MUTED).style(HPos::Left))
            .y_label_offset(PX)
            .draw()?;
        self.draw_curve(&mut panel, &baseline, stroke(MUTED, 1.0))?;
        Ok(panel)
    }

    /// Converts data coordinates to canvas coordinates. plotters reports absolute positions but
    /// draws relative to an area, so we subtract the area's origin.
    pub(super) fn locate(&self, panel: &Panel<B>, values: (f64, f64)) -> Point {
        let (x, y) = panel.backend_coord(&values);
        let (left, top) = self.area.get_base_pixel();
        (x - left, y - top)
    }

    /// Draws a panel's x-axis title in the [`TITLE_ROW`] below the tick labels.
    pub(super) fn draw_x_title(&mut self, frame: Rect, title: &str) -> DrawResult<B> {
        let at = (frame.right, frame.bottom + TICK_ROW + TITLE_ROW / 2);
        self.write(
            at,
            HPos::Right,
            &Font::regular(MUTED).fit(title, frame.right),
        )
    }

    /// Draws a label and marks its space as occupied. The caller is responsible for avoiding
    /// collisions.
    pub(super) fn write(&mut self, at: Point, align: HPos, label: &Label) -> DrawResult<B> {
        self.layout
            .add_text(Rect::for_text(at, align, label.width()));
        self.paint_text(at, align, label)
    }

    /// Draws a multiline label whose top edge is at `top`.
    pub(super) fn write_lines(
        &mut self,
        (x, top): Point,
        align: HPos,
        lines: &[Label],
    ) -> DrawResult<B> {
        for (row, line) in (0..).zip(lines) {
            self.write((x, top + row * LINE_HEIGHT + LINE_HEIGHT / 2), align, line)?;
        }
        Ok(())
    }

    /// Draws a label at the first free position in `candidates`, which are relative to `mark`.
    /// Returns `false` if none is free.
    pub(super) fn label(
        &mut self,
        mark: Point,
        candidates: &[LabelPosition],
        label: &Label,
    ) -> DrawResult<B, bool> {
        let Some(position) = self.layout.reserve(mark, candidates, label.width()) else {
            return Ok(false);
        };

        self.paint_text(position.offset_from(mark), position.align(), label)?;
        Ok(true)
    }

    /// Draws a curve and registers it as an obstacle for labels.
    pub(super) fn draw_curve(
        &mut self,
        panel: &mut Panel<B>,
        values: &[(f64, f64)],
        style: ShapeStyle,
    ) -> DrawResult<B> {
        let points: Vec<Point> = values.iter().map(|&at| self.locate(panel, at)).collect();
        self.layout.add_line(&points);
        panel.draw_series(LineSeries::new(values.iter().copied(), style))?;
        Ok(())
    }

    /// Draws a dashed line segment and registers it as an obstacle for labels.
    pub(super) fn draw_dashed_line(
        &mut self,
        panel: &mut Panel<B>,
        ends: [(f64, f64); 2],
    ) -> DrawResult<B> {
        let points = ends.map(|end| self.locate(panel, end));
        self.layout.add_line(&points);
        panel.draw_series(DashedLineSeries::new(
            ends,
            4 * PX,
            3 * PX,
            stroke(INK, 1.0),
        ))?;
        Ok(())
    }

    /// Draws a threshold as a horizontal dashed line and shades the failing side.
    pub(super) fn horizontal_limit(
        &mut self,
        panel: &mut Panel<B>,
        limit: &Limit,
    ) -> DrawResult<B> {
        let x = panel.x_range();
        let y = panel.y_range();
        let failing_edge = if limit.is_minimum { y.start } else { y.end };

        let corners = [(x.start, limit.at), (x.end, failing_edge)];
        panel.draw_series([Rectangle::new(corners, violation_style())])?;
        self.draw_dashed_line(panel, [(x.start, limit.at), (x.end, limit.at)])
    }

    /// Labels a line segment at the free position closest to `from`. Omits the label if it fits
    /// nowhere.
    pub(super) fn label_line(&mut self, from: Point, to: Point, label: &Label) -> DrawResult<B> {
        const CANDIDATES: [LabelPosition; 4] = [
            LabelPosition::new(6, -12),
            LabelPosition::new(6, 12),
            LabelPosition::new(-6, -12),
            LabelPosition::new(-6, 12),
        ];
        const STEPS: i32 = 10;

        let (from_x, from_y) = from;
        let (to_x, to_y) = to;
        for step in 0..=STEPS {
            let x = from_x + (to_x - from_x) * step / STEPS;
            let y = from_y + (to_y - from_y) * step / STEPS;
            if self.label((x, y), &CANDIDATES, label)? {
                break;
            }
        }
        Ok(())
    }

    pub(super) fn tooltip(&mut self, frame: Rect, text: String) {
        self.tooltips.push(Tooltip {
            frame,
            text,
            location: None,
        });
    }

    fn paint_text(&self, (x, y): Point, align: HPos, label: &Label) -> DrawResult<B> {
        if label.text.is_empty() {
            return Ok(());
        }

        // plotters centers text on lowercase letters. Shift down one pixel so that digits and
        // capitals look centered.
        let text = Text::new(label.text.as_str(), (x, y + PX), label.font.style(align));
        self.area.draw(&text)
    }
}

/// Builds the shaded confidence band around `curve`.
pub(super) fn confidence_band(curve: &[SeriesPoint], color: RGBColor) -> Polygon<(f64, f64)> {
    let intervals = curve
        .iter()
        .map(|point| (point.x, point.interval.unwrap_or((point.y, point.y))));
    let lower = intervals.clone().map(|(x, (low, _))| (x, low));
    let upper = intervals.rev().map(|(x, (_, high))| (x, high));
    Polygon::new(lower.chain(upper).collect::<Vec<_>>(), color.mix(0.18))
}

/// Returns the first `count` items, or all of them if there are fewer.
pub(super) fn at_most<T>(count: usize, items: &[T]) -> &[T] {
    &items[..items.len().min(count)]
}

/// Returns the total height of `count` rows, saturating on overflow.
pub(super) fn rows(count: usize, row_height: i32) -> i32 {
    i32::try_from(count).map_or(i32::MAX, |count| count.saturating_mul(row_height))
}

fn violation_style() -> ShapeStyle {
    Tone::Failed.color().mix(0.08).filled()
}
