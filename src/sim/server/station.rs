//! The servers, queues and links of locations.

use std::collections::VecDeque;
use std::ops::Range;

use slab::Slab;

use edgelag_base::{LocationIx, NamespaceIx, RngStream, Span, Time};
use edgelag_model::cache::Snapshot;
use edgelag_model::case::Site;
use edgelag_model::replication::{Message, Participant};
use edgelag_model::site::ServiceKind;
use edgelag_stats::Histogram;

use crate::context::Context;
use crate::counters::SiteTally;
use crate::event::{Event, FetchId, JobId, Waiter};
use crate::event_queue::Priority;
use crate::hold::Hold;
use crate::oracle::AnswerSource;
use crate::trial::Trial;
use crate::trial::congestion::{Course, Resource};
use crate::trial::demand::Requests;
use crate::trial_error::{Excess, Overload, TrialError};

/// A request that needs a server.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Task {
    pub(crate) work: ServiceKind,
    /// The random stream of the service time.
    pub(crate) rng_stream: RngStream,
    /// The priority of the event that ends the service.
    pub(crate) priority: Priority,

    /// For how many requests of its instant it stands; 1 without a sample.
    pub(crate) copies: u64,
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
    Hit(Waiter, Snapshot, AnswerSource),
    /// A cache stores the result of a fetch.
    Fill(FetchId, Snapshot),
}

#[derive(Debug)]
pub(crate) enum ReplicaJob {
    /// A replica carries out a request that it coordinates.
    Coordinate(Hold),
    /// A member of an exchange handles a message.
    Deliver(Hold, Participant, Message),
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

/// The full load of a location, as a sampled trial measures it.
#[derive(Default)]
pub(crate) struct SiteDemand {
    /// By [`ServiceKind`].
    pub(crate) services: Requests,
    /// The bits of the values for a limited link, all of the first kind.
    pub(crate) bits: Requests,
    /// The size of each of those values, in bits.
    pub(crate) sizes: Histogram,
}

/// The servers, the queue and the link of one location.
pub(crate) struct Station<'a> {
    pub(super) trial: &'a Trial<'a>,
    pub(super) spec: &'a Site,
    /// Waiting requests in order of arrival.
    waiting: VecDeque<Waiting>,
    /// Time of the last change of the queue.
    queue_changed: Time,
    in_service: Slab<InService>,
    /// Number of aborted jobs in `in_service`. Their servers are free.
    aborted: usize,
    /// Time at which the link has sent all values that it has accepted so far.
    pub(super) link_free: Time,
    pub(crate) tally: SiteTally,
    /// What the full load does to the servers in a sampled trial, if it can congest them.
    course: Option<&'a Course>,
    pub(super) demand: SiteDemand,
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
    copies: u64,
}

impl<'a> Station<'a> {
    fn new(trial: &'a Trial<'a>, at: LocationIx, spec: &'a Site) -> Station<'a> {
        let case = trial.case;
        let course = trial.course_of(Resource::Servers(at));
        let mut tally = SiteTally::new(case.warmup, case.horizon, trial.phase_times.clone());
        for stage in course.into_iter().flat_map(Course::stages) {
            tally.count_means(&stage.time, stage.busy, stage.queued, stage.most_queued);
        }

        Station {
            trial,
            spec,
            waiting: VecDeque::new(),
            queue_changed: Time::MIN,
            in_service: Slab::new(),
            aborted: 0,
            link_free: Time::MIN,
            tally,
            course,
            demand: SiteDemand::default(),
        }
    }

    /// The weight with which `copies` copies of a request count at this time.
    #[inline]
    pub(crate) fn weight(&self, copies: u64, at: Time) -> u64 {
        copies * self.trial.time_weight(at)
    }

    /// Adds a request that arrives to the demand, if the trial is sampled.
    #[inline]
    fn count_demand(&mut self, work: ServiceKind, at: Time, copies: u64) {
        if let Some(full_load) = &self.trial.full_load {
            let services = &mut self.demand.services;
            services.count(&full_load.grid, at, work as usize, copies);
        }
    }

    #[inline]
    fn count_wait(&mut self, arrived: Time, starts: Time, copies: u64) {
        let weight = self.weight(copies, arrived);
        self.tally.count_wait(arrived, starts, weight);
    }

    #[inline]
    fn count_service(&mut self, from: Time, to: Time, copies: u64) {
        let weight = self.weight(copies, from);
        self.tally
            .count_square(from, to, u128::from(weight) * u128::from(copies));

        // A course has the busy time without the noise of single requests.
        if self.course.is_none() {
            self.tally.count_busy(from, to, weight);
        }
    }

    /// Takes a task of a sampled trial, with the wait or refusal that the full load gives it.
    fn take_sampled(
        &mut self,
        context: &mut Context,
        at: LocationIx,
        task: Task,
        job: impl FnOnce() -> Job,
    ) -> Submission {
        let now = context.now();
        self.count_demand(task.work, now, task.copies);

        let mut begins = now;
        let mut duration = self
            .service_time(task.work, task.rng_stream)
            .unwrap_or_default();
        if let Some(course) = self.course {
            let Some(turn) = self.trial.draw_turn(course, now, task.rng_stream) else {
                let weight = self.weight(task.copies, now);
                self.tally.count_refusal(now, weight);
                return Submission::Rejected;
            };
            begins = now + turn.wait;
            duration = Span::from_nanos_f64(duration.as_nanos() as f64 * turn.slowdown);
        } else if let Some(faults) = &context.faults {
            duration = faults.slowed_service(at, duration);
        }

        self.count_wait(now, begins, task.copies);
        self.schedule_end(context, at, task, job(), begins..begins + duration);
        Submission::Accepted
    }

    fn schedule_end(
        &mut self,
        context: &mut Context,
        at: LocationIx,
        task: Task,
        job: Job,
        time: Range<Time>,
    ) {
        let slot = self.in_service.insert(InService {
            job: Some(job),
            begun: time.start,
            copies: task.copies,
        });
        let done = Event::ServiceDone(at, JobId(slot as u32));
        context.at(time.end, task.priority, done);
    }

    /// The number of servers; `None` if this kind of work takes no time.
    fn servers(&self, work: ServiceKind) -> Option<usize> {
        let spec = self.spec.station.as_ref()?;
        let takes_time = spec.service.of(work).is_some();
        takes_time.then_some(spec.servers as usize)
    }

    fn busy_servers(&self) -> usize {
        self.in_service.len() - self.aborted
    }

    fn is_queue_full(&self) -> bool {
        let limit = self.spec.station.as_ref().and_then(|spec| spec.queue);
        limit.is_some_and(|limit| self.waiting.len() >= limit as usize)
    }

    /// Draws a service time without faults; `None` if this kind of work takes no time.
    fn service_time(&self, work: ServiceKind, rng_stream: RngStream) -> Option<Span> {
        let distribution = self.spec.station.as_ref()?.service.of(work)?;
        Some(distribution.first_of(rng_stream))
    }

    /// Records the length of the queue until now. Must be called before each change of the queue.
    fn record_queue(&mut self, now: Time) {
        let length = self.waiting.len() as u64;
        self.tally.count_queued(length, self.queue_changed, now);
        self.queue_changed = now;
    }

    /// Takes the first waiting task from the queue, if a server is free for it.
    fn dequeue(&mut self, now: Time) -> Option<Waiting> {
        let &Waiting { task, arrived, .. } = self.waiting.front()?;
        if let Some(servers) = self.servers(task.work)
            && self.busy_servers() >= servers
        {
            return None;
        }

        self.record_queue(now);

        self.count_wait(arrived, now, task.copies);
        self.waiting.pop_front()
    }

    /// Removes and returns the jobs that a crash destroys: first those in service, then those that
    /// wait.
    fn crash(&mut self, now: Time, caches_only: bool) -> Vec<Job> {
        let mut lost = Vec::new();
        let mut in_service = std::mem::take(&mut self.in_service);
        for (_, service) in &mut in_service {
            if let Some(job) = service.job.take_if(|job| job.is_lost_in_crash(caches_only)) {
                self.count_service(service.begun, now, service.copies);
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
            self.link_free = now;
        }
        lost
    }
}

/// The servers, queues and links of all locations.
#[derive(Default)]
pub(crate) struct Stations<'a> {
    /// Empty if the scenario defines none.
    by_location: Vec<Option<Box<Station<'a>>>>,
    /// Number of waiting requests at all locations together.
    waiting: u64,
    /// Set as soon as more requests wait than the case allows.
    overflow: Option<TrialError>,
}

impl<'a> Stations<'a> {
    pub(crate) fn new(trial: &'a Trial<'a>) -> Stations<'a> {
        let by_location = trial
            .case
            .sites
            .iter()
            .enumerate()
            .map(|(position, site)| {
                let at = LocationIx::from_position(position);
                Some(Box::new(Station::new(trial, at, site.as_ref()?)))
            })
            .collect();
        Stations {
            by_location,
            ..Stations::default()
        }
    }

    /// Whether any location has servers or a link.
    #[inline]
    pub(crate) fn exist(&self) -> bool {
        !self.by_location.is_empty()
    }

    /// Whether this location has servers or a link.
    #[inline]
    pub(crate) fn exists_at(&self, at: LocationIx) -> bool {
        self.get(at).is_some()
    }

    #[inline]
    fn get(&self, at: LocationIx) -> Option<&Station<'a>> {
        self.by_location.get(at.index())?.as_deref()
    }

    /// `None` if the location has neither servers nor a link.
    pub(crate) fn at(&mut self, at: LocationIx) -> Option<&mut Station<'a>> {
        self.by_location.get_mut(at.index())?.as_deref_mut()
    }

    /// Submits a task to the servers of a location.
    #[inline]
    pub(crate) fn submit(
        &mut self,
        context: &mut Context,
        at: LocationIx,
        task: Task,
        job: impl FnOnce() -> Job,
    ) -> Submission {
        if !self.exist() {
            return Submission::Immediate;
        }
        self.serve_or_queue(context, at, task, job)
    }

    fn serve_or_queue(
        &mut self,
        context: &mut Context,
        at: LocationIx,
        task: Task,
        job: impl FnOnce() -> Job,
    ) -> Submission {
        let Some(station) = self.at(at) else {
            return Submission::Immediate;
        };
        let Some(servers) = station.servers(task.work) else {
            return Submission::Immediate;
        };

        if context.trial.full_load.is_some() {
            return station.take_sampled(context, at, task, job);
        }

        let now = context.now();
        if station.busy_servers() < servers {
            station.count_wait(now, now, task.copies);
            self.begin_service(context, at, task, job());
            return Submission::Accepted;
        }
        if station.is_queue_full() {
            station.tally.count_refusal(now, task.copies);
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

    /// Starts the service of a task and draws its duration. Faults that begin later do not change
    /// the duration.
    fn begin_service(&mut self, context: &mut Context, at: LocationIx, task: Task, job: Job) {
        let Some(station) = self.at(at) else { return };
        let Some(mut duration) = station.service_time(task.work, task.rng_stream) else {
            return;
        };
        if let Some(faults) = &context.faults {
            duration = faults.slowed_service(at, duration);
        }

        let now = context.now();
        station.schedule_end(context, at, task, job, now..now + duration);
    }

    /// Ends a service and starts the next one. Returns the job of the finished task; `None` if it
    /// was aborted.
    pub(crate) fn end_service(
        &mut self,
        context: &mut Context,
        at: LocationIx,
        id: JobId,
    ) -> Option<Job> {
        let station = self.at(at)?;
        let service = station.in_service.remove(id.0 as usize);
        let Some(job) = service.job else {
            station.aborted -= 1;
            return None;
        };

        station.count_service(service.begun, context.now(), service.copies);
        self.serve_waiting(context, at);
        Some(job)
    }

    /// Assigns waiting tasks to free servers, in order of arrival.
    pub(crate) fn serve_waiting(&mut self, context: &mut Context, at: LocationIx) {
        while let Some(station) = self.at(at)
            && let Some(Waiting { task, job, .. }) = station.dequeue(context.now())
        {
            self.waiting -= 1;
            self.begin_service(context, at, task, job);
        }
    }

    /// Removes and returns the jobs of a site that goes down; with `caches_only`, only those of its
    /// caches.
    pub(crate) fn abort_jobs(&mut self, at: LocationIx, now: Time, caches_only: bool) -> Vec<Job> {
        let Some(station) = self.at(at) else {
            return Vec::new();
        };

        let waiting_before = station.waiting.len();
        let aborted = station.crash(now, caches_only);
        self.waiting -= (waiting_before - station.waiting.len()) as u64;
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
        let location = self.longest_queue()?;
        Some(trial.overrun(Excess::Load {
            location: trial.case.locations[location].name.clone(),
            cause: Overload::TooManyWaiting {
                at: context.now(),
                most: trial.case.limits.waiting,
            },
        }))
    }

    fn longest_queue(&self) -> Option<LocationIx> {
        (0..self.by_location.len())
            .map(LocationIx::from_position)
            .max_by_key(|&at| self.get(at).map(|station| station.waiting.len()))
    }

    /// Removes and returns the demand that each location has measured.
    pub(crate) fn take_demands(&mut self) -> impl Iterator<Item = (LocationIx, SiteDemand)> {
        self.by_location
            .iter_mut()
            .enumerate()
            .filter_map(|(position, station)| {
                let demand = std::mem::take(&mut station.as_mut()?.demand);
                Some((LocationIx::from_position(position), demand))
            })
    }

    /// The measurements of each location.
    pub(crate) fn into_tallies(self) -> Vec<Option<Box<SiteTally>>> {
        self.by_location
            .into_iter()
            .map(|station| station.map(|station| Box::new(station.tally)))
            .collect()
    }
}
