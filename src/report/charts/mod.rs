//! Charts: their data, and how plotters draws them.
//!
//! A [`Chart`] is plain data with finished texts, so `run.json` can store it, and page, SVG file
//! and PNG file all show one drawing. That data may come from somebody else: each plot holds for
//! any numbers and names, and draws only as many of them as a reader can take in.

mod axis;
pub(crate) mod bars;
mod callouts;
mod canvas;
mod document;
pub mod fit;
pub(crate) mod heatmap;
mod layout;
mod legend;
pub(crate) mod lines;
pub(crate) mod map;
pub mod narrative;
#[cfg(feature = "png")]
mod raster;
pub(crate) mod setting;
mod shape;
mod style;
pub(crate) mod table;
pub(crate) mod trade_off;
mod typography;
pub mod values;

use plotters::prelude::DrawingBackend;
use serde::{Deserialize, Serialize};

use canvas::{Canvas, Draw, DrawResult};
use document::Heading;
pub(crate) use document::style_sheet;
pub use style::Tone;
use style::{WIDE, WIDTH};

/// The outline of the continents as JSON: rings of `[longitude, latitude]` in tenths of a degree.
///
/// `tools/land.py` generates it from Natural Earth 1:110m land, version 4.1 (public domain).
pub const LAND: &str = include_str!("map/land.json");

/// A chart with its words.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Chart {
    /// The name of its files, without the extension.
    pub name: String,
    /// What it shows, with the values of the summary.
    pub title: String,
    /// How to read it.
    pub subtitle: String,
    pub plot: Plot,
}

/// The kinds of charts.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Plot {
    Map(map::Map),
    Lines(lines::Lines),
    Bars(bars::Bars),
    Table(table::BarTable),
    Heatmap(heatmap::Heatmap),
    Setting(setting::SettingChart),
    TradeOff(trade_off::TradeOff),
    Fit(fit::Fit),
    Story(narrative::NarrativeChart),
}

/// A value that a chart draws as a bar.
#[derive(Clone, PartialEq, Debug)]
pub struct NamedValue {
    /// Stands before the bar.
    pub name: String,
    /// The length of the bar; not negative.
    pub number: f64,
    /// The value with its unit, such as `4.8 ms`.
    pub text: String,
}

impl Chart {
    /// A chart that compares a few values, as bars from zero.
    pub fn for_bars(title: &str, values: impl IntoIterator<Item = NamedValue>) -> Chart {
        let bars = values.into_iter().map(|value| bars::Bar {
            name: value.name,
            value: values::LabeledValue {
                bounds: None,
                number: Some(values::round_for_chart(value.number)),
                is_at_least: false,
                text: value.text,
                interval: String::new(),
            },
        });

        Chart {
            name: "bars".to_owned(),
            title: title.to_owned(),
            subtitle: String::new(),
            plot: Plot::Bars(bars::Bars {
                tone: Tone::Neutral,
                bars: bars.collect(),
            }),
        }
    }

    /// A file of its own, with the title inside. It follows the reader's dark mode.
    pub fn to_svg(&self) -> String {
        document::file(self.heading(), &self.plot, self.file_width())
    }

    /// Like [`Chart::to_svg`], but always narrow enough for a phone.
    pub fn to_narrow_svg(&self) -> String {
        document::file(self.heading(), &self.plot, WIDTH)
    }

    /// The chart as a PNG file; `None` without the feature `png`.
    pub fn to_png(&self) -> Option<Vec<u8>> {
        #[cfg(feature = "png")]
        return Some(raster::png(self.heading(), &self.plot, self.file_width()));
        #[cfg(not(feature = "png"))]
        None
    }

    /// An `svg` element without the title, for a page that has the `style_sheet`.
    pub fn to_element(&self) -> String {
        document::element(self.heading(), &self.plot, WIDTH)
    }

    /// The same for a screen that is about twice as wide; `None` if the chart has no use for that.
    pub(crate) fn to_wide_element(&self) -> Option<String> {
        self.is_wide()
            .then(|| document::element(self.heading(), &self.plot, WIDE))
    }

    pub(crate) fn is_wide(&self) -> bool {
        match &self.plot {
            Plot::Map(_) | Plot::Story(_) | Plot::Table(_) => true,
            Plot::Lines(lines) => lines.x == lines::Domain::SecondsOfTrial,
            _ => false,
        }
    }

    fn file_width(&self) -> i32 {
        if self.is_wide() { WIDE } else { WIDTH }
    }

    fn heading(&self) -> Heading<'_> {
        Heading {
            title: &self.title,
            subtitle: &self.subtitle,
        }
    }
}

impl Draw for Plot {
    fn height(&self, width: i32) -> i32 {
        match self {
            Plot::Map(plot) => plot.height(width),
            Plot::Lines(plot) => plot.height(width),
            Plot::Bars(plot) => plot.height(width),
            Plot::Table(plot) => plot.height(width),
            Plot::Heatmap(plot) => plot.height(width),
            Plot::Setting(plot) => plot.height(width),
            Plot::TradeOff(plot) => plot.height(width),
            Plot::Fit(plot) => plot.height(width),
            Plot::Story(plot) => plot.height(width),
        }
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> DrawResult<B> {
        match self {
            Plot::Map(plot) => plot.draw(canvas),
            Plot::Lines(plot) => plot.draw(canvas),
            Plot::Bars(plot) => plot.draw(canvas),
            Plot::Table(plot) => plot.draw(canvas),
            Plot::Heatmap(plot) => plot.draw(canvas),
            Plot::Setting(plot) => plot.draw(canvas),
            Plot::TradeOff(plot) => plot.draw(canvas),
            Plot::Fit(plot) => plot.draw(canvas),
            Plot::Story(plot) => plot.draw(canvas),
        }
    }
}
