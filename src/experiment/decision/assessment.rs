//! Evaluates one case against its thresholds, its objective, and its systems' published limits.

use std::cmp::Ordering;

use edgelag_base::NamespaceIx;
use edgelag_model::case::{Case, Extension, MetricName, Objective, Rounds};
use edgelag_scenario::{ExceededLimit, exceeded_limits};

use super::checks::{Check, InconclusiveReason, Status};
use super::metrics::{CaseMetrics, MetricValue, MissingReason};
use crate::summary::{CaseSummary, Overload};
use crate::trials::{CaseTrials, min_idle_fraction};

/// The results needed to give a case a verdict and rank it against other cases.
#[derive(Clone, PartialEq, Debug)]
pub struct Assessment {
    /// The case label, which is empty in a single-case run.
    pub case: String,
    /// The number of trials that the estimates are based on.
    pub trials: u32,
    /// The schedule of trial rounds that the budget allows, given the measured cost per trial.
    pub rounds: Rounds,
    /// The fraction of the default compute budget spent on these trials. May exceed 1.
    pub budgets_spent: f64,
    /// One check per threshold, in the same order as [`Case::thresholds`].
    pub checks: Vec<Check>,
    /// The objective's value, or `None` if the case has no objective. If the objective selects
    /// several namespaces or locations, this is the least favorable value.
    pub objective: Option<Result<MetricValue, MissingReason>>,
    /// The metric to optimize and the direction to optimize it in.
    pub objective_definition: Option<Objective>,
    /// The published system limits that the case exceeds.
    pub exceeded_limits: Vec<ExceededLimit>,
    /// The servers or link that can't sustain the offered load, if any.
    pub overloaded: Option<Overload>,
    /// The extension that the case needs and can afford, if its trials were too short.
    pub extension: Option<Extension>,
    /// Whether the case has busy servers whose capacity the preset only guesses at. If so, the
    /// verdict is inconclusive at best.
    pub(super) depends_on_assumed_capacity: bool,
    /// The peak utilization across all machines and phases, if measured.
    pub(super) utilization: Option<f64>,
    /// The fraction of requests queued or rejected at the most congested station.
    pub(super) waiting_fraction: f64,
}

impl Assessment {
    /// Evaluates a case's thresholds and objective from its trials.
    pub(crate) fn new(trials: &CaseTrials, summary: &CaseSummary) -> Assessment {
        let case = trials.case;
        if case.thresholds.is_empty() && case.objective.is_none() {
            return Assessment::without_checks(trials, summary);
        }

        let summary = CaseSummary::for_thresholds(trials);
        Assessment::from_metrics(trials, &CaseMetrics::new(case, &summary))
    }

    /// Assesses a case like [`Assessment::new`], but reuses precomputed metrics.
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
            rounds: case.plan.rounds.limited_to(trials.affordable_trial_count()),
            budgets_spent: trials.trials.len() as f64 / trials.affordable_trial_count(),
            checks: Vec::new(),
            objective: None,
            objective_definition: case.objective.clone(),
            exceeded_limits: all_exceeded_limits(case),
            overloaded: match summary.assumed_servers {
                Some(_) => None,
                None => summary.overload.clone(),
            },
            extension: None,
            depends_on_assumed_capacity: summary.assumed_servers.is_some(),
            waiting_fraction: 1.0 - min_idle_fraction(trials),
            utilization: summary
                .metric_rows_with_phases(MetricName::Utilization)
                .map(|row| row.estimate.value)
                .reduce(f64::max),
        }
    }

    /// Returns the case's verdict, which is normally the worst status among its checks. With no
    /// checks, the default is a pass.
    ///
    /// A case that is overloaded or exceeds a published limit always fails. Any other case that
    /// depends on an assumed server capacity is inconclusive.
    pub fn status(&self) -> Status {
        if self.is_ruled_out() {
            return Status::Fail;
        }
        if self.depends_on_assumed_capacity {
            return Status::Inconclusive;
        }
        self.tightest().map_or(Status::Pass, |check| check.status)
    }

    /// Returns the status to report for `check` in output files and tests. A case that is
    /// overloaded or exceeds a published limit fails every threshold.
    pub fn status_for(&self, check: &Check) -> Status {
        if self.is_ruled_out() {
            Status::Fail
        } else {
            check.status
        }
    }

    /// Returns the `thresholds.csv` reason code if the case exceeds a published limit, the case is
    /// overloaded, or `check` is inconclusive.
    pub fn reason_for(&self, check: &Check) -> Option<&'static str> {
        if self.is_forbidden() {
            return Some("not_allowed");
        }
        if self.overloaded.is_some() {
            return Some("overloaded");
        }
        check.inconclusive_reason.map(InconclusiveReason::name)
    }

    /// Returns true if the case's settings, data, or load exceed a published system limit.
    pub fn is_forbidden(&self) -> bool {
        !self.exceeded_limits.is_empty()
    }

    /// Returns true if the case is overloaded or exceeds a published limit. Such a case can't pass
    /// a threshold or be chosen as the best.
    pub fn is_ruled_out(&self) -> bool {
        self.is_forbidden() || self.overloaded.is_some()
    }

    /// Returns the check with the worst status, breaking ties by least headroom. Returns `None` if
    /// the case has no thresholds.
    pub fn tightest(&self) -> Option<&Check> {
        self.checks.iter().max_by(|a, b| a.cmp_severity(b))
    }

    /// Merges `other` into `self`, keeping the worse result for each check and for the objective.
    /// Both cases must have the same thresholds and objective.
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

    /// Orders assessments from best to worst: first by whether the case is ruled out, then by its
    /// worst threshold check.
    pub(super) fn cmp_severity(&self, other: &Assessment) -> Ordering {
        let by_check = match (self.tightest(), other.tightest()) {
            (Some(current), Some(other)) => current.cmp_severity(other),
            _ => Ordering::Equal,
        };
        self.is_ruled_out()
            .cmp(&other.is_ruled_out())
            .then(by_check)
    }

    /// Returns the objective's value, or `None` if there is no objective or its value is missing.
    pub fn objective_value(&self) -> Option<&MetricValue> {
        self.objective.as_ref()?.as_ref().ok()
    }
}

/// Returns the worst value in `parts` according to `objective`. Fails if `parts` is empty or any
/// value is missing, since a missing value might be the worst.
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
