//! Many systems or variants by two figures.

use std::cmp::Reverse;

use itertools::Itertools;

use edgelag_experiment::{Decision, Status, unbeaten};
use edgelag_model::case::{Figure, Goal, Selection};

use super::source::Source;
use crate::charts::trade_off::{Dimension, NamedDot, TradeOff};
use crate::charts::values::Quantity;
use crate::charts::{Chart, Plot, Tone};
use crate::summary::names::CaseKind;
use crate::summary::wording::label;

/// The chart by the figures of the verdict, and the one by the median in place of read p99.
pub(super) const NAMES: [&str; 2] = ["trade-off", "trade-off-median"];

/// Fewer cases are easier to compare in the table.
const LEAST_CASES: usize = 5;
/// The chart has this many of the first cases of the table.
const MAX_CASES: usize = 100;

/// The cases whose names are bold, and the title that follows from them.
struct Highlight {
    cases: Vec<usize>,
    meaning: &'static str,
    title: String,
}

impl Highlight {
    fn of(source: &Source, shown: &[usize], [x, y]: [&Selection; 2]) -> Highlight {
        let decision = source.run.decision;
        let names = &source.wording.names;
        let both = format!("{} and {}", label(x), label(y));
        if !decision.goals.is_empty() || decision.objective.is_some() {
            return Highlight {
                cases: decision.verdict.chosen().to_vec(),
                meaning: "the answer",
                title: format!("The {}s by {both}", names.noun()),
            };
        }

        // If none of them leads in one figure, none is behind in the other.
        let cases = unbeaten(&decision.profiles, shown, [x, y]);
        if !cases.is_empty() && unbeaten(&decision.profiles, &cases, [x, x]) == cases {
            return Highlight {
                title: format!("Best in both {both}: {}", names.group(&cases, "and")),
                meaning: "the best",
                cases,
            };
        }

        Highlight {
            cases,
            meaning: "no other is better in both",
            title: format!("No single {} is best in both {both}", names.noun()),
        }
    }
}

/// None for few cases, for settings and placements, and unless two figures differ.
pub(super) fn charts(source: &Source) -> Vec<Chart> {
    let has_names = matches!(
        source.wording.names.kind(),
        CaseKind::System | CaseKind::Variant
    );
    if !has_names {
        return Vec::new();
    }
    let Some((x, y)) = figures(source) else {
        return Vec::new();
    };

    let mut charts = Vec::from_iter(chart(source, NAMES[0], &x, &y));

    // Below 99 % of hits, p99 is the time of a miss. By itself, it would make every cache look slow.
    let median = Selection::of(Figure::READ_P50);
    if y == Selection::of(Figure::READ_P99) && x != median && source.varies(&median, LEAST_CASES) {
        charts.extend(chart(source, NAMES[1], &x, &median));
    }
    charts
}

fn chart(source: &Source, name: &str, x: &Selection, y: &Selection) -> Option<Chart> {
    let decision = source.run.decision;
    let mut cases = decision.shown.all_cases.clone();
    cases.retain(|&case| {
        let profile = source.profile(case);
        !profile.assessment.is_forbidden()
            && profile.value(x).is_some()
            && profile.value(y).is_some()
    });
    cases.truncate(MAX_CASES);
    if cases.len() < 2 {
        return None;
    }

    let highlight = Highlight::of(source, &cases, [x, y]);
    cases.sort_by_key(|case| !highlight.cases.contains(case));
    let dots: Vec<NamedDot> = cases
        .iter()
        .filter_map(|&case| dot(source, case, [x, y], &highlight.cases))
        .collect();

    Some(Chart {
        name: name.to_owned(),
        subtitle: subtitle(source, &dots, highlight.meaning),
        title: highlight.title,
        plot: Plot::TradeOff(TradeOff {
            x: dimension(source, x),
            y: dimension(source, y),
            cases: dots,
        }),
    })
}

/// The figure of the goal that rejects the most cases; the first of several such goals.
fn figure_of_hardest_goal(decision: &Decision) -> Option<Selection> {
    let mut missed = Vec::new();
    for profile in &decision.profiles {
        if !profile.assessment.is_forbidden() {
            let checks = profile.assessment.checks.iter();
            missed.extend(checks.filter(|check| check.status == Status::Misses));
        }
    }

    let misses = |goal: &Goal| {
        missed
            .iter()
            .filter(|it| it.goal.selection == goal.selection)
            .count()
    };
    let hardest = decision
        .goals
        .iter()
        .min_by_key(|goal| Reverse(misses(goal)))?;
    Some(hardest.selection.clone())
}

/// The figures of the hardest goal and the objective or, without those, the first two of the verdict.
fn figures(source: &Source) -> Option<(Selection, Selection)> {
    let decision = source.run.decision;
    let of_goal = figure_of_hardest_goal(decision).into_iter();
    let of_objective = decision
        .objective
        .iter()
        .map(|objective| objective.selection.clone());
    let of_verdict = decision.shown.subjects.iter().cloned();
    let usual = [
        Figure::StaleRate,
        Figure::READ_P99,
        Figure::WRITE_P99,
        Figure::Cost,
    ];

    let all = of_goal
        .chain(of_objective)
        .chain(of_verdict)
        .chain(usual.map(Selection::of));
    source
        .two_that_vary(all, LEAST_CASES)
        .into_iter()
        .next_tuple()
}

fn dimension(source: &Source, selection: &Selection) -> Dimension {
    Dimension {
        name: source.title(selection),
        quantity: Quantity::of(selection.figure.unit()),
        limit: source.limit(selection),
    }
}

fn dot(source: &Source, case: usize, [x, y]: [&Selection; 2], bold: &[usize]) -> Option<NamedDot> {
    let profile = source.profile(case);
    let is_rejected = profile.assessment.status() == Status::Misses;

    // With a fault, the share covers only that time, but max staleness covers the whole run.
    let staleness = [Figure::StaleRate, Figure::MAX_STALENESS].map(|figure| profile.value(figure));
    let tone = if is_rejected || staleness.contains(&None) {
        Tone::Neutral
    } else if staleness
        .iter()
        .flatten()
        .any(|value| value.value() > 0.0 || value.is_at_least)
    {
        Tone::Old
    } else {
        Tone::New
    };

    Some(NamedDot {
        name: source.wording.names.plain(case).to_owned(),
        x: source.value(x, profile.value(x)?),
        y: source.value(y, profile.value(y)?),
        tone,
        stands_out: bold.contains(&case),
        is_rejected,
    })
}

fn subtitle(source: &Source, dots: &[NamedDot], bold_means: &str) -> String {
    let mut hints = Vec::new();
    if dots.iter().any(|dot| dot.stands_out) {
        hints.push(format!("Bold: {bold_means}."));
    }
    if dots.iter().any(|dot| dot.is_rejected) {
        hints.push("Grey: rejected; the table says why.".to_owned());
    }
    if dots.iter().any(|dot| dot.tone == Tone::Old) {
        hints.push("Orange: reads can be stale.".to_owned());
    }
    if dots.iter().any(|dot| dot.tone == Tone::New) {
        hints.push("Blue: no old value was seen.".to_owned());
    }
    if dots.iter().any(NamedDot::is_lower_bound) {
        hints.push("Ring: the true value may be higher.".to_owned());
    }

    let left_out = source.run.decision.profiles.len() - dots.len();
    if left_out > 0 {
        hints.push(format!(
            "Not drawn: {}; see the table.",
            source.wording.names.count(left_out)
        ));
    }
    hints.join(" ")
}
