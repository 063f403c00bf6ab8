//! Dispatches tasks to stations and enforces the trial-wide limit on queued requests.

use std::cmp::Reverse;

use edgelag_base::{KeyId, LocationIx, NamespaceIx, StationIx, Time};
use edgelag_model::case::{QueueModel, QueueRules, Resource, UnmodeledQueue};

use crate::context::Context;
use crate::counters::{NamespaceCounters, STALL_TIME, Segmented, StationCounters};
use crate::event::JobId;
use crate::server::link::Link;
use crate::server::pool::Station;
use crate::server::sampled_queue::{QuorumWaits, SampledQueue};
use crate::server::task::{Job, Submission, Task};
use crate::trial::Trial;
use crate::trial::error::{ExceededLimit, TrialError};

/// All stations and egress links in a trial.
#[derive(Default)]
pub(crate) struct Stations<'a> {
    /// Indexed by [`StationIx`].
    all: Vec<Station<'a>>,
    /// Indexed by location. Empty if the case has no stations or bandwidth limits.
    pub(super) links: Vec<Link<'a>>,
    quorum_waits: QuorumWaits,
    /// Total queue length across all stations.
    waiting: u64,
    /// Set when `waiting` first exceeds the case's limit.
    overflow: Option<TrialError>,
}

impl<'a> Stations<'a> {
    pub(crate) fn new(trial: &'a Trial<'a>) -> Stations<'a> {
        let case = trial.case;
        if !case.has_stations_or_links() {
            return Stations::default();
        }

        let rules = trial.sample.is_some().then(|| QueueRules::new(case));
        let locations = (0..case.locations.len()).map(LocationIx::from_position);
        let indices = (0..case.stations.len()).map(StationIx::from_position);
        Stations {
            all: indices
                .map(|index| Station::new(trial, rules.as_ref(), index))
                .collect(),
            links: locations
                .map(|at| Link::new(trial, rules.as_ref(), at))
                .collect(),
            ..Stations::default()
        }
    }

    /// Returns `true` if the case has any stations or bandwidth limits.
    #[inline]
    pub(crate) fn is_enabled(&self) -> bool {
        !self.links.is_empty()
    }

    /// Submits `task` to `station`. Returns `Submission::Immediate` if there is no station.
    #[inline]
    pub(crate) fn submit(
        &mut self,
        context: &mut Context,
        station: Option<StationIx>,
        task: Task,
        job: impl FnOnce() -> Job,
    ) -> Submission {
        match station {
            Some(station) if self.is_enabled() => self.serve_or_queue(context, station, task, job),
            _ => Submission::Immediate,
        }
    }

    /// Announces that requests to `namespace` that a fault held up are all being released.
    pub(crate) fn expect_burst(&mut self, namespace: NamespaceIx, now: Time) {
        for station in &mut self.all {
            station.expect_burst(namespace, now);
        }
    }

    /// Returns true if the machine that holds `key` has catch-up writes waiting.
    pub(crate) fn has_background_work(&self, index: StationIx, key: KeyId) -> bool {
        self.all[index].has_background_work(key)
    }

    /// Submits a low-priority replica task, which yields to all requests and is never rejected.
    pub(crate) fn submit_in_background(
        &mut self,
        context: &mut Context,
        index: StationIx,
        task: Task,
        job: Job,
    ) {
        self.all[index].submit_in_background(context, task, job);
    }

    fn serve_or_queue(
        &mut self,
        context: &mut Context,
        index: StationIx,
        task: Task,
        job: impl FnOnce() -> Job,
    ) -> Submission {
        let station = &mut self.all[index];
        self.waiting -= station.waiting;
        let submission = station.submit(context, &mut self.quorum_waits, task, job);
        self.waiting += station.waiting;

        if self.waiting > context.trial.case.plan.limits.waiting && self.overflow.is_none() {
            self.overflow = self.describe_overflow(context);
        }
        submission
    }

    /// Applies `change` to a station, keeping the total queue length in sync.
    #[inline]
    fn update<T>(&mut self, index: StationIx, change: impl FnOnce(&mut Station<'a>) -> T) -> T {
        let station = &mut self.all[index];
        self.waiting -= station.waiting;
        let result = change(station);
        self.waiting += station.waiting;
        result
    }

    fn indices_at(&self, at: LocationIx) -> Vec<StationIx> {
        self.all
            .iter()
            .filter(|station| station.spec.at == at)
            .map(|station| station.index)
            .collect()
    }

    /// Completes a task and starts the next one. Returns the completed task's job, or `None` if it
    /// was aborted.
    pub(crate) fn end_service(
        &mut self,
        context: &mut Context,
        index: StationIx,
        id: JobId,
    ) -> Option<Job> {
        self.update(index, |station| station.end_service(context, id))
    }

    /// Starts a location's queued tasks on the servers that a crash freed.
    pub(crate) fn resume_at(&mut self, context: &mut Context, at: LocationIx) {
        for index in self.indices_at(at) {
            self.update(index, |station| station.resume(context));
        }
    }

    /// Aborts and returns the jobs at a crashed location. If `caches_only` is set, replica jobs
    /// survive.
    pub(crate) fn abort_jobs(&mut self, at: LocationIx, now: Time, caches_only: bool) -> Vec<Job> {
        if !caches_only && let Some(link) = self.links.get_mut(at.index()) {
            link.busy_until = now;
        }

        let mut aborted = Vec::new();
        for index in self.indices_at(at) {
            aborted.extend(self.update(index, |station| station.crash(now, caches_only)));
        }
        aborted
    }

    /// Returns an error if the total queue length has exceeded the case's limit.
    pub(crate) fn check_limit(&mut self) -> Result<(), TrialError> {
        match self.overflow.take() {
            Some(overflow) => Err(overflow),
            None => Ok(()),
        }
    }

    /// Fails if a backlog holds up more than the limit of `in_flight` client operations, and no
    /// incident can end it. They needn't be in the queue: thousands of reads can wait for one fetch.
    pub(crate) fn check_held_up(
        &self,
        context: &Context,
        in_flight: usize,
    ) -> Result<(), TrialError> {
        let case = context.trial.case;
        let limit = case.plan.limits.waiting;
        if in_flight as u64 <= limit || !case.incidents().is_empty() || case.has_daily_curve() {
            return Ok(());
        }

        let now = context.now();
        let slowest = self
            .all
            .iter()
            .max_by_key(|station| station.longest_wait(now));
        match slowest.filter(|station| station.longest_wait(now) > STALL_TIME) {
            Some(station) => Err(context.trial.overrun(ExceededLimit::Waiting {
                at: now,
                limit,
                station: case.station_name(station.index),
            })),
            None => Ok(()),
        }
    }

    #[cold]
    fn describe_overflow(&self, context: &Context) -> Option<TrialError> {
        let trial = context.trial;
        let longest = self.all.iter().max_by_key(|station| station.waiting)?;
        Some(trial.overrun(ExceededLimit::Waiting {
            at: context.now(),
            limit: trial.case.plan.limits.waiting,
            station: trial.case.station_name(longest.index),
        }))
    }

    /// Checks whether sampling can model each queue at its measured load. Returns the unmodeled
    /// queue that affects the most metrics, if any.
    pub(crate) fn unmodeled_queue(
        &self,
        trial: &Trial,
        namespaces: &[Segmented<NamespaceCounters>],
    ) -> Option<UnmodeledQueue> {
        trial.sample.as_ref()?;
        let case = trial.case;
        let loads = |resource| match resource {
            Resource::Servers(index) => self.all[index].sampled_loads(),
            Resource::Link(at) => self.links[at]
                .sampled
                .iter()
                .map(SampledQueue::load)
                .collect(),
            Resource::Quota(index, limit) => {
                let reads = namespaces[index].all.origin_requests as f64;
                let seconds = case.plan.duration.since(case.plan.warmup).as_secs_f64();
                vec![case.quota_load(index, limit, reads / seconds)]
            }
        };

        let rules = QueueRules::new(case);
        let mut unmodeled_queues = Vec::new();
        for resource in case.resources() {
            for load in loads(resource) {
                if let QueueModel::Unmodeled(queue) = rules.model(resource, load) {
                    unmodeled_queues.push(queue);
                }
            }
        }
        unmodeled_queues
            .into_iter()
            .min_by_key(|queue| Reverse(queue.reach))
    }

    pub(crate) fn into_counters(self) -> Vec<Segmented<StationCounters>> {
        self.all.into_iter().map(Station::into_counters).collect()
    }
}
