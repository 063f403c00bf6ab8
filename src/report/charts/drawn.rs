//! Charts as files.

use super::engine;
use crate::contents::{Report, ResultFile};
use crate::text::part::Part;
use edgelag_core::base::parallel;

/// Whether this build can draw PNG charts.
pub const HAS_PNG: bool = cfg!(feature = "png");

/// The charts that have data, as SVG and, if asked, as PNG; and a part of the report for each.
pub(crate) fn charts(report: &Report, with_png: bool) -> (Vec<ResultFile>, Vec<Part>) {
    let figures = super::figures(report);
    let pictures = parallel::map(&figures, |(_, figure)| engine::svg(figure).into_bytes());

    let mut files = Vec::new();
    let mut parts = Vec::new();
    for ((name, figure), svg) in figures.into_iter().zip(pictures) {
        let picture = format!("{name}.svg");
        files.push((picture.clone(), svg));
        if with_png && HAS_PNG {
            files.push((format!("{name}.png"), engine::png(&figure)));
        }
        parts.push(Part {
            title: figure.title,
            picture: Some(picture),
            ..Part::default()
        });
    }
    (files, parts)
}
