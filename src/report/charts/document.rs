//! Renders a chart as either an inline `svg` element or a standalone SVG file.

use maud::{Html, html};
use plotters::prelude::*;
use plotters::style::text_anchor::HPos;

use super::canvas::{Canvas, Draw, DrawResult, Tooltip, rows};
use super::style::{DARK_MODE_COLORS, INK, MUTED, PX};
use super::typography::{FONT_FAMILY, Font, Label, is_printable};

/// The margin around a chart in a standalone file.
pub(super) const MARGIN: i32 = 16 * PX;

const HEADING_LINE: i32 = 23 * PX;
const MAX_HEADING_LINES: usize = 4;

/// The color-independent CSS rules. Fonts wider than Arial are scaled down to match its digit
/// width.
const BASE_CSS: &str = ".chart,.chart svg{overflow:visible;stroke-linejoin:round}\
                      .chart text{font-size-adjust:ch-width .556}";

/// The title and subtitle above a chart.
#[derive(Clone, Copy)]
pub(super) struct Heading<'a> {
    pub(super) title: &'a str,
    pub(super) subtitle: &'a str,
}

impl Heading<'_> {
    fn lines(self, width: i32) -> Vec<Label> {
        let mut lines = Font::title(INK).wrap(self.title, width, MAX_HEADING_LINES);
        lines.extend(Font::regular(MUTED).wrap(self.subtitle, width, MAX_HEADING_LINES));
        lines
    }
}

impl Draw for Heading<'_> {
    fn height(&self, width: i32) -> i32 {
        rows(self.lines(width).len(), HEADING_LINE) + 10 * PX
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> DrawResult<B> {
        let mut y = HEADING_LINE / 2;
        for line in self.lines(canvas.width) {
            canvas.write((0, y), HPos::Left, &line)?;
            y += HEADING_LINE;
        }
        Ok(())
    }
}

/// Renders an inline `svg` element that scales with its container.
pub(super) fn element(heading: Heading, plot: &impl Draw, width: i32) -> String {
    // plotters repeats the font in every label, which can be 10% of a report, so inherit it.
    let drawing = render_svg(plot, width).replace(&format!(" font-family=\"{FONT_FAMILY}\""), "");

    let view = format!("0 0 {width} {}", plot.height(width));
    let element = html! {
        svg .chart viewBox=(view) font-family=(FONT_FAMILY) role="img"
            aria-label=(printable(heading.title))
        {
            (Html::from_already_escaped(drawing))
        }
    };
    element.into_string()
}

/// Renders a standalone SVG document, including the heading.
pub(super) fn file(heading: Heading, plot: &impl Draw, width: i32) -> String {
    let full_width = width + 2 * MARGIN;
    let height = heading.height(width) + plot.height(width) + 2 * MARGIN;
    let below_heading = MARGIN + heading.height(width);

    let document = html! {
        svg xmlns="http://www.w3.org/2000/svg" .chart width=(full_width / PX) height=(height / PX)
            viewBox={ "0 0 " (full_width) " " (height) } role="img"
            aria-label=(printable(heading.title))
        {
            style { (Html::from_already_escaped(file_style_sheet())) }
            rect width=(full_width) height=(height) fill="#FFFFFF" {}
            g transform={ "translate(" (MARGIN) " " (MARGIN) ")" } {
                (Html::from_already_escaped(render_svg(&heading, width)))
            }
            g transform={ "translate(" (MARGIN) " " (below_heading) ")" } {
                (Html::from_already_escaped(render_svg(plot, width)))
            }
        }
    };
    document.into_string() + "\n"
}

/// Builds the CSS for a standalone file. Dark mode uses a media query, which non-browser viewers
/// safely ignore. Using `light-dark()` would break those viewers.
fn file_style_sheet() -> String {
    let dark = color_rules(|_, dark| dark.to_owned());
    format!("{BASE_CSS}@media screen and (prefers-color-scheme:dark){{{dark}}}")
}

/// Builds the CSS for inline charts. Colors follow the page's `color-scheme`, so they respond to a
/// theme toggle.
pub(crate) fn style_sheet() -> String {
    BASE_CSS.to_owned() + &color_rules(|light, dark| format!("light-dark({light},{dark})"))
}

/// Generates CSS rules that override each palette color with `replace(light, dark)`. This works
/// because plotters emits colors as presentation attributes, which lose to any CSS rule.
fn color_rules(replace: fn(&str, &str) -> String) -> String {
    let mut rules = String::new();
    for (RGBColor(red, green, blue), dark) in DARK_MODE_COLORS {
        let light = format!("#{red:02X}{green:02X}{blue:02X}");
        let replacement = replace(&light, dark);
        for property in ["fill", "stroke"] {
            rules += &format!(".chart [{property}='{light}']{{{property}:{replacement}}}");
        }
    }
    rules
}

/// Renders `plot` to SVG and appends the tooltips, which plotters doesn't support.
fn render_svg(plot: &impl Draw, width: i32) -> String {
    let mut svg = String::new();
    let size = (width as u32, plot.height(width) as u32);
    let mut canvas = Canvas::new(SVGBackend::with_string(&mut svg, size).into_drawing_area());
    plot.draw(&mut canvas)
        .expect("writing to a string cannot fail");

    // The backend only finalizes the SVG on drop.
    let tooltips = std::mem::take(&mut canvas.tooltips);
    drop(canvas);

    for Tooltip {
        frame,
        text,
        location,
    } in tooltips
    {
        let tooltip = html! {
            rect x=(frame.left) y=(frame.top) width=(frame.width())
                height=(frame.height()) opacity="0"
                data-location=[location.as_deref().map(printable)]
            {
                title { (printable(&text)) }
            }
        };
        svg += &tooltip.into_string();
        svg.push('\n');
    }

    // Strip the default attributes that plotters emits. They make up about 10% of a large map.
    svg.replacen(" xmlns=\"http://www.w3.org/2000/svg\"", "", 1)
        .replace(" opacity=\"1\"", "")
        .replace(" stroke=\"none\" stroke-width=\"1\"", "")
}

fn printable(text: &str) -> String {
    text.chars()
        .filter(|&character| is_printable(character))
        .collect()
}
