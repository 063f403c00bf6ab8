//! What a reader has to know besides the verdict.

use std::mem::discriminant;

use edgelag_base::Span;
use edgelag_model::case::{Figure, Objective, Unit};

use super::assumed::{Aspect, Assuming};
use super::checks::{Check, Status};
use super::choice::{figures_with_goals, with_status};
use super::differences::Extremes;
use super::figures::FigureValue;
use super::flow_advice::FlowDoubt;
use super::profile::Profile;
use super::ranking::{NOTICEABLE_SHARE, Ranking};
use super::verdict::Verdict;

/// The share of its limit from which a maximum is near it. Three timers of 30 s in a row delay a
/// write by up to 90 s, of which ten trials see about this share.
const NEAR_LIMIT: f64 = 0.8;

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
    /// A maximum meets its goal narrowly. It is only the greatest value seen, and has
    /// no interval that would show how much greater it can get.
    MaximumNearLimit {
        /// The cases in which it does.
        cases: Vec<usize>,
        /// The maximum.
        figure: Figure,
    },
    /// The chosen cases have no servers, so they cannot be overloaded.
    LoadNotSimulated {
        /// The chosen cases; empty if no case has servers.
        cases: Vec<usize>,
        /// The best of the cases that have servers and meet the goals.
        best_checked: Vec<usize>,
    },
    /// These cases meet the goals, but their objective is unknown or only a lower bound.
    ObjectiveUnknown(Vec<usize>),
    /// These cases lead in a figure of a comparison. Their values are far apart, but the trials
    /// cannot separate them.
    LeaderUndecided {
        /// At least two.
        cases: Vec<usize>,
        figure: Figure,
        /// About how many trials in total separate them, if that is known.
        trials: Option<u64>,
    },
    /// Caches had not reached their long-run state.
    StillFilling {
        /// The duration with which they would.
        duration: Span,
    },
    /// In these cases, users who wait during a fault start no further operations. Few operations
    /// then fail, although the users are not served.
    UsersWait(Vec<usize>),
    /// In these cases, requests wait for longer than the sample follows them.
    BacklogInSample(Vec<usize>),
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
    /// In these cases, old values were still readable when the trials ended.
    OutlastsRun(Vec<usize>),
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
    caveats.extend(maximum_near_limit(profiles, chosen));
    caveats.extend(unchecked_load(profiles, chosen, objective));
    caveats.extend(objective.and_then(|objective| unranked(profiles, chosen, objective)));
    if let Verdict::Differences(all) = verdict {
        caveats.extend(all.iter().find_map(|line| undecided_leader(profiles, line)));
    }
    caveats.extend(still_filling(profiles, chosen));
    caveats.extend(waiting_users(profiles));
    let backlogs = cases_where(profiles, |profile| profile.outwaits_sample);
    caveats.extend(unless_empty(backlogs).map(Caveat::BacklogInSample));
    caveats.extend(troubles(profiles, verdict, &with_goals));
    if !with_goals.contains(&Figure::Cost) {
        caveats.extend(expensive_winners(profiles, verdict));
    }

    // The verdict on a single case says these, too.
    if profiles.len() > 1 {
        if with_goals.is_empty() {
            caveats.extend(outlasting(profiles));
        }
        let forbidden = cases_where(profiles, |profile| profile.assessment.is_forbidden());
        caveats.extend(unless_empty(forbidden).map(Caveat::NotAllowed));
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
        let is_about_advice = matches!(
            doubt,
            FlowDoubt::GoalUnproven { .. } | FlowDoubt::NeedsRerun | FlowDoubt::EarlyReadCached(_)
        );
        profiles.len() == 1 || !is_about_advice
    };

    let mut caveats = Vec::new();
    for advice in relevant.iter().take(1).flat_map(|profile| &profile.flows) {
        for &doubt in &advice.doubts {
            // Clients that meet the same changes need the same remedy.
            let is_same =
                |it: &Caveat| matches!(it, Caveat::Flow { doubt: said, .. } if *said == doubt);
            let is_said =
                matches!(doubt, FlowDoubt::FewChanges { .. }) && caveats.iter().any(is_same);

            if applies(&doubt) && is_shared(&advice.client, &doubt) && !is_said {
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

fn outlasting(profiles: &[Profile]) -> Option<Caveat> {
    let cases = cases_where(profiles, |profile| {
        let longest = profile.value(Figure::MAX_STALENESS);
        longest.is_some_and(FigureValue::outlasts_run)
    });
    unless_empty(cases).map(Caveat::OutlastsRun)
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

/// Nobody has asked for the best case, so only a difference that users would notice matters.
fn undecided_leader(profiles: &[Profile], line: &Extremes) -> Option<Caveat> {
    let figure = line.figure;
    let ranking = Ranking::by(figure);
    let (first, last) = ranking.ends(profiles, &line.best)?;

    let is_rare = figure.unit() == Unit::Share && last.number(figure) < NOTICEABLE_SHARE;
    if is_rare || !last.is_above_floor(figure) || ranking.are_close(first, last) {
        return None;
    }
    Some(Caveat::LeaderUndecided {
        cases: line.best.clone(),
        figure,
        trials: ranking.trials_to_separate(profiles, &line.best),
    })
}

/// The chosen cases or, without a choice, all that meet the goals: the reader might take any.
fn recommended(profiles: &[Profile], chosen: &[usize]) -> Vec<usize> {
    if chosen.is_empty() {
        return with_status(profiles, Status::Meets);
    }
    chosen.to_vec()
}

fn maximum_near_limit(profiles: &[Profile], chosen: &[usize]) -> Option<Caveat> {
    let mut cases = recommended(profiles, chosen);
    let figure = cases
        .iter()
        .find_map(|&case| narrowly_met(&profiles[case]))?;
    cases.retain(|&case| narrowly_met(&profiles[case]) == Some(figure));
    Some(Caveat::MaximumNearLimit { cases, figure })
}

/// The first maximum that is near the limit of its goal.
fn narrowly_met(profile: &Profile) -> Option<Figure> {
    let check = profile
        .assessment
        .checks
        .iter()
        .find(|Check { goal, used, .. }| {
            goal.selection.figure.is_maximum()
                && !goal.operator.sets_minimum()
                && *used > NEAR_LIMIT
        });
    check.map(|check| check.goal.selection.figure)
}

fn unchecked_load(
    profiles: &[Profile],
    chosen: &[usize],
    objective: Option<&Objective>,
) -> Option<Caveat> {
    let has_servers = |profile: &Profile| profile.value(Figure::Utilization).is_some();
    let mut cases = chosen.to_vec();
    cases.retain(|&case| !has_servers(&profiles[case]));
    if cases.is_empty() {
        return None;
    }

    let mut checked = cases_where(profiles, has_servers);
    if checked.is_empty() {
        cases.clear();
    }
    checked.retain(|&case| profiles[case].assessment.status() == Status::Meets);

    let best_checked = match objective {
        Some(objective) => Ranking::by_objective(objective).best(profiles, &checked),
        None => checked,
    };
    Some(Caveat::LoadNotSimulated {
        cases,
        best_checked,
    })
}

/// Only cases that the reader might choose matter.
fn still_filling(profiles: &[Profile], chosen: &[usize]) -> Option<Caveat> {
    let mut relevant = chosen.to_vec();
    if relevant.is_empty() {
        relevant = cases_where(profiles, |profile| {
            profile.assessment.status() != Status::Misses
        });
    }
    if relevant.is_empty() {
        relevant = (0..profiles.len()).collect();
    }

    let duration = relevant
        .iter()
        .map(|&case| profiles[case].duration_to_fill)
        .max()
        .flatten()?;
    Some(Caveat::StillFilling { duration })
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
