//! The sessions of a server. Each has a thread, a clock and values of its own, so tests can run in
//! parallel.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};

use indexmap::IndexMap;

use edgelag_cli::failure::CliError;
use edgelag_cli::output::print_message;
use edgelag_sim::live;

use super::client::StoreClient;
use super::error::StoreError;
use super::log::Log;
use super::resources::{MemoryLimit, Quota};
use super::simulation::Simulation;
use crate::clock::ClockMode;
use crate::scenario::ServedScenario;

/// The name of the main session.
const MAIN: &str = "";
/// Maximum number of named sessions. A further one ends the least recently used.
const MAX_SESSIONS: usize = 256;
/// A session that has ended keeps its thread until its last request is answered or abandoned.
const MAX_THREADS: usize = 2 * MAX_SESSIONS;

struct Session {
    client: StoreClient,
    /// Ends when all clones of the client have been dropped.
    thread: JoinHandle<Result<(), CliError>>,
}

/// All sessions. The main one has the empty name.
pub(crate) struct Sessions {
    scenario: Arc<ServedScenario>,
    clock_mode: ClockMode,
    /// An empty log.
    log_template: Log,
    value_quota: Quota,
    thread_quota: Quota,
    /// In the order of their last use.
    running: Mutex<IndexMap<String, Session>>,
}

impl Sessions {
    /// Starts the main session.
    pub(crate) fn new(
        scenario: Arc<ServedScenario>,
        clock_mode: ClockMode,
        log: Log,
    ) -> Result<Sessions, CliError> {
        let sessions = Sessions {
            value_quota: MemoryLimit(scenario.max_memory).value_quota(),
            thread_quota: Quota::new(MAX_THREADS),
            scenario,
            clock_mode,
            log_template: log,
            running: Mutex::default(),
        };
        sessions.get(MAIN).map_err(CliError::user)?;
        Ok(sessions)
    }

    /// The session with this name, which starts if there is none.
    pub(crate) fn get(&self, name: &str) -> Result<StoreClient, StoreError> {
        let mut running = self.lock();
        let session = match running.shift_remove(name) {
            Some(session) => session,
            None => self.start(name)?,
        };
        let client = session.client.clone();
        running.insert(name.to_owned(), session);

        if running.len() > 1 + MAX_SESSIONS
            && let Some(oldest) = running.keys().find(|name| *name != MAIN).cloned()
        {
            running.shift_remove(&oldest);
            print_message(&format!(
                "note: too many sessions; closing session {oldest:?}"
            ));
        }
        Ok(client)
    }

    /// Ends a session. The next request with its name starts a new one.
    pub(crate) fn reset(&self, name: &str) {
        self.lock().shift_remove(name);
    }

    /// Whether an error has ended the main session.
    pub(crate) fn has_failed(&self) -> bool {
        self.lock()
            .get(MAIN)
            .is_some_and(|main| main.thread.is_finished())
    }

    /// Ends all sessions. Returns the error that has ended the main one, if any.
    pub(crate) fn finish(&self) -> Result<(), CliError> {
        let mut running = std::mem::take(&mut *self.lock());
        let Some(Session { client, thread }) = running.swap_remove(MAIN) else {
            return Ok(());
        };

        drop(client);
        thread
            .join()
            .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }

    fn lock(&self) -> MutexGuard<'_, IndexMap<String, Session>> {
        self.running.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn start(&self, name: &str) -> Result<Session, StoreError> {
        MemoryLimit(self.scenario.max_memory).check()?;
        let Some(reservation) = self.thread_quota.reserve(1) else {
            let reason = format!("{MAX_THREADS} sessions are still running");
            return Err(StoreError::NoNewSession { reason });
        };

        let (client, requests) = StoreClient::new();
        let scenario = Arc::clone(&self.scenario);
        let clock_mode = self.clock_mode;
        let log = self.log_template.for_session(name);
        let value_quota = self.value_quota.clone();
        let is_main = name == MAIN;
        let run = move || {
            let result = live(&scenario.case, 0, |live| {
                Simulation::new(live, &scenario, clock_mode, log, value_quota).run(&requests)
            });
            drop(reservation);

            // Only the error of the main session ends the command and is printed then.
            if !is_main && let Err(error) = &result {
                error.report();
            }
            result
        };

        match thread::Builder::new()
            .name("simulation".to_owned())
            .spawn(run)
        {
            Ok(thread) => Ok(Session { client, thread }),
            Err(error) => Err(StoreError::NoNewSession {
                reason: error.to_string(),
            }),
        }
    }
}
