//! A trial whose clients are partly outside the simulation: another program starts their operations
//! one by one, and decides how far time moves.
//!
//! Each operation, whether from outside or of a simulated client, is simulated like the row of a
//! replayed trace, with the same random numbers. So a session can be recorded as traces, and their
//! replay returns the same responses.

use rustc_hash::FxHashSet;

use edgelag_base::{ClientGroupIx, Duration, KeyId, LocationIx, NamespaceIx, Time, Version};
use edgelag_model::cache::{LookupMode, Tier};
use edgelag_model::case::Case;
use edgelag_model::workload::OpKind;

use crate::budget::Budget;
use crate::event_queue::Priority;
use crate::requests::{Request, RowTtls};
use crate::session::history::Record;
use crate::session::recorder::Recorder;
use crate::trial::arrival::{Arrival, NextArrival, sub_cache};
use crate::trial::{OpScope, Trial};
use crate::trial_error::TrialError;
use crate::world::World;

/// A trial in progress.
pub struct LiveTrial<'a> {
    world: World<'a>,
    /// Everything until this time has happened, including the events at this instant.
    now: Time,
    /// Number of operations so far, by population.
    op_counts: Vec<u64>,
    /// The operations that have not been taken, in order of time.
    operations: Vec<(Time, ExternalOperation)>,
    /// The keys that have been written from outside.
    written_keys: FxHashSet<(NamespaceIx, KeyId)>,
}

/// An operation that comes from outside the simulation, or from a simulated client.
#[derive(Clone, Copy, Debug)]
pub struct ExternalOperation {
    /// Its clients; for those outside, see
    /// [`ClientGroup::is_external`](edgelag_model::case::ClientGroup::is_external).
    pub client_group: ClientGroupIx,
    /// The location at which it enters.
    pub location: LocationIx,
    /// The key that it reads or writes.
    pub key: KeyId,
    /// A read, a write or a delete.
    pub kind: OpKind,
    /// Time to live in caches, if the operation sets one.
    pub ttl: Option<Duration>,
    /// Time after which the written value expires, if it does.
    pub expires: Option<Duration>,
}

/// What would answer a read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Holder {
    /// A local cache at its location.
    LocalCache,
    /// The edge cache of its location.
    EdgeCache,
    /// The upper cache that serves its location.
    UpperCache,
    /// The nearest replica.
    Replica,
}

/// Starts a trial, simulates it until time zero, and passes it to `session`.
pub fn live<T>(case: &Case, trial: u32, session: impl FnOnce(LiveTrial) -> T) -> T {
    let trial = Trial::new(case, trial, &|_| true);
    let mut world = World::new(&trial, OpScope::Everything);
    world.observers = None;
    world.clients.recorder = Some(Recorder::for_external_clients(case));

    let mut live = LiveTrial {
        world,
        now: Time::MIN,
        op_counts: vec![0; case.client_groups.len()],
        operations: Vec::new(),
        written_keys: FxHashSet::default(),
    };
    live.run_while(|next| next < (Time::ZERO, Priority(0)));
    live.now = Time::ZERO;
    session(live)
}

impl LiveTrial<'_> {
    /// The simulated time until which everything has happened.
    pub fn now(&self) -> Time {
        self.now
    }

    /// The time of the next event, if any.
    pub fn next_event(&self) -> Option<Time> {
        self.peek_next().map(|(at, _)| at)
    }

    /// The operations since the last call, with their times. Those of closed loops are not
    /// included: a replay repeats them.
    pub fn take_operations(&mut self) -> Vec<(Time, ExternalOperation)> {
        std::mem::take(&mut self.operations)
    }

    /// Simulated clients no longer read a key, until it is written again.
    pub fn forget(&mut self, namespace: NamespaceIx, key: KeyId) {
        self.written_keys.remove(&(namespace, key));
    }

    /// Begins an operation one nanosecond from now. Returns its number, for [`LiveTrial::record`].
    pub fn start(&mut self, operation: ExternalOperation) -> usize {
        let namespace =
            self.world.context.trial.case.client_groups[operation.client_group].namespace;
        if operation.kind != OpKind::Read {
            self.written_keys.insert((namespace, operation.key));
        }

        let at = self.now + Duration::from_nanos(1);
        let next = self.next_arrival(at, &operation);
        self.run_while(|event| event <= (at, next.arrival.priority()));
        self.now = at;

        let index = self.records().len();
        self.submit(next, operation);
        index
    }

    /// The arrival of an operation, with the random stream that its row would have in a trace.
    fn next_arrival(&mut self, at: Time, operation: &ExternalOperation) -> NextArrival {
        let trial = self.world.context.trial;
        let client_group = operation.client_group;
        let row_number = self.op_counts[client_group];
        self.op_counts[client_group] += 1;

        let rng_stream = trial
            .streams
            .trace_replay(client_group.index())
            .substream(row_number);
        let namespace = &trial.case.namespaces[trial.case.client_groups[client_group].namespace];
        NextArrival {
            arrival: Arrival {
                at,
                rng_stream,
                key: operation.key,
                sub_cache: sub_cache(namespace, rng_stream),
                kind: operation.kind,
            },
            client_group,
            location: operation.location,
        }
    }

    /// Begins an operation, and notes it for [`LiveTrial::take_operations`].
    fn submit(&mut self, next: NextArrival, operation: ExternalOperation) {
        self.operations.push((next.arrival.at, operation));

        let ttls = RowTtls {
            cache: operation.ttl,
            value: operation.expires,
        };
        self.world.clients().submit(next, Some(ttls));
        self.world.route_effects();
    }

    /// The operation with this number. It is in progress until it has an end.
    pub fn record(&self, operation: usize) -> &Record {
        &self.records()[operation]
    }

    /// Moves time forward.
    ///
    /// # Errors
    /// If too many requests wait for servers, or if timers fire more often on the way than they may
    /// in a whole trial.
    pub fn advance(&mut self, to: Time) -> Result<(), TrialError> {
        self.run_within_budget(|live| live.peek_next().is_some_and(|(at, _)| at <= to))?;
        self.now = self.now.max(to);
        self.world.stations.check_limit()
    }

    /// The version of a key at the replica nearest to a location.
    pub fn nearest_version(
        &self,
        namespace: NamespaceIx,
        location: LocationIx,
        key: KeyId,
    ) -> Version {
        let group = &self.world.groups[namespace];
        let nearest = &group.placement.nearest[location];
        let replica = nearest
            .iter()
            .copied()
            .find(|&replica| group.may_store(replica, key))
            .unwrap_or(nearest[0]);
        group.replicas.read(replica, key, self.now)
    }

    /// What a read at a location would return now. Of several caches, the first one counts, and of
    /// several routes an arbitrary one.
    pub fn peek_read(
        &self,
        namespace: NamespaceIx,
        location: LocationIx,
        key: KeyId,
    ) -> (Version, Holder) {
        let group = &self.world.groups[namespace];
        for (tier, holder) in [
            (Tier::Local, Holder::LocalCache),
            (Tier::Edge, Holder::EdgeCache),
            (Tier::Upper, Holder::UpperCache),
        ] {
            let tiers = &self.world.caches.tiers[namespace];
            if let Some(cache) = tiers.serving(tier, location).next()
                && let Some(hit) = tiers
                    .get(cache)
                    .decide(key, LookupMode::Any, self.now)
                    .action
                    .hit()
            {
                return (
                    group.apply_expiry(key, hit.response, self.now).version,
                    holder,
                );
            }
        }

        let upper = self.world.context.available_upper(namespace, location);
        let read = Request::new(namespace, upper.unwrap_or(location), key, group.stream);
        (group.version_on_route(read, self.now), Holder::Replica)
    }

    fn records(&self) -> &[Record] {
        let recorder = self.world.clients.recorder.as_ref();
        recorder.expect("a live trial has a recorder").records()
    }

    /// The time and priority of the next event or arrival.
    fn peek_next(&self) -> Option<(Time, Priority)> {
        let arrival = self.world.clients.arrivals.peek();
        let event = self.world.context.pending.peek();
        arrival.into_iter().chain(event).min()
    }

    /// Handles events as long as a condition holds. A live trial has no end, so each call has the
    /// budget of a whole trial.
    fn run_within_budget(&mut self, condition: impl Fn(&Self) -> bool) -> Result<(), TrialError> {
        self.world.context.budget = Budget::default();
        while condition(self) && self.step() {
            let context = &self.world.context;
            if let Err(error) = context.budget.check(context.trial, context.now()) {
                self.now = self.now.max(context.now());
                return Err(error);
            }
        }
        Ok(())
    }

    /// Handles events as long as the next one meets a condition.
    fn run_while(&mut self, condition: impl Fn((Time, Priority)) -> bool) {
        while self.peek_next().is_some_and(&condition) {
            self.step();
        }
    }

    /// Handles the next event or arrival. Returns `false` if neither remains.
    fn step(&mut self) -> bool {
        if let Some(arrival) = self.world.clients.arrivals.peek()
            && self
                .world
                .context
                .pending
                .peek()
                .is_none_or(|event| arrival < event)
        {
            self.start_simulated();
            return true;
        }
        self.world.step()
    }

    /// Begins the next operation of a simulated client, unless its key has not been written from
    /// outside: nobody knows that key yet, and its absence must not be cached.
    fn start_simulated(&mut self) {
        let trial = self.world.context.trial;
        let candidate = self.world.clients.arrivals.pop(trial);
        let namespace = trial.case.client_groups[candidate.client_group].namespace;
        if !self
            .written_keys
            .contains(&(namespace, candidate.arrival.key))
        {
            return;
        }

        let operation = ExternalOperation {
            client_group: candidate.client_group,
            location: candidate.location,
            key: candidate.arrival.key,
            kind: candidate.arrival.kind,
            ttl: None,
            expires: None,
        };
        let next = self.next_arrival(candidate.arrival.at, &operation);
        self.submit(next, operation);
    }
}
