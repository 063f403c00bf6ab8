//! Decides how long a trial lasts and when its incidents occur.

use std::sync::Arc;

use edgelag_base::{Duration, Time};
use edgelag_model::case::{Case, ClientGroup, Extension, NamespacePlan, Plan, Rounds};
use edgelag_model::quota::ExhaustedLimits;

use crate::observation::ObservationPlanner;
use crate::options::{IncidentTimes, UnplannedCase};
use crate::sizing::{TrialTimes, choose_duration, required_warmup};
use crate::steady_state::StartPlan;
use crate::traffic;
use crate::worst_time::worst_midpoint;
use crate::write_rates::ClientWrites;

/// A trial's length, and the position of the incidents that have no `start`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Schedule {
    pub times: TrialTimes,
    /// The time on which those incidents are centered, or `None` for the middle of the measurement
    /// window. That leaves equal time for the baseline and the recovery.
    midpoint: Option<Time>,
    /// Time to add to `times`.
    pub(crate) extension: Extension,
}

impl Schedule {
    /// Chooses the times that the scenario omits. Each is at least as long as in `min_times`.
    pub fn new(case: &UnplannedCase, min_times: TrialTimes) -> Schedule {
        let options = &case.plan;
        let mut schedule = Schedule {
            times: TrialTimes {
                warmup: options.warmup.unwrap_or_default(),
                duration: options.horizon().since(Time::ZERO),
            },
            midpoint: None,
            extension: Extension::default(),
        };
        let has_trace = case.client_groups.iter().any(|group| group.trace.is_some());
        let needs_warmup = has_trace && options.warmup.is_none();
        if !options.is_auto_sized() && !needs_warmup && !case.has_daily_curve() {
            return schedule;
        }

        // Settling times and loads depend on the schedule, so estimate them from an open-ended one.
        let draft = schedule.apply(case);

        let (names, lengths): (Vec<&str>, Vec<Duration>) = options
            .unscheduled()
            .map(|(id, length)| (id.name(), length))
            .unzip();
        if let Some(&longest) = lengths.iter().max() {
            schedule.midpoint = worst_midpoint(&draft, &names, longest);
        }

        if options.is_auto_sized() {
            let incidents = schedule.known_times(&options.incidents);
            let duration = choose_duration(&draft, &incidents, schedule.times.warmup);
            schedule.times.duration = duration.max(min_times.duration);
        }

        // Cap the default warm-up at half the duration, so that at least half of a trace is
        // measured. The loader rejects a capped warm-up that is too short.
        if options.warmup.is_none() {
            let warmup = required_warmup(&draft).max(min_times.warmup);
            schedule.times.warmup = warmup.min(schedule.times.duration.half());
        }
        schedule
    }

    /// Returns the start of an incident that lasts for `length` and has no `start` of its own.
    pub fn start_for(&self, length: Duration) -> Duration {
        match self.midpoint {
            Some(midpoint) => midpoint.since(Time::ZERO + length.half()),
            None => {
                let earliest_end = Time::ZERO + self.times.warmup + length;
                let slack = (Time::ZERO + self.times.duration).since(earliest_end);
                self.times.warmup + slack.half() + self.extension.baseline
            }
        }
    }

    /// Returns true if the incidents without a `start` are in the middle of the measurement window.
    pub(crate) fn centers_incidents(&self) -> bool {
        self.midpoint.is_none()
    }

    /// Fills in the start times that don't depend on the trial's length.
    fn known_times(&self, incidents: &[IncidentTimes]) -> Vec<IncidentTimes> {
        let mut incidents = incidents.to_vec();
        if self.midpoint.is_some() {
            for incident in &mut incidents {
                let default = incident.length.map(|length| self.start_for(length));
                incident.start = incident.start.or(default);
            }
        }
        incidents
    }

    /// Builds a case that follows this schedule from a steady state. Its plan is to simulate all
    /// traffic once, until a [`RunPlan`](crate::RunPlan) fits it into the budget.
    pub fn apply(&self, unplanned: &UnplannedCase) -> Case {
        let times = TrialTimes {
            duration: self.times.duration + self.extension.baseline + self.extension.calm,
            ..self.times
        };
        let duration = Time::ZERO + times.duration;
        let mut case = unplanned.clone();
        for (id, length) in unplanned.plan.unscheduled() {
            traffic::move_incident(&mut case, id, self.start_for(length));
        }
        traffic::update_rates(&mut case, unplanned, duration);

        let mut namespaces = Vec::new();
        for index in case.namespace_indices() {
            let client_groups: Vec<&ClientGroup> = case.clients(index).collect();
            let writes = ClientWrites::new(client_groups.iter().copied());
            let observer = ObservationPlanner {
                namespace: &case.namespaces[index],
                client_groups,
                times,
            };
            namespaces.push(NamespacePlan {
                starts_at: Time::ZERO,
                exhausted: ExhaustedLimits::default(),
                cooldown: Duration::ZERO,
                observation: observer.plan(),
            });

            let policy = &mut case.namespaces[index].policy;
            policy.set_write_rates(|| Arc::new(writes));
        }

        let mut case = case.with_plan(Plan {
            warmup: Time::ZERO + self.times.warmup,
            duration,
            queues_start_at: Time::MIN,
            namespaces,
            sample: None,
            rounds: Rounds::fixed(1),
            limits: unplanned.plan.limits,
            is_auto_sized: unplanned.plan.is_auto_sized(),
            extension: self.extension,
        });
        StartPlan::new(&case).apply(&mut case);
        case
    }
}
