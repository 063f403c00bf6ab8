//! Tables with shaded cells.

use super::figure::{Heat, HeatCell};
use super::palette::{self, Colour, GREY, INK, WHITE};
use super::scene::{Anchor, Rect, Scene, point};
use super::text::{Face, bold, clean, regular};

const CELL: Face = regular(11.5);
const DARKEST_CELL: Face = bold(11.5);
const HEADING: Face = regular(11.0);
const LABEL: Face = regular(12.5);
const MAX_LABEL_WIDTH: f64 = 190.0;
const LINE_HEIGHT: f64 = 13.0;
/// Longer headings are wrapped.
const HEADING_WIDTH: f64 = 62.0;
const MAX_HEADING_LINES: usize = 6;
const ROW_HEIGHT: f64 = 24.0;
/// The space around the text of a cell.
const PADDING: f64 = 9.0;
/// The number of shades in the legend.
const SHADES: usize = 5;

/// The layout of a table.
pub(super) struct HeatLayout<'a> {
    heat: &'a Heat,
    label_width: f64,
    /// The widths of the columns that fit.
    widths: Vec<f64>,
    /// The number of columns omitted for lack of space.
    pub omitted_columns: usize,
}

impl<'a> HeatLayout<'a> {
    pub(super) fn new(heat: &'a Heat, width: f64) -> HeatLayout<'a> {
        let labels = heat.rows.iter().map(|row| LABEL.width(&label(&row.label)));
        let label_width = labels.fold(0.0, f64::max) + 14.0;
        let mut widths: Vec<f64> = (0..heat.columns.len())
            .map(|column| column_width(heat, column))
            .collect();
        while label_width + widths.iter().sum::<f64>() > width && widths.pop().is_some() {}
        // The columns share the rest of the width.
        let rest = width - label_width - widths.iter().sum::<f64>();
        let extra = (rest / widths.len().max(1) as f64).min(30.0);
        for width in &mut widths {
            *width += extra;
        }
        HeatLayout {
            heat,
            label_width,
            omitted_columns: heat.columns.len() - widths.len(),
            widths,
        }
    }

    /// Draws the legend and the table and returns their lower edge.
    pub(super) fn draw(&self, scene: &mut Scene, area: &Rect) -> f64 {
        draw_legend(scene, &self.heat.scale, area);
        let headings: Vec<Vec<String>> = self
            .heat
            .columns
            .iter()
            .map(|heading| wrapped(heading))
            .collect();
        let lines = headings
            .iter()
            .take(self.widths.len())
            .map(Vec::len)
            .max()
            .unwrap_or(0);
        let top = area.top + 26.0 + LINE_HEIGHT * lines as f64 + 4.0;
        let mut left = area.left + self.label_width;
        for (column, &width) in self.widths.iter().enumerate() {
            let heading = &headings[column];
            for (line, text) in heading.iter().enumerate() {
                let y = top - 6.0 - LINE_HEIGHT * (heading.len() - 1 - line) as f64;
                scene.text(
                    point(left + width / 2.0, y),
                    Anchor::Middle,
                    HEADING,
                    GREY,
                    text,
                );
            }
            for (index, row) in self.heat.rows.iter().enumerate() {
                let top = top + ROW_HEIGHT * index as f64;
                let rect = Rect {
                    left,
                    top,
                    right: left + width,
                    bottom: top + ROW_HEIGHT,
                };
                draw_cell(scene, &row.cells[column], &rect);
            }
            left += width;
        }
        for (index, row) in self.heat.rows.iter().enumerate() {
            let at = point(
                area.left,
                top + ROW_HEIGHT * (index as f64 + 0.5) + 0.36 * LABEL.size,
            );
            scene.text(at, Anchor::Start, LABEL, INK, &label(&row.label));
        }
        top + ROW_HEIGHT * self.heat.rows.len() as f64
    }
}

fn label(text: &str) -> String {
    LABEL.fit(&clean(text), MAX_LABEL_WIDTH)
}

/// The width that the texts of a column need.
fn column_width(heat: &Heat, column: usize) -> f64 {
    let cells = heat
        .rows
        .iter()
        .map(|row| DARKEST_CELL.width(&row.cells[column].text));
    let heading = wrapped(&heat.columns[column]);
    cells
        .chain(heading.iter().map(|line| HEADING.width(line)))
        .fold(0.0, f64::max)
        + PADDING
}

/// A heading in short lines, divided at spaces and hyphens.
fn wrapped(heading: &str) -> Vec<String> {
    let lines = HEADING.wrap(
        &clean(heading).replace('-', "- "),
        HEADING_WIDTH,
        MAX_HEADING_LINES,
    );
    lines.iter().map(|line| line.replace("- ", "-")).collect()
}

fn draw_cell(scene: &mut Scene, cell: &HeatCell, rect: &Rect) {
    let shade = cell.shade.unwrap_or(0.0);
    if cell.shade.is_some() {
        fill(scene, rect, colour(shade));
    }
    let face = if shade == 1.0 { DARKEST_CELL } else { CELL };
    let ink = if shade == 1.0 { WHITE } else { INK };
    let at = point(
        f64::midpoint(rect.left, rect.right),
        f64::midpoint(rect.top, rect.bottom) + 0.36 * CELL.size,
    );
    scene.text(
        at,
        Anchor::Middle,
        face,
        ink,
        &face.fit(&clean(&cell.text), rect.width() - 2.0),
    );
}

/// Fills a rectangle except for a thin margin.
fn fill(
    scene: &mut Scene,
    &Rect {
        left,
        top,
        right,
        bottom,
    }: &Rect,
    colour: Colour,
) {
    let inner = Rect {
        left: left + 0.7,
        top: top + 0.7,
        right: right - 0.7,
        bottom: bottom - 0.7,
    };
    scene.area(inner.corners(), colour, 1.0);
}

/// Draws the shades from the darkest to the lightest, with the meaning of both.
fn draw_legend(scene: &mut Scene, [lightest, darkest]: &[String; 2], area: &Rect) {
    let baseline = area.top + 11.0;
    scene.text(
        point(area.left, baseline),
        Anchor::Start,
        HEADING,
        GREY,
        darkest,
    );
    let mut left = area.left + HEADING.width(darkest) + 6.0;
    for step in (0..SHADES).rev() {
        let rect = Rect {
            left,
            top: area.top,
            right: left + 20.0,
            bottom: area.top + 14.0,
        };
        fill(scene, &rect, colour(step as f64 / (SHADES - 1) as f64));
        left += 20.0;
    }
    scene.text(
        point(left + 6.0, baseline),
        Anchor::Start,
        HEADING,
        GREY,
        lightest,
    );
}

/// Blue on white. The lightness alone distinguishes the shades, also in print and without colour
/// vision. Only the darkest one has white text; the others are light enough for dark text.
fn colour(shade: f64) -> Colour {
    WHITE.mix(
        palette::system(0),
        if shade == 1.0 {
            1.0
        } else {
            0.14 + 0.42 * shade
        },
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::charts::engine::palette::contrast;

    #[test]
    fn texts_are_readable_on_every_shade() {
        for step in 0..=100 {
            let shade = f64::from(step) / 100.0;
            let ink = if shade == 1.0 { WHITE } else { INK };
            assert!(
                contrast(ink, colour(shade)) >= 4.5,
                "{shade}: {}",
                contrast(ink, colour(shade))
            );
        }
    }
}
