//! Charts as SVG and PNG. The output depends only on the [`Figure`], not on files, clocks or system
//! fonts.
//!
//! A figure is laid out once as a `scene` of strokes, areas and texts in logical pixels. `paint`
//! paints the scene with plotters, in `vector` as SVG and in `raster` as PNG. Names may contain any
//! text: it is escaped, stripped of control characters and shortened to fit.

mod axes;
mod dots;
mod figure;
mod font_widths;
mod format;
mod heat;
mod layout;
mod legend;
mod lines;
mod paint;
mod palette;
mod path;
mod point_names;
#[cfg(feature = "png")]
mod raster;
mod reference_lines;
#[cfg(not(feature = "png"))]
mod raster {
    /// Without the feature `png`, nothing is painted.
    pub(super) fn image(_: &super::scene::Scene) -> Vec<u8> {
        Vec::new()
    }
}
mod fitted_axis;
mod scatter;
mod scene;
mod shaded_periods;
mod spacetime;
mod text;
mod ticks;
mod vector;
mod world;

pub use spacetime::{Arrow, Bar, Event, EventShape, Freshness, LocationLine, SpaceTime};

pub use figure::{
    Axis, Dot, DotGroup, Dots, Figure, Heat, HeatCell, HeatRow, Lines, Order, Panel, Place,
    PointName, PointRole, ReferenceLine, Scale, Scatter, ScatterPoint, Series, Shade, ShadedPeriod,
    Shape, Tint, Unit, WorldMap,
};

/// Renders a figure as an SVG document.
pub fn svg(figure: &Figure) -> String {
    let description = format!("{} {}", figure.subtitle, figure.note);
    vector::render(&layout::compose(figure), &figure.title, description.trim())
}

/// Renders a space-time diagram as an SVG document.
pub fn space_time_svg(diagram: &SpaceTime) -> String {
    vector::render(
        &spacetime::compose(diagram),
        &diagram.title,
        &diagram.subtitle,
    )
}

/// Renders a figure as an RGB PNG at twice its logical size (1920 × 1080 pixels for one panel).
pub fn png(figure: &Figure) -> Vec<u8> {
    raster::image(&layout::compose(figure))
}

#[cfg(test)]
mod many_cases_tests;
#[cfg(test)]
mod tests;

/// A panel of curves; `None` without any.
pub(crate) fn lines(x: Axis, y: Axis, mut series: Vec<Series>) -> Option<Lines> {
    series.retain(|curve| !curve.points.is_empty());
    if series.is_empty() {
        return None;
    }

    Some(Lines {
        x,
        y,
        series,
        shaded_periods: Vec::new(),
        reference_lines: Vec::new(),
        names: Vec::new(),
    })
}

pub(crate) fn axis(label: &str, scale: Scale, unit: Unit) -> Axis {
    Axis {
        label: label.to_owned(),
        scale,
        unit,
        range: None,
    }
}
