//! When two values of a figure are different or tied, and which cases are the best.

use std::cmp::Ordering;

use edgelag_model::case::{Better, Figure, Objective, Selection, Unit};
use edgelag_stats::{Outcomes, difference};

use super::figures::FigureValue;
use super::profile::Profile;
use super::rounding::RESOLUTION;

/// Two values differ only if their gap exceeds this share of the smaller one.
const MIN_GAP: f64 = 0.05;

/// An order of cases by one figure, the best first.
#[derive(Clone, Debug)]
pub(super) struct Ranking {
    selection: Selection,
    is_lower_better: bool,
}

/// A case that has a value of the figure.
#[derive(Clone, Copy)]
struct Entry<'a> {
    case: usize,
    value: &'a FigureValue,
}

impl Ranking {
    pub(super) fn by(selection: impl Into<Selection>) -> Ranking {
        let selection = selection.into();
        let is_lower_better = selection.figure.better() != Better::Higher;
        Ranking {
            selection,
            is_lower_better,
        }
    }

    pub(super) fn by_objective(objective: &Objective) -> Ranking {
        Ranking {
            selection: objective.selection.clone(),
            is_lower_better: objective.minimize,
        }
    }

    /// Orders two cases. Those without a value, or with only a lower bound, come last.
    pub(super) fn compare(&self, a: &Profile, b: &Profile) -> Ordering {
        let place = |profile: &Profile| match profile.value(&self.selection) {
            Some(value) if !self.is_open_ended(value) => self.turned(value.value()),
            _ => f64::INFINITY,
        };
        place(a).total_cmp(&place(b))
    }

    /// Of the cases `among`, those that no other one beats, in the order of `among`. A case whose value
    /// is unknown, or may be any worse, is never the best.
    pub(super) fn best(&self, profiles: &[Profile], among: &[usize]) -> Vec<usize> {
        let mut entries = self.entries(profiles, among);
        entries.retain(|entry| !self.is_open_ended(entry.value));

        // A leader with a wide interval would tie with cases that are clearly worse than others.
        let rivals = [self.leader(&entries), self.surest(&entries)];
        entries.retain(|entry| {
            let mut rivals = rivals.iter().flatten();
            !rivals.any(|rival| self.beats(rival, entry.value))
        });
        entries.iter().map(|entry| entry.case).collect()
    }

    /// The first and the last of the cases `among`; `None` if there are none.
    pub(super) fn ends<'a>(
        &self,
        profiles: &'a [Profile],
        among: &[usize],
    ) -> Option<(&'a Profile, &'a Profile)> {
        let cases = among.iter().map(|&case| &profiles[case]);
        let first = cases.clone().min_by(|a, b| self.compare(a, b))?;
        Some((first, cases.max_by(|a, b| self.compare(a, b))?))
    }

    /// Of the cases `among`, the worst one and all that are close to it.
    pub(super) fn worst(&self, profiles: &[Profile], among: &[usize]) -> Vec<usize> {
        let entries = self.entries(profiles, among);
        let last = entries
            .iter()
            .max_by(|a, b| self.compare_values(a.value, b.value));
        let Some(last) = last else {
            return Vec::new();
        };

        let cases = entries.iter().map(|entry| entry.case);
        cases
            .filter(|&case| self.are_close(&profiles[case], &profiles[last.case]))
            .collect()
    }

    /// The cases `among` that are different from one of them, and worse.
    pub(super) fn behind(&self, profiles: &[Profile], among: &[usize]) -> Vec<usize> {
        let entries = self.entries(profiles, among);
        let rivals = [self.leader(&entries), self.surest(&entries)];

        let behind = entries.iter().filter(|entry| {
            rivals
                .iter()
                .flatten()
                .any(|rival| self.is_worse(entry.value, rival))
        });
        behind.map(|entry| entry.case).collect()
    }

    /// Whether case `a` has a better value than `b`, and does not tie with it.
    pub(super) fn is_ahead(&self, a: &Profile, b: &Profile) -> bool {
        let selection = &self.selection;
        match (a.value(selection), b.value(selection)) {
            (Some(a), Some(b)) => self.beats(a, b),
            _ => false,
        }
    }

    /// Whether a case has a value that can be the best one.
    pub(super) fn can_rank(&self, profile: &Profile) -> bool {
        let value = profile.value(&self.selection);
        value.is_some_and(|value| !self.is_open_ended(value))
    }

    /// Whether a case [cannot be ranked](Self::can_rank), but may be as good as the `leader`.
    pub(super) fn is_unranked_rival(&self, case: &Profile, leader: &Profile) -> bool {
        !self.can_rank(case) && !self.is_ahead(leader, case)
    }

    /// Whether two cases tie, and not merely because their intervals are wide.
    pub(super) fn are_close(&self, a: &Profile, b: &Profile) -> bool {
        let values = a.value(&self.selection).zip(b.value(&self.selection));
        values.is_some_and(|(a, b)| !has_gap(self.selection.figure, a.value(), b.value()))
    }

    /// Whether `a` is different from `b`, worse, and large enough to mention.
    pub(super) fn is_worse(&self, a: &FigureValue, b: &FigureValue) -> bool {
        let floor = self.selection.figure.floor();
        a.value().max(b.value()) > floor && !self.is_open_ended(b) && self.beats(b, a)
    }

    fn beats(&self, a: &FigureValue, b: &FigureValue) -> bool {
        self.compare_values(a, b).is_lt() && are_different(self.selection.figure, a, b)
    }

    fn is_open_ended(&self, value: &FigureValue) -> bool {
        value.is_unbounded() && self.is_lower_better
    }

    /// The number with a sign that makes lower better.
    fn turned(&self, number: f64) -> f64 {
        if self.is_lower_better {
            number
        } else {
            -number
        }
    }

    fn compare_values(&self, a: &FigureValue, b: &FigureValue) -> Ordering {
        self.turned(a.value()).total_cmp(&self.turned(b.value()))
    }

    fn entries<'a>(&self, profiles: &'a [Profile], among: &[usize]) -> Vec<Entry<'a>> {
        let entry = |&case: &usize| {
            let value = profiles[case].value(&self.selection)?;
            Some(Entry { case, value })
        };
        among.iter().filter_map(entry).collect()
    }

    /// The best value.
    fn leader<'a>(&self, entries: &[Entry<'a>]) -> Option<&'a FigureValue> {
        let values = entries.iter().map(|entry| entry.value);
        values.min_by(|a, b| self.compare_values(a, b))
    }

    /// The value whose interval has the best bad end.
    fn surest<'a>(&self, entries: &[Entry<'a>]) -> Option<&'a FigureValue> {
        let bad_end = |value: &FigureValue| {
            let (low, high) = value.range();
            self.turned(low).max(self.turned(high))
        };
        let values = entries.iter().map(|entry| entry.value);
        values.min_by(|a, b| bad_end(a).total_cmp(&bad_end(b)))
    }
}

/// The one rule for whether two cases differ: the interval of their difference excludes zero, and
/// the gap exceeds [`MIN_GAP`].
pub(super) fn are_different(figure: Figure, a: &FigureValue, b: &FigureValue) -> bool {
    let (low, high) = difference_range(a, b);
    (low > 0.0 || high < 0.0) && has_gap(figure, a.value(), b.value())
}

/// Whether more trials may show that two values differ, although they do not so far.
pub(super) fn may_differ(figure: Figure, a: &FigureValue, b: &FigureValue) -> bool {
    let (low, high) = difference_range(a, b);
    let may_have_gap = |gap: f64| has_gap(figure, a.value(), (a.value() + gap).max(0.0));
    // The interval of a maximum ends at a bound, which no trial moves.
    !figure.is_maximum()
        && !are_different(figure, a, b)
        && (may_have_gap(low) || may_have_gap(high))
}

/// The interval of `b` − `a`. Cases share their random numbers, so their trials are compared in pairs.
/// Values that have none for each trial, such as maxima, are compared by their own intervals.
fn difference_range(a: &FigureValue, b: &FigureValue) -> (f64, f64) {
    let paired = difference(&a.sampled(), &b.sampled(), Outcomes::MayDiffer);
    let (a, b) = (a.range(), b.range());
    paired.interval.unwrap_or((b.0 - a.1, b.1 - a.0))
}

fn has_gap(figure: Figure, a: f64, b: f64) -> bool {
    let has_resolution = matches!(figure.unit(), Unit::Share | Unit::Seconds);
    if has_resolution && a.max(b) < RESOLUTION {
        return false;
    }

    // A hit ratio of 90% means twice as many misses as one of 95%.
    let is_complement = figure.unit() == Unit::Share && figure.better() == Better::Higher;
    let (a, b) = if is_complement {
        (1.0 - a, 1.0 - b)
    } else {
        (a, b)
    };
    (a - b).abs() > MIN_GAP * a.min(b)
}
