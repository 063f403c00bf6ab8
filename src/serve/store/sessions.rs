//! Isolates parallel tests that share one server. Each session gets its own thread, clock, and
//! stored values.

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

/// The main session's name.
const MAIN: &str = "";
/// Maximum number of named sessions. Starting one more evicts the least recently used.
const MAX_SESSIONS: usize = 256;
/// Maximum number of session threads. This exceeds `MAX_SESSIONS` because a closed session keeps
/// its thread until its last request completes or is abandoned.
const MAX_THREADS: usize = 2 * MAX_SESSIONS;

struct Session {
    client: StoreClient,
    /// The simulation thread, which exits once every clone of `client` is dropped.
    thread: JoinHandle<Result<(), CliError>>,
}

/// The server's sessions, keyed by name. The main session's name is the empty string.
pub(crate) struct Sessions {
    scenario: Arc<ServedScenario>,
    clock_mode: ClockMode,
    /// An empty log that serves as the template for each session's log.
    log_template: Log,
    value_quota: Quota,
    thread_quota: Quota,
    /// Open sessions, least recently used first.
    running: Mutex<IndexMap<String, Session>>,
}

impl Sessions {
    /// Creates the session table and starts the main session.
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

    /// Returns a client for the named session, starting the session on first use.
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

    /// Closes a session, so the next request for `name` starts from a clean state.
    pub(crate) fn reset(&self, name: &str) {
        self.lock().shift_remove(name);
    }

    /// Returns `true` if the main session's thread has exited, which only happens on failure.
    pub(crate) fn has_failed(&self) -> bool {
        self.lock()
            .get(MAIN)
            .is_some_and(|main| main.thread.is_finished())
    }

    /// Closes all sessions, joins the main session's thread, and propagates its error or panic.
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

            // An error in the main session stops the server and is printed on exit. Errors in other
            // sessions would go unseen, so report them here.
            if !is_main && let Err(error) = &result {
                _ = error.report();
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
