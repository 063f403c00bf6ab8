//! Logs of the writes of a trial, for reads that are simulated after them.

use std::sync::Arc;

use edgelag_base::{KeyId, NamespaceIx, Time};
use edgelag_model::replication::VersionHistory;

use crate::event::{CacheEvent, Event, ObserverEvent};
use crate::event_queue::Priority;
use crate::oracle::CommitHistory;
use crate::requests::{CommittedWrite, WriteThrough};

/// The effects of all writes in one namespace.
pub(crate) struct NamespaceLog {
    /// The commits of all keys.
    pub(crate) commit_history: Arc<CommitHistory>,
    /// The versions that each replica held over time.
    pub(crate) replicas: Arc<VersionHistory>,
    pub(crate) caches: CacheLog,
}

/// What writes did to the caches of a namespace.
#[derive(Default)]
pub(crate) struct CacheLog {
    pub(crate) write_throughs: Vec<WriteThrough>,
    /// Committed writes that sent purges.
    pub(crate) purges: Vec<CommittedWrite>,
}

/// An event that a logged write causes while reads are simulated: a write-through, a purge, or an
/// observation.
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
