//! The thread of a session: begins operations from outside, lets time pass, and returns values.

mod capacity;
mod operations;
mod queries;
mod time;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError};

use edgelag_base::{Duration, KeyId, NamespaceIx, Time};
use edgelag_cli::failure::CliError;
use edgelag_sim::Live;

use crate::clock::{Clock, Pace};
use crate::scenario::{EntryPoint, ServedScenario};
use crate::store::client::{ClockState, Completed, Reply, StoreRequest};
use crate::store::lists::CachedLists;
use crate::store::log::Log;
use crate::store::recording::Recorder;
use crate::store::resources::{MemoryLimit, Quota};
use crate::store::values::{Content, Values};

/// With a manual clock, a list or a stale read takes at least this long. Otherwise a loop that
/// waits for a new value would get the old one from its cache forever.
const POLL: Duration = Duration::from_millis(100);

/// The trial of a session, with its values.
pub(super) struct Simulation<'s> {
    live: Live<'s>,
    scenario: &'s ServedScenario,
    clock: Clock,
    /// By namespace.
    values: Vec<Values>,
    /// Shared by all sessions.
    value_bytes: Quota,
    memory: MemoryLimit,
    lists: CachedLists,
    log: Log,
    recorder: Recorder<'s>,
    in_progress: Vec<Batch>,
    /// In order of their ends.
    advances: Vec<Advance>,
    /// Values whose version is not known yet.
    unnumbered: Vec<Unnumbered>,
    /// The records of the last puts and deletes of each key, the newest first.
    writes: BTreeMap<(NamespaceIx, KeyId), VecDeque<usize>>,
}

/// Operations that began together.
struct Batch {
    entry_point: EntryPoint,
    operations: Vec<Begun>,
    reply: Reply<Vec<Completed>>,
}

/// An operation in progress.
struct Begun {
    /// The number of its record in the trial.
    record: usize,
    key: String,
    /// Its name in the log.
    action: &'static str,
    /// Whether a cache had the key.
    is_hit: bool,
}

/// A request to move time forward.
struct Advance {
    until: Time,
    reply: Reply<ClockState>,
}

/// A value that is being put.
struct Unnumbered {
    record: usize,
    content: Arc<Content>,
}

impl<'s> Simulation<'s> {
    pub(super) fn new(
        live: Live<'s>,
        scenario: &'s ServedScenario,
        pace: Pace,
        log: Log,
        value_bytes: Quota,
    ) -> Simulation<'s> {
        Simulation {
            live,
            scenario,
            clock: Clock::new(pace),
            values: scenario.case.namespaces.iter().map(Values::new).collect(),
            value_bytes,
            memory: MemoryLimit(scenario.max_memory),
            lists: CachedLists::default(),
            log,
            recorder: Recorder::new(scenario),
            in_progress: Vec::new(),
            advances: Vec::new(),
            unnumbered: Vec::new(),
            writes: BTreeMap::new(),
        }
    }

    /// Answers requests until nobody can send more.
    pub(super) fn run(mut self, requests: &Receiver<StoreRequest>) -> Result<(), CliError> {
        loop {
            let request = requests.recv_timeout(self.idle_time());
            self.catch_up()?;
            match request {
                Ok(request) => self.handle(request)?,
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return Ok(()),
            }

            // Record first: a client may ask for an explanation as soon as it has its response.
            self.record();
            self.store_numbered_values();
            self.answer_ended()?;
            self.release_unreachable();
        }
    }

    fn handle(&mut self, request: StoreRequest) -> Result<(), CliError> {
        match request {
            StoreRequest::Operate(entry_point, operations, reply) => {
                self.operate(entry_point, operations, reply)?;
            }
            StoreRequest::List(query, reply) => {
                reply.compute(|| self.list(query));
                self.take_at_least(self.live.now() + POLL)?;
            }
            StoreRequest::Advance(span, reply) => self.queue_advance(span, reply),
            StoreRequest::SetPace(pace, reply) => {
                self.clock.set_pace(pace, self.live.now());
                reply.send(Ok(self.clock_state()));
            }
            StoreRequest::Log(since, reply) => reply.compute(|| self.log_since(since)),
            StoreRequest::StaleRead(id, reply) => reply.compute(|| self.stale_read(id)),
            StoreRequest::Map(entry_point, key, reply) => {
                reply.compute(|| Ok(self.map(&entry_point, &key)));
            }
        }
        Ok(())
    }

    /// Moves the operations that have begun from the trial to the recording.
    fn record(&mut self) {
        self.recorder.add(self.live.take_operations());
    }

    /// Frees the values and the numbers of keys that no read can meet any more.
    fn release_unreachable(&mut self) {
        for (position, values) in self.values.iter_mut().enumerate() {
            let namespace = NamespaceIx::from_position(position);
            let replicas = &self.scenario.case.namespaces[namespace].placement.at;
            let live = &self.live;
            let unused = values.release(live.now(), |key| {
                replicas
                    .iter()
                    .map(|&replica| live.nearest_version(namespace, replica, key))
                    .collect()
            });

            for key in unused {
                self.live.forget(namespace, key);
            }
        }
    }
}
