//! How one case does against all its thresholds, its objective and the limits of its system.

use std::cmp::Ordering;

use edgelag_base::NamespaceIx;
use edgelag_model::case::{Case, MetricName, Objective, Rounds};
use edgelag_scenario::{ExceededLimit, exceeded_limits};

use super::checks::{Check, InconclusiveReason, Status};
use super::metrics::{CaseMetrics, MetricValue, MissingReason};
use crate::summary::{CaseSummary, Overload};
use crate::trials::{CaseTrials, min_idle_fraction};

/// What is known about one case for the choice among cases.
#[derive(Clone, PartialEq, Debug)]
pub struct Assessment {
    /// The label of the case; empty if there is only one.
    pub case: String,
    /// The number of trials behind the metrics.
    pub trials: u32,
    /// The rounds that the budget allows, given what the trials really cost.
    pub rounds: Rounds,
    /// The fraction of the default budget that the trials took.
    pub budgets_spent: f64,
    /// One check for each threshold, in the order of [`Case::thresholds`].
    pub checks: Vec<Check>,
    /// The value of the objective, if the case has one. Of several namespaces or locations, it is
    /// the worst in the sense of the objective.
    pub objective: Option<Result<MetricValue, MissingReason>>,
    /// The objective of the case, which `objective` is the value of.
    pub objective_definition: Option<Objective>,
    /// The published limits of its systems that the case exceeds.
    pub exceeded_limits: Vec<ExceededLimit>,
    /// The servers or link that can't keep up in the long run.
    pub overloaded: Option<Overload>,
    /// Whether servers with an assumed capacity are busy, so that the case can't pass or fail.
    depends_on_assumed_capacity: bool,
    /// The highest utilization of any machine in any phase, if one was measured.
    pub(super) utilization: Option<f64>,
    /// The fraction of requests that wait or are rejected, at the station where it is highest.
    pub(super) waiting_fraction: f64,
}

impl Assessment {
    /// Checks the thresholds of a case with these trials.
    pub(crate) fn new(trials: &CaseTrials, summary: &CaseSummary) -> Assessment {
        let case = trials.case;
        if case.thresholds.is_empty() && case.objective.is_none() {
            return Assessment::without_checks(trials, summary);
        }

        let summary = CaseSummary::for_thresholds(trials);
        Assessment::from_metrics(trials, &CaseMetrics::new(case, &summary))
    }

    /// As [`Assessment::new`], given the metrics of the trials.
    pub(super) fn from_metrics(trials: &CaseTrials, metrics: &CaseMetrics) -> Assessment {
        let case = trials.case;
        let checks = case
            .thresholds
            .iter()
            .map(|threshold| Check::new(threshold, metrics));
        let objective = case.objective.as_ref();
        Assessment {
            checks: checks.collect(),
            objective: objective
                .map(|objective| worst_part(metrics.parts(&objective.selector), objective)),
            ..Assessment::without_checks(trials, metrics.summary())
        }
    }

    fn without_checks(trials: &CaseTrials, summary: &CaseSummary) -> Assessment {
        let case = trials.case;
        Assessment {
            case: case.label.clone(),
            trials: trials.trials.len() as u32,
            rounds: case.rounds.limited_to(trials.affordable_trial_count()),
            budgets_spent: trials.trials.len() as f64 / trials.affordable_trial_count(),
            checks: Vec::new(),
            objective: None,
            objective_definition: case.objective.clone(),
            exceeded_limits: all_exceeded_limits(case),
            overloaded: match summary.assumed_servers {
                Some(_) => None,
                None => summary.overload.clone(),
            },
            depends_on_assumed_capacity: summary.assumed_servers.is_some(),
            waiting_fraction: 1.0 - min_idle_fraction(trials),
            utilization: summary
                .metric_rows_with_phases(MetricName::Utilization)
                .map(|row| row.estimate.value)
                .reduce(f64::max),
        }
    }

    /// The worst status of all checks. A case that is ruled out fails, whatever its metrics are; a
    /// case without thresholds meets them.
    pub fn status(&self) -> Status {
        if self.is_ruled_out() {
            return Status::Fail;
        }
        if self.depends_on_assumed_capacity {
            return Status::Inconclusive;
        }
        self.tightest().map_or(Status::Pass, |check| check.status)
    }

    /// The status of one of its checks, as files and tests report it: a case that is ruled out
    /// misses each of its thresholds.
    pub fn status_for(&self, check: &Check) -> Status {
        if self.is_ruled_out() {
            Status::Fail
        } else {
            check.status
        }
    }

    /// Why one of its checks is inconclusive, or fails regardless of its value, as `thresholds.csv`
    /// names it.
    pub fn reason_for(&self, check: &Check) -> Option<&'static str> {
        if self.is_forbidden() {
            return Some("not_allowed");
        }
        if self.overloaded.is_some() {
            return Some("overloaded");
        }
        check.inconclusive_reason.map(InconclusiveReason::name)
    }

    /// Whether a system does not allow the settings, the data or the load of the case.
    pub fn is_forbidden(&self) -> bool {
        !self.exceeded_limits.is_empty()
    }

    /// Whether the case passes nothing and never wins, because it is forbidden or overloaded.
    pub fn is_ruled_out(&self) -> bool {
        self.is_forbidden() || self.overloaded.is_some()
    }

    /// Of the checks with the worst status, the check that uses most of its limit; `None` without
    /// thresholds.
    pub fn tightest(&self) -> Option<&Check> {
        self.checks.iter().max_by(|a, b| a.cmp_severity(b))
    }

    /// Takes over whatever is worse in a case that has the same thresholds and objective.
    pub(super) fn merge_worst(&mut self, other: &Assessment) {
        for (current, other) in self.checks.iter_mut().zip(&other.checks) {
            if other.cmp_severity(current).is_gt() {
                current.clone_from(other);
            }
        }
        if let (Some(objective), Some(current), Some(other)) = (
            &self.objective_definition,
            &mut self.objective,
            &other.objective,
        ) {
            *current = worst_part(vec![current.clone(), other.clone()], objective);
        }
        self.depends_on_assumed_capacity |= other.depends_on_assumed_capacity;
        if self.overloaded.is_none() {
            self.overloaded.clone_from(&other.overloaded);
        }
    }

    /// The greater one is ruled out, or else has the graver check.
    pub(super) fn cmp_severity(&self, other: &Assessment) -> Ordering {
        let by_check = match (self.tightest(), other.tightest()) {
            (Some(current), Some(other)) => current.cmp_severity(other),
            _ => Ordering::Equal,
        };
        self.is_ruled_out()
            .cmp(&other.is_ruled_out())
            .then(by_check)
    }

    /// The value of the objective, if there is one and it is known.
    pub fn objective_value(&self) -> Option<&MetricValue> {
        self.objective.as_ref()?.as_ref().ok()
    }
}

/// The part with the highest cost. A part without a value may be the worst, so it comes first.
fn worst_part(
    parts: Vec<Result<MetricValue, MissingReason>>,
    objective: &Objective,
) -> Result<MetricValue, MissingReason> {
    let values: Vec<MetricValue> = parts.into_iter().collect::<Result<_, _>>()?;
    MetricValue::worst(values, |value| objective.cost(value)).ok_or(MissingReason::NotSimulated)
}

fn all_exceeded_limits(case: &Case) -> Vec<ExceededLimit> {
    (0..case.namespaces.len())
        .flat_map(|position| exceeded_limits(case, NamespaceIx::from_position(position)))
        .collect()
}
