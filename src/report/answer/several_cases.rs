//! The verdict on several cases without goals, in words.

use edgelag_core::case::{Figure, Selection};
use edgelag_experiment::{Extremes, Incidents};
use unicode_width::UnicodeWidthStr;

use super::numbers::PER_MONTH;
use super::statement::Statement;
use super::text::WIDTH;
use super::wording::Wording;
use crate::text::format::capitalised;

/// How figures change from the first to the last value of a setting.
pub(super) fn trends(wording: &Wording, figures: &[Figure]) -> Vec<Statement> {
    let profiles = &wording.decision.profiles;
    let last = profiles.len() - 1;
    let mut lead = format!(
        "from {} to {}, ",
        wording.names.called(0),
        wording.names.after_another(last)
    );

    let mut lines = Vec::new();
    for &figure in figures {
        let (Some(from), Some(to)) = (profiles[0].value(figure), profiles[last].value(figure))
        else {
            continue;
        };
        let change = wording.change(figure, from, to);
        let period = wording.period(&figure.into());
        let period = period.map_or_else(String::new, |period| format!(" {period}"));

        lines.push(Statement::capitalised(&format!("{lead}{change}{period}.")));
        lead.clear();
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
        [] => format!("None of the {all} is allowed."),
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

    // The terminal puts a colon and two spaces after a label, and indents it below a period.
    let label_width = all.iter().map(|line| label(line).width()).max();
    let indent = if wording.decision.incidents == Incidents::None {
        0
    } else {
        2
    };
    let taken = indent + label_width.unwrap_or(0) + ":  ; worst ".len();
    let room = WIDTH.saturating_sub(taken);

    let lines = all.iter().map(|line| extremes(wording, line, room));
    lines.collect()
}

fn label(extremes: &Extremes) -> String {
    let known = if extremes.has_unknown { "known " } else { "" };
    match extremes.figure {
        Figure::FailedAfter => format!("Fewest {known}failures"),
        Figure::OwnMissed => format!("Fewest {known}own writes missed"),
        Figure::UnansweredFor => format!("Shortest {known}time without an answer"),
        figure @ (Figure::StaleFor(_) | Figure::Read(_) | Figure::Write(_) | Figure::Cost) => {
            format!("Lowest {known}{}", figure.label())
        }
        figure => format!("Fewest {known}{}", figure.label()),
    }
}

/// A line with as much as fits into `room` columns for the best and the worst together.
fn extremes(wording: &Wording, extremes: &Extremes, room: usize) -> Statement {
    let names = &wording.names;
    let selection = Selection::of(extremes.figure);
    let best_profiles = wording.profiles(&extremes.best);
    let best_values = wording.values(&best_profiles, &selection);
    let worst_values = wording.values(&wording.profiles(&extremes.worst), &selection);
    let worst_values = worst_values.trim_end_matches(PER_MONTH);

    let mut best = format!("{} ({best_values})", names.entry(&extremes.best));
    let mut worst = format!("{} ({worst_values})", names.entry(&extremes.worst));

    if let Some(figure) = extremes.drawback {
        let values = wording.values(&best_profiles, &figure.into());
        let longer = format!("{best}, but {} {values}", figure.label());
        let has_same_period = wording.period(&figure.into()) == wording.period(&selection);

        // The drawback matters more than a single line, so the worst case may move to the next.
        if has_same_period && longer.width() <= room + " worst ".len() {
            best = longer;
        }
    }

    // A count is shorter than two names. If even that is too long, the line is broken anyway.
    let counted = format!("{} ({worst_values})", names.count(extremes.worst.len()));
    let is_too_long = best.width() + worst.width() > room;
    if is_too_long && extremes.worst.len() > 1 && best.width() + counted.width() <= room {
        worst = counted;
    }

    let period = match wording.period(&selection) {
        Some(period) => capitalised(&period),
        None if wording.decision.incidents == Incidents::None => String::new(),
        None if extremes.figure == Figure::FailedAfter => format!("After {}", wording.incidents()),
        None => "Whole run".to_owned(),
    };
    Statement::Extremes {
        period,
        label: label(extremes),
        best,
        worst,
    }
}
