//! Dimensions and colors shared by all charts.

use plotters::style::{Color, RGBColor, ShapeStyle};
use serde::{Deserialize, Serialize};

use edgelag_model::case::{MetricKey, MetricName};

/// Layout units per pixel. plotters uses integer coordinates, so curves would look jagged without
/// subpixel units.
pub(super) const PX: i32 = 10;
/// The default chart width. On a 390 px phone screen with 16 px margins, 15 px text scales to a
/// still legible 12.2 px.
pub(super) const WIDTH: i32 = 440 * PX;
/// The width for wide charts, such as maps and small multiples, on large screens.
pub(super) const WIDE: i32 = 860 * PX;
/// The width of a chart that fills half of a desktop page.
pub(super) const HALF: i32 = 680 * PX;

pub(super) const PAPER: RGBColor = RGBColor(0xff, 0xff, 0xff);
pub(super) const INK: RGBColor = RGBColor(0x1f, 0x23, 0x28);
/// The color for axes and secondary text.
pub(super) const MUTED: RGBColor = RGBColor(0x59, 0x63, 0x6e);

const NEUTRAL: RGBColor = RGBColor(0x66, 0x71, 0x7e);
// The vermilion and blue come from the colorblind-safe palette of Okabe and Ito (2008).
const OLD: RGBColor = RGBColor(0xd5, 0x5e, 0x00);
const OLD_INK: RGBColor = RGBColor(0xa8, 0x44, 0x00);
const NEW: RGBColor = RGBColor(0x00, 0x72, 0xb2);
const NEW_INK: RGBColor = RGBColor(0x00, 0x5a, 0x8e);
const FAILED: RGBColor = RGBColor(0xa0, 0x1a, 0x58);

pub(super) const SEA: RGBColor = RGBColor(0xf4, 0xf7, 0xfa);
pub(super) const GROUND: RGBColor = RGBColor(0xdf, 0xe5, 0xeb);

pub(super) const GREEN: RGBColor = RGBColor(0x00, 0x8a, 0x63);
const GOLD: RGBColor = RGBColor(0xb0, 0x85, 0x00);
const VIOLET: RGBColor = RGBColor(0x82, 0x50, 0xdf);

/// The categorical palette for data series. It avoids the colors reserved for stale reads and
/// errors.
pub(super) const SERIES: [RGBColor; 6] = [NEW, INK, GREEN, GOLD, VIOLET, NEUTRAL];

/// Maps each color to its dark mode replacement.
pub(super) const DARK_MODE_COLORS: [(RGBColor, &str); 14] = [
    (PAPER, "#15181c"),
    (INK, "#e8eaed"),
    (MUTED, "#a3acb7"),
    (NEUTRAL, "#97a2af"),
    (OLD, "#f08a3c"),
    (OLD_INK, "#f6a869"),
    (NEW, "#56b4e9"),
    (NEW_INK, "#8ccdf2"),
    (FAILED, "#ff85b8"),
    (SEA, "#1b1f25"),
    (GROUND, "#2c333c"),
    (GREEN, "#4cc9a0"),
    (GOLD, "#e3c14a"),
    (VIOLET, "#b795f7"),
];

/// A semantic color, used consistently across charts and tables.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Tone {
    /// Orange: an outdated value or a stale read.
    Old,
    /// Blue: the new value or a fresh read.
    New,
    /// Magenta: a failed operation, a lost write, or a failed threshold.
    Failed,
    /// Gray: durations, load, and cost.
    #[default]
    Neutral,
}

impl Tone {
    /// Returns the semantic color for `metric`.
    pub(crate) fn for_metric(metric: MetricKey) -> Tone {
        match metric {
            MetricKey::STALE_RATE
            | MetricKey {
                name: MetricName::Staleness,
                ..
            } => Tone::Old,
            _ if metric.counts_failures() => Tone::Failed,
            _ => Tone::Neutral,
        }
    }

    /// Returns the color for lines, bars, and dots.
    pub(super) fn color(self) -> RGBColor {
        match self {
            Tone::Old => OLD,
            Tone::New => NEW,
            Tone::Failed => FAILED,
            Tone::Neutral => NEUTRAL,
        }
    }

    /// Returns the color for text, which needs higher contrast than shapes do.
    pub(super) fn ink(self) -> RGBColor {
        match self {
            Tone::Old => OLD_INK,
            Tone::New => NEW_INK,
            Tone::Failed => FAILED,
            Tone::Neutral => INK,
        }
    }

    /// Returns a translucent area fill that works on both light and dark backgrounds.
    pub(super) fn tint(self) -> ShapeStyle {
        self.color().mix(0.17).filled()
    }
}

/// Returns a line style with the given width in pixels.
pub(super) fn stroke(color: impl Color, pixels: f64) -> ShapeStyle {
    color.stroke_width((pixels * f64::from(PX)) as u32)
}
