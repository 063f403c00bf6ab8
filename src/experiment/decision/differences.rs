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
    /// The worst case and those that tie with it.
    pub worst: Vec<usize>,
    /// Whether some cases have no value, so that one of them might be better.
    pub has_unknown: bool,
}

/// The figures that differ between the first and the last case.
pub(super) fn trends(profiles: &[Profile], incidents: Incidents) -> Vec<Figure> {
    let mut subjects = subjects(incidents);
    subjects.push(&[Figure::Hits]);

    let mut figures = differing(profiles, &[0, profiles.len() - 1], &subjects);
    figures.truncate(MAX_TRENDS);
    figures
}

/// The extremes of the gravest figures that differ between the cases that their systems allow.
pub(super) fn extremes(profiles: &[Profile], incidents: Incidents) -> Vec<Extremes> {
    let allowed = allowed(profiles);
    let mut figures = differing(profiles, &allowed, &subjects(incidents));
    if figures.is_empty() {
        figures = differing(profiles, &allowed, &USUAL);
    }
    figures.truncate(MAX_EXTREMES);

    let mut all = Vec::new();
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

        let lacks_value = |&case: &usize| profiles[case].value(figure).is_none();
        all.push(Extremes {
            figure,
            drawback: drawback(profiles, &best, &[figure]),
            best,
            worst,
            has_unknown: allowed.iter().any(lacks_value),
        });
    }

    // A drawback adds nothing if another line names the same cases as the worst in it, or if an
    // earlier line has it.
    for index in (0..all.len()).rev() {
        let Extremes { best, drawback, .. } = &all[index];
        let is_said = all.iter().any(|other| {
            let is_among_worst = |case| other.worst.binary_search(case).is_ok();
            Some(other.figure) == *drawback && best.iter().all(is_among_worst)
        });
        let mut earlier = all[..index].iter();
        let is_repeated = earlier.any(|other| other.best == *best && other.drawback == *drawback);
        if is_said || is_repeated {
            all[index].drawback = None;
        }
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
