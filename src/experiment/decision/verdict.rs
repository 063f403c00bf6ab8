//! The verdict of a run: which kind it is, and what it states.

use edgelag_model::case::{Figure, Objective};

use super::checks::Status;
use super::choice::Choice;
use super::differences::{Extremes, Trend, allowed, extremes, trends};
use super::findings::CaseVerdict;
use super::profile::{Incidents, Profile};
use super::ranking::Ranking;

/// What a run says first. Cases are positions in the list of profiles, in ascending order.
#[derive(Clone, PartialEq, Debug)]
pub enum Verdict {
    /// No trial has finished, or no operation started after the warm-up.
    NoResults,
    /// What happens in the only case.
    OneCase(CaseVerdict),
    /// One number varies, and these figures differ between its first and its last value.
    Trends(Vec<Trend>),
    /// The best and the worst cases in each figure that differs; empty if none does.
    Differences(Vec<Extremes>),
    /// Which cases meet the goals, and which is the best.
    Choice(Choice),
}

impl Verdict {
    /// `is_ordered` says whether the cases are the values of one number.
    pub(super) fn of(
        profiles: &[Profile],
        objective: Option<&Objective>,
        is_ordered: bool,
    ) -> Verdict {
        let has_goals = profiles.iter().any(Profile::has_goals);
        if profiles.is_empty() || !(has_goals || profiles.iter().any(Profile::has_operations)) {
            return Verdict::NoResults;
        }
        if let [only] = profiles {
            return Verdict::OneCase(CaseVerdict::of(only));
        }

        let can_optimise = objective.is_some_and(|objective| {
            let ranking = Ranking::by_objective(objective);
            profiles.iter().any(|profile| ranking.can_rank(profile))
        });
        if has_goals || can_optimise {
            return Verdict::Choice(Choice::among(profiles, objective));
        }

        let incidents = Incidents::of_all(profiles);
        if is_ordered {
            let trends = trends(profiles, incidents);
            if !trends.is_empty() {
                return Verdict::Trends(trends);
            }
        }
        Verdict::Differences(extremes(profiles, incidents))
    }

    /// The cases that the user should choose; empty if the verdict recommends none.
    pub fn chosen(&self) -> &[usize] {
        match self {
            Verdict::Choice(choice) => choice.chosen(),
            _ => &[],
        }
    }

    /// Whether the goals can be met, which decides the exit code; `None` if nothing was required.
    /// What no system allows cannot be done, with or without goals.
    pub(super) fn outcome(&self, profiles: &[Profile]) -> Option<Status> {
        if !profiles.is_empty() && allowed(profiles).is_empty() {
            return Some(Status::Misses);
        }

        match self {
            Verdict::Choice(Choice::Solved(solutions)) => Some(solutions.status()),
            Verdict::Choice(Choice::Undecided { .. }) => Some(Status::Undecided),
            Verdict::Choice(Choice::NoneMeets { .. }) => Some(Status::Misses),
            Verdict::Choice(_) => Some(Status::Meets),
            Verdict::OneCase(_) if !profiles[0].assessment.checks.is_empty() => {
                Some(profiles[0].assessment.status())
            }
            _ => None,
        }
    }

    /// Whether the verdict states the value that a case has in a figure.
    pub(super) fn states(&self, profiles: &[Profile], case: usize, figure: Figure) -> bool {
        match self {
            Verdict::NoResults => false,
            Verdict::OneCase(findings) => findings.figures(&profiles[case]).contains(&figure),
            Verdict::Trends(trends) => trends
                .iter()
                .any(|trend| trend.figure == figure && (case == trend.first || case == trend.last)),
            Verdict::Differences(all) => all.iter().any(|line| {
                let is_worst = line.figure == figure && line.worst.contains(&case);
                is_worst || (line.drawback == Some(figure) && line.best.contains(&case))
            }),
            Verdict::Choice(choice) => {
                let is_miss = choice.miss().is_some_and(|miss| {
                    miss.goal.selection.figure == figure && miss.cases.contains(&case)
                });
                is_miss || choice.has_drawback(case, figure)
            }
        }
    }

    /// The cases that are chosen, or the best in some figure, in ascending order.
    pub(super) fn winners(&self) -> Vec<usize> {
        let Verdict::Differences(all) = self else {
            return self.chosen().to_vec();
        };

        let mut cases: Vec<usize> = all.iter().flat_map(|line| &line.best).copied().collect();
        cases.sort_unstable();
        cases.dedup();
        cases
    }

    /// The groups of cases that the verdict names or counts.
    pub(super) fn groups(&self) -> Vec<&[usize]> {
        match self {
            Verdict::NoResults | Verdict::OneCase(_) | Verdict::Trends(_) => Vec::new(),
            Verdict::Differences(all) => all
                .iter()
                .flat_map(|extremes| [&extremes.best[..], &extremes.worst[..]])
                .collect(),
            Verdict::Choice(
                Choice::Undecided { candidates, .. } | Choice::BestUndecided { candidates, .. },
            ) => vec![candidates],
            Verdict::Choice(choice) => {
                let missing = choice.miss().map(|miss| &miss.cases[..]);
                missing.into_iter().chain([choice.chosen()]).collect()
            }
        }
    }
}
