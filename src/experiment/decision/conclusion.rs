//! All that is decided about a run, as data without words.

use edgelag_model::case::{Cities, Figure, Goal, Objective, Selection};
use edgelag_scenario::Scenario;

use super::affected_namespace::{figures_by_namespace, show_affected_namespace};
use super::assumed::assumed_aspects;
use super::caveats::{Caveat, caveats};
use super::checks::Status;
use super::choice::Choice;
use super::figures::FigureValue;
use super::profile::{CaseResults, Incidents, Profile};
use super::ranking::Ranking;
use super::rounding::digits_to_distinguish;
use super::search::{Solutions, SolvedValue};
use super::shown::{Basis, Shown};
use super::verdict::Verdict;

/// What a run answers. Everywhere in it, a case is a position in `profiles`.
#[derive(Clone, Debug)]
pub struct Decision {
    /// The cases that have results, in the order of the scenario.
    pub profiles: Vec<Profile>,
    /// The goals that the user has stated.
    pub goals: Vec<Goal>,
    /// What to optimise; `None` without an objective, or with a single case.
    pub objective: Option<Objective>,
    /// Whether the cases are the values of one number, such as a TTL.
    pub is_ordered: bool,
    /// What the figures "during" refer to.
    pub incidents: Incidents,
    /// Whether each of these figures is that of the worst of several incidents. Otherwise it covers
    /// all of them together.
    pub takes_worst_incident: bool,
    /// What the run says first.
    pub verdict: Verdict,
    /// What the reader has to know besides.
    pub caveats: Vec<Caveat>,
    /// The rows and columns of the table.
    pub shown: Shown,
    /// Whether some case meets the goals, may meet them, or none does; `None` if nothing was
    /// required.
    pub outcome: Option<Status>,
    /// Whether the cases are separate checks and no alternatives, so that the worst is the outcome.
    pub each_must_pass: bool,
}

impl Decision {
    /// `is_ordered` says whether the cases are the values of one number, such as a TTL.
    pub(crate) fn of(scenario: &Scenario, cases: &[CaseResults], is_ordered: bool) -> Decision {
        let objective = cases
            .iter()
            .find_map(|results| results.case.objective.clone());

        // Variants can have goals of their own, and each goal is a column for all of them.
        let checks = cases.iter().flat_map(|results| &results.assessment.checks);
        let stated = cases.iter().flat_map(|results| &results.case.goals);
        let goals = stated.chain(checks.map(|check| &check.goal));
        let of_objective = objective.iter().map(|objective| &objective.selection);
        let mut selections: Vec<Selection> = Vec::new();
        for selection in goals.map(|goal| &goal.selection).chain(of_objective) {
            if !selections.contains(selection) {
                selections.push(selection.clone());
            }
        }

        let alternatives = alternatives(scenario, cases);
        let is_only = alternatives.len() == 1 && scenario.search.is_none();
        let by_namespace = match cases.first() {
            Some(first) if !is_only => figures_by_namespace(first.case),
            _ => Vec::new(),
        };
        selections.extend_from_slice(&by_namespace);

        let profile_of = |results: CaseResults| {
            if is_only {
                Profile::of_only_case(results, &selections)
            } else {
                Profile::of_case(results, &selections)
            }
        };
        let mut profiles = Vec::new();
        for alternative in &alternatives {
            let mut profile = profile_of(alternative[0]);
            for &other in &alternative[1..] {
                profile.take_worse(&profile_of(other));
            }
            profiles.push(profile);
        }
        let cases: Vec<CaseResults> = alternatives.iter().map(|it| it[0]).collect();

        let assessed = |case: usize| {
            let position = profiles
                .binary_search_by_key(&case, |it| it.position)
                .ok()?;
            Some((position, &profiles[position].assessment))
        };
        let mut decision = match Solutions::new(scenario, assessed) {
            Some(solutions) => {
                let verdict = Verdict::Choice(Choice::Solved(solutions));
                Decision::with_verdict(profiles, verdict, None, is_ordered)
            }
            None => Decision::about(profiles, objective, is_ordered),
        };
        show_affected_namespace(&mut decision.shown, &decision.profiles, &by_namespace);

        // These are about the figures of the verdict, so they stand next to it.
        let objective = decision.objective.as_ref();
        let assumed = assumed_aspects(&cases, &decision.profiles, &decision.verdict, objective);
        let caveats = assumed
            .into_iter()
            .map(|(aspect, groups)| Caveat::Assumed { aspect, groups });
        decision.caveats.splice(..0, caveats);
        decision
    }

    pub(super) fn about(
        profiles: Vec<Profile>,
        objective: Option<Objective>,
        is_ordered: bool,
    ) -> Decision {
        // A single case leaves nothing to choose.
        let objective = if profiles.len() > 1 { objective } else { None };
        let verdict = Verdict::of(&profiles, objective.as_ref(), is_ordered);
        Decision::with_verdict(profiles, verdict, objective, is_ordered)
    }

    fn with_verdict(
        profiles: Vec<Profile>,
        verdict: Verdict,
        objective: Option<Objective>,
        is_ordered: bool,
    ) -> Decision {
        let goals = shown_goals(&profiles);
        let basis = Basis {
            profiles: &profiles,
            verdict: &verdict,
            goals: &goals,
            objective: objective.as_ref(),
            is_ordered,
        };

        Decision {
            shown: basis.shown(),
            caveats: caveats(&profiles, &verdict, objective.as_ref()),
            outcome: verdict.outcome(&profiles),
            each_must_pass: false,
            incidents: Incidents::of_all(&profiles),
            takes_worst_incident: profiles.iter().any(takes_worst_incident),
            profiles,
            goals,
            objective,
            is_ordered,
            verdict,
        }
    }

    /// The values that a search has found; none without a search.
    pub fn solved_values(&self) -> Vec<SolvedValue> {
        match &self.verdict {
            Verdict::Choice(Choice::Solved(solutions)) => solutions.values(),
            _ => Vec::new(),
        }
    }

    /// The same decision about cases of which each must pass.
    pub(crate) fn requiring_each(mut self) -> Decision {
        let worst = self.profiles.iter().map(|it| it.assessment.status()).max();
        if self.outcome.is_some() || worst == Some(Status::Misses) {
            self.outcome = worst;
        }
        self.each_must_pass = true;
        self
    }

    /// The value of the only case in its worst city, if that is clearly worse than the total.
    pub fn worst_city(&self, figure: Figure) -> Option<&FigureValue> {
        let [profile] = &self.profiles[..] else {
            return None;
        };
        let worst = profile.value(Selection::of(figure).in_cities(Cities::Each))?;

        // Of the many cities with too few operations for an interval, one has had bad luck.
        if profile.is_sampled && worst.estimate.interval.is_none() {
            return None;
        }
        let is_worse = Ranking::by(figure).is_worse(worst, profile.value(figure)?);
        is_worse.then_some(worst)
    }

    /// The digits that a value needs beyond the usual ones, so that it does not read the same as
    /// the limit of a goal from which it differs.
    pub fn extra_digits(&self, selection: &Selection, value: f64) -> u8 {
        let goals = self
            .goals
            .iter()
            .filter(|goal| goal.selection == *selection);
        let needed = goals.map(|goal| digits_to_distinguish(selection.figure, value, goal.limit));
        needed.max().unwrap_or(0)
    }
}

/// The cases that stand or fall together, the one with the gravest verdict first. Without `any_of`,
/// each case is alone.
fn alternatives<'a>(scenario: &Scenario, cases: &[CaseResults<'a>]) -> Vec<Vec<CaseResults<'a>>> {
    let are_together = |a: &CaseResults, b: &CaseResults| {
        let group = scenario.any_of_at(a.position);
        group.is_some_and(|it| it.cases.contains(&b.position))
    };

    let mut alternatives: Vec<Vec<_>> = cases.chunk_by(are_together).map(Vec::from).collect();
    for alternative in &mut alternatives {
        alternative.sort_by(|a, b| b.assessment.by_gravity(a.assessment));
    }
    alternatives
}

fn takes_worst_incident(profile: &Profile) -> bool {
    let values = Profile::FAILED
        .into_iter()
        .filter_map(|figure| profile.value(figure));
    values
        .filter_map(|value| value.phase.as_ref())
        .any(|phase| phase.incident.is_some())
}

fn shown_goals(profiles: &[Profile]) -> Vec<Goal> {
    let mut goals = Vec::new();
    for check in profiles
        .iter()
        .flat_map(|profile| &profile.assessment.checks)
    {
        if !goals.contains(&check.goal) {
            goals.push(check.goal.clone());
        }
    }
    goals
}
