//! Pools of servers and their queues.

use std::collections::VecDeque;
use std::ops::Range;

use slab::Slab;

use edgelag_base::{Duration, LocationIx, NamespaceIx, RngStream, StationIx, Time};
use edgelag_model::cache::Snapshot;
use edgelag_model::case::Resource;
use edgelag_model::replication::{Message, Participant};
use edgelag_model::station::{ServiceKind, StationSpec};

use crate::context::Context;
use crate::counters::{Segmented, StationTally};
use crate::event::{Event, FetchId, JobId, Waiter};
use crate::event_queue::Priority;
use crate::group::terms::Term;
use crate::group::unapplied_writes::ReceivedWrite;
use crate::hold::Hold;
use crate::oracle::ResponseSource;
use crate::server::demand::StationDemand;
use crate::server::link::Link;
use crate::trial::Trial;
use crate::trial::full_load::SteadyQueue;
use crate::trial::sample::Copies;
use crate::trial_error::{Excess, TrialError};

/// A request that needs a server.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Task {
    pub(crate) work: ServiceKind,
    /// The random stream of the service time.
    pub(crate) rng_stream: RngStream,
    /// The priority of the event that ends the service.
    pub(crate) priority: Priority,

    pub(crate) copies: Copies,
}

/// What happens when a server has finished a task.
#[derive(Debug)]
pub(crate) enum Job {
    Cache(NamespaceIx, CacheJob),
    Replica(NamespaceIx, ReplicaJob),
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum CacheJob {
    /// A cache serves a hit.
    Hit(Waiter, Snapshot, ResponseSource),
    /// A cache stores the result of a fetch.
    Fill(FetchId, Snapshot),
}

#[derive(Debug)]
pub(crate) enum ReplicaJob {
    /// A replica carries out a request that it coordinates.
    Coordinate(Hold),
    /// A member of an exchange handles a message.
    Deliver(Hold, Participant, Message),
    /// A replica stores a write that it has missed, and that was sent in this term.
    StoreMissed(ReceivedWrite, Term),
}

impl Job {
    /// Whether the job is lost if its site goes down, or with `caches_only` the caches of its site.
    fn is_lost_in_crash(&self, caches_only: bool) -> bool {
        match self {
            Job::Cache(..) => true,
            Job::Replica(..) => !caches_only,
        }
    }
}

/// The result of submitting a task.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Submission {
    /// The task takes no time at this location. The caller carries out the job itself.
    Immediate,
    /// The task waits or is in service. Its job is carried out later.
    Accepted,
    /// The queue is full.
    Rejected,
}

/// A pool of servers and their queue.
struct Station<'a> {
    trial: &'a Trial<'a>,
    index: StationIx,
    spec: &'a StationSpec,
    /// Waiting requests in order of arrival.
    waiting: VecDeque<Waiting>,
    /// Work that gets a server only while no request waits. It takes no queue slot.
    background: VecDeque<(Task, Job)>,
    /// Time of the last change of the queue.
    queue_changed: Time,
    in_service: Slab<InService>,
    /// Number of aborted jobs in `in_service`. Their servers are free.
    aborted: usize,
    tally: Segmented<StationTally>,
    /// What the full load does to requests in a sampled trial, if it makes them wait.
    steady: Option<&'a SteadyQueue>,
    /// The full load, as a sampled trial measures it.
    demand: StationDemand,
}

/// Whether a task competes for a server, or runs only in spare capacity.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Lane {
    Foreground,
    Background,
}

#[derive(Debug)]
struct Waiting {
    job: Job,
    task: Task,
    arrived: Time,
}

#[derive(Debug)]
struct InService {
    /// `None` if the job was aborted because the site went down.
    job: Option<Job>,
    /// In a sampled trial it lies ahead while the job waits.
    begun: Time,
    lane: Lane,
    copies: Copies,
}

impl<'a> Station<'a> {
    fn new(trial: &'a Trial<'a>, index: StationIx) -> Station<'a> {
        let case = trial.case;
        let steady = trial.steady_queue(Resource::Servers(index));
        let mut tally = StationTally::empty(case, &trial.grid);
        if let Some(steady) = steady {
            tally.count_steady_queue(steady.queued, steady.most_queued);
        }

        Station {
            trial,
            index,
            spec: &case.stations[index],
            waiting: VecDeque::new(),
            background: VecDeque::new(),
            queue_changed: Time::MIN,
            in_service: Slab::new(),
            aborted: 0,
            tally,
            steady,
            demand: StationDemand::default(),
        }
    }

    #[inline]
    fn count_wait(&mut self, arrived: Time, starts: Time, copies: Copies) {
        let weight = copies.weight(self.trial, arrived);
        self.tally.count_wait(arrived, starts, weight);
    }

    #[inline]
    fn count_service(&mut self, times: Range<Time>, copies: Copies, lane: Lane) {
        let weight = copies.weight(self.trial, times.start);
        let is_background = lane == Lane::Background;
        self.tally
            .count_service(times, weight, copies.at_once(self.trial), is_background);
    }

    /// Counts an arriving request toward the demand, whether or not it's ever served.
    fn count_demand(&mut self, context: &Context, task: Task) {
        if self.spec.concurrency.is_some() {
            let now = context.now();
            let times = now..now + self.service_time(context, task);
            self.tally
                .count_demand(times, task.copies.weight(self.trial, now));
        }
    }

    /// Takes a task of a sampled trial, with the wait that the full load gives it.
    fn take_sampled(&mut self, context: &mut Context, task: Task, job: Job, lane: Lane) {
        let now = context.now();
        if self.trial.case.measures(now) {
            let weight = task.copies.weight(self.trial, now);
            self.demand[task.work as usize].add(weight as f64);
        }

        let wait = self.steady.map(|it| it.draw_wait(now, task.rng_stream));
        let begins = now + wait.unwrap_or_default();
        self.count_wait(now, begins, task.copies);
        self.begin_service(context, task, job, lane, begins);
    }

    /// Gives a task a server at this time, and draws the duration of its service. Faults that begin
    /// later do not change the duration.
    fn begin_service(
        &mut self,
        context: &mut Context,
        task: Task,
        job: Job,
        lane: Lane,
        begins: Time,
    ) {
        let duration = self.service_time(context, task);
        let slot = self.in_service.insert(InService {
            job: Some(job),
            begun: begins,
            lane,
            copies: task.copies,
        });
        let done = Event::ServiceDone(self.index, JobId(slot as u32));
        context.at(begins + duration, task.priority, done);
    }

    fn has_free_server(&self) -> bool {
        let busy = self.in_service.len() - self.aborted;
        self.spec
            .concurrency
            .is_none_or(|servers| busy < servers as usize)
    }

    fn is_queue_full(&self) -> bool {
        let limit = self.spec.queue;
        limit.is_some_and(|limit| self.waiting.len() >= limit as usize)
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

    /// Records the length of the queue until now. Must be called before each change of the queue.
    fn record_queue(&mut self, now: Time) {
        let length = self.waiting.len() as u64;
        self.tally.count_queued(length, self.queue_changed..now);
        self.queue_changed = now;
    }

    /// Takes the first waiting task from the queue, if a server is free for it.
    fn dequeue(&mut self, now: Time) -> Option<Waiting> {
        let &Waiting { task, arrived, .. } = self.waiting.front()?;
        if !self.has_free_server() {
            return None;
        }

        self.record_queue(now);

        self.count_wait(arrived, now, task.copies);
        self.waiting.pop_front()
    }

    /// Assigns waiting tasks to free servers, in order of arrival. Returns their number.
    fn serve_waiting(&mut self, context: &mut Context) -> u64 {
        let mut started = 0;
        while let Some(Waiting { task, job, .. }) = self.dequeue(context.now()) {
            self.begin_service(context, task, job, Lane::Foreground, context.now());
            started += 1;
        }
        self.serve_background(context);
        started
    }

    fn serve_background(&mut self, context: &mut Context) {
        while self.has_free_server()
            && let Some((task, job)) = self.background.pop_front()
        {
            self.begin_service(context, task, job, Lane::Background, context.now());
        }
    }

    /// Removes and returns the jobs that a crash destroys: first those in service, then those that
    /// wait.
    fn crash(&mut self, now: Time, caches_only: bool) -> Vec<Job> {
        let mut lost = Vec::new();
        let mut in_service = std::mem::take(&mut self.in_service);
        for (_, service) in &mut in_service {
            if let Some(job) = service.job.take_if(|job| job.is_lost_in_crash(caches_only)) {
                self.count_service(service.begun..now, service.copies, service.lane);
                self.aborted += 1;
                lost.push(job);
            }
        }
        self.in_service = in_service;

        self.record_queue(now);
        for waiting in std::mem::take(&mut self.waiting) {
            if waiting.job.is_lost_in_crash(caches_only) {
                lost.push(waiting.job);
            } else {
                self.waiting.push_back(waiting);
            }
        }
        if !caches_only {
            lost.extend(self.background.drain(..).map(|(_, job)| job));
        }
        lost
    }
}

/// All stations, and the links of all locations.
#[derive(Default)]
pub(crate) struct Stations<'a> {
    /// By [`StationIx`].
    all: Vec<Station<'a>>,
    /// By location; empty if the case has neither stations nor limited links.
    pub(super) links: Vec<Link>,
    /// Number of waiting requests at all stations together.
    waiting: u64,
    /// Set as soon as more requests wait than the case allows.
    overflow: Option<TrialError>,
}

impl<'a> Stations<'a> {
    pub(crate) fn new(trial: &'a Trial<'a>) -> Stations<'a> {
        let case = trial.case;
        if !case.has_stations_or_links() {
            return Stations::default();
        }

        let indices = (0..case.stations.len()).map(StationIx::from_position);
        Stations {
            all: indices.map(|index| Station::new(trial, index)).collect(),
            links: case.locations.iter().map(|_| Link::new(trial)).collect(),
            ..Stations::default()
        }
    }

    /// Whether there are any stations or limited links.
    #[inline]
    pub(crate) fn exist(&self) -> bool {
        !self.links.is_empty()
    }

    /// Submits a task to a station; without one, the task takes no time.
    #[inline]
    pub(crate) fn submit(
        &mut self,
        context: &mut Context,
        station: Option<StationIx>,
        task: Task,
        job: impl FnOnce() -> Job,
    ) -> Submission {
        match station {
            Some(station) if self.exist() => self.serve_or_queue(context, station, task, job),
            _ => Submission::Immediate,
        }
    }

    pub(crate) fn has_background_work(&self, index: StationIx) -> bool {
        !self.all[index].background.is_empty()
    }

    /// Submits a replica's task that gives way to all requests, and is never rejected.
    pub(crate) fn submit_in_background(
        &mut self,
        context: &mut Context,
        index: StationIx,
        task: Task,
        job: Job,
    ) {
        let station = &mut self.all[index];
        // A new write that queues behind a catch-up is still part of the normal load.
        if matches!(job, Job::Replica(_, ReplicaJob::Deliver(..))) {
            station.count_demand(context, task);
        }

        if context.trial.full_load.is_some() {
            station.take_sampled(context, task, job, Lane::Background);
        } else {
            station.background.push_back((task, job));
            station.serve_background(context);
        }
    }

    fn serve_or_queue(
        &mut self,
        context: &mut Context,
        index: StationIx,
        task: Task,
        job: impl FnOnce() -> Job,
    ) -> Submission {
        let station = &mut self.all[index];
        station.count_demand(context, task);
        if context.trial.full_load.is_some() {
            station.take_sampled(context, task, job(), Lane::Foreground);
            return Submission::Accepted;
        }

        let now = context.now();
        if station.has_free_server() || now < context.trial.case.queues_begin {
            station.count_wait(now, now, task.copies);
            station.begin_service(context, task, job(), Lane::Foreground, now);
            return Submission::Accepted;
        }
        if station.is_queue_full() {
            station
                .tally
                .count_refusal(now, task.copies.weight(context.trial, now));
            return Submission::Rejected;
        }

        station.record_queue(now);
        station.waiting.push_back(Waiting {
            task,
            job: job(),
            arrived: now,
        });
        self.waiting += 1;
        if self.waiting > context.trial.case.limits.waiting && self.overflow.is_none() {
            self.overflow = self.describe_overflow(context);
        }
        Submission::Accepted
    }

    /// Ends a service and starts the next one. Returns the job of the finished task; `None` if it
    /// was aborted.
    pub(crate) fn end_service(
        &mut self,
        context: &mut Context,
        index: StationIx,
        id: JobId,
    ) -> Option<Job> {
        let station = &mut self.all[index];
        let service = station.in_service.remove(id.0 as usize);
        let Some(job) = service.job else {
            station.aborted -= 1;
            return None;
        };

        station.count_service(service.begun..context.now(), service.copies, service.lane);
        self.waiting -= station.serve_waiting(context);
        Some(job)
    }

    /// Lets waiting tasks use the servers that a crash at a location has freed.
    pub(crate) fn resume_at(&mut self, context: &mut Context, at: LocationIx) {
        for station in self.all.iter_mut().filter(|it| it.spec.at == at) {
            self.waiting -= station.serve_waiting(context);
        }
    }

    /// Removes and returns the jobs of a site that goes down; with `caches_only`, only those of its
    /// caches.
    pub(crate) fn abort_jobs(&mut self, at: LocationIx, now: Time, caches_only: bool) -> Vec<Job> {
        if !caches_only && let Some(link) = self.links.get_mut(at.index()) {
            link.free = now;
        }

        let mut aborted = Vec::new();
        for station in self.all.iter_mut().filter(|it| it.spec.at == at) {
            let waiting_before = station.waiting.len();
            aborted.extend(station.crash(now, caches_only));
            self.waiting -= (waiting_before - station.waiting.len()) as u64;
        }
        aborted
    }

    /// Returns an error if more requests have waited at once than the case allows.
    pub(crate) fn check_limit(&mut self) -> Result<(), TrialError> {
        match self.overflow.take() {
            Some(overflow) => Err(overflow),
            None => Ok(()),
        }
    }

    #[cold]
    fn describe_overflow(&self, context: &Context) -> Option<TrialError> {
        let trial = context.trial;
        let longest = self.all.iter().max_by_key(|it| it.waiting.len())?;
        Some(trial.overrun(Excess::Waiting {
            at: context.now(),
            most: trial.case.limits.waiting,
            station: trial.case.station_name(longest.index),
        }))
    }

    /// Removes and returns the demand that each station has measured.
    pub(crate) fn take_demands(&mut self) -> Vec<StationDemand> {
        let stations = self.all.iter_mut();
        stations.map(|it| std::mem::take(&mut it.demand)).collect()
    }

    /// The measurements of each station.
    pub(crate) fn into_tallies(self) -> Vec<Segmented<StationTally>> {
        self.all.into_iter().map(|station| station.tally).collect()
    }
}
