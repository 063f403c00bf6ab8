//! The sessions of a server. Each has a thread, a clock and values of its own, so tests can run in
//! parallel.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};

use hyper::StatusCode;
use indexmap::IndexMap;

use super::log::Log;
use super::rejection::{Rejection, check_name};
use super::session::Session;
use super::store::Store;
use super::store_client::StoreClient;
use crate::args::Pace;
use edgelag_command::failure::CliError;
use edgelag_command::output::print_message;
use edgelag_world::live;

/// Maximum number of named sessions. A further one ends the session that was not used for the
/// longest time.
const MAX_SESSIONS: usize = 256;

/// The way to a session, and its thread, which ends when all ways to it have been dropped.
type Running = (StoreClient, JoinHandle<Result<(), CliError>>);

/// All sessions. The main one has the empty name.
pub(super) struct Sessions {
    scenario: Arc<Session>,
    pace: Pace,
    /// An empty log.
    log: Log,
    /// In the order of their last use.
    running: Mutex<IndexMap<String, Running>>,
}

impl Sessions {
    /// Starts the main session.
    pub(super) fn new(scenario: Arc<Session>, pace: Pace, log: Log) -> Result<Sessions, CliError> {
        let sessions = Sessions {
            scenario,
            pace,
            log,
            running: Mutex::default(),
        };
        let main = sessions
            .start("")
            .map_err(|error| CliError::io("starting a thread", &error))?;
        sessions.lock().insert(String::new(), main);
        Ok(sessions)
    }

    fn lock(&self) -> MutexGuard<'_, IndexMap<String, Running>> {
        self.running.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn start(&self, name: &str) -> std::io::Result<Running> {
        let (client, requests) = StoreClient::new();
        let (scenario, pace, log) = (
            Arc::clone(&self.scenario),
            self.pace,
            self.log.of_session(name),
        );
        let run = move || {
            live(&scenario.case, 0, |live| {
                Store::new(live, &scenario, pace, log).run(&requests)
            })
        };
        Ok((
            client,
            thread::Builder::new()
                .name("simulation".to_owned())
                .spawn(run)?,
        ))
    }

    /// The session with this name, which starts if there is none.
    pub(super) fn get(&self, name: &str) -> Result<StoreClient, Rejection> {
        check_name(name)?;
        let mut running = self.lock();
        let failed = |error| {
            Rejection::new(
                StatusCode::SERVICE_UNAVAILABLE,
                format!("No new session: {error}"),
            )
        };
        let session = running
            .shift_remove(name)
            .map_or_else(|| self.start(name), Ok);
        let session = session.map_err(failed)?;
        let client = session.0.clone();
        running.insert(name.to_owned(), session);
        if running.len() > 1 + MAX_SESSIONS {
            let oldest = running.keys().position(|name| !name.is_empty());
            let name = running
                .shift_remove_index(oldest.unwrap_or_default())
                .map(|(name, _)| name);
            print_message(&format!(
                "note: session {:?} ends, because there are too many",
                name.unwrap_or_default()
            ));
        }
        Ok(client)
    }

    /// Ends a session. The next request with its name starts a new one.
    pub(super) fn reset(&self, name: &str) {
        self.lock().shift_remove(name);
    }

    /// Whether an error has ended the main session.
    pub(super) fn has_failed(&self) -> bool {
        self.lock()
            .get("")
            .is_some_and(|(_, thread)| thread.is_finished())
    }

    /// Ends all sessions. Returns the error that has ended the main one, if any.
    pub(super) fn finish(&self) -> Result<(), CliError> {
        let Some((client, thread)) = std::mem::take(&mut *self.lock()).swap_remove("") else {
            return Ok(());
        };
        drop(client);
        thread
            .join()
            .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }
}
