//! One trial. This file has the event loop and the only `match` over all events.

#![expect(
    clippy::inline_always,
    reason = "each use is on the path of every event, and was measured to be faster"
)]

mod budget;
mod cache;
mod change_streams;
mod client;
mod context;
pub mod counters;
mod direct;
mod event;
pub mod event_queue;
mod execution;
mod faults;
mod finish;
mod flow;
mod full_load;
mod group;
mod id_slab;
#[doc(hidden)]
pub mod inspect;
mod live;
mod message;
mod network;
mod observer;
pub mod oracle;
mod polls;
mod priority;
mod replica;
mod request_record;
mod requests;
mod runs;
mod server;
mod session;
mod trace;
mod trial;
mod trial_error;
mod weights;
mod write_log;

use edgelag_base::{KeyId, NamespaceIx, Span, Time};

use crate::cache::Tiers;
use crate::cache::capacity::BoundedCaches;
use crate::cache::ttl_overrides::TtlOverrides;
use crate::change_streams::Changes;
use crate::client::Clients;
use crate::client::arrivals::ArrivalQueue;
use crate::client::hot_reads::HotReads;
use crate::client::selection::Selection;
use crate::context::Context;
use crate::direct::reads::ReplicaAnswer;
use crate::event::Event;
use crate::event_queue::Priority;
use crate::faults::Faults;
use crate::flow::Flows;
use crate::group::NamespaceState;
use crate::group::retention::RetentionRules;
use crate::observer::Observers;
use crate::replica::Exchanges;
use crate::server::station::Stations;
use crate::session::recorder::Recorder;
use crate::trial::{EVENTS_BETWEEN_CHECKS, Part, Trial};

pub use edgelag_model::cache::Tier;
pub use execution::Execution;
pub use live::{Holder, Live, OutsideOperation, live};
pub use observer::{HypotheticalRead, Question};
pub use runs::{
    TracedKey, ask, record_trial, record_trial_until, record_trial_while, run_trial, trace_key,
    trace_key_alone, trace_key_until,
};
pub use session::history::{
    BrokenFlow, ChangeVersions, History, Record, RecordState, Staleness, Status, WriteProgress,
};
pub use trace::{KeyTrace, Payload, ReadResult, ReplicaChange, RequestTrace, Step, StepKind};
pub use trial::OnProgress;
pub use trial_error::{Overrun, TrialError};

/// The state of a trial. Each subsystem defines its methods in its own folder.
struct World<'a> {
    context: Context<'a>,
    namespaces: Vec<NamespaceState<'a>>,
    clients: Clients,
    flows: Flows,
    /// Records sessions and the history of operations; `None` if the case needs neither.
    recorder: Option<Box<Recorder>>,
    tiers: Tiers,
    exchanges: Exchanges,
    changes: Changes,
    /// A reusable buffer for the reads that the direct execution computes.
    replica_answers: Vec<ReplicaAnswer>,
    stations: Stations<'a>,
    /// `None` if the case has no observers, and while they run, because they borrow the world.
    observers: Option<Box<Observers>>,
}

/// Whether events or arrivals may remain after a batch of them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Batch {
    MoreToDo,
    Last,
}

impl<'a> World<'a> {
    fn new(trial: &'a Trial<'a>, part: Part) -> World<'a> {
        World::with_selection(trial, part, Selection::Part(part))
    }

    /// Creates a world in which everything that happens to one key is the same as in the whole
    /// trial. Leaves out the reads of all other keys if they cannot influence it.
    fn of_key(trial: &'a Trial<'a>, namespace: NamespaceIx, key: KeyId) -> World<'a> {
        if !trial.case.keys_are_independent() {
            return World::new(trial, Part::Everything);
        }
        World::with_reads_of(trial, namespace, key)
    }

    /// Creates a world with all writes, and the reads of one key.
    fn with_reads_of(trial: &'a Trial<'a>, namespace: NamespaceIx, key: KeyId) -> World<'a> {
        let selection = Selection::ReadsOf(namespace, key);
        World {
            observers: None,
            ..World::with_selection(trial, Part::Everything, selection)
        }
    }

    fn with_selection(trial: &'a Trial<'a>, part: Part, selection: Selection) -> World<'a> {
        let case = trial.case;
        let retention = RetentionRules::of(trial);
        let namespaces = (0..case.namespaces.len())
            .map(NamespaceIx::from_position)
            .map(|index| NamespaceState::new(trial, index, part, retention))
            .collect();
        let mut world = World {
            namespaces,
            clients: Clients::new(case, ArrivalQueue::of(trial, selection)),
            flows: Flows::new(case),
            recorder: Recorder::of_sessions(case),
            stations: Stations::new(trial),
            observers: Observers::of_case(case, part),
            ..World::empty(trial, part)
        };

        if part == Part::Everything {
            world.tiers.bounded_caches = BoundedCaches::new(case, |_| true);
        }
        world.tiers.ttl_overrides = TtlOverrides::of_case(case);
        world.context.faults = Faults::of_trial(trial);

        world.context.schedule_faults();
        world.clients.closed_loops.start(&mut world.context);
        world.clients.hot_reads = HotReads::of(trial, selection);
        world.start_hot_reads();
        world.schedule_last_writes(selection);
        world
    }

    /// Creates a world without namespaces, clients and faults.
    fn empty(trial: &'a Trial<'a>, part: Part) -> World<'a> {
        World {
            context: Context::new(trial, part),
            namespaces: Vec::new(),
            clients: Clients::new(
                trial.case,
                ArrivalQueue::new(trial, Vec::new(), Selection::Part(part)),
            ),
            flows: Flows::default(),
            recorder: None,
            tiers: Tiers::default(),
            exchanges: Exchanges::default(),
            changes: Changes::default(),
            replica_answers: Vec::new(),
            stations: Stations::default(),
            observers: None,
        }
    }

    /// The indices of all namespaces. The iterator does not borrow the world.
    fn all_namespaces(&self) -> impl Iterator<Item = NamespaceIx> + use<> {
        (0..self.namespaces.len()).map(NamespaceIx::from_position)
    }

    /// Runs until no events and no arrivals remain, or until the world gives up.
    fn run(&mut self, on_progress: &OnProgress) -> Result<(), TrialError> {
        let mut reported = 0.0;
        loop {
            let batch = self.run_batch();
            if batch == Batch::Last {
                for state in &mut self.namespaces {
                    state.check_final_versions();
                }
            }

            // The queues of an execution that has given up mean nothing.
            let has_given_up = self.has_given_up();
            if !has_given_up {
                self.check_limits()?;
            }

            let is_over = batch == Batch::Last || has_given_up;
            let progress = if is_over { 1.0 } else { self.progress() };
            if !on_progress(progress - reported) {
                return Err(TrialError::Cancelled);
            }
            if is_over {
                return Ok(());
            }
            reported = progress;
        }
    }

    /// Returns an error if the world has exceeded a limit of the trial.
    fn check_limits(&mut self) -> Result<(), TrialError> {
        self.stations.check_limit()?;
        let context = &self.context;
        context.budget.check(context.trial, context.now())
    }

    /// Whether a freed version was needed, so that the trial has to be repeated without freeing.
    fn has_given_up(&self) -> bool {
        self.namespaces
            .iter()
            .any(NamespaceState::has_freed_too_early)
    }

    /// Handles up to [`EVENTS_BETWEEN_CHECKS`] events and arrivals.
    fn run_batch(&mut self) -> Batch {
        for _ in 0..EVENTS_BETWEEN_CHECKS {
            if !self.step() {
                return Batch::Last;
            }
        }
        Batch::MoreToDo
    }

    /// The share of the simulated time that has passed, at most 1.
    fn progress(&self) -> f64 {
        let trial = self.context.trial;
        if let Some(sample) = &trial.sample {
            return sample.share_of_traffic(trial.begins, self.context.now());
        }

        let seconds_until = |time: Time| time.since(trial.begins).as_secs_f64();
        (seconds_until(self.context.now()) / seconds_until(trial.case.horizon)).min(1.0)
    }

    /// Handles the next event or arrival, whichever comes first. Returns `false` if neither
    /// remains.
    #[inline(always)]
    fn step(&mut self) -> bool {
        let arrival = self.next_arrival();
        let event = self.context.pending.peek();
        let is_arrival_first =
            arrival.is_some_and(|arrival| event.is_none_or(|event| arrival < event));
        let next = if is_arrival_first { arrival } else { event };

        let Some((at, priority)) = next else {
            return false;
        };

        if priority >= priority::READ_ANSWER {
            self.context.reads_begun = at;
        }
        if is_arrival_first {
            self.arrive();
        } else {
            self.handle_next_event();
        }
        true
    }

    /// The time and the priority of the next arrival, to compare with those of the next event.
    #[inline(always)]
    fn next_arrival(&self) -> Option<(Time, Priority)> {
        let (at, priority) = self.clients.arrivals.next()?;
        // Rows of a trace with the same time begin in order, so a write waits for the read in the
        // row before it.
        if at == self.context.reads_begun {
            return Some((at, priority::READ_BEGINS));
        }
        Some((at, priority))
    }

    fn handle_next_event(&mut self) {
        if let Some(&event) = self.context.pending.pop() {
            self.context.events += u64::from(event.is_counted());
            self.handle_event(event);
        }
    }

    /// Updates what depends on the state of faults and replicas, after an event has changed it.
    fn adapt_to_faults(&mut self) {
        for namespace in self.all_namespaces() {
            self.update_log(namespace);
        }
        self.review_all_hot_reads();
    }

    fn handle_event(&mut self, event: Event) {
        match event {
            Event::OperationAtLocation(op) => {
                let operation = self.clients.take(op);
                self.arrive_at_location(operation);
            }
            Event::AnswerAtClient(op) => {
                let operation = self.clients.take(op);
                self.receive_answer(operation);
            }
            Event::ThinkTimeOver(client) => self.begin_next_operation(client),
            Event::Retry(op) | Event::PutDue(op) => self.begin_scheduled(op),
            Event::PollDue(cache, key) => self.poll(cache, key),
            Event::FetchAtUpperTier(fetch) => self.fetch_at_upper_tier(fetch),
            Event::FetchBegins(fetch) => self.send_fetch(fetch),
            Event::FetchAnswered(fetch) => self.fill(fetch),
            Event::RequestTimeout(exchange) => self.time_out_request(exchange),
            Event::Membership(namespace, change) => {
                self.apply_membership_change(namespace, change);
                self.notify_observers(|observers, world| observers.faults_change(world, namespace));
                self.adapt_to_faults();
            }
            Event::Fault { occurrence, phase } => {
                self.change_fault(occurrence, phase);
                self.adapt_to_faults();
            }
            Event::ConnectionsResume { fault } => {
                self.resume_connections(fault);
                self.adapt_to_faults();
            }
            Event::RequestAtCoordinator(exchange) => self.reach_coordinator(exchange),
            Event::ReplyAtRequester(exchange) => self.receive_reply(exchange),
            Event::MessageAtMember(exchange, node, message) => {
                self.reach_member(exchange, node, message);
            }
            Event::ReplayDue(namespace, replica) => self.replay_due_writes(namespace, replica),
            Event::ReadAnswered(requester) => self.return_answer(requester),
            Event::WriteThrough(write) => self.replay_write_through(write),
            Event::ChangeDue(change) => self.write_change(change),
            Event::PurgeDue(namespace, purge) => {
                self.namespaces[namespace].send_waiting_purge(&mut self.context, purge);
            }
            Event::PurgeAtCaches(purge) => self.apply_purge(purge),
            Event::StepDue(flow) => self.begin_due_step(flow),
            Event::HotRead(read) => self.begin_hot_read(read),
            Event::EntryChanged(cache, key) => self.review_hot_reads(cache, key),
            Event::LastWrite(write) => self.begin_last_write(write),
            Event::Observer(event) => self.observe(event),
            Event::ClientTimeout(timer) => self.time_out(timer),
            Event::HedgeTimer(timer) => self.hedge(timer),
            Event::ServiceDone(location, job) => self.finish_service(location, job),
        }
    }

    /// Schedules `event` after `delay`; handles it immediately if there is no delay.
    fn after(&mut self, delay: Option<Span>, priority: Priority, event: Event) {
        match delay {
            Some(delay) => self.context.after(delay, priority, event),
            None => self.handle_event(event),
        }
    }
}
