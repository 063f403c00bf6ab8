//! A population of clients.

use crate::base::{LocationIx, NamespaceIx, Span};
use crate::case::Token;
use crate::case::client_keys::PopulationKeys;
use crate::case::sessions::UserSessions;
use crate::case::trace::Trace;
use crate::case::traffic::Stream;
use crate::dist::Dist;
use crate::model::conflicts::Retries;
use crate::model::workload::{ArrivalProcess, Hedge, Mix, OpKind};
use std::sync::Arc;

/// A population of clients with the same behaviour.
#[derive(Clone, Debug)]
pub struct Population {
    /// Its name.
    pub name: String,
    /// The namespace that they use.
    pub namespace: NamespaceIx,
    /// Their locations.
    pub at: Vec<LocationIx>,
    /// Arrivals: one stream for each location, and those of flash crowds.
    pub streams: Vec<Stream>,
    /// The trace that they replay, if any.
    pub trace: Option<Trace>,
    /// Mix of operations, without flash crowds.
    pub mix: Mix,
    /// The keys that they read, if not by the popularity of the namespace.
    pub read_keys: Option<Arc<PopulationKeys>>,
    /// The keys that they write, update and delete, if not by the popularity of the namespace.
    pub write_keys: Option<Arc<PopulationKeys>>,
    /// Number of keys that each read requests at once.
    pub keys_per_read: u16,
    /// Number of keys with the same prefix, which a list returns.
    pub keys_per_list: u16,
    /// Time between the get and the put of an update; 0 if `None`.
    pub think: Option<Dist<Span>>,
    /// Time after which a written value expires; never if `None`.
    pub expires: Option<Dist<Span>>,
    /// One-way delay between a client and its location.
    pub access_delay: Option<Dist<Span>>,
    /// Their user sessions, if simulated.
    pub sessions: Option<UserSessions>,
    /// The session token of their users, if they have one.
    pub token: Option<Token>,
    /// How failed operations are retried.
    pub retries: Option<Retries>,
    /// Client timeout; none if `None`.
    pub timeout: Option<Span>,
    /// How reads are hedged.
    pub hedge: Option<Hedge>,
}

impl super::Case {
    /// The clients of a namespace.
    pub fn clients(&self, namespace: NamespaceIx) -> impl Iterator<Item = &Population> + Clone {
        self.populations
            .iter()
            .filter(move |clients| clients.namespace == namespace)
    }
}

impl Population {
    /// Whether they list keys.
    pub fn lists_keys(&self) -> bool {
        self.mix.share(OpKind::List) > 0.0
    }

    /// Whether their requests can time out, at the client or at a replica that lacks what their
    /// token names.
    pub fn can_time_out(&self) -> bool {
        self.timeout.is_some() || self.token.is_some_and(|token| token.timeout.is_some())
    }

    /// Whether their requests depend on latencies or on earlier failures.
    pub fn depends_on_latency(&self) -> bool {
        let budget = self.retries.and_then(|retries| retries.budget);
        self.timeout.is_some() || self.hedge.is_some() || budget.is_some()
    }

    /// Whether something happens because the answer to a read reaches its client: a timer stops, a
    /// session token changes, another read of the same request or the next operation of a closed
    /// loop waits.
    pub fn acts_on_answers(&self) -> bool {
        let is_closed = |stream: &Stream| matches!(stream.process, ArrivalProcess::Closed { .. });
        self.depends_on_latency()
            || self.token.is_some()
            || self.keys_per_read > 1
            || self.read_backs_per_second() > 0.0
            || self.streams.iter().any(is_closed)
    }

    /// Whether operations of this kind have a timeout or are hedged.
    pub fn has_timer_for(&self, kind: OpKind) -> bool {
        self.timeout.is_some() || self.hedge.is_some() && kind == OpKind::Read
    }

    /// Whether their operations come from outside the simulation: they start none themselves.
    pub fn is_outside(&self) -> bool {
        self.trace.is_none() && self.operations_per_second() == 0.0
    }

    /// Share of their writes, updates and deletes whose value expires.
    pub fn expiring_share(&self) -> f64 {
        let writes = self.mix.share_of_writes();
        let values = self.mix.share(OpKind::Write) + self.mix.share(OpKind::Update);
        match (&self.expires, &self.trace) {
            _ if writes <= 0.0 => 0.0,
            (Some(_), _) => values / writes,
            (None, Some(trace)) => {
                (trace.counts.with_expiry as f64 / trace.counts.rows as f64 / writes).min(1.0)
            }
            (None, None) => 0.0,
        }
    }

    /// Mean operations per second that start, over all locations.
    pub fn operations_per_second(&self) -> f64 {
        self.streams.iter().map(|stream| stream.per_second).sum()
    }

    /// Mean reads per second that start, over all locations.
    pub fn reads_per_second(&self) -> f64 {
        self.streams.iter().map(Stream::reads_per_second).sum()
    }

    /// Mean read-backs per second (reads of a user's own last write), over all locations.
    pub fn read_backs_per_second(&self) -> f64 {
        match self
            .sessions
            .as_ref()
            .and_then(|sessions| sessions.read_back.as_ref())
        {
            Some(_) => self.writes_per_second(),
            None => 0.0,
        }
    }

    /// Mean writes, updates and deletes per second, over all locations.
    pub fn writes_per_second(&self) -> f64 {
        self.streams.iter().map(Stream::writes_per_second).sum()
    }
}
