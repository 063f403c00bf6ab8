//! How several cases differ, if the user has stated no goals.

use edgelag_core::case::Figure;

use super::profile::{Incidents, Profile};
use super::ranking::{NOTICEABLE_SHARE, Ranking};

/// The most figures that are compared between the best and the worst case.
const MAX_EXTREMES: usize = 4;
/// The most figures that are followed from the first to the last value of a setting.
const MAX_TRENDS: usize = 3;
/// Old values that last fewer seconds are no drawback.
const NOTICEABLE_STALENESS: f64 = 1.0;

/// Figures on one subject. Only the first one that differs is worth a line.
type Subject = &'static [Figure];

const USUAL: [Subject; 6] = [
    &[Figure::LostWrites],
    &[Figure::OwnMissed],
    &[Figure::Stale, Figure::MAX_STALENESS],
    &[Figure::READ_P99, Figure::READ_P50],
    &[Figure::WRITE_P99, Figure::WRITE_P50],
    &[Figure::Cost],
];

const DURING_INCIDENTS: [Subject; 5] = [
    &[Figure::LostWrites],
    &[Figure::FailedAfter],
    &[Figure::FailedReads],
    &[Figure::FailedWrites, Figure::UnansweredFor],
    &[Figure::Stale],
];

/// The figures that can be the drawback of a case, the gravest first.
const DRAWBACKS: [Figure; 10] = [
    Figure::LostWrites,
    Figure::FailedAfter,
    Figure::FailedReads,
    Figure::FailedWrites,
    Figure::OwnMissed,
    Figure::Stale,
    Figure::MAX_STALENESS,
    Figure::READ_P99,
    Figure::WRITE_P99,
    Figure::Cost,
];

/// The best and the worst cases in a figure that differs.
#[derive(Clone, PartialEq, Debug)]
pub struct Extremes {
    /// The figure.
    pub figure: Figure,
    /// The best case and those that tie with it.
    pub best: Vec<usize>,
    /// The gravest figure in which all the best cases do badly.
    pub drawback: Option<Figure>,
    /// The worst case and those that tie with it. After the first figure, it is left out if there is
    /// a drawback: whoever would choose the best case needs to know that more.
    pub worst: Vec<usize>,
    /// Whether some cases have no value, so that one of them might be better.
    pub has_unknown: bool,
}

/// A figure that rises or falls from the first to the last value of a setting.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Trend {
    /// The figure.
    pub figure: Figure,
    /// The last case up to which the figure stays where it began; 0 if it changes at once.
    pub level_until: usize,
}

/// The figures that differ between the first and the last case, and lie between them in all others.
pub(super) fn trends(profiles: &[Profile], incidents: Incidents) -> Vec<Trend> {
    let mut subjects = subjects(incidents);
    subjects.push(&[Figure::Hits]);

    let mut trends = Vec::new();
    for figure in differing(profiles, &[0, profiles.len() - 1], &subjects) {
        let ranking = Ranking::by(figure);
        if has_turn(profiles, figure) {
            continue;
        }

        let later = profiles[1..].iter();
        let level = later.take_while(|profile| ranking.are_close(profile, &profiles[0]));
        trends.push(Trend {
            figure,
            level_until: level.count(),
        });
    }
    trends.truncate(MAX_TRENDS);
    trends
}

/// Whether a case is clearly better, or clearly worse, than both the first and the last one.
fn has_turn(profiles: &[Profile], figure: Figure) -> bool {
    let ranking = Ranking::by(figure);
    let first = profiles[0].value(figure);
    let Some((first, last)) = first.zip(profiles[profiles.len() - 1].value(figure)) else {
        return false;
    };

    let mut values = profiles.iter().filter_map(|profile| profile.value(figure));
    values.any(|value| {
        (ranking.is_worse(value, first) && ranking.is_worse(value, last))
            || (ranking.is_worse(first, value) && ranking.is_worse(last, value))
    })
}

/// The extremes of the gravest figures that differ between the cases that their systems allow.
pub(super) fn extremes(profiles: &[Profile], incidents: Incidents) -> Vec<Extremes> {
    let allowed = allowed(profiles);
    let mut figures = differing(profiles, &allowed, &subjects(incidents));
    if figures.is_empty() {
        figures = differing(profiles, &allowed, &USUAL);
    }
    figures.truncate(MAX_EXTREMES);

    let mut all: Vec<Extremes> = Vec::new();
    for figure in figures {
        let ranking = Ranking::by(figure);
        let mut worst = ranking.worst(profiles, &ranking.behind(profiles, &allowed));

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
        if drawback.is_some() && !all.is_empty() {
            worst.clear();
        }

        let lacks_value = |&case: &usize| profiles[case].value(figure).is_none();
        all.push(Extremes {
            figure,
            best,
            drawback,
            worst,
            has_unknown: allowed.iter().any(lacks_value),
        });
    }
    all
}

/// The gravest figure in which all of the `chosen` cases do badly, other than the `settled` ones.
///
/// Losses, failures and stale reads are bad in themselves. Times and cost are bad only if another
/// case has clearly less.
pub(super) fn drawback(
    profiles: &[Profile],
    chosen: &[usize],
    settled: &[Figure],
) -> Option<Figure> {
    let allowed = allowed(profiles);
    let is_drawback = |&figure: &Figure| {
        let are_above = |least: f64| {
            chosen
                .iter()
                .all(|&case| profiles[case].number(figure) > least)
        };
        let are_behind = || {
            let behind = Ranking::by(figure).behind(profiles, &allowed);
            chosen.iter().all(|case| behind.binary_search(case).is_ok())
        };

        match figure {
            Figure::LostWrites => are_above(figure.floor()),
            Figure::StaleFor(_) => are_above(NOTICEABLE_STALENESS) && are_behind(),
            Figure::Read(_) | Figure::Write(_) | Figure::Cost => are_behind(),
            _ => are_above(NOTICEABLE_SHARE),
        }
    };

    let open = DRAWBACKS.into_iter();
    open.filter(|figure| !settled.contains(figure))
        .find(is_drawback)
}

fn allowed(profiles: &[Profile]) -> Vec<usize> {
    let cases = 0..profiles.len();
    cases
        .filter(|&case| !profiles[case].assessment.is_forbidden())
        .collect()
}

fn subjects(incidents: Incidents) -> Vec<Subject> {
    let mut subjects = match incidents {
        Incidents::None => USUAL.to_vec(),
        _ => DURING_INCIDENTS.to_vec(),
    };
    if !incidents.has_faults() && incidents != Incidents::None {
        subjects.push(&[Figure::Origin]);
    }
    subjects
}

fn differing(profiles: &[Profile], among: &[usize], subjects: &[Subject]) -> Vec<Figure> {
    let differs = |&figure: &Figure| !Ranking::by(figure).behind(profiles, among).is_empty();
    subjects
        .iter()
        .filter_map(|subject| subject.iter().copied().find(differs))
        .collect()
}
