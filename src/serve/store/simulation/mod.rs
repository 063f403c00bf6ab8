//! Bridges real clients and a simulated trial. Each session's thread injects client operations,
//! advances simulated time, and responds with the stored values.

mod capacity;
mod operations;
mod queries;
mod time;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError};

use edgelag_base::{Duration, KeyId, NamespaceIx, Time};
use edgelag_cli::failure::CliError;
use edgelag_sim::LiveTrial;

use crate::clock::{Clock, ClockMode};
use crate::scenario::{EntryPoint, ServedScenario};
use crate::store::client::{ClockState, CompletedOp, Reply, StoreRequest};
use crate::store::lists::ListCache;
use crate::store::log::Log;
use crate::store::recording::Recorder;
use crate::store::resources::{MemoryLimit, Quota};
use crate::store::values::{Content, Values};

/// Minimum simulated time that a key listing or a stale read takes under a manual clock. Without
/// this minimum, a client polling for a new value would hit the same stale cache entry forever.
const MIN_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A session's live trial and the values its clients have stored.
pub(super) struct Simulation<'s> {
    live: LiveTrial<'s>,
    scenario: &'s ServedScenario,
    clock: Clock,
    /// One value store per namespace.
    values: Vec<Values>,
    /// The byte quota for stored values, shared by all sessions.
    value_quota: Quota,
    memory: MemoryLimit,
    lists: ListCache,
    log: Log,
    recorder: Recorder<'s>,
    in_progress: Vec<Batch>,
    /// Pending clock advances, sorted by target time.
    advances: Vec<Advance>,
    /// Values from puts that are still waiting for the simulator to assign a version.
    pending_values: Vec<PendingValue>,
    /// Record indices of each key's recent puts and deletes, newest first.
    recent_writes: BTreeMap<(NamespaceIx, KeyId), VecDeque<usize>>,
}

/// Operations that were submitted together and share one reply.
struct Batch {
    entry_point: EntryPoint,
    operations: Vec<InFlightOp>,
    reply: Reply<Vec<CompletedOp>>,
}

struct InFlightOp {
    /// Index of the operation's record in the trial.
    record: usize,
    key: String,
    /// The operation name to log: `get`, `put`, or `delete`.
    action: &'static str,
    /// Whether the key was cached when the operation started.
    is_hit: bool,
}

/// A pending request to advance the clock.
struct Advance {
    until: Time,
    reply: Reply<ClockState>,
}

/// A put's value, held until the simulator assigns the write a version.
struct PendingValue {
    record: usize,
    content: Arc<Content>,
}

impl<'s> Simulation<'s> {
    pub(super) fn new(
        live: LiveTrial<'s>,
        scenario: &'s ServedScenario,
        clock_mode: ClockMode,
        log: Log,
        value_quota: Quota,
    ) -> Simulation<'s> {
        Simulation {
            live,
            scenario,
            clock: Clock::new(clock_mode),
            values: scenario.case.namespaces.iter().map(Values::new).collect(),
            value_quota,
            memory: MemoryLimit(scenario.max_memory),
            lists: ListCache::default(),
            log,
            recorder: Recorder::new(scenario),
            in_progress: Vec::new(),
            advances: Vec::new(),
            pending_values: Vec::new(),
            recent_writes: BTreeMap::new(),
        }
    }

    /// Serves requests until every sender has been dropped.
    pub(super) fn run(mut self, requests: &Receiver<StoreRequest>) -> Result<(), CliError> {
        loop {
            let request = requests.recv_timeout(self.idle_timeout());
            self.catch_up()?;
            match request {
                Ok(request) => self.handle(request)?,
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return Ok(()),
            }

            // Record before responding, because a client may request an explanation as soon as it
            // gets its response.
            self.record_operations();
            self.store_versioned_values();
            self.reply_to_completed_batches()?;
            self.collect_garbage();
        }
    }

    fn handle(&mut self, request: StoreRequest) -> Result<(), CliError> {
        match request {
            StoreRequest::Execute(entry_point, operations, reply) => {
                self.start_batch(entry_point, operations, reply)?;
            }
            StoreRequest::List(query, reply) => {
                reply.send_with(|| self.list(query));
                self.advance_if_manual(self.live.now() + MIN_POLL_INTERVAL)?;
            }
            StoreRequest::Advance(span, reply) => self.queue_advance(span, reply),
            StoreRequest::SetClockMode(clock_mode, reply) => {
                self.clock.set_mode(clock_mode, self.live.now());
                reply.send(Ok(self.clock_state()));
            }
            StoreRequest::Log(since, reply) => reply.send_with(|| self.log_since(since)),
            StoreRequest::StaleRead(id, reply) => reply.send_with(|| self.stale_read(id)),
            StoreRequest::Map(entry_point, key, reply) => {
                reply.send_with(|| Ok(self.versions_by_location(&entry_point, &key)));
            }
        }
        Ok(())
    }

    /// Drains newly started operations from the trial into the recording.
    fn record_operations(&mut self) {
        self.recorder.record(self.live.take_operations());
    }

    /// Frees the values and key IDs that no read can reach anymore.
    fn collect_garbage(&mut self) {
        for (position, values) in self.values.iter_mut().enumerate() {
            let namespace = NamespaceIx::from_position(position);
            let replicas = &self.scenario.case.namespaces[namespace].placement.at;
            let live = &self.live;
            let unused_keys = values.collect_garbage(live.now(), |key| {
                replicas
                    .iter()
                    .map(|&replica| live.nearest_version(namespace, replica, key))
                    .collect()
            });

            for key in unused_keys {
                self.live.forget(namespace, key);
            }
        }
    }
}
