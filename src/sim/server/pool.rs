//! Models a station (a set of servers at one location) as a pool of machines, each with its own
//! FIFO queue.

use std::collections::VecDeque;
use std::ops::Range;

use slab::Slab;

use edgelag_base::{Duration, KeyId, NamespaceIx, StationIx, Time};
use edgelag_model::case::{Load, QueueRules, Resource};
use edgelag_model::faults::{Fault, FaultSchedule};
use edgelag_model::replication::Message;
use edgelag_model::station::{Balance, ServerRole, ServiceKind, StationOwner, StationSpec};

use crate::context::Context;
use crate::counters::{LoadWeight, MachineRange, Segmented, StationCounters};
use crate::event::{Event, JobId};
use crate::server::sampled_queue::{QuorumWaits, SampledQueue, Service};
use crate::server::task::{Job, ReplicaJob, Submission, Task};
use crate::trial::Trial;
use crate::trial::sample::SampleWeightKey;

pub(super) struct Station<'a> {
    trial: &'a Trial<'a>,
    pub(super) index: StationIx,
    pub(super) spec: &'a StationSpec,
    /// Consecutive ranges of machines whose load the faults change in the same way.
    ranges: Vec<Range<u32>>,
    /// A sampled station has one machine per range, which queues only background work.
    machines: Vec<Machine>,
    /// Parallel to `ranges`, but empty unless the trial is sampled and the concurrency is limited.
    sampled: Vec<SampledQueue<'a>>,
    /// The number of waiting requests across all machines.
    pub(super) waiting: u64,
    /// When the last request that the sampled queue admitted starts its service.
    sampled_backlog_until: Time,
    /// When a fault first hits some machines of these replicas, or [`Time::NEVER`].
    machine_faults_start: Time,
    in_service: Slab<InService>,
    counters: Segmented<StationCounters>,
}

struct Machine {
    busy: u32,
    waiting: VecDeque<QueuedTask>,
    /// Low-priority work that starts only when no request is waiting. It doesn't count toward the
    /// queue limit.
    background: VecDeque<(Task, Job)>,
    queue_changed_at: Time,
}

/// Foreground tasks compete for servers, while background tasks use only spare capacity.
#[derive(Clone, Copy, PartialEq, Eq)]
enum TaskClass {
    Foreground,
    Background,
}

struct QueuedTask {
    job: Job,
    task: Task,
    arrived_at: Time,
}

struct InService {
    /// `None` if a crash aborted the task.
    job: Option<Job>,
    /// When the task was scheduled. This can precede `starts_at`, since a sampled queue computes
    /// the wait up front.
    scheduled_at: Time,
    starts_at: Time,
    class: TaskClass,
    weight_key: SampleWeightKey,
}

impl<'a> Station<'a> {
    /// Creates an idle station. `rules` is `Some` only in sampled trials.
    pub(super) fn new(
        trial: &'a Trial<'a>,
        rules: Option<&QueueRules>,
        index: StationIx,
    ) -> Station<'a> {
        let spec = &trial.case.stations[index];
        let ranges = machine_ranges(trial, spec);
        let sampled: Vec<SampledQueue> = match spec.concurrency.and(rules) {
            Some(rules) => ranges
                .iter()
                .map(|range| {
                    SampledQueue::new(trial, rules, Resource::Servers(index), range.clone())
                })
                .collect(),
            None => Vec::new(),
        };
        let machine_count = if sampled.is_empty() {
            spec.sharding.machines as usize
        } else {
            sampled.len()
        };
        let idle_machine = |_| Machine {
            busy: 0,
            waiting: VecDeque::new(),
            background: VecDeque::new(),
            queue_changed_at: Time::MIN,
        };

        Station {
            trial,
            index,
            spec,
            machines: (0..machine_count).map(idle_machine).collect(),
            ranges,
            sampled,
            waiting: 0,
            sampled_backlog_until: Time::MIN,
            machine_faults_start: machine_faults_start(trial, spec),
            in_service: Slab::new(),
            counters: StationCounters::empty(trial.case, &trial.grid),
        }
    }

    pub(super) fn expect_burst(&mut self, namespace: NamespaceIx, now: Time) {
        if self.spec.serves(namespace) {
            for queue in &mut self.sampled {
                queue.expect_burst(now);
            }
        }
    }

    /// Returns the load on the busiest machine of each range. Empty unless the queue is sampled.
    pub(super) fn sampled_loads(&self) -> Vec<Load> {
        self.sampled.iter().map(SampledQueue::load).collect()
    }

    /// Returns the longest wait among the requests that are in the queue at `now`, as far as it's known.
    pub(super) fn longest_wait(&self, now: Time) -> Duration {
        let oldest = self
            .machines
            .iter()
            .filter_map(|machine| machine.waiting.front());
        oldest
            .map(|queued| now.since(queued.arrived_at))
            .fold(self.sampled_backlog_until.since(now), Duration::max)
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

        let machine = self.machine_for(task.weight_key.key);
        if let Some(queue) = self.sampled.get_mut(machine) {
            let policy = &self.trial.case.namespaces[task.weight_key.namespace].policy;
            let is_in_quorum =
                policy.may_await_quorum() && ServerRole::Replicas.kinds().contains(&task.work);
            let Some(admission) = queue.admit(
                now,
                service(self.spec, task.work),
                task.weight_key,
                is_in_quorum.then_some(peers),
            ) else {
                return self.reject(now, task);
            };
            let starts_at = now + admission.wait;
            self.sampled_backlog_until = self.sampled_backlog_until.max(starts_at);
            self.counters
                .count_queue_length(now..starts_at, admission.queue_length);
            self.count_wait(now, starts_at, task.weight_key);
            self.start_service(context, task, job(), TaskClass::Foreground, starts_at);
            return Submission::Accepted;
        }

        if self.has_free_server(machine) || now < self.trial.case.plan.queues_start_at {
            self.count_wait(now, now, task.weight_key);
            self.start_service(context, task, job(), TaskClass::Foreground, now);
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
        self.machines[machine].waiting.push_back(QueuedTask {
            task,
            job: job(),
            arrived_at: now,
        });
        self.waiting += 1;
        Submission::Accepted
    }

    pub(super) fn submit_in_background(&mut self, context: &mut Context, task: Task, job: Job) {
        // A new write counts toward normal demand even when it queues behind a recovering replica's
        // catch-up writes. A hint is itself a catch-up write.
        if matches!(job, Job::Replica(_, ReplicaJob::Deliver(_, _, message)) if message != Message::Hint)
        {
            self.count_demand(context, task);
        }

        let machine = self.machine_for(task.weight_key.key);
        self.machines[machine].background.push_back((task, job));
        self.serve_background(context, machine);
    }

    pub(super) fn has_background_work(&self, key: KeyId) -> bool {
        !self.machines[self.machine_for(key)].background.is_empty()
    }

    /// Completes a task and starts the next one. Returns the completed task's job, or `None` if it
    /// was aborted.
    pub(super) fn end_service(&mut self, context: &mut Context, id: JobId) -> Option<Job> {
        let mut service = self.in_service.remove(id.0 as usize);
        let job = service.job.take()?;
        self.release_server(&service, context.now());
        self.serve_waiting(context, self.machine_for(service.weight_key.key));
        Some(job)
    }

    /// Removes and returns the jobs that a crash destroys, starting with those in service.
    pub(super) fn crash(&mut self, now: Time, caches_only: bool) -> Vec<Job> {
        let mut lost_jobs = Vec::new();
        let mut in_service = std::mem::take(&mut self.in_service);
        for (_, service) in &mut in_service {
            if let Some(job) = service.job.take_if(|job| job.is_lost_in_crash(caches_only)) {
                self.release_server(service, now);
                lost_jobs.push(job);
            }
        }
        self.in_service = in_service;

        for position in 0..self.machines.len() {
            self.count_queue(position, now);
            let machine = &mut self.machines[position];
            for waiting in std::mem::take(&mut machine.waiting) {
                if waiting.job.is_lost_in_crash(caches_only) {
                    self.waiting -= 1;
                    lost_jobs.push(waiting.job);
                } else {
                    machine.waiting.push_back(waiting);
                }
            }
            if !caches_only {
                lost_jobs.extend(machine.background.drain(..).map(|(_, job)| job));
            }
        }

        for (queue, machine) in self.sampled.iter_mut().zip(&self.machines) {
            if machine.busy == 0 && (!caches_only || !lost_jobs.is_empty()) {
                queue.clear();
            }
        }
        lost_jobs
    }

    /// Starts queued tasks on the servers that a crash freed.
    pub(super) fn resume(&mut self, context: &mut Context) {
        for machine in 0..self.machines.len() {
            self.serve_waiting(context, machine);
        }
    }

    pub(super) fn into_counters(mut self) -> Segmented<StationCounters> {
        self.counters.keep_busiest_machines();
        self.counters
    }

    /// Returns the position in `machines` that serves `key`.
    fn machine_for(&self, key: KeyId) -> usize {
        match self.sampled.len() {
            0 => self.spec.sharding.machine_for(key) as usize,
            1 => 0,
            _ => self.range_position(self.spec.sharding.machine_for(key)),
        }
    }

    fn range_position(&self, machine: u32) -> usize {
        self.ranges.partition_point(|range| range.end <= machine)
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
            && let Some(QueuedTask {
                task,
                job,
                arrived_at,
            }) = self.machines[machine].waiting.pop_front()
        {
            self.waiting -= 1;
            self.count_wait(arrived_at, now, task.weight_key);
            self.start_service(context, task, job, TaskClass::Foreground, now);
        }
        self.serve_background(context, machine);
    }

    fn serve_background(&mut self, context: &mut Context, machine: usize) {
        let now = context.now();
        let Some(queue) = self.sampled.get_mut(machine) else {
            while self.has_free_server(machine)
                && let Some((task, job)) = self.machines[machine].background.pop_front()
            {
                self.start_service(context, task, job, TaskClass::Background, now);
            }
            return;
        };

        // Run one sampled write at a time, since each represents enough writes to use all spare
        // capacity.
        if queue.background.is_none()
            && let Some((task, job)) = self.machines[machine].background.pop_front()
        {
            let write = service(self.spec, task.work);
            queue.background = Some(write);
            let ends_at = now + queue.background_time(now, write, task.weight_key);
            let starts_at = ends_at.earlier_by(self.service_time(context, task));
            self.start_service(context, task, job, TaskClass::Background, starts_at);
        }
    }

    /// Assigns a server to `task`, with service beginning at `starts_at`. Faults that start or end
    /// after that don't affect the service time.
    fn start_service(
        &mut self,
        context: &mut Context,
        task: Task,
        job: Job,
        class: TaskClass,
        starts_at: Time,
    ) {
        let machine = self.machine_for(task.weight_key.key);
        self.machines[machine].busy += 1;

        let slot = self.in_service.insert(InService {
            job: Some(job),
            scheduled_at: context.now(),
            starts_at,
            class,
            weight_key: task.weight_key,
        });

        // A sampled queue books a request in advance, and a slowdown can start or end meanwhile.
        let service_time = match (self.sampled.get(machine), class) {
            (Some(queue), TaskClass::Foreground) => self
                .normal_service_time(task)
                .mul_f64(queue.slowdown_at(starts_at)),
            _ => self.service_time(context, task),
        };
        context.schedule_at(
            starts_at + service_time,
            task.priority,
            Event::ServiceDone(self.index, JobId(slot as u32)),
        );
    }

    fn release_server(&mut self, service: &InService, now: Time) {
        let machine = self.machine_for(service.weight_key.key);
        self.machines[machine].busy -= 1;
        if let Some(queue) = self.sampled.get_mut(machine)
            && service.class == TaskClass::Background
        {
            queue.background = None;
        }
        self.count_service(service, now);
    }

    /// Draws a task's service time without faults. The draw is the same on every call for a given
    /// task.
    fn normal_service_time(&self, task: Task) -> Duration {
        let distribution = self.spec.service.get(task.work);
        distribution.map_or(Duration::ZERO, |time| time.sample_once(task.rng_stream))
    }

    /// Returns a task's service time under the current slowdowns.
    fn service_time(&self, context: &Context, task: Task) -> Duration {
        let duration = self.normal_service_time(task);
        let Some(faults) = &context.faults else {
            return duration;
        };

        let duration = faults.scale_service_time(self.spec.at, duration);
        if self.machine_faults_start == Time::NEVER {
            return duration;
        }
        let machine = self.spec.sharding.machine_for(task.weight_key.key);
        duration.mul_f64(faults.machine_slowdown(self.spec.at, machine))
    }
}

/// Metrics collection.
impl Station<'_> {
    fn reject(&mut self, now: Time, task: Task) -> Submission {
        self.counters
            .count_rejection(now, task.weight_key.weight(self.trial, now));
        Submission::Rejected
    }

    #[inline]
    fn count_wait(&mut self, arrived_at: Time, starts_at: Time, weight_key: SampleWeightKey) {
        self.counters.count_wait(
            arrived_at,
            starts_at,
            weight_key.weight(self.trial, arrived_at),
        );
    }

    /// Counts an arriving request toward the demand, whether or not it's ever served.
    fn count_demand(&mut self, context: &Context, task: Task) {
        if self.spec.concurrency.is_some() {
            let now = context.now();
            let weight = self.stratum_weight(
                task.weight_key,
                now,
                task.weight_key.weight(self.trial, now),
            );
            self.counters
                .count_demand(now..now + self.service_time(context, task), weight);
        }
    }

    #[inline]
    fn count_service(&mut self, service: &InService, now: Time) {
        let &InService {
            scheduled_at,
            starts_at,
            class,
            weight_key,
            ..
        } = service;
        let requests = weight_key.weight(self.trial, scheduled_at);
        let weight = self.stratum_weight(weight_key, scheduled_at, requests);
        let batch_size = weight_key.concurrent_weight(self.trial, scheduled_at);
        let simultaneous = self
            .stratum_weight(weight_key, scheduled_at, batch_size)
            .factor;

        // Under time sampling, record the service as starting at `scheduled_at`. Otherwise, a
        // backlog could push the work into the next sampling window's period.
        let times = if requests > batch_size {
            scheduled_at..scheduled_at + now.since(starts_at)
        } else {
            starts_at..now
        };
        self.counters
            .count_service(times, weight, simultaneous, class == TaskClass::Background);

        if scheduled_at < starts_at && class == TaskClass::Foreground {
            let machine = self.spec.sharding.machine_for(weight_key.key);
            self.counters.count_queued(
                scheduled_at..starts_at.min(now),
                self.machine_weight(machine, scheduled_at, requests),
            );
        }
    }

    /// Records how long the queue has had its current length. Call this before modifying the queue.
    #[inline]
    fn count_queue(&mut self, machine: usize, now: Time) {
        let since = std::mem::replace(&mut self.machines[machine].queue_changed_at, now);
        let length = self.machines[machine].waiting.len() as u64;
        if length > 0 {
            self.counters.count_queue_length(since..now, length);
            self.counters.count_queued(
                since..now,
                self.machine_weight(machine as u32, since, length),
            );
        }
    }

    /// Weights one machine's requests so that the counters reflect the busiest machine.
    #[inline]
    fn machine_weight(&self, machine: u32, at: Time, requests: u64) -> LoadWeight {
        let sharding = &self.spec.sharding;
        let scaled = requests.saturating_mul(sharding.machines.into());
        let has_failed = at >= self.machine_faults_start;

        // A fault moves load to some machines, so only the trial can tell which is then the busiest.
        let (factor, machines) = match sharding.balance {
            Balance::Even if has_failed => (scaled, Some(self.range_of(machine).clone().into())),
            Balance::Even => (requests, None),
            Balance::Ranked if !has_failed => (if machine == 0 { scaled } else { 0 }, None),
            Balance::Ranked if !self.sampled.is_empty() => {
                // A sample measures only the busiest machine of each range.
                let first = self.range_of(machine).start;
                let factor = if machine == first { scaled } else { 0 };
                (factor, Some(MachineRange::single(first)))
            }
            Balance::Ranked | Balance::Scattered => (scaled, Some(MachineRange::single(machine))),
        };
        LoadWeight { factor, machines }
    }

    fn range_of(&self, machine: u32) -> &Range<u32> {
        &self.ranges[self.range_position(machine)]
    }

    /// Weights requests like [`Station::machine_weight`]. To reduce variance, spreads a sampled
    /// request across the machines that own its stratum (the key range it represents).
    #[inline]
    fn stratum_weight(&self, weight_key: SampleWeightKey, at: Time, requests: u64) -> LoadWeight {
        let sharding = &self.spec.sharding;
        let machine = sharding.machine_for(weight_key.key);
        if self.sampled.is_empty() || sharding.balance == Balance::Even {
            return self.machine_weight(machine, at, requests);
        }

        let has_failed = at >= self.machine_faults_start;
        let all = 0..sharding.machines;
        let range = if has_failed {
            self.range_of(machine)
        } else {
            &all
        };
        let busiest = range.start..range.start + 1;
        let keys = weight_key.stratum(self.trial, at);
        let relative_load = sharding.relative_load_among(&keys, &busiest, range)
            * (all.len() as f64 / range.len() as f64);
        LoadWeight {
            factor: (requests as f64 * relative_load).round() as u64,
            machines: has_failed.then(|| busiest.into()),
        }
    }
}

/// Cuts the machines of `station` into ranges whose load the faults change in the same way.
fn machine_ranges(trial: &Trial, station: &StationSpec) -> Vec<Range<u32>> {
    let ranges = match station.owner {
        StationOwner::Namespace(index, ServerRole::Replicas) => trial.case.namespaces[index]
            .groups
            .machine_ranges_at(station.at),
        StationOwner::Namespace(..) | StationOwner::Location => None,
    };
    ranges.unwrap_or_else(|| std::iter::once(0..station.sharding.machines).collect())
}

/// Returns when a fault first hits some machines of the replicas that `station` belongs to, or
/// [`Time::NEVER`].
fn machine_faults_start(trial: &Trial, station: &StationSpec) -> Time {
    let StationOwner::Namespace(index, ServerRole::Replicas) = station.owner else {
        return Time::NEVER;
    };

    let replicas = &trial.case.namespaces[index].placement.at;
    let start = |fault: &Fault| {
        replicas
            .iter()
            .find_map(|&at| fault.effect.machines_at(index, at))?;
        match fault.schedule {
            FaultSchedule::At { from, .. } => Some(from),
            FaultSchedule::Always | FaultSchedule::Random { .. } => Some(Time::MIN),
        }
    };
    trial
        .case
        .faults
        .iter()
        .filter_map(start)
        .min()
        .unwrap_or(Time::NEVER)
}

fn service(spec: &StationSpec, kind: ServiceKind) -> Service<'_> {
    Service {
        class: kind as usize,
        is_write: kind == ServiceKind::ReplicaWrite,
        mean: spec.mean_service[kind as usize].unwrap_or(0.0),
        times: spec.service.get(kind),
    }
}
