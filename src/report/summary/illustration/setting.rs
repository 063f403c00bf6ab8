//! Two figures over the values of the one number that varies.

use edgelag_experiment::Status;
use edgelag_model::case::{Figure, Selection};

use super::source::Source;
use crate::charts::setting::{Setting, SettingPoint};
use crate::charts::values::{Limit, Quantity, for_drawing};
use crate::charts::{Chart, Plot, Tone};
use crate::summary::text::counted;
use crate::text::format::capitalised;

pub(super) const NAMES: [&str; 2] = ["setting-1", "setting-2"];

/// Of more values of the setting, a chart has some at even distances, and the answer.
const MAX_POINTS: usize = 400;

/// The first two metrics of the table that vary, or else of the main ones.
pub(super) fn charts(source: &Source) -> Vec<Chart> {
    let metrics = source.tabled().chain(Figure::DEFAULTS.map(Selection::of));
    let varying = source.two_that_vary(metrics, 2);
    let named = NAMES.into_iter().zip(varying);
    named
        .map(|(name, selection)| chart(source, name, &selection))
        .collect()
}

fn chart(source: &Source, name: &str, selection: &Selection) -> Chart {
    let cases = 0..source.run.decision.candidates.len();
    let mut points: Vec<SettingPoint> = cases
        .filter_map(|case| point(source, case, selection))
        .collect();
    points.sort_by(|a, b| a.at.total_cmp(&b.at));

    // The chart cannot distinguish more.
    let every = points.len().div_ceil(MAX_POINTS).max(1);
    let kept = points
        .into_iter()
        .enumerate()
        .filter(|(position, point)| position % every == 0 || point.is_chosen);
    let points: Vec<SettingPoint> = kept.map(|(_, point)| point).collect();
    let limit = source.limit(selection);

    Chart {
        name: name.to_owned(),
        title: source.title(selection),
        subtitle: subtitle(source, &points, limit.as_ref()),
        plot: Plot::Setting(Setting {
            name: capitalised(&source.run.names.varied_setting().unwrap_or_default()),
            quantity: Quantity::of(selection.figure.unit()),
            tone: Tone::of(selection.figure),
            limit,
            points,
        }),
    }
}

fn subtitle(source: &Source, points: &[SettingPoint], limit: Option<&Limit>) -> String {
    /// A band that is narrower than this share of the highest value hides behind the line.
    const VISIBLE_BAND: f64 = 0.02;

    let mut hints = Vec::new();
    if points.iter().any(|point| point.is_chosen) {
        hints.push("The large dot is the answer.".to_owned());
    }
    if limit.is_some() {
        hints.push("The tinted area fails the threshold.".to_owned());
    }

    let highest = points
        .iter()
        .filter_map(|point| point.value.number)
        .fold(0.0, f64::max);
    let mut intervals = points.iter().filter_map(|point| point.interval);
    if intervals.any(|(low, high)| high - low > VISIBLE_BAND * highest) {
        hints.push("The band is the 95% CI.".to_owned());
    }

    let left_out = source.run.decision.candidates.len() - points.len();
    if left_out > 0 {
        hints.push(format!(
            "Not drawn: {}.",
            counted(&left_out.to_string(), "case")
        ));
    }
    hints.join(" ")
}

/// `None` if the case has no value, or if its system does not allow it.
fn point(source: &Source, case: usize, selection: &Selection) -> Option<SettingPoint> {
    if source.run.candidate(case).assessment.is_forbidden() {
        return None;
    }

    let value = source.get(case, selection)?;
    let (at, name) = source
        .run
        .names
        .value(case)
        .filter(|(at, _)| at.is_finite())?;
    let interval = value.estimate.interval.filter(|(_, high)| high.is_finite());
    let series = source
        .sheet
        .series
        .iter()
        .filter(|it| it.selection == *selection);

    Some(SettingPoint {
        at,
        name: name.to_owned(),
        value: source.value(selection.figure, &value),
        interval: interval.map(|(low, high)| (for_drawing(low), for_drawing(high))),
        misses: series
            .map(|it| it.cells[case].status)
            .any(|it| it == Some(Status::Fail)),
        is_chosen: source.run.decision.chosen.contains(&case),
    })
}
