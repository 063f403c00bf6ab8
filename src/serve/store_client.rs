//! Requests to the thread of the simulation, and their answers.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};

use hyper::StatusCode;
use hyper::body::Bytes;
use serde::Serialize;
use tokio::sync::oneshot;

use super::log::LogEntry;
use super::places::Place;
use super::recording::Recording;
use super::rejection::Rejection;
use super::values::Content;
use crate::args::Pace;
use edgelag_core::base::{Failure, Span};

/// A request to the simulation, with the channel for its answer.
#[derive(Debug)]
pub(super) enum StoreRequest {
    /// Operations that begin together; answered when all have ended.
    Operate(Vec<Operation>, Reply<Vec<Answer>>),
    List(ListQuery, Reply<Page>),
    /// Moves time forward; zero only returns the time.
    Advance(Span, Reply<ClockState>),
    SetPace(Pace, Reply<ClockState>),
    /// The operations from this number on.
    Log(u64, Reply<Vec<LogEntry>>),
    /// Everything so far, to explain the stale read with this number.
    Read(u64, Reply<(LogEntry, Recording)>),
    /// What each location would return for a key.
    Map(Place, String, Reply<Vec<MapEntry>>),
}

/// The channel for an answer.
pub(super) type Reply<T> = oneshot::Sender<Result<T, Rejection>>;

/// An operation on a key.
#[derive(Clone, Debug)]
pub(super) struct Operation {
    pub(super) place: Place,
    pub(super) key: String,
    pub(super) action: Action,
}

#[derive(Clone, Debug)]
pub(super) enum Action {
    Get { cache_ttl: Option<Span> },
    Put(NewValue),
    Delete,
}

/// A value to put.
#[derive(Clone, Debug)]
pub(super) struct NewValue {
    pub(super) bytes: Bytes,
    /// JSON text.
    pub(super) metadata: Option<String>,
    pub(super) expiration: Option<Expiration>,
}

/// When a value expires.
#[derive(Clone, Copy, Debug)]
pub(super) enum Expiration {
    /// Seconds since 1970.
    At(u64),
    /// Seconds after the put.
    After(u64),
}

/// The result of an operation.
#[derive(Clone, Debug)]
pub(super) struct Answer {
    pub(super) entry: LogEntry,
    pub(super) failure: Option<Failure>,
    pub(super) content: Option<Arc<Content>>,
    /// Whether a cache had the key.
    pub(super) is_hit: bool,
}

/// Which keys to list.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct ListQuery {
    pub(super) place: Place,
    /// Whether a Worker asks, not the REST API.
    pub(super) by_worker: bool,
    pub(super) prefix: String,
    /// The last key of the previous page.
    pub(super) after: Option<String>,
    pub(super) limit: usize,
}

/// A page of a list.
#[derive(Clone, Debug, Default)]
pub(super) struct Page {
    pub(super) keys: Vec<ListedKey>,
    pub(super) is_last: bool,
}

/// A key in a list. Workers get its metadata as JSON text inside a string.
#[derive(Clone, Debug, Serialize)]
pub(super) struct ListedKey<Metadata = String> {
    pub(super) name: String,
    /// Seconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) expiration: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) metadata: Option<Metadata>,
}

/// What a location would return for a key now.
#[derive(Clone, Debug, Serialize)]
pub(super) struct MapEntry {
    pub(super) location: String,
    pub(super) version: u32,
    pub(super) stale: bool,
    /// What would answer: `edge cache`, `upper cache` or `replica`.
    pub(super) from: &'static str,
}

/// The simulated time and its pace.
#[derive(Clone, Copy, Debug)]
pub(super) struct ClockState {
    /// Seconds.
    pub(super) now: f64,
    pub(super) pace: Pace,
}

/// Sends requests to the simulation.
#[derive(Clone, Debug)]
pub(super) struct StoreClient(Sender<StoreRequest>);

impl StoreClient {
    /// Creates a client, and the end of its channel at the simulation.
    pub(super) fn new() -> (StoreClient, Receiver<StoreRequest>) {
        let (sender, receiver) = channel();
        (StoreClient(sender), receiver)
    }

    /// Sends a request and waits for the answer.
    pub(super) async fn ask<T>(
        &self,
        request: impl FnOnce(Reply<T>) -> StoreRequest,
    ) -> Result<T, Rejection> {
        let (reply, answer) = oneshot::channel();
        let has_ended =
            || Rejection::new(StatusCode::SERVICE_UNAVAILABLE, "The simulation has ended");
        self.0.send(request(reply)).map_err(|_| has_ended())?;
        answer.await.unwrap_or_else(|_| Err(has_ended()))
    }
}
