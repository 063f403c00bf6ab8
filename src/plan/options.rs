//! Describes the planner's input: a validated case, and whatever its scenario fixes about the plan.

use edgelag_base::{Duration, Time};
use edgelag_model::case::{Case, TrialLimits};

/// The length of an open-ended trial (100 years), over which rates reach their long-run means.
pub const UNLIMITED_DURATION: Duration = Duration::from_secs(36_500 * 86_400);

/// A validated case that has no plan yet.
///
/// Its rates are means up to [`PlanOptions::horizon`], without any peaks. Incidents that have no
/// `start` begin at time zero.
pub type UnplannedCase = Case<PlanOptions>;

/// The parts of a plan that a scenario can set. The planner chooses the rest.
#[derive(Clone, Debug)]
pub struct PlanOptions {
    pub warmup: Option<Duration>,
    pub duration: Option<Duration>,
    /// The timing of each peak, flash crowd, burst series, and nonrandom fault.
    pub incidents: Vec<IncidentTimes>,
    pub sampling: Sampling,
    /// A fixed number of trials, which overrides the budget.
    pub trials: Option<u32>,
    /// A multiplier for the default compute budget. Must be positive.
    pub effort: f64,
    /// The limits for a run of one trial.
    pub limits: TrialLimits,
}

impl PlanOptions {
    /// Returns the end of the trial, or a far-future time if the planner is to choose it.
    pub fn horizon(&self) -> Time {
        Time::ZERO + self.duration.unwrap_or(UNLIMITED_DURATION)
    }

    /// Returns true if the planner chooses the trial length.
    pub(crate) fn is_auto_sized(&self) -> bool {
        self.duration.is_none()
    }

    /// Iterates over the incidents that the planner must schedule, along with their lengths.
    pub(crate) fn unscheduled(&self) -> impl Iterator<Item = (&IncidentId, Duration)> {
        self.incidents
            .iter()
            .filter(|incident| incident.start.is_none())
            .filter_map(|incident| Some((&incident.id, incident.length?)))
    }
}

/// Controls whether trials simulate all traffic or a sample.
#[derive(Clone, Copy, Debug)]
pub enum Sampling {
    /// Sample if the case is large and supports sampling.
    Automatic,
    Off,
    /// Sample roughly this many operations per trial.
    Operations(u64),
}

/// The user-specified timing of a fault or peak.
#[derive(Clone, Debug)]
pub struct IncidentTimes {
    pub id: IncidentId,
    /// The start time, or `None` to let the planner choose. If `length` is also `None`, the
    /// incident is always active.
    pub start: Option<Duration>,
    /// The incident's duration, or `None` if it never ends.
    pub length: Option<Duration>,
}

/// Identifies the table that defines an incident.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum IncidentId {
    Fault(String),
    Peak(String),
    FlashCrowd {
        client: String,
        name: String,
    },
    /// The last of a client's bursts.
    Bursts {
        client: String,
    },
}

impl IncidentId {
    /// Returns the [`Incident::name`](edgelag_model::case::Incident::name).
    pub(crate) fn name(&self) -> &str {
        match self {
            IncidentId::Fault(name)
            | IncidentId::Peak(name)
            | IncidentId::FlashCrowd { name, .. }
            | IncidentId::Bursts { client: name } => name,
        }
    }
}
