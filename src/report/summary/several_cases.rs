//! The verdict on several cases without goals, in words.

use indexmap::IndexMap;

use edgelag_experiment::{Extremes, Incidents, Trend, TrendStep};
use edgelag_model::case::{Figure, Selection};

use super::statement::{Leaders, Statement};
use super::wording::Wording;
use crate::text::format::capitalised;
use crate::text::numbers::PER_MONTH;

/// How figures change from the first to the last value of a setting.
pub(super) fn trends(wording: &Wording, trends: &[Trend]) -> Vec<Statement> {
    let profiles = &wording.decision.profiles;
    let names = &wording.names;

    let mut lines = Vec::new();
    for &Trend {
        figure,
        first,
        last,
        main_step,
    } in trends
    {
        let values = profiles[first]
            .value(figure)
            .zip(profiles[last].value(figure));
        let Some((from, to)) = values else {
            continue;
        };
        let lead = if lines.is_empty() {
            format!(
                "from {} to {}, ",
                names.called(first),
                names.after_another(last)
            )
        } else {
            String::new()
        };
        let change = wording.change(figure, from, to);
        let period = wording.period(&figure.into());
        let period = period.map_or_else(String::new, |period| format!(" {period}"));
        let step = match main_step {
            Some(TrendStep { from, to }) => {
                format!(
                    ", mostly between {} and {}",
                    names.called(from),
                    names.after_another(to)
                )
            }
            None => String::new(),
        };

        lines.push(Statement::capitalised(&format!(
            "{lead}{change}{period}{step}."
        )));
    }
    lines
}

/// Cases that their systems do not allow are not compared, so nothing is claimed about them.
fn no_difference(wording: &Wording) -> String {
    let profiles = &wording.decision.profiles;
    let mut allowed: Vec<usize> = (0..profiles.len()).collect();
    allowed.retain(|&case| !profiles[case].assessment.is_forbidden());

    let all = wording.names.count(profiles.len());
    match allowed[..] {
        [] => format!("{} is allowed.", wording.names.none()),
        [only] => format!("Only {} is allowed.", wording.names.called(only)),
        _ if allowed.len() == profiles.len() => format!("The {all} show no clear difference."),
        _ => format!(
            "The {} that are allowed show no clear difference.",
            wording.names.count(allowed.len())
        ),
    }
}

/// The best and the worst cases in each figure that differs.
pub(super) fn differences(wording: &Wording, all: &[Extremes]) -> Vec<Statement> {
    if all.is_empty() {
        return vec![Statement::Sentence(no_difference(wording))];
    }

    // Lines about one period stand together, below its heading.
    let mut by_period: IndexMap<String, Vec<Statement>> = IndexMap::new();
    for extremes in all {
        let line = leaders(wording, extremes);
        let lines = by_period.entry(line.period.clone()).or_default();
        lines.push(Statement::Leaders(line));
    }
    by_period.into_values().flatten().collect()
}

fn label(extremes: &Extremes) -> String {
    let known = if extremes.has_unknown { "known " } else { "" };
    match extremes.figure {
        Figure::FailedAfter => format!("Fewest {known}failures"),
        Figure::LongestOutage => format!("Shortest {known}time without an answer"),
        figure @ (Figure::Staleness(_)
        | Figure::FlowTime(_)
        | Figure::Read(_)
        | Figure::Write(_)
        | Figure::Cost) => {
            format!("Lowest {known}{}", figure.label())
        }
        figure => format!("Fewest {known}{}", figure.label()),
    }
}

fn leaders(wording: &Wording, extremes: &Extremes) -> Leaders {
    let selection = Selection::of(extremes.figure);
    let period = match wording.period(&selection) {
        Some(period) => capitalised(&period),
        None if wording.decision.incidents == Incidents::None => String::new(),
        None if extremes.figure == Figure::FailedAfter => format!("After {}", wording.incidents()),
        None => "Whole run".to_owned(),
    };

    Leaders {
        period,
        label: label(extremes),
        names: wording.names.entry(&extremes.best),
        value: wording.values(&wording.profiles(&extremes.best), &selection),
        drawback: drawback(wording, extremes),
        worst: worst(wording, extremes),
    }
}

/// Names its period if that is not the one of the line.
fn drawback(wording: &Wording, extremes: &Extremes) -> Option<String> {
    let figure = extremes.drawback?;
    let values = wording.values(&wording.profiles(&extremes.best), &figure.into());
    let period = match wording.period(&figure.into()) {
        period if period == wording.period(&extremes.figure.into()) => String::new(),
        Some(period) => format!(" {period}"),
        None if figure == Figure::FailedAfter => String::new(),
        None => " in the whole run".to_owned(),
    };
    Some(format!("{} {values}{period}", figure.label()))
}

fn worst(wording: &Wording, extremes: &Extremes) -> Option<String> {
    if extremes.worst.is_empty() {
        return None;
    }

    let values = wording.values(&wording.profiles(&extremes.worst), &extremes.figure.into());
    let names = wording.names.entry(&extremes.worst);
    Some(format!("{names} ({})", values.trim_end_matches(PER_MONTH)))
}
