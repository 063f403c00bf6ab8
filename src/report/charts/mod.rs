//! Charts: their data, and how plotters draws them.
//!
//! A [`Chart`] is plain data with finished texts, so `run.json` can store it, and page, SVG file and
//! PNG file all show one drawing. That data may come from somebody else: each plot holds for any
//! numbers and names, and draws only as many of them as a reader can take in.

mod axis;
pub(crate) mod bars;
mod canvas;
mod document;
pub mod fit;
pub(crate) mod latency;
mod layout;
#[cfg(feature = "png")]
mod raster;
pub(crate) mod setting;
pub mod story;
mod style;
pub(crate) mod timeline;
pub(crate) mod trade_off;
mod typography;
pub mod values;
pub(crate) mod visibility;

use plotters::prelude::DrawingBackend;
use serde::{Deserialize, Serialize};

use canvas::{Canvas, Draw, Drawn};
use document::Heading;
pub(crate) use document::style_sheet;
pub use style::Tone;

/// The outline of the continents as JSON: rings of `[longitude, latitude]` in tenths of a degree.
///
/// `tools/land.py` generates it from Natural Earth 1:110m land, version 4.1 (public domain).
pub const LAND: &str = include_str!("map/land.json");

/// A chart with its words.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Chart {
    /// The name of its files, without the extension.
    pub name: String,
    /// What it shows, with the values of the answer.
    pub title: String,
    /// How to read it.
    pub subtitle: String,
    pub plot: Plot,
}

/// The kinds of charts.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Plot {
    Visibility(visibility::Visibility),
    Latency(latency::Latency),
    Bars(bars::Bars),
    Timeline(timeline::Timeline),
    Setting(setting::Setting),
    TradeOff(trade_off::TradeOff),
    Fit(fit::Fit),
    Story(story::Story),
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
    pub fn of_bars(title: &str, values: impl IntoIterator<Item = NamedValue>) -> Chart {
        let bars = values.into_iter().map(|value| bars::Bar {
            name: value.name,
            value: values::Value {
                number: Some(values::for_drawing(value.number)),
                is_at_least: false,
                text: value.text,
                interval: String::new(),
            },
            remark: String::new(),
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
        document::file(self.heading(), &self.plot)
    }

    /// The chart as a PNG file, at twice the size; `None` without the feature `png`.
    pub fn to_png(&self) -> Option<Vec<u8>> {
        #[cfg(feature = "png")]
        return Some(raster::png(self.heading(), &self.plot));
        #[cfg(not(feature = "png"))]
        None
    }

    /// An `svg` element without the title, for a page that has the `style_sheet`.
    pub fn to_element(&self) -> String {
        document::element(self.heading(), &self.plot)
    }

    fn heading(&self) -> Heading<'_> {
        Heading {
            title: &self.title,
            subtitle: &self.subtitle,
        }
    }
}

impl Draw for Plot {
    fn height(&self) -> i32 {
        match self {
            Plot::Visibility(plot) => plot.height(),
            Plot::Latency(plot) => plot.height(),
            Plot::Bars(plot) => plot.height(),
            Plot::Timeline(plot) => plot.height(),
            Plot::Setting(plot) => plot.height(),
            Plot::TradeOff(plot) => plot.height(),
            Plot::Fit(plot) => plot.height(),
            Plot::Story(plot) => plot.height(),
        }
    }

    fn draw<B: DrawingBackend>(&self, canvas: &mut Canvas<B>) -> Drawn<B> {
        match self {
            Plot::Visibility(plot) => plot.draw(canvas),
            Plot::Latency(plot) => plot.draw(canvas),
            Plot::Bars(plot) => plot.draw(canvas),
            Plot::Timeline(plot) => plot.draw(canvas),
            Plot::Setting(plot) => plot.draw(canvas),
            Plot::TradeOff(plot) => plot.draw(canvas),
            Plot::Fit(plot) => plot.draw(canvas),
            Plot::Story(plot) => plot.draw(canvas),
        }
    }
}
