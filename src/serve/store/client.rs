//! The message-passing interface between request handlers and a session's thread.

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

/// A get, put, or delete on a single key.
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

/// The result of an operation, successful or not.
#[derive(Clone, Debug)]
pub(crate) struct CompletedOp {
    pub(crate) entry: LogEntry,
    pub(crate) failure: Option<Failure>,
    /// The value returned by a get, if any.
    pub(crate) content: Option<Arc<Content>>,
    /// Whether the operation was a cache hit.
    pub(crate) is_hit: bool,
}

/// Parameters for a paginated key listing.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct ListQuery {
    pub(crate) entry_point: EntryPoint,
    /// Whether the page may come from the location's list cache.
    pub(crate) uses_cache: bool,
    pub(crate) prefix: String,
    /// Pagination cursor: the last key on the previous page.
    pub(crate) after: Option<String>,
    /// Maximum number of keys per page.
    pub(crate) limit: usize,
}

/// One page of a key listing.
#[derive(Clone, Debug, Default)]
pub(crate) struct Page {
    pub(crate) keys: Vec<ListedKey>,
    pub(crate) is_last: bool,
}

/// A listed key, with the expiration and metadata from its [`NewValue`].
#[derive(Clone, Debug)]
pub(crate) struct ListedKey {
    pub(crate) name: String,
    pub(crate) expiration: Option<u64>,
    pub(crate) metadata: Option<String>,
}

/// The version of a key that one location would currently return.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct MapEntry {
    pub(super) location: String,
    pub(super) version: u32,
    pub(super) stale: bool,
    /// The tier that would serve the read, such as `edge cache` or `replica`.
    pub(super) from: &'static str,
}

/// A snapshot of a session's clock.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ClockState {
    /// Simulated time, in seconds.
    pub(crate) now: f64,
    pub(crate) pace: ClockMode,
}

/// A stale read and the session recording needed to replay it.
#[derive(Debug)]
pub(crate) struct StaleRead {
    pub(crate) entry: LogEntry,
    pub(crate) recording: Recording,
}

/// The sending half of a one-shot response channel.
#[derive(Debug)]
pub(super) struct Reply<T>(oneshot::Sender<Result<T, StoreError>>);

impl<T> Reply<T> {
    /// Returns `true` if the client has dropped the receiver.
    pub(super) fn is_canceled(&self) -> bool {
        self.0.is_closed()
    }

    pub(super) fn send(self, response: Result<T, StoreError>) {
        // Sending fails only if the client has disconnected.
        let _ = self.0.send(response);
    }

    /// Runs `work` and sends the result, unless the request is already canceled.
    pub(super) fn send_with(self, work: impl FnOnce() -> Result<T, StoreError>) {
        if !self.is_canceled() {
            self.send(work());
        }
    }
}

/// A message to the session thread. Each variant corresponds to a [`StoreClient`] method.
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

/// A handle to a session's thread. Dropping a method's future abandons the request, but doesn't
/// undo operations that have already started.
#[derive(Clone, Debug)]
pub(crate) struct StoreClient(Sender<StoreRequest>);

impl StoreClient {
    /// Creates a client and the receiver that the session thread reads requests from.
    pub(super) fn new() -> (StoreClient, Receiver<StoreRequest>) {
        let (sender, receiver) = channel();
        (StoreClient(sender), receiver)
    }

    /// Runs `operations` concurrently and waits for all of them to complete.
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

    /// Advances simulated time by `duration`. Pass zero to just read the clock.
    pub(crate) async fn advance(&self, duration: Duration) -> Result<ClockState, StoreError> {
        self.call(|reply| StoreRequest::Advance(duration, reply))
            .await
    }

    pub(crate) async fn set_clock_mode(&self, mode: ClockMode) -> Result<ClockState, StoreError> {
        self.call(|reply| StoreRequest::SetClockMode(mode, reply))
            .await
    }

    /// Returns the recent log entries whose ID is at least `since`.
    pub(crate) async fn log(&self, since: u64) -> Result<Vec<LogEntry>, StoreError> {
        self.call(|reply| StoreRequest::Log(since, reply)).await
    }

    /// Fetches a stale read by log entry ID, along with the session recording.
    pub(crate) async fn stale_read(&self, id: u64) -> Result<StaleRead, StoreError> {
        self.call(|reply| StoreRequest::StaleRead(id, reply)).await
    }

    /// Reports which version of `key` each location would currently return.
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
