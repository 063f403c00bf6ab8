//! What a reader has to know besides the verdict.

use std::mem::discriminant;

use edgelag_model::case::{Figure, Objective};

use super::assumed::{Aspect, Assuming};
use super::checks::Status;
use super::choice::{Choice, figures_with_goals, with_status};
use super::figures::FigureValue;
use super::flow_advice::FlowDoubt;
use super::profile::Profile;
use super::ranking::Ranking;
use super::verdict::Verdict;

/// A case is expensive if it costs more than this many times the median of all.
const EXPENSIVE_RATIO: f64 = 10.0;

/// The figures that are worth a warning, in groups that share a sentence.
const TROUBLES: [&[Figure]; 4] = [
    &[Figure::LostWrites],
    &[Figure::FailedAfter],
    &Profile::FAILED,
    &[Figure::Utilization],
];

/// A fact that could change the reader's decision, and that the verdict does not state. Cases are
/// positions in the list of profiles.
#[derive(Clone, PartialEq, Debug)]
pub enum Caveat {
    /// Figures of the verdict depend on values that a preset only assumes.
    Assumed {
        /// The figures.
        aspect: Aspect,
        /// The cases in which they do, with these values.
        groups: Vec<Assuming>,
    },
    /// These cases meet the goals, but their objective is unknown or only a lower bound.
    ObjectiveUnknown(Vec<usize>),
    /// In these cases, users who wait during a fault start no further operations. Few operations
    /// then fail, although the users are not served.
    UsersWait(Vec<usize>),
    /// The samples of these cases can't reproduce a queue, so the metrics that it affects are missing.
    UnknownQueue(Vec<usize>),
    /// The worst cases in losses, failures or saturation, or expensive winners.
    Trouble {
        /// Cases that are close to one another.
        cases: Vec<usize>,
        /// One figure, or failed reads and failed writes together.
        figures: Vec<Figure>,
        /// The further cases that the reader might choose, and that have less of the same trouble.
        others: Vec<usize>,
    },
    /// What is said about the flows of a client holds only within limits.
    Flow {
        /// The name of the client.
        client: String,
        /// The limit.
        doubt: FlowDoubt,
    },
    /// The queues of these cases grow without bound.
    Overloaded(Vec<usize>),
    /// These cases exceed a limit of their system.
    NotAllowed(Vec<usize>),
}

/// The caveats of a verdict: first those about the choice, then those about the worst cases.
pub(super) fn caveats(
    profiles: &[Profile],
    verdict: &Verdict,
    objective: Option<&Objective>,
) -> Vec<Caveat> {
    let with_goals = figures_with_goals(profiles);
    let chosen = verdict.chosen();

    let mut caveats = Vec::new();
    caveats.extend(doubts_about_flows(profiles, chosen));
    caveats.extend(objective.and_then(|objective| unranked(profiles, chosen, objective)));
    caveats.extend(waiting_users(profiles));
    caveats.extend(troubles(profiles, verdict, &with_goals));
    if !with_goals.contains(&Figure::Cost) {
        caveats.extend(expensive_winners(profiles, verdict));
    }

    // The verdict on a single case says these, too.
    if profiles.len() > 1 {
        let forbidden = cases_where(profiles, |profile| profile.assessment.is_forbidden());
        caveats.extend(unless_empty(forbidden).map(Caveat::NotAllowed));
        let overloaded = cases_where(profiles, |profile| profile.assessment.overloaded.is_some());
        // A search overshoots on purpose.
        if !matches!(verdict, Verdict::Choice(Choice::Solved(_))) {
            caveats.extend(unless_empty(overloaded).map(Caveat::Overloaded));
        }
        let unknown = cases_where(profiles, |profile| profile.unknown_queue.is_some());
        caveats.extend(unless_empty(unknown).map(Caveat::UnknownQueue));
    }
    caveats
}

fn unless_empty(cases: Vec<usize>) -> Option<Vec<usize>> {
    if cases.is_empty() { None } else { Some(cases) }
}

/// Winners that tie share one drawback, which leaves out a bill that only one of them has.
fn expensive_winners(profiles: &[Profile], verdict: &Verdict) -> Option<Caveat> {
    let known = profiles.iter().filter_map(|case| case.value(Figure::Cost));
    let mut costs: Vec<f64> = known.map(FigureValue::value).collect();
    costs.sort_by(f64::total_cmp);
    let median = *costs.get(costs.len().saturating_sub(1) / 2)?;

    let mut cases = verdict.winners();
    cases.retain(|&case| {
        profiles[case].number(Figure::Cost) > EXPENSIVE_RATIO * median
            && !verdict.states(profiles, case, Figure::Cost)
    });
    Some(Caveat::Trouble {
        cases: unless_empty(cases)?,
        figures: vec![Figure::Cost],
        others: Vec::new(),
    })
}

/// Those of the chosen case or, without a choice, those that all cases have.
fn doubts_about_flows(profiles: &[Profile], chosen: &[usize]) -> Vec<Caveat> {
    let relevant = match chosen.first() {
        Some(&case) => &profiles[case..=case],
        None => profiles,
    };
    let is_shared = |client: &str, doubt: &FlowDoubt| {
        relevant.iter().all(|profile| {
            let flows = profile.flows.iter().filter(|it| it.client == client);
            flows
                .flat_map(|advice| &advice.doubts)
                .any(|other| discriminant(other) == discriminant(doubt))
        })
    };
    // Only the verdict on a single case recommends times.
    let applies = |doubt: &FlowDoubt| {
        let is_about_advice =
            matches!(doubt, FlowDoubt::NeedsRerun | FlowDoubt::EarlyReadCached(_));
        profiles.len() == 1 || !is_about_advice
    };

    let mut caveats = Vec::new();
    for advice in relevant.iter().take(1).flat_map(|profile| &profile.flows) {
        for &doubt in &advice.doubts {
            if applies(&doubt) && is_shared(&advice.client, &doubt) {
                let client = advice.client.clone();
                caveats.push(Caveat::Flow { client, doubt });
            }
        }
    }
    caveats
}

fn waiting_users(profiles: &[Profile]) -> Option<Caveat> {
    let cases = cases_where(profiles, |profile| {
        profile.has_closed_loop && profile.incidents.has_faults()
    });
    unless_empty(cases).map(Caveat::UsersWait)
}

fn cases_where(profiles: &[Profile], condition: impl Fn(&Profile) -> bool) -> Vec<usize> {
    let cases = 0..profiles.len();
    cases.filter(|&case| condition(&profiles[case])).collect()
}

/// The cases that meet the goals and may be the best, because their objective is unknown or only a
/// lower bound.
fn unranked(profiles: &[Profile], chosen: &[usize], objective: &Objective) -> Option<Caveat> {
    let ranking = Ranking::by_objective(objective);
    let is_beaten = |profile: &Profile| {
        chosen
            .iter()
            .any(|&best| ranking.is_ahead(&profiles[best], profile))
    };

    let mut cases = with_status(profiles, Status::Meets);
    cases.retain(|&case| !ranking.can_rank(&profiles[case]) && !is_beaten(&profiles[case]));
    unless_empty(cases).map(Caveat::ObjectiveUnknown)
}

/// The worst case in each kind of trouble that has no goal. A case gets at most one caveat.
fn troubles(profiles: &[Profile], verdict: &Verdict, with_goals: &[Figure]) -> Vec<Caveat> {
    let mut caveats = Vec::new();
    let considered = Considered::among(profiles);
    let mut is_warned = vec![false; profiles.len()];
    for group in TROUBLES {
        let mut figures = group.to_vec();
        figures.retain(|figure| !with_goals.contains(figure));
        let Some((case, gravest)) = worst_trouble(profiles, &figures, considered) else {
            continue;
        };
        if is_warned[case] || verdict.states(profiles, case, gravest) {
            continue;
        }

        let affected = cases_where(profiles, |profile| is_trouble(profile, gravest, considered));
        let cases = Ranking::by(gravest).worst(profiles, &affected);
        for &case in &cases {
            is_warned[case] = true;
        }
        figures.retain(|&figure| {
            figure == gravest
                || cases
                    .iter()
                    .all(|&case| profiles[case].is_above_floor(figure))
        });

        let mut others = affected;
        others.retain(|&case| !cases.contains(&case) && profiles[case].is_above_floor(gravest));
        caveats.push(Caveat::Trouble {
            cases,
            figures,
            others,
        });
    }
    caveats
}

/// The case and the figure with the highest value that is trouble.
fn worst_trouble(
    profiles: &[Profile],
    figures: &[Figure],
    considered: Considered,
) -> Option<(usize, Figure)> {
    let mut highest = 0.0;
    let mut worst = None;
    for (case, profile) in profiles.iter().enumerate() {
        for &figure in figures {
            if is_trouble(profile, figure, considered) && profile.number(figure) > highest {
                highest = profile.number(figure);
                worst = Some((case, figure));
            }
        }
    }
    worst
}

/// Whether a figure is worth a warning. What else is wrong with a rejected case does not matter as
/// long as another one can be chosen.
fn is_trouble(profile: &Profile, figure: Figure, considered: Considered) -> bool {
    let is_candidate = profile.assessment.status() != Status::Misses;
    let has_few_failures = Profile::FAILED.contains(&figure) && profile.number(figure) > 0.0;

    match considered {
        Considered::OnlyCase => profile.is_above_floor(figure) || has_few_failures,
        Considered::Candidates => {
            is_candidate && (profile.is_above_floor(figure) || has_few_failures)
        }
        Considered::AllRejected => profile.is_above_floor(figure),
    }
}

/// The cases that a reader still has in mind after the verdict.
#[derive(Clone, Copy)]
enum Considered {
    OnlyCase,
    /// Those of several that meet the goals, or may meet them.
    Candidates,
    AllRejected,
}

impl Considered {
    fn among(profiles: &[Profile]) -> Considered {
        if profiles.len() == 1 {
            Considered::OnlyCase
        } else if with_status(profiles, Status::Misses).len() == profiles.len() {
            Considered::AllRejected
        } else {
            Considered::Candidates
        }
    }
}
