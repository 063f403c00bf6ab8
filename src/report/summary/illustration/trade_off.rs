//! Many systems or variants by two figures.

use itertools::Itertools;

use edgelag_experiment::Status;
use edgelag_model::case::{Figure, Selection};

use super::source::Source;
use crate::charts::trade_off::{Dimension, NamedDot, TradeOff};
use crate::charts::values::Quantity;
use crate::charts::{Chart, Plot, Tone};
use crate::summary::sheet::{Role, Series};
use crate::summary::text::counted;

/// The chart by the figures of the verdict, and the one by the median in place of read p99.
pub(super) const NAMES: [&str; 2] = ["trade-off", "trade-off-median"];

/// Fewer cases are easier to compare in the table.
const LEAST_CASES: usize = 5;

/// None for few cases, for settings and placements, and unless two figures differ.
pub(super) fn charts(source: &Source) -> Vec<Chart> {
    if source.run.scenario.variants.is_empty() {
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
    let mut cases = source.rows.clone();
    cases.retain(|&case| !source.run.candidate(case).assessment.is_forbidden());
    cases.sort_by_key(|case| !source.run.decision.chosen.contains(case));

    let dots: Vec<NamedDot> = cases
        .iter()
        .filter_map(|&case| dot(source, case, [x, y]))
        .collect();
    if dots.len() < 2 {
        return None;
    }

    let label = |selection| source.run.label(selection, None);
    Some(Chart {
        name: name.to_owned(),
        subtitle: subtitle(source, &dots),
        title: format!("The cases by {} and {}", label(x), label(y)),
        plot: Plot::TradeOff(TradeOff {
            x: dimension(source, x),
            y: dimension(source, y),
            cases: dots,
        }),
    })
}

/// The first two metrics that vary: that of the threshold that rejects the most cases, the others
/// that the scenario asks about, and the main ones.
fn figures(source: &Source) -> Option<(Selection, Selection)> {
    let asked = source
        .sheet
        .series
        .iter()
        .filter(|it| !matches!(it.role, Role::Default | Role::Harm));
    let failures = |it: &&Series| {
        it.cells
            .iter()
            .filter(|it| it.status == Some(Status::Fail))
            .count()
    };
    let hardest = asked
        .clone()
        .rev()
        .max_by_key(failures)
        .filter(|it| failures(it) > 0);
    let usual = [
        Figure::StaleRate,
        Figure::READ_P99,
        Figure::WRITE_P99,
        Figure::Cost,
    ];

    let all = hardest
        .into_iter()
        .chain(asked)
        .map(|it| it.selection.clone())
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

fn dot(source: &Source, case: usize, [x, y]: [&Selection; 2]) -> Option<NamedDot> {
    let is_rejected = source.run.candidate(case).assessment.status() == Status::Fail;

    // With a fault, the share covers only that time, but max staleness covers the whole run.
    let staleness =
        [Figure::StaleRate, Figure::MAX_STALENESS].map(|figure| source.get(case, figure));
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
        name: source.run.names.name(case),
        x: source.value(x.figure, &source.get(case, x)?),
        y: source.value(y.figure, &source.get(case, y)?),
        tone,
        stands_out: source.run.decision.chosen.contains(&case),
        is_rejected,
    })
}

fn subtitle(source: &Source, dots: &[NamedDot]) -> String {
    let mut hints = Vec::new();
    if dots.iter().any(|dot| dot.stands_out) {
        hints.push("Bold: the best.".to_owned());
    }
    if dots.iter().any(|dot| dot.is_rejected) {
        hints.push("Gray: rejected; the table says why.".to_owned());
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

    let left_out = source.run.decision.candidates.len() - dots.len();
    if left_out > 0 {
        hints.push(format!(
            "Not drawn: {}; see the table.",
            counted(&left_out.to_string(), "case")
        ));
    }
    hints.join(" ")
}
