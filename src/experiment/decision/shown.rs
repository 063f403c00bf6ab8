//! Which cases and figures the table shows, and in which order.

use std::cmp::Ordering;

use edgelag_model::case::{Figure, Goal, Objective, Selection};

use super::checks::Status;
use super::choice::{Choice, MAX_NAMED, covers_all};
use super::figures::FigureValue;
use super::profile::{Incidents, Profile, divert_reads};
use super::ranking::Ranking;
use super::rounding::{RESOLUTION, Rounded};
use super::search::Solution;
use super::verdict::Verdict;

/// With goals, only the cases near the top matter, so a long table is cut early.
const MAX_ROWS_WITH_GOALS: usize = 10;
const MAX_ROWS: usize = 20;
/// The rows of a table that is cut, besides those that the verdict names.
const ROWS_IF_CUT: usize = 8;
/// Servers with less load are not worth a column.
const NOTABLE_LOAD: f64 = 0.1;

/// Always shown if any case is above their floor.
const GRAVE: [Figure; 6] = [
    Figure::LostWrites,
    Figure::FailedAfter,
    Figure::ReadErrorRate,
    Figure::WriteErrorRate,
    Figure::Utilization,
    Figure::FlowFailures,
];

/// Shown while they fit, the most important first.
const USUAL: [Figure; 12] = [
    Figure::FlowFailures,
    Figure::FLOW_P99,
    Figure::FlowRetries,
    Figure::StaleRate,
    Figure::MAX_STALENESS,
    Figure::Polls,
    Figure::READ_P99,
    Figure::READ_P50,
    Figure::WRITE_P99,
    Figure::WRITE_P50,
    Figure::Cost,
    Figure::HitRatio,
];

/// Shown after the usual ones, unless they are about zero.
const RARE: [Figure; 8] = [
    Figure::ReadErrorRate,
    Figure::WriteErrorRate,
    Figure::MonotonicReadsViolations,
    Figure::LostUpdates,
    Figure::Utilization,
    Figure::OriginRequests,
    Figure::WaitingReads,
    Figure::PrimaryReads,
];

/// The rows and columns of the table of a run.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Shown {
    /// All cases: the best first, or in the order of the number that varies.
    pub all_cases: Vec<usize>,
    /// Those of them that a short table has, in the same order.
    pub cases: Vec<usize>,
    /// The figures of the goals and the objective or, without any, those of the verdict.
    pub subjects: Vec<Selection>,
    /// The figures that the table must have: the subjects, grave ones, and prices to compare.
    pub required: Vec<Selection>,
    /// The figures that it has if there is room, the most important first.
    pub optional: Vec<Selection>,
    /// All other figures that any case has.
    pub further: Vec<Selection>,
}

/// What the rows and columns follow from.
pub(super) struct Basis<'a> {
    pub(super) profiles: &'a [Profile],
    pub(super) verdict: &'a Verdict,
    pub(super) goals: &'a [Goal],
    pub(super) objective: Option<&'a Objective>,
    pub(super) is_ordered: bool,
}

impl Basis<'_> {
    pub(super) fn shown(&self) -> Shown {
        let subjects = self.subjects();
        let all_cases = self.order(&subjects);

        let mut figures = subjects.clone();
        add_new(&mut figures, self.grave_figures());
        let required = figures.len();
        add_new(&mut figures, self.optional_figures());
        let optional = figures.len();
        let known = |&figure: &Figure| self.highest(figure).is_some();
        add_new(&mut figures, Figure::LISTED.into_iter().filter(known));

        Shown {
            cases: self.short_list(&all_cases),
            all_cases,
            subjects,
            required: figures[..required].to_vec(),
            optional: figures[required..optional].to_vec(),
            further: figures[optional..].to_vec(),
        }
    }

    fn subjects(&self) -> Vec<Selection> {
        let mut subjects: Vec<Selection> = match self.verdict {
            Verdict::Trends(all) => all.iter().map(|trend| trend.figure.into()).collect(),
            Verdict::Differences(all) => all.iter().map(|line| line.figure.into()).collect(),
            _ => Vec::new(),
        };

        // The load is in the names of the cases.
        let objective = self.objective.map(|objective| &objective.selection);
        let objective = objective.filter(|selection| selection.figure != Figure::Throughput);
        let of_goals = self.goals.iter().map(|goal| &goal.selection);
        for selection in of_goals.chain(objective) {
            if !subjects.contains(selection) {
                subjects.push(selection.clone());
            }
        }
        subjects
    }

    fn highest(&self, figure: Figure) -> Option<f64> {
        let values = self.profiles.iter().filter_map(|case| case.value(figure));
        values.map(FigureValue::value).max_by(f64::total_cmp)
    }

    fn grave_figures(&self) -> Vec<Figure> {
        let mut figures = GRAVE.to_vec();
        figures.retain(|&figure| self.highest(figure) > Some(figure.floor()));

        let priced = self
            .profiles
            .iter()
            .filter_map(|case| case.value(Figure::Cost));
        if priced.count() > 1 {
            figures.push(Figure::Cost);
        }
        figures
    }

    fn optional_figures(&self) -> Vec<Figure> {
        let mut figures = Vec::new();
        let has_faults = Incidents::of_all(self.profiles).has_faults();
        for figure in USUAL {
            let is_telling = match figure {
                // Cache hits of the whole run say nothing about a fault.
                Figure::HitRatio => !has_faults,
                // A column that is empty in most rows would displace a useful one.
                Figure::Polls => self.is_in_half_of_cases(figure),
                Figure::StaleRate => !self.repeats_broken_flows(figure),
                _ => true,
            };
            if is_telling && self.highest(figure).is_some() {
                figures.push(figure);
            }
        }

        // Without a fault, this is only the longest latency.
        if has_faults && self.highest(Figure::LongestOutage).is_some() {
            figures.push(Figure::LongestOutage);
        }

        for figure in RARE {
            let least = match figure {
                Figure::Utilization => NOTABLE_LOAD,
                // Without caches, these are simply all reads.
                Figure::OriginRequests if self.highest(Figure::HitRatio).is_none() => continue,
                Figure::PrimaryReads if !divert_reads(self.profiles) => continue,
                _ => RESOLUTION,
            };
            if self.highest(figure) > Some(least) {
                figures.push(figure);
            }
        }
        figures
    }

    /// If all reads are those of flows that look for their own write, these figures are the same.
    fn repeats_broken_flows(&self, figure: Figure) -> bool {
        self.profiles.iter().all(|case| {
            let rounded = |it: Figure| Some(Rounded::of(it, case.value(it)?.value(), 0));
            case.namespaces.is_empty()
                && case.flows.iter().any(|advice| advice.requires_own_write)
                && rounded(figure) == rounded(Figure::FlowFailures)
        })
    }

    fn is_in_half_of_cases(&self, figure: Figure) -> bool {
        let with_value = self
            .profiles
            .iter()
            .filter(|case| case.value(figure).is_some());
        2 * with_value.count() >= self.profiles.len()
    }

    fn order(&self, subjects: &[Selection]) -> Vec<usize> {
        let mut cases: Vec<usize> = (0..self.profiles.len()).collect();
        if self.is_ordered {
            return cases;
        }

        let none_meets = self.verdict.outcome(self.profiles) == Some(Status::Misses);
        let rankings: Vec<Ranking> = if none_meets {
            Vec::new()
        } else {
            match self.objective {
                Some(objective) => vec![Ranking::by_objective(objective)],
                None if self.goals.is_empty() => {
                    subjects.iter().cloned().map(Ranking::by).collect()
                }
                None => Vec::new(),
            }
        };

        let standing = |case: &Profile| (case.assessment.status(), case.assessment.is_forbidden());
        cases.sort_by(|&a, &b| {
            let a = &self.profiles[a];
            let b = &self.profiles[b];
            let by_figures = rankings.iter().map(|ranking| ranking.compare(a, b));
            standing(a)
                .cmp(&standing(b))
                .then(by_figures.fold(Ordering::Equal, Ordering::then))
                .then(a.used().total_cmp(&b.used()))
        });
        cases
    }

    /// The cases that the verdict names, and others: the first ones if there is a choice to make,
    /// or else some that show the range.
    fn short_list(&self, order: &[usize]) -> Vec<usize> {
        if let Verdict::Choice(Choice::Solved(solutions)) = self.verdict
            && !self.is_ordered
        {
            return solutions.all.iter().filter_map(Solution::case).collect();
        }

        let is_cut_early = !self.goals.is_empty() && !self.is_ordered;
        let most = if is_cut_early {
            MAX_ROWS_WITH_GOALS
        } else {
            MAX_ROWS
        };
        if order.len() <= most {
            return order.to_vec();
        }

        let mut kept = if self.is_ordered {
            spread(order)
        } else {
            match self.verdict {
                Verdict::Differences(all) if !all.is_empty() => self.range_of(all[0].figure, order),
                _ => order[..ROWS_IF_CUT].to_vec(),
            }
        };
        for group in self.verdict.groups() {
            // Of cases that tie and that the verdict only counts, one is enough to compare with.
            let is_counted = group.len() > MAX_NAMED && self.goals.is_empty();
            let rows = if is_counted { 1 } else { MAX_NAMED };
            kept.extend(group.iter().take(rows));
        }

        order
            .iter()
            .copied()
            .filter(|case| kept.contains(case))
            .collect()
    }

    /// The first case, and those that do not tie with it in `figure`; of too many, only some.
    fn range_of(&self, figure: Figure, order: &[usize]) -> Vec<usize> {
        let ranking = Ranking::by(figure);
        let first = order[0];

        let mut cases = order.to_vec();
        cases.retain(|&case| {
            case == first || !ranking.are_close(&self.profiles[case], &self.profiles[first])
        });
        if cases.len() > MAX_ROWS {
            return spread(&cases);
        }
        cases
    }
}

/// [`ROWS_IF_CUT`] of the cases at even distances, from the first to the last.
fn spread(cases: &[usize]) -> Vec<usize> {
    let rows = 0..ROWS_IF_CUT;
    rows.map(|row| cases[row * (cases.len() - 1) / (ROWS_IF_CUT - 1)])
        .collect()
}

/// Appends the figures that are not yet there. The worst city stands for all, a single one does not.
fn add_new(selections: &mut Vec<Selection>, figures: impl IntoIterator<Item = Figure>) {
    for figure in figures {
        let is_there = |known: &Selection| known.figure == figure && covers_all(known);
        if !selections.iter().any(is_there) {
            selections.push(figure.into());
        }
    }
}
