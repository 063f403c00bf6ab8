//! Client groups define the workload: where operations originate, when they arrive, and which keys
//! they access.

use std::sync::Arc;

use edgelag_base::dist::Dist;
use edgelag_base::{ClientGroupIx, Duration, KeyId, LocationIx, NamespaceIx, Time};

use super::{StepRef, Token, TokenScope, Trace, UserSessions};
use crate::conflicts::Retries;
use crate::workload::{ArrivalProcess, Hedge, HomeKeys, Mix, OpKind, Popularity, PopularitySpec};

/// A set of clients that share one workload and configuration.
#[derive(Clone, Debug)]
pub struct ClientGroup {
    /// The `NAME` in `[client.NAME]`, which also seeds the group's RNG streams.
    pub name: String,
    /// The namespace that the clients access.
    pub namespace: NamespaceIx,
    /// The locations where operations enter the system.
    pub at: Vec<LocationIx>,
    /// One arrival stream per location, plus extra streams for flash crowds and peaks.
    pub streams: Vec<TrafficStream>,
    /// The trace to replay, if any.
    pub trace: Option<Trace>,
    /// The operation mix, excluding flash crowds.
    pub mix: Mix,
    /// The key distribution for reads, or `None` to use the namespace's.
    pub read_keys: Option<Arc<ClientGroupKeys>>,
    /// The key distribution for writes, updates, and deletes, or `None` to use the namespace's.
    pub write_keys: Option<Arc<ClientGroupKeys>>,
    /// The flow step that this group executes, or `None` for standalone operations.
    pub step: Option<StepRef>,
    /// The client group that writes a key whenever a read by this group returns "not found"
    /// (cache-aside).
    pub miss_writers: Option<ClientGroupIx>,
    /// The inverse of `miss_writers`: the group whose misses trigger this group's writes. If set,
    /// `streams` only provides rate estimates.
    pub fills_misses_for: Option<ClientGroupIx>,
    /// The think time between an update's get and put. `None` means zero.
    pub think: Option<Dist<Duration>>,
    /// The lifetime of written values. `None` means they never expire.
    pub expires: Option<Dist<Duration>>,
    /// The one-way latency from a client to its entry location. `None` means zero.
    pub access_delay: Option<Dist<Duration>>,
    /// User session settings, if sessions are simulated.
    pub sessions: Option<UserSessions>,
    /// Session token settings, if users carry a token.
    pub token: Option<Token>,
    /// The retry policy for failed operations, if any.
    pub retries: Option<Retries>,
    /// The client-side response timeout. `None` means clients wait forever.
    pub timeout: Option<Duration>,
    /// The request hedging policy for slow reads, if any.
    pub hedge: Option<Hedge>,
}

impl ClientGroup {
    /// Returns the key distribution for `kind`, or `None` to use the namespace default.
    pub fn keys_for(&self, kind: OpKind) -> Option<&ClientGroupKeys> {
        match kind {
            OpKind::Read => self.read_keys.as_deref(),
            OpKind::Write | OpKind::Update | OpKind::Delete => self.write_keys.as_deref(),
        }
    }

    /// Returns true if both groups spread their writes over the keys in the same way.
    pub fn writes_same_keys_as(&self, other: &ClientGroup) -> bool {
        match (&self.write_keys, &other.write_keys) {
            (None, None) => true,
            (Some(own), Some(other)) => Arc::ptr_eq(own, other) || own.is_like(other),
            (Some(_), None) | (None, Some(_)) => false,
        }
    }

    /// Returns true if any stream is closed-loop, meaning that clients wait for a response before
    /// starting their next operation.
    pub fn has_closed_loop(&self) -> bool {
        self.streams.iter().any(TrafficStream::is_closed_loop)
    }

    /// Returns true if the session token is configured to track a log position. The setting only
    /// applies if the namespace has a leader.
    pub fn has_position_token(&self) -> bool {
        self.token
            .is_some_and(|token| token.covers == TokenScope::Log)
    }

    /// Returns true if requests can time out, either at the client or while a replica catches up to
    /// the session token.
    pub fn can_time_out(&self) -> bool {
        self.timeout.is_some() || self.token.is_some_and(|token| token.timeout.is_some())
    }

    /// Returns true if `kind` operations need a timeout or hedge timer.
    pub fn has_timer_for(&self, kind: OpKind) -> bool {
        self.timeout.is_some() || (self.hedge.is_some() && kind == OpKind::Read)
    }

    /// Returns true if latency or past failures feed back into the workload through timeouts,
    /// hedging, or a retry budget.
    pub fn depends_on_latency(&self) -> bool {
        let has_retry_budget = self.retries.is_some_and(|retries| retries.budget.is_some());
        self.timeout.is_some() || self.hedge.is_some() || has_retry_budget
    }

    /// Returns true if the group generates no traffic itself and is driven externally, as in
    /// `edgelag serve`.
    pub fn is_external(&self) -> bool {
        self.trace.is_none() && !self.is_triggered() && self.operations_per_second() == 0.0
    }

    /// Returns the mean operation arrival rate across all locations.
    pub fn operations_per_second(&self) -> f64 {
        self.streams.iter().map(|stream| stream.per_second).sum()
    }

    /// Returns the mean read arrival rate across all locations.
    pub fn reads_per_second(&self) -> f64 {
        self.streams
            .iter()
            .map(TrafficStream::reads_per_second)
            .sum()
    }

    /// Returns the combined mean rate of writes, updates, and deletes across all locations.
    pub fn writes_per_second(&self) -> f64 {
        self.streams
            .iter()
            .map(TrafficStream::writes_per_second)
            .sum()
    }
}

/// A key distribution that overrides the namespace's for one client group.
#[derive(Clone, Debug)]
pub struct ClientGroupKeys {
    /// The access frequency of each key.
    pub popularity: Popularity,
    /// The name of the RNG stream that shuffles keys before they get popularity ranks. With `None`,
    /// keys rank in ID order, as in the namespace.
    pub order: Option<&'static str>,
    /// The keys that each location favors, if the workload has geographic locality. If set,
    /// `popularity` is only an approximation of the global distribution.
    pub home: Option<HomeKeys>,
}

impl ClientGroupKeys {
    fn is_like(&self, other: &ClientGroupKeys) -> bool {
        self.popularity.spec() == other.popularity.spec()
            && self.order == other.order
            && self.home.is_none()
            && other.home.is_none()
    }

    /// Creates a uniform distribution over `count` keys.
    ///
    /// # Panics
    /// Panics if `count` is not a valid key count for a namespace.
    pub fn uniform(count: u32) -> ClientGroupKeys {
        let popularity = PopularitySpec::Uniform.for_key_count(count);
        ClientGroupKeys {
            popularity: popularity.expect("any number of keys can be equally popular"),
            order: None,
            home: None,
        }
    }
}

/// One source of a client group's arrivals at one location: baseline traffic, a flash crowd, or a
/// peak's extra traffic.
#[derive(Clone, Debug)]
pub struct TrafficStream {
    /// The location where operations enter the system.
    pub location: LocationIx,
    /// The process that generates arrival times.
    pub process: ArrivalProcess,
    /// The operation rate, averaged over the trial. A multi-key request counts once per key.
    pub per_second: f64,
    /// The fraction of operations of each kind.
    pub mix: Mix,
    /// The flash crowd that generates this stream, if any.
    pub crowd: Option<FlashCrowd>,
    /// The name of the peak that generates this stream, if any.
    pub peak: Option<String>,
}

impl TrafficStream {
    /// Creates a regular traffic stream (no flash crowd or peak) for a trial that ends at
    /// `duration`.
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

    /// Returns a copy with the rate multiplied by `factor`. Periodic and closed-loop processes have
    /// no rate parameter, so for them only `per_second` changes.
    #[must_use]
    pub fn scaled_by(&self, factor: f64) -> TrafficStream {
        TrafficStream {
            process: self.process.scaled_by(factor),
            per_second: self.per_second * factor,
            ..self.clone()
        }
    }

    /// Returns true for baseline traffic, as opposed to a flash crowd or a peak.
    pub fn is_regular(&self) -> bool {
        self.crowd.is_none() && self.peak.is_none()
    }

    /// Returns the flash crowd's hot key, or `None` if the stream can access any key.
    pub fn key(&self) -> Option<KeyId> {
        self.crowd.as_ref().map(|crowd| crowd.key)
    }

    pub(super) fn is_closed_loop(&self) -> bool {
        matches!(self.process, ArrivalProcess::Closed { .. })
    }

    /// Returns the mean read rate, excluding gets issued by updates.
    pub fn reads_per_second(&self) -> f64 {
        self.per_second * self.mix.fraction(OpKind::Read)
    }

    /// Returns the mean read rate, including gets issued by updates.
    pub fn gets_per_second(&self) -> f64 {
        self.per_second * (self.mix.fraction(OpKind::Read) + self.mix.fraction(OpKind::Update))
    }

    /// Returns the combined mean rate of writes, updates, and deletes.
    pub fn writes_per_second(&self) -> f64 {
        self.per_second * self.mix.write_fraction()
    }
}

/// A sudden read burst on a single hot key.
#[derive(Clone, Debug)]
pub struct FlashCrowd {
    /// The name given in the scenario.
    pub name: String,
    /// The hot key.
    pub key: KeyId,
    /// The crowd's rate as a multiple of its location's mean read rate, or `None` if it has a rate
    /// of its own.
    pub relative_rate: Option<f64>,
}
