//! Two figures over the values of the one number that varies.

use edgelag_experiment::{Status, Verdict};
use edgelag_model::case::{Figure, Selection};

use super::source::Source;
use crate::charts::setting::{Setting, SettingPoint};
use crate::charts::values::{Limit, Quantity, for_drawing};
use crate::charts::{Chart, Plot, Tone};
use crate::text::format::capitalised;

pub(super) const NAMES: [&str; 2] = ["setting-1", "setting-2"];

/// Of more values of the setting, a chart has some at even distances, and the answer.
const MAX_POINTS: usize = 400;

/// First the figure that decides and the objective. Without those, the gravest figure and what it
/// costs, and then the others of the table.
pub(super) fn charts(source: &Source) -> Vec<Chart> {
    let decision = source.run.decision;
    let deciding = match &decision.verdict {
        Verdict::Choice(choice) => choice.miss().map(|miss| &miss.goal.selection),
        _ => None,
    };
    let objective = decision
        .objective
        .iter()
        .map(|objective| &objective.selection)
        .filter(|selection| decision.shown.subjects.contains(selection));
    let of_table = decision
        .shown
        .required
        .iter()
        .chain(&decision.shown.optional);
    let gravest = of_table.clone().take(1);
    let cost = of_table
        .clone()
        .filter(|selection| selection.figure == Figure::Cost);

    let candidates = deciding
        .into_iter()
        .chain(objective)
        .chain(gravest)
        .chain(cost)
        .chain(of_table);
    let varying = source.two_that_vary(candidates.cloned(), 2);
    let named = NAMES.into_iter().zip(varying);
    named
        .map(|(name, selection)| chart(source, name, &selection))
        .collect()
}

fn chart(source: &Source, name: &str, selection: &Selection) -> Chart {
    let cases = 0..source.run.decision.profiles.len();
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
            name: capitalised(&source.wording.names.varied_setting()),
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
        hints.push("The tinted area misses the goal.".to_owned());
    }

    let highest = points
        .iter()
        .filter_map(|point| point.value.number)
        .fold(0.0, f64::max);
    let mut intervals = points.iter().filter_map(|point| point.interval);
    if intervals.any(|(low, high)| high - low > VISIBLE_BAND * highest) {
        hints.push("The band is the 95 % interval.".to_owned());
    }

    let left_out = source.run.decision.profiles.len() - points.len();
    if left_out > 0 {
        hints.push(format!(
            "Not drawn: {}.",
            source.wording.names.count(left_out)
        ));
    }
    hints.join(" ")
}

/// `None` if the case has no value, or if its system does not allow it.
fn point(source: &Source, case: usize, selection: &Selection) -> Option<SettingPoint> {
    let profile = source.profile(case);
    if profile.assessment.is_forbidden() {
        return None;
    }

    let value = profile.value(selection)?;
    let axis = source
        .run
        .scenario
        .axes
        .iter()
        .find(|axis| axis.values.len() > 1)?;
    let interval = value.estimate.interval.filter(|(_, high)| high.is_finite());

    Some(SettingPoint {
        at: *axis
            .numbers
            .get(axis.indices[profile.position])
            .filter(|at| at.is_finite())?,
        name: source.wording.names.after_another(case),
        value: source.value(selection, value),
        interval: interval.map(|(low, high)| (for_drawing(low), for_drawing(high))),
        misses: profile
            .assessment
            .checks
            .iter()
            .any(|check| check.goal.selection == *selection && check.status == Status::Misses),
        is_chosen: source.run.decision.verdict.chosen().contains(&case),
    })
}
