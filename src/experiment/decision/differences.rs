//! How several cases differ, if the user has stated no goals.

use edgelag_model::case::{Figure, Selection};

use super::checks::Status;
use super::figures::FigureValue;
use super::profile::{Incidents, Profile, divert_reads};
use super::ranking::Ranking;

/// The most figures that are compared between the best and the worst case.
const MAX_EXTREMES: usize = 4;
/// The most figures that are followed from the first to the last value of a setting.
const MAX_TRENDS: usize = 3;
/// Old values that last fewer seconds are no drawback.
const NOTICEABLE_STALENESS: f64 = 1.0;
/// Nor is a smaller share.
const NOTICEABLE_SHARE: f64 = 0.01;

/// If no case has a greater share of stale reads, the line is left to a figure that matters more.
const RARELY_STALE: f64 = 0.001;

/// Figures on one subject. Only the first one that differs is worth a line.
type Subject = &'static [Figure];

const USUAL: [Subject; 8] = [
    &[Figure::LostWrites],
    &[Figure::FlowFailures],
    &[Figure::FLOW_P99, Figure::FLOW_P50, Figure::FlowRetries],
    &[Figure::StaleRate, Figure::MAX_STALENESS],
    &[Figure::READ_P99, Figure::READ_P50],
    &[Figure::WRITE_P99, Figure::WRITE_P50],
    &[Figure::Cost],
    &[Figure::Polls],
];

const DURING_INCIDENTS: [Subject; 6] = [
    &[Figure::LostWrites],
    &[Figure::FailedAfter],
    &[Figure::ReadErrorRate],
    &[Figure::WriteErrorRate, Figure::LongestOutage],
    &[Figure::FlowFailures],
    &[Figure::StaleRate],
];

/// The figures that can be the drawback of a case, the gravest first.
const DRAWBACKS: [Figure; 14] = [
    Figure::LostWrites,
    Figure::FailedAfter,
    Figure::ReadErrorRate,
    Figure::WriteErrorRate,
    Figure::FlowFailures,
    Figure::StaleRate,
    Figure::MAX_STALENESS,
    Figure::FLOW_P99,
    Figure::READ_P99,
    Figure::WRITE_P99,
    Figure::Cost,
    Figure::WaitingReads,
    Figure::PrimaryReads,
    Figure::Polls,
];

/// The best and the worst cases in a figure that differs.
#[derive(Clone, PartialEq, Debug)]
pub struct Extremes {
    pub figure: Figure,
    /// The best case and those that tie with it.
    pub best: Vec<usize>,
    /// The gravest figure in which all the best cases do badly.
    pub drawback: Option<Figure>,
    /// The worst case and those that tie with it. Whoever would choose the best case needs to
    /// know its drawback more, so beside one only the first figure has this, if no other says it.
    pub worst: Vec<usize>,
    /// Whether a case that has no value, or only a lower bound, might be as good as the best.
    pub has_unknown: bool,
}

/// A figure that rises or falls from the first to the last allowed value of a setting.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Trend {
    pub figure: Figure,
    /// The first case that its system allows.
    pub first: usize,
    /// The last such case.
    pub last: usize,
    /// The neighbouring cases between which most of the change happens, if it is that uneven.
    pub main_step: Option<TrendStep>,
}

/// Two neighbouring cases of a trend.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TrendStep {
    pub from: usize,
    pub to: usize,
}

/// The figures that differ between the first and the last allowed case, and lie between them in all
/// others.
pub(super) fn trends(profiles: &[Profile], incidents: Incidents) -> Vec<Trend> {
    let allowed = allowed(profiles);
    let [first, .., last] = allowed[..] else {
        return Vec::new();
    };
    let mut subjects = subjects(profiles, incidents);
    subjects.push(&[Figure::HitRatio]);

    let mut trends = Vec::new();
    for figure in differing(profiles, &[first, last], &subjects) {
        if has_turn(profiles, &allowed, figure) {
            continue;
        }

        trends.push(Trend {
            figure,
            first,
            last,
            main_step: main_step(profiles, &allowed, figure),
        });
    }
    trends.truncate(MAX_TRENDS);
    trends
}

/// Only the ends would let a reader expect an even slope. Three cases are too few to speak of one.
fn main_step(profiles: &[Profile], cases: &[usize], figure: Figure) -> Option<TrendStep> {
    const MOST: f64 = 2.0 / 3.0;

    let &[first, _, _, .., last] = cases else {
        return None;
    };
    let change = |from: usize, to: usize| {
        let (from, to) = profiles[from]
            .value(figure)
            .zip(profiles[to].value(figure))?;
        Some(to.value() - from.value())
    };

    let whole = change(first, last)?;
    cases
        .array_windows()
        .map(|&[from, to]| TrendStep { from, to })
        .find(|step| change(step.from, step.to).is_some_and(|part| part / whole > MOST))
}

/// Whether one of the cases is clearly better, or clearly worse, than both the first and the last.
fn has_turn(profiles: &[Profile], cases: &[usize], figure: Figure) -> bool {
    let values: Vec<&FigureValue> = cases
        .iter()
        .filter_map(|&case| profiles[case].value(figure))
        .collect();
    let [first, between @ .., last] = &values[..] else {
        return false;
    };

    let ranking = Ranking::by(figure);
    between.iter().any(|value| {
        (ranking.is_worse(value, first) && ranking.is_worse(value, last))
            || (ranking.is_worse(first, value) && ranking.is_worse(last, value))
    })
}

/// The extremes of the gravest figures that differ between the cases that their systems allow.
pub(super) fn extremes(profiles: &[Profile], incidents: Incidents) -> Vec<Extremes> {
    let allowed = allowed(profiles);
    let mut figures = differing(profiles, &allowed, &subjects(profiles, incidents));
    if figures.is_empty() {
        figures = differing(profiles, &allowed, &USUAL);
    }
    figures.truncate(MAX_EXTREMES);

    let mut all: Vec<Extremes> = Vec::new();
    for figure in figures {
        let ranking = Ranking::by(figure);
        let worst = ranking.worst(profiles, &ranking.behind(profiles, &allowed));

        // A case with a wide interval can tie with the best, although its value is the worst.
        let mut best = ranking.best(profiles, &allowed);
        best.retain(|&case| {
            let is_better =
                |&other: &usize| ranking.compare(&profiles[case], &profiles[other]).is_lt();
            worst.iter().all(is_better)
        });
        if best.is_empty() {
            continue;
        }

        // An earlier line may have said it.
        let mut drawback = drawback(profiles, &best, &[figure]);
        if all
            .iter()
            .any(|line| line.best == best && line.drawback == drawback)
        {
            drawback = None;
        }

        let leader = &profiles[best[0]];
        let has_unknown = allowed
            .iter()
            .any(|&case| ranking.is_unranked_rival(&profiles[case], leader));
        all.push(Extremes {
            figure,
            best,
            drawback,
            worst,
            has_unknown,
        });
    }

    for index in 0..all.len() {
        if all[index].drawback.is_some() && (index > 0 || is_worst_said(&all[index], &all)) {
            all[index].worst.clear();
        }
    }
    all
}

/// Whether another line has the worst values of `line` as its drawback.
fn is_worst_said(line: &Extremes, all: &[Extremes]) -> bool {
    all.iter().any(|other| {
        let is_among_best = |case| other.best.binary_search(case).is_ok();
        other.drawback == Some(line.figure) && line.worst.iter().all(is_among_best)
    })
}

/// The gravest figure in which all of the `chosen` cases do badly, other than the `settled` ones.
///
/// Losses, failures and stale reads are bad in themselves. Times and cost are bad only if another
/// case that one could choose has clearly less. A share that all cases have is no drawback.
pub(super) fn drawback(
    profiles: &[Profile],
    chosen: &[usize],
    settled: &[Figure],
) -> Option<Figure> {
    let allowed = allowed(profiles);
    let mut rivals = allowed.clone();
    rivals.retain(|&case| profiles[case].assessment.status() != Status::Misses);

    DRAWBACKS
        .into_iter()
        .filter(|figure| !settled.contains(figure))
        .find(|&figure| is_drawback(figure, profiles, chosen, &allowed, &rivals))
}

/// Whether all `chosen` cases are noticeably bad in this figure, or worse than their `rivals`.
fn is_drawback(
    figure: Figure,
    profiles: &[Profile],
    chosen: &[usize],
    allowed: &[usize],
    rivals: &[usize],
) -> bool {
    let are_above = |least: f64| {
        chosen
            .iter()
            .all(|&case| profiles[case].number(figure) > least)
    };
    let are_behind = || {
        let behind = Ranking::by(figure).behind(profiles, rivals);
        chosen.iter().all(|case| behind.binary_search(case).is_ok())
    };

    match figure {
        Figure::LostWrites => are_above(figure.floor()),
        Figure::Staleness(_) => are_above(NOTICEABLE_STALENESS) && are_behind(),
        Figure::FlowTime(_) | Figure::Read(_) | Figure::Write(_) | Figure::Cost | Figure::Polls => {
            are_behind()
        }
        Figure::PrimaryReads => divert_reads(profiles) && are_behind(),
        Figure::WaitingReads => are_above(NOTICEABLE_SHARE) && are_behind(),
        _ => are_above(NOTICEABLE_SHARE) && !is_shared(profiles, allowed, figure),
    }
}

/// Whether there are several cases, and all have about the same value.
fn is_shared(profiles: &[Profile], cases: &[usize], figure: Figure) -> bool {
    let [first, others @ ..] = cases else {
        return false;
    };

    let ranking = Ranking::by(figure);
    let is_level = |&other: &usize| ranking.are_close(&profiles[*first], &profiles[other]);
    !others.is_empty() && others.iter().all(is_level)
}

/// The cases that are neither forbidden nor overloaded.
pub(super) fn allowed(profiles: &[Profile]) -> Vec<usize> {
    let cases = 0..profiles.len();
    cases
        .filter(|&case| !profiles[case].assessment.is_ruled_out())
        .collect()
}

fn subjects(profiles: &[Profile], incidents: Incidents) -> Vec<Subject> {
    let mut subjects = match incidents {
        Incidents::None => USUAL.to_vec(),
        _ => DURING_INCIDENTS.to_vec(),
    };
    if !incidents.has_faults() && incidents != Incidents::None {
        subjects.push(&[Figure::OriginRequests]);
        subjects.push(&[Figure::READ_P99, Figure::READ_P50]);
    }

    subjects.push(&[Figure::WaitingReads]);
    if divert_reads(profiles) {
        subjects.push(&[Figure::PrimaryReads]);
    }
    subjects
}

fn differing(profiles: &[Profile], among: &[usize], subjects: &[Subject]) -> Vec<Figure> {
    let differs = |&figure: &Figure| is_any_behind(profiles, among, figure);
    subjects
        .iter()
        .filter_map(|subject| subject.iter().copied().find(differs))
        .collect()
}

/// A case with very few stale reads does not count as behind one with even fewer.
fn is_any_behind(profiles: &[Profile], among: &[usize], figure: Figure) -> bool {
    let behind = Ranking::by(figure).behind(profiles, among);
    let least = if figure == Figure::StaleRate {
        RARELY_STALE
    } else {
        f64::NEG_INFINITY
    };
    behind
        .iter()
        .any(|&case| profiles[case].number(figure) > least)
}

/// Whether `a` is worse than `b` by enough to say so, and not by chance.
pub fn is_clearly_worse(figure: Figure, a: &FigureValue, b: &FigureValue) -> bool {
    Ranking::by(figure).is_worse(a, b)
}

/// Those of the cases that no other beats in one of two figures without being behind in the other.
/// This describes their values as a chart shows them, whatever their intervals are. The time grows
/// with the square of their number.
pub fn unbeaten(profiles: &[Profile], cases: &[usize], figures: [&Selection; 2]) -> Vec<usize> {
    let rankings = figures.map(|selection| Ranking::by(selection.clone()));
    let leads = |a: usize, b: usize| {
        let a = &profiles[a];
        let b = &profiles[b];
        rankings
            .iter()
            .any(|ranking| ranking.compare(a, b).is_lt() && !ranking.are_close(a, b))
    };

    let mut unbeaten = cases.to_vec();
    unbeaten.retain(|&case| {
        !cases
            .iter()
            .any(|&other| leads(other, case) && !leads(case, other))
    });
    unbeaten
}
