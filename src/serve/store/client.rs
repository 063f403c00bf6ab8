//! Requests to the thread of a session, and their responses.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};

use serde::Serialize;
use tokio::sync::oneshot;

use edgelag_base::{Duration, Failure};

use super::error::StoreError;
use super::log::LogEntry;
use super::recording::Recording;
use super::values::{Content, NewValue};
use crate::clock::ClockMode;
use crate::scenario::EntryPoint;

/// An operation on a key.
#[derive(Clone, Debug)]
pub(crate) struct Operation {
    pub(crate) key: String,
    pub(crate) action: Action,
}

#[derive(Clone, Debug)]
pub(crate) enum Action {
    Get { cache_ttl: Option<Duration> },
    Put(NewValue),
    Delete,
}

/// An operation that has ended.
#[derive(Clone, Debug)]
pub(crate) struct CompletedOp {
    pub(crate) entry: LogEntry,
    pub(crate) failure: Option<Failure>,
    /// What a get has found.
    pub(crate) content: Option<Arc<Content>>,
    /// Whether a cache had the key.
    pub(crate) is_hit: bool,
}

/// Which keys to list.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct ListQuery {
    pub(crate) entry_point: EntryPoint,
    /// Whether the location may answer with a page that it has kept.
    pub(crate) uses_cache: bool,
    pub(crate) prefix: String,
    /// The last key of the previous page.
    pub(crate) after: Option<String>,
    /// Maximum number of keys.
    pub(crate) limit: usize,
}

/// A page of a list.
#[derive(Clone, Debug, Default)]
pub(crate) struct Page {
    pub(crate) keys: Vec<ListedKey>,
    pub(crate) is_last: bool,
}

/// A key in a list, with the fields of its [`NewValue`].
#[derive(Clone, Debug)]
pub(crate) struct ListedKey {
    pub(crate) name: String,
    pub(crate) expiration: Option<u64>,
    pub(crate) metadata: Option<String>,
}

/// What a location would return for a key now.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct MapEntry {
    pub(super) location: String,
    pub(super) version: u32,
    pub(super) stale: bool,
    /// What would answer, such as `edge cache` or `replica`.
    pub(super) from: &'static str,
}

/// The simulated time and its pace.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ClockState {
    /// Seconds.
    pub(crate) now: f64,
    pub(crate) pace: ClockMode,
}

/// A stale read, with everything that has happened in its session.
#[derive(Debug)]
pub(crate) struct StaleRead {
    pub(crate) entry: LogEntry,
    pub(crate) recording: Recording,
}

/// The channel for a response.
#[derive(Debug)]
pub(super) struct Reply<T>(oneshot::Sender<Result<T, StoreError>>);

impl<T> Reply<T> {
    /// Whether the client has stopped waiting.
    pub(super) fn is_canceled(&self) -> bool {
        self.0.is_closed()
    }

    pub(super) fn send(self, response: Result<T, StoreError>) {
        // A disconnected client needs no response.
        let _ = self.0.send(response);
    }

    /// Sends the result of `work`, which is skipped if the client has left.
    pub(super) fn send_with(self, work: impl FnOnce() -> Result<T, StoreError>) {
        if !self.is_canceled() {
            self.send(work());
        }
    }
}

/// A call of a method of [`StoreClient`].
#[derive(Debug)]
pub(super) enum StoreRequest {
    Execute(EntryPoint, Vec<Operation>, Reply<Vec<CompletedOp>>),
    List(ListQuery, Reply<Page>),
    Advance(Duration, Reply<ClockState>),
    SetClockMode(ClockMode, Reply<ClockState>),
    Log(u64, Reply<Vec<LogEntry>>),
    StaleRead(u64, Reply<StaleRead>),
    Map(EntryPoint, String, Reply<Vec<MapEntry>>),
}

/// The way to a session. Dropping the future of a method abandons its request.
#[derive(Clone, Debug)]
pub(crate) struct StoreClient(Sender<StoreRequest>);

impl StoreClient {
    /// Creates a client, and the end of its channel at the simulation.
    pub(super) fn new() -> (StoreClient, Receiver<StoreRequest>) {
        let (sender, receiver) = channel();
        (StoreClient(sender), receiver)
    }

    /// Begins operations together, and waits until all have ended.
    pub(crate) async fn execute(
        &self,
        entry_point: EntryPoint,
        operations: Vec<Operation>,
    ) -> Result<Vec<CompletedOp>, StoreError> {
        self.call(|reply| StoreRequest::Execute(entry_point, operations, reply))
            .await
    }

    pub(crate) async fn list(&self, query: ListQuery) -> Result<Page, StoreError> {
        self.call(|reply| StoreRequest::List(query, reply)).await
    }

    /// Moves time forward; zero only returns the time.
    pub(crate) async fn advance(&self, duration: Duration) -> Result<ClockState, StoreError> {
        self.call(|reply| StoreRequest::Advance(duration, reply))
            .await
    }

    pub(crate) async fn set_clock_mode(&self, mode: ClockMode) -> Result<ClockState, StoreError> {
        self.call(|reply| StoreRequest::SetClockMode(mode, reply))
            .await
    }

    /// The last operations, from the number `since` on.
    pub(crate) async fn log(&self, since: u64) -> Result<Vec<LogEntry>, StoreError> {
        self.call(|reply| StoreRequest::Log(since, reply)).await
    }

    /// The stale read with this number in the log.
    pub(crate) async fn stale_read(&self, id: u64) -> Result<StaleRead, StoreError> {
        self.call(|reply| StoreRequest::StaleRead(id, reply)).await
    }

    /// What each location would return for a key now.
    pub(crate) async fn map(
        &self,
        entry_point: EntryPoint,
        key: String,
    ) -> Result<Vec<MapEntry>, StoreError> {
        self.call(|reply| StoreRequest::Map(entry_point, key, reply))
            .await
    }

    async fn call<T>(
        &self,
        make_request: impl FnOnce(Reply<T>) -> StoreRequest,
    ) -> Result<T, StoreError> {
        let (sender, receiver) = oneshot::channel();
        self.0
            .send(make_request(Reply(sender)))
            .map_err(|_| StoreError::Ended)?;
        receiver.await.unwrap_or(Err(StoreError::Ended))
    }
}
