//! When two values of a figure are different or tied, and which cases are the best.

use std::cmp::Ordering;

use edgelag_model::case::{Better, Figure, Objective, Selection, Unit};
use edgelag_stats::{Outcomes, difference};

use super::figures::FigureValue;
use super::profile::Profile;
use super::rounding::{RESOLUTION, Rounded};

/// Values are different only if the greater is more than this many times the smaller.
const DIFFERENT_RATIO: f64 = 1.2;
/// Values within this ratio are tied, unless their intervals are apart.
const TIED_RATIO: f64 = 1.05;
/// A share from which on users notice it, whatever its interval.
pub(super) const NOTICEABLE_SHARE: f64 = 0.01;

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

    /// Of the cases `among`, the best one and all that tie with it, in the order of `among`. A case
    /// whose value is unknown, or may be any worse, is never the best.
    pub(super) fn best(&self, profiles: &[Profile], among: &[usize]) -> Vec<usize> {
        let mut entries = self.entries(profiles, among);
        entries.retain(|entry| !self.is_open_ended(entry.value));
        if let Some(finalist) = self.finalist(&entries) {
            entries.retain(|entry| !self.has_lost_early(entry.value, finalist));
        }
        let (Some(leader), Some(surest)) = (self.leader(&entries), self.surest(&entries)) else {
            return Vec::new();
        };

        // A leader with a wide interval would otherwise tie with cases that are clearly worse.
        entries.retain(|entry| {
            self.are_tied(entry.value, leader) && !self.is_worse(entry.value, surest)
        });
        entries.iter().map(|entry| entry.case).collect()
    }

    /// The [best](Self::best) cases, without those that a paired comparison of trials shows to be
    /// worse.
    pub(super) fn chosen(&self, profiles: &[Profile], among: &[usize]) -> Vec<usize> {
        let mut entries = self.entries(profiles, &self.best(profiles, among));
        if let Some(finalist) = self.finalist(&entries) {
            entries.retain(|entry| !self.loses_in_pairs(entry.value, finalist));
        }
        entries.iter().map(|entry| entry.case).collect()
    }

    /// About how many trials in total separate the best of the `tied` cases from all that are not
    /// level with it, if their differences persist; `None` if that is unknown.
    pub(super) fn trials_to_separate(&self, profiles: &[Profile], tied: &[usize]) -> Option<u64> {
        let entries = self.entries(profiles, tied);
        let leader = self.leader(&entries)?;

        let mut most = None;
        for Entry { value, .. } in entries {
            if self.read_alike(leader, value) || are_within_tied_ratio(leader, value) {
                continue;
            }
            let paired = difference(&leader.sampled(), &value.sampled(), Outcomes::MayDiffer);
            most = most.max(Some(paired.additional_trials?));
        }
        Some(most?.saturating_add(u64::from(leader.estimate.trials)))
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
            (Some(a), Some(b)) => self.compare_values(a, b).is_lt() && !self.are_tied(a, b),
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
        let selection = &self.selection;
        match (a.value(selection), b.value(selection)) {
            (Some(a), Some(b)) => {
                let are_far = self.is_far_worse(a, b) || self.is_far_worse(b, a);
                self.read_alike(a, b) || (self.are_tied(a, b) && !are_far)
            }
            _ => false,
        }
    }

    /// Whether two cases have about the same value, however well the trials separate them.
    pub(super) fn are_level(&self, a: &Profile, b: &Profile) -> bool {
        let values = a.value(&self.selection).zip(b.value(&self.selection));
        values.is_some_and(|(a, b)| self.read_alike(a, b) || are_within_tied_ratio(a, b))
    }

    /// Whether `a` is different from `b`, and worse: by enough to say so, and not by chance.
    pub(super) fn is_worse(&self, a: &FigureValue, b: &FigureValue) -> bool {
        let figure = self.selection.figure;
        if figure == Figure::Utilization {
            return a.value() > figure.floor() && b.value() <= figure.floor();
        }

        a.value().max(b.value()) > figure.floor()
            && !self.is_open_ended(b)
            && self.is_far_worse(a, b)
            && !self.read_alike(a, b)
            && self.are_apart(a, b)
    }

    /// Whether two values read the same, are close, or cannot be separated by the trials.
    fn are_tied(&self, a: &FigureValue, b: &FigureValue) -> bool {
        if self.read_alike(a, b) {
            return true;
        }

        let are_close = are_within_tied_ratio(a, b);
        if a.estimate.interval.is_none() || b.estimate.interval.is_none() {
            return are_close;
        }
        !self.are_apart(a, b) && (are_close || !differ_in_pairs(a, b))
    }

    /// Whether `value` has fewer trials than `finalist`, and is worse in those that both have.
    ///
    /// The search stops such a case early. Its interval stays wide, and its few trials may be lucky
    /// ones for all cases, so by itself it could tie with the winner or even beat it.
    fn has_lost_early(&self, value: &FigureValue, finalist: &FigureValue) -> bool {
        let Some(rival) = finalist.of_first_trials(value.variation.deviations.len()) else {
            return false;
        };

        self.compare_values(&rival, value).is_lt()
            && !self.read_alike(&rival, value)
            && !are_within_tied_ratio(&rival, value)
            && differ_in_pairs(&rival, value)
    }

    /// Whether `value` is visibly worse than `finalist` in the trials that both have.
    fn loses_in_pairs(&self, value: &FigureValue, finalist: &FigureValue) -> bool {
        let of_same_trials = finalist.of_first_trials(value.variation.deviations.len());
        let rival = of_same_trials.as_ref().unwrap_or(finalist);

        self.compare_values(rival, value).is_lt()
            && !self.read_alike(finalist, value)
            && differ_in_pairs(rival, value)
    }

    fn read_alike(&self, a: &FigureValue, b: &FigureValue) -> bool {
        let figure = self.selection.figure;
        let has_resolution = matches!(figure.unit(), Unit::Share | Unit::Seconds);
        let are_too_small = has_resolution && a.value().max(b.value()) < RESOLUTION;

        are_too_small || Rounded::of(figure, a.value(), 0) == Rounded::of(figure, b.value(), 0)
    }

    /// Whether the intervals do not overlap.
    fn are_apart(&self, a: &FigureValue, b: &FigureValue) -> bool {
        // What never happened in a few trials has a very wide interval, because it might happen in
        // bursts. That must not hide what does happen in another case.
        let is_share = self.selection.figure.unit() == Unit::Share;
        let is_one_zero = a.value().min(b.value()) == 0.0;
        if is_share && is_one_zero && a.value().max(b.value()) >= NOTICEABLE_SHARE {
            return true;
        }

        !a.overlaps(b)
    }

    fn is_far_worse(&self, a: &FigureValue, b: &FigureValue) -> bool {
        if self.is_lower_better {
            a.value() > DIFFERENT_RATIO * b.value()
        } else if self.selection.figure.unit() == Unit::Share {
            // 90 % of hits are twice as many misses as 95 %.
            1.0 - a.value() > DIFFERENT_RATIO * (1.0 - b.value())
        } else {
            b.value() > DIFFERENT_RATIO * a.value()
        }
    }

    fn is_open_ended(&self, value: &FigureValue) -> bool {
        value.is_at_least && self.is_lower_better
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

    /// The best of the values with the most trials.
    fn finalist<'a>(&self, entries: &[Entry<'a>]) -> Option<&'a FigureValue> {
        let values = entries.iter().map(|entry| entry.value);
        values.min_by(|a, b| {
            let by_trials = b.estimate.trials.cmp(&a.estimate.trials);
            by_trials.then(self.compare_values(a, b))
        })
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

fn are_within_tied_ratio(a: &FigureValue, b: &FigureValue) -> bool {
    a.value().max(b.value()) <= TIED_RATIO * a.value().min(b.value())
}

/// Whether the trials separate two values when compared one by one. The cases of a scenario share
/// their random numbers, so this can succeed although the intervals overlap.
fn differ_in_pairs(a: &FigureValue, b: &FigureValue) -> bool {
    if a.estimate.trials != b.estimate.trials {
        return false;
    }
    let paired = difference(&a.sampled(), &b.sampled(), Outcomes::MayDiffer);
    paired
        .interval
        .is_some_and(|(low, high)| low > 0.0 || high < 0.0)
}
