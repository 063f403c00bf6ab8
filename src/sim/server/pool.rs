//! One station: a pool of machines, each with its own FIFO queue.

use std::collections::VecDeque;

use slab::Slab;

use edgelag_base::{Duration, KeyId, StationIx, Time};
use edgelag_model::case::{QueueRules, Resource};
use edgelag_model::station::{Balance, ServerRole, ServiceKind, StationSpec};

use crate::context::Context;
use crate::counters::{LoadWeight, Segmented, StationTally};
use crate::event::{Event, JobId};
use crate::server::sampled_queue::{QuorumWaits, SampledQueue, Service};
use crate::server::task::{Job, ReplicaJob, Submission, Task};
use crate::trial::Trial;
use crate::trial::sample::Copies;

pub(super) struct Station<'a> {
    trial: &'a Trial<'a>,
    pub(super) index: StationIx,
    pub(super) spec: &'a StationSpec,
    /// With a sampled queue, there's only one, and only background work waits in it.
    machines: Vec<Machine>,
    /// `None` unless the trial is sampled and the concurrency is limited.
    pub(super) sampled: Option<SampledQueue<'a>>,
    /// The number of waiting requests across all machines.
    pub(super) waiting: u64,
    in_service: Slab<InService>,
    tally: Segmented<StationTally>,
}

struct Machine {
    busy: u32,
    waiting: VecDeque<Waiting>,
    /// Work that runs only while no request waits. It takes no queue slot.
    background: VecDeque<(Task, Job)>,
    queue_changed: Time,
}

/// Whether a task competes for a server, or runs only in spare capacity.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Lane {
    Foreground,
    Background,
}

struct Waiting {
    job: Job,
    task: Task,
    arrived: Time,
}

struct InService {
    /// `None` if a crash aborted it.
    job: Option<Job>,
    /// A sampled request knows its wait in advance, so it's scheduled before its service begins.
    scheduled: Time,
    begins: Time,
    lane: Lane,
    copies: Copies,
}

impl<'a> Station<'a> {
    /// Creates an idle station. Only sampled trials have `rules`.
    pub(super) fn new(
        trial: &'a Trial<'a>,
        rules: Option<&QueueRules>,
        index: StationIx,
    ) -> Station<'a> {
        let spec = &trial.case.stations[index];
        let rules = spec.concurrency.and(rules);
        let machines = if rules.is_some() {
            1
        } else {
            spec.sharding.machines
        };
        let idle = |_| Machine {
            busy: 0,
            waiting: VecDeque::new(),
            background: VecDeque::new(),
            queue_changed: Time::MIN,
        };

        Station {
            trial,
            index,
            spec,
            machines: (0..machines).map(idle).collect(),
            sampled: rules.map(|rules| SampledQueue::new(trial, rules, Resource::Servers(index))),
            waiting: 0,
            in_service: Slab::new(),
            tally: StationTally::empty(trial.case, &trial.grid),
        }
    }

    pub(super) fn submit(
        &mut self,
        context: &mut Context,
        peers: &mut QuorumWaits,
        task: Task,
        job: impl FnOnce() -> Job,
    ) -> Submission {
        let now = context.now();
        self.count_demand(context, task);

        if let Some(queue) = &mut self.sampled {
            let policy = &self.trial.case.namespaces[task.copies.namespace].policy;
            let is_in_quorum =
                policy.may_await_quorum() && ServerRole::Replicas.kinds().contains(&task.work);
            let Some(admission) = queue.admit(
                now,
                service(self.spec, task.work),
                task.copies,
                is_in_quorum.then_some(peers),
            ) else {
                return self.reject(now, task);
            };
            let begins = now + admission.wait;
            self.tally
                .count_queue_length(now..begins, admission.queue_length);
            self.count_wait(now, begins, task.copies);
            self.begin_service(context, task, job(), Lane::Foreground, begins);
            return Submission::Accepted;
        }

        let machine = self.machine_of(task.copies.key);
        if self.has_free_server(machine) || now < self.trial.case.queues_begin {
            self.count_wait(now, now, task.copies);
            self.begin_service(context, task, job(), Lane::Foreground, now);
            return Submission::Accepted;
        }
        if self
            .spec
            .queue
            .is_some_and(|slots| self.machines[machine].waiting.len() >= slots as usize)
        {
            return self.reject(now, task);
        }

        self.count_queue(machine, now);
        self.machines[machine].waiting.push_back(Waiting {
            task,
            job: job(),
            arrived: now,
        });
        self.waiting += 1;
        Submission::Accepted
    }

    pub(super) fn submit_in_background(&mut self, context: &mut Context, task: Task, job: Job) {
        // A new write that queues behind a catch-up is still part of the normal load.
        if matches!(job, Job::Replica(_, ReplicaJob::Deliver(..))) {
            self.count_demand(context, task);
        }

        let machine = self.machine_of(task.copies.key);
        self.machines[machine].background.push_back((task, job));
        self.serve_background(context, machine);
    }

    pub(super) fn has_background_work(&self, key: KeyId) -> bool {
        !self.machines[self.machine_of(key)].background.is_empty()
    }

    /// Ends a service and starts the next one. Returns its job, unless that was aborted.
    pub(super) fn end_service(&mut self, context: &mut Context, id: JobId) -> Option<Job> {
        let mut service = self.in_service.remove(id.0 as usize);
        let job = service.job.take()?;
        self.release_server(&service, context.now());
        self.serve_waiting(context, self.machine_of(service.copies.key));
        Some(job)
    }

    /// Removes and returns the jobs that a crash destroys, starting with those in service.
    pub(super) fn crash(&mut self, now: Time, caches_only: bool) -> Vec<Job> {
        let mut lost = Vec::new();
        let mut in_service = std::mem::take(&mut self.in_service);
        for (_, service) in &mut in_service {
            if let Some(job) = service.job.take_if(|job| job.is_lost_in_crash(caches_only)) {
                self.release_server(service, now);
                lost.push(job);
            }
        }
        self.in_service = in_service;

        for position in 0..self.machines.len() {
            self.count_queue(position, now);
            let machine = &mut self.machines[position];
            for waiting in std::mem::take(&mut machine.waiting) {
                if waiting.job.is_lost_in_crash(caches_only) {
                    self.waiting -= 1;
                    lost.push(waiting.job);
                } else {
                    machine.waiting.push_back(waiting);
                }
            }
            if !caches_only {
                lost.extend(machine.background.drain(..).map(|(_, job)| job));
            }
        }

        if let Some(queue) = &mut self.sampled
            && self.machines[0].busy == 0
            && (!caches_only || !lost.is_empty())
        {
            queue.clear();
        }
        lost
    }

    /// Lets waiting tasks use the servers that a crash has freed.
    pub(super) fn resume(&mut self, context: &mut Context) {
        for machine in 0..self.machines.len() {
            self.serve_waiting(context, machine);
        }
    }

    pub(super) fn into_tally(mut self) -> Segmented<StationTally> {
        self.tally.keep_busiest_machines();
        self.tally
    }

    fn machine_of(&self, key: KeyId) -> usize {
        match self.sampled {
            Some(_) => 0,
            None => self.spec.sharding.machine_of(key) as usize,
        }
    }

    fn has_free_server(&self, machine: usize) -> bool {
        self.spec
            .concurrency
            .is_none_or(|concurrency| self.machines[machine].busy < concurrency)
    }

    fn serve_waiting(&mut self, context: &mut Context, machine: usize) {
        let now = context.now();
        self.count_queue(machine, now);
        while self.has_free_server(machine)
            && let Some(Waiting { task, job, arrived }) = self.machines[machine].waiting.pop_front()
        {
            self.waiting -= 1;
            self.count_wait(arrived, now, task.copies);
            self.begin_service(context, task, job, Lane::Foreground, now);
        }
        self.serve_background(context, machine);
    }

    fn serve_background(&mut self, context: &mut Context, machine: usize) {
        let now = context.now();
        let Some(queue) = &mut self.sampled else {
            while self.has_free_server(machine)
                && let Some((task, job)) = self.machines[machine].background.pop_front()
            {
                self.begin_service(context, task, job, Lane::Background, now);
            }
            return;
        };

        // A sampled write stands for enough others to fill all spare capacity by itself.
        if queue.background.is_none()
            && let Some((task, job)) = self.machines[machine].background.pop_front()
        {
            let write = service(self.spec, task.work);
            queue.background = Some(write);
            let ends = now + queue.background_time(now, write, task.copies);
            let begins = ends.earlier_by(self.service_time(context, task));
            self.begin_service(context, task, job, Lane::Background, begins);
        }
    }

    /// Gives a task a server at `begins`. Faults that start later don't change its service time.
    fn begin_service(
        &mut self,
        context: &mut Context,
        task: Task,
        job: Job,
        lane: Lane,
        begins: Time,
    ) {
        let machine = self.machine_of(task.copies.key);
        self.machines[machine].busy += 1;

        let slot = self.in_service.insert(InService {
            job: Some(job),
            scheduled: context.now(),
            begins,
            lane,
            copies: task.copies,
        });
        let ends = begins + self.service_time(context, task);
        context.at(
            ends,
            task.priority,
            Event::ServiceDone(self.index, JobId(slot as u32)),
        );
    }

    fn release_server(&mut self, service: &InService, now: Time) {
        let machine = self.machine_of(service.copies.key);
        self.machines[machine].busy -= 1;
        if let Some(queue) = &mut self.sampled
            && service.lane == Lane::Background
        {
            queue.background = None;
        }
        self.count_service(service, now);
    }

    /// Draws a task's service time, including any current slowdown. Repeated calls draw the same
    /// time.
    fn service_time(&self, context: &Context, task: Task) -> Duration {
        let distribution = self.spec.service.of(task.work);
        let duration = distribution.map_or(Duration::ZERO, |time| time.first_of(task.rng_stream));
        match &context.faults {
            Some(faults) => faults.slowed_service(self.spec.at, duration),
            None => duration,
        }
    }
}

/// Measurements.
impl Station<'_> {
    fn reject(&mut self, now: Time, task: Task) -> Submission {
        self.tally
            .count_refusal(now, task.copies.weight(self.trial, now));
        Submission::Rejected
    }

    #[inline]
    fn count_wait(&mut self, arrived: Time, starts: Time, copies: Copies) {
        self.tally
            .count_wait(arrived, starts, copies.weight(self.trial, arrived));
    }

    /// Counts an arriving request toward the demand, whether or not it's ever served.
    fn count_demand(&mut self, context: &Context, task: Task) {
        if self.spec.concurrency.is_some() {
            let now = context.now();
            let weight = self.stratum_weight(task.copies, now, task.copies.weight(self.trial, now));
            self.tally
                .count_demand(now..now + self.service_time(context, task), weight);
        }
    }

    #[inline]
    fn count_service(&mut self, service: &InService, now: Time) {
        let &InService {
            scheduled,
            begins,
            lane,
            copies,
            ..
        } = service;
        let requests = copies.weight(self.trial, scheduled);
        let weight = self.stratum_weight(copies, scheduled, requests);
        let at_once = copies.at_once(self.trial, scheduled);
        let simultaneous = self.stratum_weight(copies, scheduled, at_once).factor;

        // A window's work belongs to its own period, even if a backlog delays it into the next one.
        let times = if requests > at_once {
            scheduled..scheduled + now.since(begins)
        } else {
            begins..now
        };
        self.tally
            .count_service(times, weight, simultaneous, lane == Lane::Background);

        if scheduled < begins && lane == Lane::Foreground {
            let machine = self.spec.sharding.machine_of(copies.key);
            self.tally.count_queued(
                scheduled..begins.min(now),
                self.machine_weight(machine, requests),
            );
        }
    }

    /// Counts a queue's length up to now. Call this before changing the queue.
    #[inline]
    fn count_queue(&mut self, machine: usize, now: Time) {
        let since = std::mem::replace(&mut self.machines[machine].queue_changed, now);
        let length = self.machines[machine].waiting.len() as u64;
        if length > 0 {
            self.tally.count_queue_length(since..now, length);
            self.tally
                .count_queued(since..now, self.machine_weight(machine as u32, length));
        }
    }

    /// Weights the requests at one machine so that the tally describes the busiest machine.
    #[inline]
    fn machine_weight(&self, machine: u32, requests: u64) -> LoadWeight {
        let scaled = requests.saturating_mul(self.spec.sharding.machines.into());
        let (factor, machine) = match self.spec.sharding.balance {
            Balance::Even => (requests, None),
            Balance::Ranked if machine == 0 => (scaled, None),
            Balance::Ranked => (0, None),
            Balance::Scattered => (scaled, Some(machine)),
        };
        LoadWeight { factor, machine }
    }

    /// Like [`Station::machine_weight`], but spreads a sampled request over all machines of its
    /// stratum, which has less variance.
    #[inline]
    fn stratum_weight(&self, copies: Copies, at: Time, requests: u64) -> LoadWeight {
        let sharding = self.spec.sharding;
        if self.sampled.is_none() || sharding.balance == Balance::Even {
            return self.machine_weight(sharding.machine_of(copies.key), requests);
        }

        let relative_load = sharding.relative_load(&copies.stratum(self.trial, at), &(0..1));
        LoadWeight {
            factor: (requests as f64 * relative_load).round() as u64,
            machine: None,
        }
    }
}

fn service(spec: &StationSpec, kind: ServiceKind) -> Service<'_> {
    Service {
        class: kind as usize,
        is_write: kind == ServiceKind::ReplicaWrite,
        mean: spec.mean_service[kind as usize].unwrap_or(0.0),
        times: spec.service.of(kind),
    }
}
