//! Which of several cases to choose, if the user has stated goals or an objective.

use edgelag_model::case::{Cities, Figure, Goal, Objective, Period, Selection};

use super::checks::Status;
use super::differences::drawback;
use super::profile::Profile;
use super::ranking::Ranking;
use super::search::Solutions;

/// A verdict names at most this many cases of a tie, and counts more.
pub const MAX_NAMED: usize = 3;

/// The verdict on several cases with goals. The first variant that applies is taken. Cases are
/// positions in the list of profiles, in ascending order.
#[derive(Clone, PartialEq, Debug)]
pub enum Choice {
    /// The cases are the values that a search has tried.
    Solved(Solutions),
    /// No case is known to meet the goals but some may, or one that may would be the best.
    Undecided {
        /// These cases.
        candidates: Vec<usize>,
        /// The most promising one, whose doubt has to be removed first.
        favourite: usize,
    },
    /// All cases miss a goal, or are not allowed.
    NoneMeets {
        /// The allowed cases that exceed their limits least.
        closest: Option<Miss>,
        /// The gravest figure without a goal in which these do badly: the reader may settle for them.
        drawback: Option<Figure>,
    },
    /// The objective is the highest load.
    HighestLoad {
        /// The cases with the highest load that meet the goals.
        chosen: Vec<usize>,
        /// The gravest figure without a goal in which they do badly.
        drawback: Option<Figure>,
        /// The next higher load, which misses a goal or is not proven to meet it; `None` if none
        /// was tested.
        first_miss: Option<Miss>,
    },
    /// One case meets the goals, and all others miss them.
    Only(Pick),
    /// Several cases meet the goals and may be the best. Their values of the objective differ, but
    /// the trials cannot separate them.
    BestUndecided {
        /// These cases.
        candidates: Vec<usize>,
    },
    /// There is no objective, or it does not distinguish the cases that meet the goals.
    Several {
        /// The cases that meet the goals.
        meeting: Vec<usize>,
        /// Whether they all have a value of the objective, and tie in it.
        are_tied: bool,
        /// The cases that may meet the goals, too.
        undecided: Vec<usize>,
        /// What speaks against each of the cases that meet the goals, if they are few.
        drawbacks: Vec<Drawback>,
        /// See [`Pick::rejected`].
        rejected: Option<Miss>,
    },
    /// The best in the objective among those that meet the goals.
    Best(Pick),
}

/// The cases to choose, and what speaks against them.
#[derive(Clone, PartialEq, Debug)]
pub struct Pick {
    /// One case, or several that tie.
    pub chosen: Vec<usize>,
    /// The gravest figure without a goal in which they do badly.
    pub drawback: Option<Figure>,
    /// The closest of the cases that miss a goal; one with a better objective, if there is any.
    pub rejected: Option<Miss>,
}

/// The gravest figure without a goal in which a case does badly.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Drawback {
    pub case: usize,
    pub figure: Figure,
}

/// Cases that miss the same goal by the same amount.
#[derive(Clone, PartialEq, Debug)]
pub struct Miss {
    /// At least one.
    pub cases: Vec<usize>,
    /// The goal that they miss by most.
    pub goal: Box<Goal>,
}

/// The cases, sorted by how they fare.
struct Standing<'a> {
    profiles: &'a [Profile],
    ranking: Option<Ranking>,
    meeting: Vec<usize>,
    undecided: Vec<usize>,
    /// Without those that are not allowed.
    misses: Vec<usize>,
    /// Those of `meeting` with the best objective; empty if none has a value of it.
    best: Vec<usize>,
}

impl<'a> Standing<'a> {
    fn of(profiles: &'a [Profile], objective: Option<&Objective>) -> Standing<'a> {
        let ranking = objective.map(Ranking::by_objective);
        let meeting = with_status(profiles, Status::Meets);
        let best = match &ranking {
            Some(ranking) => ranking.best(profiles, &meeting),
            None => Vec::new(),
        };
        let mut misses = with_status(profiles, Status::Misses);
        misses.retain(|&case| !profiles[case].assessment.is_ruled_out());

        Standing {
            profiles,
            ranking,
            meeting,
            undecided: with_status(profiles, Status::Undecided),
            misses,
            best,
        }
    }

    /// Those of the cases that would be chosen if they met the goals. If none does, any would.
    fn tempting(&self, cases: &[usize]) -> Vec<usize> {
        let mut cases = cases.to_vec();
        match (&self.ranking, self.best.first()) {
            (Some(ranking), Some(&best)) => {
                cases.retain(|&case| ranking.is_ahead(&self.profiles[case], &self.profiles[best]));
            }
            _ if self.meeting.is_empty() => {}
            _ => cases.clear(),
        }
        cases
    }

    /// A load that is proven to be safe answers the question, even if a higher one may be safe too.
    fn highest_load(&self) -> Option<Choice> {
        let mut next_load = unproven_with_next_offered_load(self.profiles, *self.best.first()?);
        if next_load.is_empty() {
            // The load of closed loops is only a result.
            let mut higher = self.tempting(&[&self.misses[..], &self.undecided[..]].concat());
            higher.sort_unstable();
            next_load = self.ranking.as_ref()?.worst(self.profiles, &higher);
        }

        Some(Choice::HighestLoad {
            chosen: self.best.clone(),
            drawback: drawback(
                self.profiles,
                &self.best,
                &figures_with_goals(self.profiles),
            ),
            first_miss: closest(self.profiles, &next_load),
        })
    }

    fn undecided(&self) -> Option<Choice> {
        let candidates = self.tempting(&self.undecided);
        Some(Choice::Undecided {
            favourite: favourite(self.profiles, &candidates, self.ranking.as_ref())?,
            candidates,
        })
    }

    /// Cases that tie only because their intervals are wide are not equally good.
    fn undecided_best(&self) -> Option<Choice> {
        let ranking = self.ranking.as_ref()?;
        let (first, last) = ranking.ends(self.profiles, &self.best)?;
        if ranking.are_close(first, last) {
            return None;
        }

        Some(Choice::BestUndecided {
            candidates: self.best.clone(),
        })
    }

    fn rejected(&self) -> Option<Miss> {
        closest(self.profiles, &self.tempting(&self.undecided))
            .or_else(|| closest(self.profiles, &self.tempting(&self.misses)))
            .or_else(|| closest(self.profiles, &self.misses))
    }

    fn none_meets(&self) -> Choice {
        let closest = self.rejected();
        let settled = figures_with_goals(self.profiles);
        Choice::NoneMeets {
            drawback: closest
                .as_ref()
                .and_then(|miss| drawback(self.profiles, &miss.cases, &settled)),
            closest,
        }
    }

    /// The verdict if some cases meet the goals, and no undecided one would be better.
    fn among_meeting(self, objective: Option<&Objective>) -> Choice {
        let profiles = self.profiles;
        let rejected = self.rejected();
        let mut settled = figures_with_goals(profiles);

        let has_goals = profiles.iter().any(Profile::has_goals);
        if has_goals && self.meeting.len() == 1 && self.undecided.is_empty() {
            return Choice::Only(Pick {
                drawback: drawback(profiles, &self.meeting, &settled),
                chosen: self.meeting,
                rejected,
            });
        }

        let are_tied = self.best == self.meeting && self.meeting.len() > 1;
        if self.best.is_empty() || are_tied {
            return Choice::Several {
                drawbacks: drawbacks_of_each(profiles, &self.meeting, &settled),
                meeting: self.meeting,
                are_tied,
                undecided: self.undecided,
                rejected,
            };
        }

        settled.extend(objective.map(|objective| objective.selection.figure));
        Choice::Best(Pick {
            drawback: drawback(profiles, &self.best, &settled),
            chosen: self.best,
            rejected,
        })
    }
}

impl Choice {
    pub(super) fn among(profiles: &[Profile], objective: Option<&Objective>) -> Choice {
        let standing = Standing::of(profiles, objective);
        if objective.is_some_and(maximizes_load)
            && let Some(choice) = standing.highest_load()
        {
            return choice;
        }
        if let Some(choice) = standing.undecided().or_else(|| standing.undecided_best()) {
            return choice;
        }

        if standing.meeting.is_empty() {
            return standing.none_meets();
        }
        standing.among_meeting(objective)
    }

    /// The cases that the user should choose; empty if the verdict recommends none.
    pub(crate) fn chosen(&self) -> &[usize] {
        match self {
            Choice::Solved(Solutions { chosen, .. }) | Choice::HighestLoad { chosen, .. } => chosen,
            Choice::Only(pick) | Choice::Best(pick) => &pick.chosen,
            Choice::Undecided { .. }
            | Choice::BestUndecided { .. }
            | Choice::NoneMeets { .. }
            | Choice::Several { .. } => &[],
        }
    }

    /// The miss that the verdict names.
    pub fn miss(&self) -> Option<&Miss> {
        match self {
            Choice::Solved(_) | Choice::Undecided { .. } | Choice::BestUndecided { .. } => None,
            Choice::NoneMeets { closest, .. } => closest.as_ref(),
            Choice::HighestLoad { first_miss, .. } => first_miss.as_ref(),
            Choice::Only(pick) | Choice::Best(pick) => pick.rejected.as_ref(),
            Choice::Several { rejected, .. } => rejected.as_ref(),
        }
    }

    /// Whether the verdict states this figure as the drawback of a case.
    pub(super) fn has_drawback(&self, case: usize, figure: Figure) -> bool {
        match self {
            Choice::Only(pick) | Choice::Best(pick) => {
                pick.drawback == Some(figure) && pick.chosen.contains(&case)
            }
            Choice::HighestLoad {
                chosen, drawback, ..
            } => *drawback == Some(figure) && chosen.contains(&case),
            Choice::Several { drawbacks, .. } => drawbacks.contains(&Drawback { case, figure }),
            Choice::NoneMeets {
                closest: Some(closest),
                drawback,
            } => *drawback == Some(figure) && closest.cases.contains(&case),
            _ => false,
        }
    }
}

fn drawbacks_of_each(profiles: &[Profile], cases: &[usize], settled: &[Figure]) -> Vec<Drawback> {
    if cases.len() > MAX_NAMED {
        return Vec::new();
    }

    let mut drawbacks = Vec::new();
    for &case in cases {
        if let Some(figure) = drawback(profiles, &[case], settled) {
            drawbacks.push(Drawback { case, figure });
        }
    }
    drawbacks
}

pub(super) fn with_status(profiles: &[Profile], status: Status) -> Vec<usize> {
    let cases = 0..profiles.len();
    cases
        .filter(|&case| profiles[case].assessment.status() == status)
        .collect()
}

/// The figures for which the user has stated a goal. One for a single namespace or city says nothing
/// about the others.
pub(super) fn figures_with_goals(profiles: &[Profile]) -> Vec<Figure> {
    let mut figures = Vec::new();
    for check in profiles
        .iter()
        .flat_map(|profile| &profile.assessment.checks)
    {
        let figure = check.goal.selection.figure;
        if covers_all(&check.goal.selection) && !figures.contains(&figure) {
            figures.push(figure);
        }
    }
    figures
}

/// Whether a selection has all namespaces, flows and cities, in the period that answers show.
pub(super) fn covers_all(selection: &Selection) -> bool {
    selection.namespace.is_none()
        && selection.flow.is_none()
        && !matches!(selection.cities, Cities::One(_))
        && selection.period == Period::Usual
}

fn maximizes_load(objective: &Objective) -> bool {
    objective.selection.figure == Figure::Throughput && !objective.minimize
}

/// Of the allowed cases that have more traffic than `chosen` and do not meet the goals for sure,
/// those with the least.
fn unproven_with_next_offered_load(profiles: &[Profile], chosen: usize) -> Vec<usize> {
    let load = |case: usize| profiles[case].offered_load;
    let mut higher: Vec<usize> = (0..profiles.len()).collect();
    higher.retain(|&case| {
        let assessment = &profiles[case].assessment;
        load(case) > load(chosen)
            && assessment.status() != Status::Meets
            && !assessment.is_ruled_out()
    });

    let loads = higher.iter().map(|&case| load(case));
    let least = loads.fold(f64::INFINITY, f64::min);
    higher.retain(|&case| load(case) <= least);
    higher
}

/// The best of the candidates in the objective, or else the one furthest within its limits.
fn favourite(
    profiles: &[Profile],
    candidates: &[usize],
    ranking: Option<&Ranking>,
) -> Option<usize> {
    candidates.iter().copied().min_by(|&a, &b| match ranking {
        Some(ranking) => ranking.compare(&profiles[a], &profiles[b]),
        None => profiles[a].used().total_cmp(&profiles[b].used()),
    })
}

/// Of cases that miss a goal, the one that exceeds its limit least, and those that tie with it.
fn closest(profiles: &[Profile], misses: &[usize]) -> Option<Miss> {
    let missed_goal = |case: usize| Some(&profiles[case].assessment.tightest()?.goal);
    let by_excess = |&a: &usize, &b: &usize| profiles[a].used().total_cmp(&profiles[b].used());
    let nearest = misses.iter().copied().min_by(by_excess)?;
    let goal = missed_goal(nearest)?;

    let ranking = Ranking::by(goal.selection.clone());
    let is_equally_close = |&case: &usize| {
        missed_goal(case) == Some(goal) && ranking.are_close(&profiles[case], &profiles[nearest])
    };
    Some(Miss {
        cases: misses.iter().copied().filter(is_equally_close).collect(),
        goal: Box::new(goal.clone()),
    })
}
