//! Lets an external program drive a trial by submitting operations and advancing the clock,
//! alongside the simulated clients.
//!
//! Sessions support deterministic replay. Both external and simulated operations run as if they
//! were trace rows and draw the same random numbers. Saving a session as traces and replaying them
//! therefore reproduces its responses.

use rustc_hash::FxHashSet;

use edgelag_base::{ClientGroupIx, Duration, KeyId, LocationIx, NamespaceIx, Time, Version};
use edgelag_model::cache::{LookupMode, Tier};
use edgelag_model::case::Case;
use edgelag_model::workload::OpKind;

use crate::context::budget::Budget;
use crate::event_queue::Priority;
use crate::request::{Request, RowTtls};
use crate::session::history::Record;
use crate::session::recorder::Recorder;
use crate::trial::arrival::{Arrival, NextArrival, sub_cache};
use crate::trial::error::TrialError;
use crate::trial::{OpScope, Trial};
use crate::world::World;

/// A running trial whose clock the caller controls.
pub struct LiveTrial<'a> {
    world: World<'a>,
    /// The current time. Events up to and including this instant have been processed.
    now: Time,
    /// The number of operations started per client group.
    op_counts: Vec<u64>,
    /// Operations buffered for `take_operations`, in time order.
    operations: Vec<(Time, ExternalOperation)>,
    /// Keys written by external clients.
    written_keys: FxHashSet<(NamespaceIx, KeyId)>,
}

/// An operation in a live trial, issued by an external or simulated client.
#[derive(Clone, Copy, Debug)]
pub struct ExternalOperation {
    /// The issuing client group. See
    /// [`ClientGroup::is_external`](edgelag_model::case::ClientGroup::is_external) for external
    /// clients.
    pub client_group: ClientGroupIx,
    /// The location that receives the operation.
    pub location: LocationIx,
    /// The key to read or write.
    pub key: KeyId,
    /// Whether to read, write, or delete.
    pub kind: OpKind,
    /// The cache TTL, if the operation sets one.
    pub ttl: Option<Duration>,
    /// The written value's TTL, if any.
    pub expires: Option<Duration>,
}

/// The component that would serve a read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Holder {
    /// A local cache at the reader's location.
    LocalCache,
    /// The edge cache at the reader's location.
    EdgeCache,
    /// The upper-tier cache for the reader's location.
    UpperCache,
    /// The replicas that the read is routed to.
    Replica,
}

/// Creates a live trial, advances it to time zero, and calls `session` with it.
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
    /// Returns the current simulated time. All events up to this time have been processed.
    pub fn now(&self) -> Time {
        self.now
    }

    /// Returns when the next event is due, if there is one.
    pub fn next_event(&self) -> Option<Time> {
        self.peek_next().map(|(at, _)| at)
    }

    /// Drains the operations started since the last call, with their start times. Closed-loop
    /// operations are omitted because a replay regenerates them.
    pub fn take_operations(&mut self) -> Vec<(Time, ExternalOperation)> {
        std::mem::take(&mut self.operations)
    }

    /// Stops simulated clients from accessing `key` until an external client writes it again.
    pub fn forget(&mut self, namespace: NamespaceIx, key: KeyId) {
        self.written_keys.remove(&(namespace, key));
    }

    /// Starts an operation one nanosecond from now and returns an index to pass to
    /// [`LiveTrial::record`].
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

    /// Builds an operation's arrival. Uses the RNG stream for the client group's next trace row, so
    /// that a replay draws the same random numbers.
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

    /// Submits an operation to the simulation and buffers it for [`LiveTrial::take_operations`].
    fn submit(&mut self, next: NextArrival, operation: ExternalOperation) {
        self.operations.push((next.arrival.at, operation));

        let ttls = RowTtls {
            cache: operation.ttl,
            value: operation.expires,
        };
        self.world.clients().submit(next, Some(ttls));
        self.world.route_effects();
    }

    /// Returns the history record for an operation index. The record has no end time while the
    /// operation is in flight.
    pub fn record(&self, operation: usize) -> &Record {
        &self.records()[operation]
    }

    /// Advances the clock to `to`, processing all events due by then.
    ///
    /// # Errors
    /// Fails if too many requests are queued for servers, or if this call alone exceeds the
    /// per-trial timer limit.
    pub fn advance(&mut self, to: Time) -> Result<(), TrialError> {
        self.run_within_budget(|live| live.peek_next().is_some_and(|(at, _)| at <= to))?;
        self.now = self.now.max(to);
        self.world.stations.check_limit()
    }

    /// Returns the version of `key` on the replica nearest to `location`.
    pub fn nearest_version(
        &self,
        namespace: NamespaceIx,
        location: LocationIx,
        key: KeyId,
    ) -> Version {
        let group = self.world.groups[namespace].for_key(key);
        let nearest = &group.placement.nearest[location];
        let replica = nearest
            .iter()
            .copied()
            .find(|&replica| group.may_store(replica, key))
            .unwrap_or(nearest[0]);
        group.replicas.read(replica, key, self.now)
    }

    /// Returns the version that a read at `location` would see now, and the component that would
    /// serve it. Checks only the first cache in each tier and one arbitrary replica route.
    pub fn peek_read(
        &self,
        namespace: NamespaceIx,
        location: LocationIx,
        key: KeyId,
    ) -> (Version, Holder) {
        let group = self.world.groups[namespace].for_key(key);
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

    /// Returns the time and priority of the next event or arrival.
    fn peek_next(&self) -> Option<(Time, Priority)> {
        let arrival = self.world.clients.arrivals.peek();
        let event = self.world.context.pending.peek();
        arrival.into_iter().chain(event).min()
    }

    /// Processes events while `condition` holds. Live trials run indefinitely, so the per-trial
    /// resource limits reset on each call.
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

    /// Processes events while the next event's time and priority satisfy `condition`.
    fn run_while(&mut self, condition: impl Fn((Time, Priority)) -> bool) {
        while self.peek_next().is_some_and(&condition) {
            self.step();
        }
    }

    /// Processes one event or arrival. Returns `false` if none are left.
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

    /// Starts the next simulated operation, or drops it if no external client has written its key.
    /// A real client couldn't know about that key yet, and reading it could leave a spurious "not
    /// found" in the caches.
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
