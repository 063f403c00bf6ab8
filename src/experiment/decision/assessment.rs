//! How one case does against all its goals, its objective and the limits of its system.

use edgelag_base::NamespaceIx;
use edgelag_model::case::{Case, Figure, Objective};
use edgelag_scenario::{ExceededLimit, exceeded_limits};

use super::checks::{Check, Doubt, Status};
use super::figures::{FigureValue, Figures, Missing};
use super::untested::unreached_keep;
use crate::summary::CaseSummary;
use crate::trials::CaseTrials;

/// What is known about one case for the choice among cases.
#[derive(Clone, PartialEq, Debug)]
pub struct Assessment {
    /// The label of the case; empty if there is only one.
    pub case: String,
    /// The number of trials behind the figures.
    pub trials: u32,
    /// One check for each goal, in the order of [`Case::goals`].
    pub checks: Vec<Check>,
    /// The value of the objective, if the case has one. Of several namespaces or cities, it is the
    /// worst in the sense of the objective.
    pub objective: Option<Result<FigureValue, Missing>>,
    /// The objective of the case, which `objective` is the value of.
    pub objective_definition: Option<Objective>,
    /// The published limits of its systems that the case exceeds.
    pub exceeded_limits: Vec<ExceededLimit>,
    /// The values of the objective in all selected namespaces and cities.
    pub(super) objective_parts: Vec<FigureValue>,
}

impl Assessment {
    /// Checks the goals of a case with these trials.
    pub(crate) fn of(outcome: &CaseTrials) -> Assessment {
        let case = outcome.case;
        let mut assessment = Assessment {
            case: case.label.clone(),
            trials: outcome.trials.len() as u32,
            checks: Vec::new(),
            objective: None,
            objective_definition: case.objective.clone(),
            exceeded_limits: all_exceeded_limits(case),
            objective_parts: Vec::new(),
        };
        if case.goals.is_empty() && case.objective.is_none() {
            return assessment;
        }

        let summary = CaseSummary::for_goals(outcome);
        let figures = Figures::new(case, &summary);
        for goal in &case.goals {
            assessment.checks.push(Check::of(goal, &figures));
        }

        if let Some(objective) = &case.objective {
            let mut parts = figures.parts(&objective.selection);
            for value in parts.iter_mut().flatten() {
                // More flows may break in a longer run.
                let figure = objective.selection.figure;
                let client = value.flow.as_deref();
                value.is_at_least |=
                    client.is_some_and(|it| unreached_keep(figure, it, &figures).is_some());
            }
            assessment.objective_parts = parts.iter().flatten().cloned().collect();
            assessment.objective = Some(worst_part(parts, objective));
        }
        assessment
    }

    /// The worst status of all checks. A forbidden case misses, whatever its figures are; a case
    /// without goals meets them.
    pub fn status(&self) -> Status {
        if self.is_forbidden() {
            return Status::Misses;
        }
        self.tightest().map_or(Status::Meets, |check| check.status)
    }

    /// The missed goals besides the tightest, each once as the user wrote it.
    pub fn further_misses(&self) -> Vec<&Check> {
        let mut misses = Vec::from_iter(self.tightest());
        for check in &self.checks {
            let is_new = misses.iter().all(|it| it.goal.text != check.goal.text);
            if check.status == Status::Misses && !check.goal.is_default && is_new {
                misses.push(check);
            }
        }
        misses.into_iter().skip(1).collect()
    }

    /// The status of one of its checks, as files and tests report it: a forbidden case misses each
    /// of its goals.
    pub fn status_of(&self, check: &Check) -> Status {
        if self.is_forbidden() {
            Status::Misses
        } else {
            check.status
        }
    }

    /// Why one of its checks is undecided, or misses whatever its value is, as `goals.csv` names
    /// it.
    pub fn reason_of(&self, check: &Check) -> Option<&'static str> {
        if self.is_forbidden() {
            return Some("not_allowed");
        }
        check.doubt.map(Doubt::name)
    }

    /// Whether a system does not allow the settings, the data or the load of the case.
    pub fn is_forbidden(&self) -> bool {
        !self.exceeded_limits.is_empty()
    }

    /// Whether the case meets all goals, apart from the one that edgelag adds.
    pub fn meets_stated_goals(&self) -> bool {
        let mut stated = self.checks.iter().filter(|check| !check.goal.is_default);
        !self.is_forbidden() && stated.all(|check| check.status == Status::Meets)
    }

    /// Whether the load of its servers was simulated and held against a goal.
    pub fn is_load_checked(&self) -> bool {
        self.checks
            .iter()
            .any(|check| check.goal.selection.figure == Figure::Utilization && check.value.is_ok())
    }

    /// Of the checks with the worst status, the check that uses most of its limit; `None` without
    /// goals.
    pub fn tightest(&self) -> Option<&Check> {
        self.checks.iter().max_by(|a, b| a.by_gravity(b))
    }

    /// The value of the objective, if there is one and it is known.
    pub fn objective_value(&self) -> Option<&FigureValue> {
        self.objective.as_ref()?.as_ref().ok()
    }
}

/// The part with the highest cost. A part without a value may be the worst, so it comes first.
fn worst_part(
    parts: Vec<Result<FigureValue, Missing>>,
    objective: &Objective,
) -> Result<FigureValue, Missing> {
    let values: Vec<FigureValue> = parts.into_iter().collect::<Result<_, _>>()?;
    FigureValue::worst(values, |value| objective.cost(value)).ok_or(Missing::NotSimulated)
}

fn all_exceeded_limits(case: &Case) -> Vec<ExceededLimit> {
    (0..case.namespaces.len())
        .flat_map(|position| exceeded_limits(case, NamespaceIx::from_position(position)))
        .collect()
}
