//! Decides how long a trial lasts and when its incidents occur.

use std::sync::Arc;

use edgelag_base::{Duration, Time};
use edgelag_model::case::{Case, ClientGroup, Extension, NamespacePlan, Plan, Rounds};
use edgelag_model::quota::ExhaustedLimits;

use crate::observation::ObservationPlanner;
use crate::options::{IncidentId, IncidentTimes, UnplannedCase};
use crate::sizing::{TrialTimes, choose_duration, required_warmup};
use crate::start_times::{StartTimes, has_choice, start_times};
use crate::steady_state::StartPlan;
use crate::traffic;
use crate::write_rates::ClientWrites;

/// A trial's length, and the position of the incidents that have no `start`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Schedule {
    pub times: TrialTimes,
    /// Their start times. The ones that aren't listed go in the middle of the measurement window,
    /// which leaves equal time for the baseline and the recovery.
    starts: Vec<(IncidentId, Duration)>,
    /// Time to add to `times`.
    pub(crate) extension: Extension,
}

impl Schedule {
    /// Chooses the times that the scenario omits. Each is at least as long as in `min_times`.
    /// Incidents get the first of their [`Schedule::start_times`].
    pub fn new(case: &UnplannedCase, min_times: TrialTimes) -> Schedule {
        let options = &case.plan;
        let mut schedule = Schedule::open_ended(case);
        schedule.starts = Schedule::start_times(case)
            .into_iter()
            .next()
            .unwrap_or_default()
            .starts;

        let has_trace = case.client_groups.iter().any(|group| group.trace.is_some());
        let needs_warmup = has_trace && options.warmup.is_none();
        if !options.is_auto_sized() && !needs_warmup {
            return schedule;
        }

        // Settling times and loads depend on the schedule, so estimate them from an open-ended one.
        let draft = Schedule::open_ended(case).apply(case);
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

    /// Lists the ways to schedule the incidents that have no `start`. Returns nothing if traffic is
    /// the same at all times.
    pub fn start_times(case: &UnplannedCase) -> Vec<StartTimes> {
        if !has_choice(case) {
            return Vec::new();
        }
        start_times(&Schedule::open_ended(case).apply(case), &case.plan)
    }

    /// Creates a schedule that lasts until [`PlanOptions::horizon`](crate::PlanOptions::horizon).
    fn open_ended(case: &UnplannedCase) -> Schedule {
        Schedule::fixed(TrialTimes {
            warmup: case.plan.warmup.unwrap_or_default(),
            duration: case.plan.horizon().since(Time::ZERO),
        })
    }

    pub(crate) fn fixed(times: TrialTimes) -> Schedule {
        Schedule {
            times,
            starts: Vec::new(),
            extension: Extension::default(),
        }
    }

    /// Returns the start of an incident that lasts for `length` and has no `start` of its own.
    pub fn start_for(&self, id: &IncidentId, length: Duration) -> Duration {
        self.listed_start(id).unwrap_or_else(|| {
            let slack = self.times.measured() - length;
            self.times.warmup + slack.half() + self.extension.baseline
        })
    }

    fn listed_start(&self, id: &IncidentId) -> Option<Duration> {
        let mut starts = self.starts.iter();
        starts.find_map(|(listed, start)| (listed == id).then_some(*start))
    }

    /// Returns true if the incidents without a `start` are in the middle of the measurement window.
    pub(crate) fn centers_incidents(&self) -> bool {
        self.starts.is_empty()
    }

    /// Fills in the start times that don't depend on the trial's length.
    fn known_times(&self, incidents: &[IncidentTimes]) -> Vec<IncidentTimes> {
        let mut incidents = incidents.to_vec();
        for incident in &mut incidents {
            incident.start = incident.start.or(self.listed_start(&incident.id));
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
            traffic::move_incident(&mut case, id, self.start_for(id, length));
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
            fast_forward: None,
            rounds: Rounds::fixed(1),
            limits: unplanned.plan.limits,
            is_auto_sized: unplanned.plan.is_auto_sized(),
            extension: self.extension,
        });
        StartPlan::new(&case).apply(&mut case);
        case
    }
}
