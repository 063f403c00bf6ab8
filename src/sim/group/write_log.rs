//! Records the effects of a trial's writes so that its reads can be simulated in a second pass.

use std::sync::Arc;

use edgelag_base::{KeyId, NamespaceIx, Time};
use edgelag_model::replication::VersionHistory;

use crate::event::{CacheEvent, Event, ObserverEvent};
use crate::event_queue::Priority;
use crate::oracle::CommitHistory;
use crate::request::{CommittedWrite, WriteThrough};

/// The effects of all writes in one namespace.
pub(crate) struct NamespaceLog {
    pub(crate) commit_history: Arc<CommitHistory>,
    /// Each replica's version history.
    pub(crate) replicas: Arc<VersionHistory>,
    pub(crate) caches: CacheLog,
}

/// The write-throughs and purges sent to one namespace's caches.
#[derive(Default)]
pub(crate) struct CacheLog {
    pub(crate) write_throughs: Vec<WriteThrough>,
    /// The commits that triggered purges.
    pub(crate) purges: Vec<CommittedWrite>,
}

/// A write-through, purge, or observer event that a logged write triggers during the read pass.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ScheduledEvent {
    pub(crate) namespace: NamespaceIx,
    pub(crate) key: KeyId,
    pub(crate) at: Time,
    pub(crate) priority: Priority,
    pub(crate) event: LoggedEvent,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum LoggedEvent {
    Cache(CacheEvent),
    Observer(ObserverEvent),
}

impl ScheduledEvent {
    pub(crate) fn to_event(self) -> Event {
        match self.event {
            LoggedEvent::Cache(event) => Event::Cache(self.namespace, event),
            LoggedEvent::Observer(event) => Event::Observer(event),
        }
    }
}
