//! A population of clients: where they are, when their operations arrive, and which keys they use.

use std::sync::Arc;

use edgelag_base::dist::Dist;
use edgelag_base::{ClientGroupIx, Duration, KeyId, LocationIx, NamespaceIx, Time};

use super::{StepRef, Token, TokenScope, Trace, UserSessions};
use crate::conflicts::Retries;
use crate::workload::{ArrivalProcess, Hedge, HomeKeys, Mix, OpKind, Popularity, PopularitySpec};

/// Clients with the same behavior.
#[derive(Clone, Debug)]
pub struct ClientGroup {
    /// The `NAME` of `[client.NAME]`. Their random streams depend on it.
    pub name: String,
    /// The namespace that they use.
    pub namespace: NamespaceIx,
    /// The locations where their operations enter.
    pub at: Vec<LocationIx>,
    /// Their arrivals: one stream for each location, and further streams for flash crowds and
    /// peaks.
    pub streams: Vec<TrafficStream>,
    /// The trace that they replay, if any.
    pub trace: Option<Trace>,
    /// Mix of operations, without flash crowds.
    pub mix: Mix,
    /// How they choose the keys that they read. With `None`, they follow the popularity of the
    /// namespace.
    pub read_keys: Option<Arc<ClientGroupKeys>>,
    /// How they choose the keys that they write, update and delete. With `None`, they follow the
    /// popularity of the namespace.
    pub write_keys: Option<Arc<ClientGroupKeys>>,
    /// The step of a flow that they take; `None` if their operations are single.
    pub step: Option<StepRef>,
    /// The population that writes a key whenever one of their reads finds no value.
    pub miss_writers: Option<ClientGroupIx>,
    /// The population whose `miss_writers` they are. Their streams then only estimate their rates.
    pub fills_misses_for: Option<ClientGroupIx>,
    /// Time between the get and the put of an update; 0 if `None`.
    pub think: Option<Dist<Duration>>,
    /// Time after which a written value expires; never if `None`.
    pub expires: Option<Dist<Duration>>,
    /// One-way delay between a client and its location; 0 if `None`.
    pub access_delay: Option<Dist<Duration>>,
    /// Their user sessions, if simulated.
    pub sessions: Option<UserSessions>,
    /// The session token of their users, if they have one.
    pub token: Option<Token>,
    /// How failed operations are retried, if at all.
    pub retries: Option<Retries>,
    /// How long they wait for a response; without limit if `None`.
    pub timeout: Option<Duration>,
    /// When they send a second request for a slow read, if at all.
    pub hedge: Option<Hedge>,
}

impl ClientGroup {
    /// The keys for operations of this kind; `None` for the popularity of the namespace.
    pub fn keys_for(&self, kind: OpKind) -> Option<&ClientGroupKeys> {
        match kind {
            OpKind::Read => self.read_keys.as_deref(),
            OpKind::Write | OpKind::Update | OpKind::Delete => self.write_keys.as_deref(),
        }
    }

    /// Whether they start their next operation only after the response to the last one.
    pub fn has_closed_loop(&self) -> bool {
        self.streams.iter().any(TrafficStream::is_closed_loop)
    }

    /// Whether their token is a position in the log, provided that the namespace has a leader.
    pub fn has_position_token(&self) -> bool {
        self.token
            .is_some_and(|token| token.covers == TokenScope::Log)
    }

    /// Whether their requests can time out: either at the client, or while a replica waits for the
    /// version that their session token demands.
    pub fn can_time_out(&self) -> bool {
        self.timeout.is_some() || self.token.is_some_and(|token| token.timeout.is_some())
    }

    /// Whether operations of this kind have a timeout or are hedged.
    pub fn has_timer_for(&self, kind: OpKind) -> bool {
        self.timeout.is_some() || (self.hedge.is_some() && kind == OpKind::Read)
    }

    /// Whether their requests depend on latencies or on earlier failures.
    pub fn depends_on_latency(&self) -> bool {
        let has_retry_budget = self.retries.is_some_and(|retries| retries.budget.is_some());
        self.timeout.is_some() || self.hedge.is_some() || has_retry_budget
    }

    /// Whether their operations come from outside the simulation, as in `edgelag serve`: they start
    /// none themselves.
    pub fn is_external(&self) -> bool {
        self.trace.is_none() && !self.is_triggered() && self.operations_per_second() == 0.0
    }

    /// Mean operations per second that start, over all locations.
    pub fn operations_per_second(&self) -> f64 {
        self.streams.iter().map(|stream| stream.per_second).sum()
    }

    /// Mean reads per second that start, over all locations.
    pub fn reads_per_second(&self) -> f64 {
        self.streams
            .iter()
            .map(TrafficStream::reads_per_second)
            .sum()
    }

    /// Mean writes, updates and deletes per second, over all locations.
    pub fn writes_per_second(&self) -> f64 {
        self.streams
            .iter()
            .map(TrafficStream::writes_per_second)
            .sum()
    }
}

/// How a population chooses keys, if it does not follow the popularity of its namespace.
#[derive(Clone, Debug)]
pub struct ClientGroupKeys {
    /// How its operations are distributed over the keys.
    pub popularity: Popularity,
    /// The name of the random stream that shuffles the keys before they are ranked by popularity.
    /// `None` ranks them by number, as the namespace does.
    pub order: Option<&'static str>,
    /// Assigns keys to each location, if operations mostly use the keys of their own location.
    /// `popularity` then only approximates the distribution over all keys.
    pub home: Option<HomeKeys>,
}

impl ClientGroupKeys {
    /// Makes `count` keys equally popular.
    ///
    /// # Panics
    /// Panics if no namespace could have that many keys.
    pub fn uniform(count: u32) -> ClientGroupKeys {
        let popularity = PopularitySpec::Uniform.for_key_count(count);
        ClientGroupKeys {
            popularity: popularity.expect("any number of keys can be equally popular"),
            order: None,
            home: None,
        }
    }
}

/// The arrivals of a population at one location: its usual ones, or those that a flash crowd or a
/// peak adds.
#[derive(Clone, Debug)]
pub struct TrafficStream {
    /// Where the operations enter.
    pub location: LocationIx,
    /// When they arrive.
    pub process: ArrivalProcess,
    /// Their mean number per second until the end of the trial. Each key of a request counts.
    pub per_second: f64,
    /// The shares of reads, writes and the other kinds among them.
    pub mix: Mix,
    /// The flash crowd, if they belong to one.
    pub crowd: Option<FlashCrowd>,
    /// The name of the peak, if it adds them.
    pub peak: Option<String>,
}

impl TrafficStream {
    /// A stream that belongs to no flash crowd or peak, in a trial that ends at `duration`.
    pub fn new(
        location: LocationIx,
        process: ArrivalProcess,
        mix: Mix,
        duration: Time,
    ) -> TrafficStream {
        TrafficStream {
            location,
            per_second: process.mean_rate(duration),
            process,
            mix,
            crowd: None,
            peak: None,
        }
    }

    /// The same stream with `factor` times as many operations. If its process has no rate, only
    /// `per_second` says so.
    #[must_use]
    pub fn scaled_by(&self, factor: f64) -> TrafficStream {
        TrafficStream {
            process: self.process.scaled_by(factor),
            per_second: self.per_second * factor,
            ..self.clone()
        }
    }

    /// Whether these are the usual arrivals, and not those that a flash crowd or a peak adds.
    pub fn is_regular(&self) -> bool {
        self.crowd.is_none() && self.peak.is_none()
    }

    /// The only key that its operations use; any key if `None`.
    pub fn key(&self) -> Option<KeyId> {
        self.crowd.as_ref().map(|crowd| crowd.key)
    }

    pub(super) fn is_closed_loop(&self) -> bool {
        matches!(self.process, ArrivalProcess::Closed { .. })
    }

    /// Mean reads per second, excluding the gets of updates.
    pub fn reads_per_second(&self) -> f64 {
        self.per_second * self.mix.fraction(OpKind::Read)
    }

    /// Mean reads per second, including the gets of updates.
    pub fn gets_per_second(&self) -> f64 {
        self.per_second * (self.mix.fraction(OpKind::Read) + self.mix.fraction(OpKind::Update))
    }

    /// Mean writes, updates and deletes per second.
    pub fn writes_per_second(&self) -> f64 {
        self.per_second * self.mix.write_fraction()
    }
}

/// A sudden burst of reads of one key.
#[derive(Clone, Debug)]
pub struct FlashCrowd {
    /// Its name in the scenario.
    pub name: String,
    /// The key that it reads.
    pub key: KeyId,
}
