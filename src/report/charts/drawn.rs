//! Charts as files.

use super::engine;
use crate::answer::parts::Part;
use crate::{Report, ResultFile};
use edgelag_core::base::parallel;

/// Whether this build can draw PNG charts.
pub const HAS_PNG: bool = cfg!(feature = "png");

/// The charts that have data, as SVG and, if asked, as PNG; and a part of the report for each.
pub(crate) fn charts(report: &Report, with_png: bool) -> (Vec<ResultFile>, Vec<Part>) {
    let (mut files, mut parts) = (Vec::new(), Vec::new());
    let figures = super::figures(report);
    let pictures = parallel::map(&figures, |(_, figure)| engine::svg(figure).into_bytes());
    for ((name, figure), svg) in figures.into_iter().zip(pictures) {
        let picture = format!("{name}.svg");
        files.push((picture.clone(), svg));
        if with_png && HAS_PNG {
            files.push((format!("{name}.png"), engine::png(&figure)));
        }
        // Two charts can show the same finding.
        let is_repeated = parts.iter().any(|part: &Part| part.title == figure.title);
        let kind = figure.subtitle.split(" · ").next().filter(|_| is_repeated);
        let title = kind.map_or_else(
            || figure.title.clone(),
            |kind| format!("{} · {kind}", figure.title),
        );
        parts.push(Part {
            title,
            picture: Some(picture),
            ..Part::default()
        });
    }
    (files, parts)
}
