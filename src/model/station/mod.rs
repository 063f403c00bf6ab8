//! Models limited server capacity. A *station*, in queueing theory terms, is a server pool with a
//! FIFO queue.

mod sharding;

use std::borrow::Cow;
use std::fmt;
use std::marker::PhantomData;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Deserialize;
use serde::de::value::{I64Deserializer, MapAccessDeserializer, StrDeserializer};
use serde::de::{Deserializer, Error, MapAccess, Visitor};

use edgelag_base::dist::{Dist, PointMass};
use edgelag_base::math::exp;
use edgelag_base::{Duration, LocationIx, NamespaceIx, PeekedMap};

pub(crate) use sharding::Bucket;
pub use sharding::{Balance, Sharding};

edgelag_base::named! {
    /// A type of work with its own service time.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub enum ServiceKind {
        /// Serve a cache hit.
        Hit = "hit",
        /// Cache a fetched value and forward it.
        Fill = "fill",
        /// Serve a read at a replica.
        ReplicaRead = "read",
        /// Apply a write at a replica.
        ReplicaWrite = "write",
    }
}

/// A namespace layer that can have its own servers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ServerRole {
    /// The storage replicas.
    Replicas,
    /// The edge cache tier.
    Edge,
    /// The upper cache tier.
    Upper,
}

impl ServerRole {
    /// All roles.
    pub const ALL: [ServerRole; 3] = [ServerRole::Replicas, ServerRole::Edge, ServerRole::Upper];

    /// Returns the kinds of work that servers in this role perform.
    pub fn kinds(self) -> [ServiceKind; 2] {
        match self {
            ServerRole::Replicas => [ServiceKind::ReplicaRead, ServiceKind::ReplicaWrite],
            ServerRole::Edge | ServerRole::Upper => [ServiceKind::Hit, ServiceKind::Fill],
        }
    }
}

/// A scenario's `service` setting: either one shared service time or a per-kind table `T`.
#[derive(Clone, Debug)]
pub enum ServiceSpec<T> {
    /// One service time for every kind of work.
    All(Dist<Duration>),
    /// Per-kind service times. Kinds may be omitted.
    ByKind(T),
}

/// A scenario table that maps each kind of work to an optional service time.
pub trait ServiceTable {
    /// The kinds of work this table accepts as keys.
    const KINDS: &[ServiceKind];

    /// Returns the service time configured for `kind`, if any.
    fn get(&self, kind: ServiceKind) -> Option<&Dist<Duration>>;
}

impl<T: ServiceTable> ServiceSpec<T> {
    /// Expands this setting into per-kind service times.
    pub fn times(&self) -> ServiceTimes {
        ServiceTimes::from_fn(|kind| match self {
            ServiceSpec::All(time) => T::KINDS.contains(&kind).then_some(time),
            ServiceSpec::ByKind(table) => table.get(kind),
        })
    }
}

struct ServiceVisitor<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for ServiceVisitor<T> {
    type Value = ServiceSpec<T>;

    fn expecting(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str("a time such as \"4ms\", a distribution, or a table of times by kind")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<ServiceSpec<T>, E> {
        Dist::deserialize(StrDeserializer::new(text)).map(ServiceSpec::All)
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<ServiceSpec<T>, E> {
        Dist::deserialize(I64Deserializer::new(number)).map(ServiceSpec::All)
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<ServiceSpec<T>, A::Error> {
        let map = PeekedMap::new(map)?;
        let is_distribution = map.first_key().is_some_and(Dist::<Duration>::is_dist_key);

        let table = MapAccessDeserializer::new(map);
        if is_distribution {
            Dist::deserialize(table).map(ServiceSpec::All)
        } else {
            T::deserialize(table).map(ServiceSpec::ByKind)
        }
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for ServiceSpec<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<ServiceSpec<T>, D::Error> {
        deserializer.deserialize_any(ServiceVisitor(PhantomData))
    }
}

impl<T: JsonSchema + ServiceTable> JsonSchema for ServiceSpec<T> {
    fn schema_name() -> Cow<'static, str> {
        format!("TimeOr{}", T::schema_name()).into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let all = generator.subschema_for::<Dist<Duration>>();
        let by_kind = generator.subschema_for::<T>();
        let keys: Vec<&str> = T::KINDS.iter().map(|kind| kind.name()).collect();
        json_schema!({ "anyOf": [all, by_kind], "x-short-for": keys })
    }
}

/// Cache service times. Work with no service time completes instantly and skips the queue.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CacheService {
    /// Time to serve a cache hit; none by default.
    hit: Option<Dist<Duration>>,
    /// Time to store a fetched value in the cache; none by default.
    fill: Option<Dist<Duration>>,
}

impl ServiceTable for CacheService {
    const KINDS: &[ServiceKind] = &[ServiceKind::Hit, ServiceKind::Fill];

    fn get(&self, kind: ServiceKind) -> Option<&Dist<Duration>> {
        match kind {
            ServiceKind::Hit => self.hit.as_ref(),
            ServiceKind::Fill => self.fill.as_ref(),
            ServiceKind::ReplicaRead | ServiceKind::ReplicaWrite => None,
        }
    }
}

/// Service time distributions by kind of work. A kind with no distribution is instantaneous.
#[derive(Clone, Debug, Default)]
pub struct ServiceTimes([Option<Dist<Duration>>; ServiceKind::ALL.len()]);

impl ServiceTimes {
    /// Builds the table by calling `time_for` on each kind of work.
    pub fn from_fn<'a>(
        time_for: impl Fn(ServiceKind) -> Option<&'a Dist<Duration>>,
    ) -> ServiceTimes {
        ServiceTimes(ServiceKind::ALL.map(|kind| time_for(kind).cloned()))
    }

    /// Returns the service time distribution for `kind`, or `None` if that work is instantaneous.
    #[inline]
    pub fn get(&self, kind: ServiceKind) -> Option<&Dist<Duration>> {
        self.0[kind as usize].as_ref()
    }

    /// Returns `true` if no service times are set.
    pub fn is_empty(&self) -> bool {
        self.0.iter().all(Option::is_none)
    }

    /// Returns a copy with missing service times filled in from `fallback`.
    #[must_use]
    pub fn or(&self, fallback: &ServiceTimes) -> ServiceTimes {
        ServiceTimes::from_fn(|kind| self.get(kind).or(fallback.get(kind)))
    }
}

/// Whether a station is shared or dedicated to one namespace.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum StationOwner {
    /// Shared by all namespaces at the station's location.
    Location,
    /// Dedicated to one role in one namespace.
    Namespace(NamespaceIx, ServerRole),
}

/// Configuration for a station: a server pool and its queue at one location.
#[derive(Clone, Debug)]
pub struct StationSpec {
    /// The location that hosts the servers.
    pub at: LocationIx,
    /// Determines which namespaces and roles use this station.
    pub owner: StationOwner,
    pub sharding: Sharding,
    /// Maximum concurrent requests per machine (at least 1). If `None`, requests never queue.
    pub concurrency: Option<u32>,
    /// How long each kind of request occupies a server.
    pub service: ServiceTimes,
    /// Mean service times in seconds, in [`ServiceKind::ALL`] order.
    pub mean_service: [Option<f64>; ServiceKind::ALL.len()],
    /// Queue capacity per machine, or `None` for an unbounded queue.
    pub queue: Option<u32>,
}

/// A rare, long service time that dominates a station's queueing delay.
#[derive(Clone, Copy, Debug)]
pub struct Stall {
    pub kind: ServiceKind,
    pub seconds: f64,
    /// Mean number of `kind` requests per stall.
    pub requests: f64,
}

impl Stall {
    /// Finds the cutoff for the service time tail that accounts for half the mean (`moment` = 1) or
    /// mean square (`moment` = 2). Returns `None` if tail requests are too common to be stalls.
    fn find(kind: ServiceKind, service: &Dist<Duration>, moment: i32) -> Option<Stall> {
        /// A tail with at least this probability is well sampled in any run, so it isn't a stall.
        const MAX_PROBABILITY: f64 = 1e-3;
        /// Fraction of total work that may be trimmed from the extreme tail.
        const NEGLIGIBLE_WORK: f64 = 1e-3;

        let mut points = service.discretized();
        let total_work: f64 = points
            .iter()
            .map(|point| point.probability * point.value)
            .sum();
        let mut work = 0.0;
        points.retain(|point| {
            work += point.probability * point.value;
            work >= NEGLIGIBLE_WORK * total_work
        });

        let contribution = |point: &PointMass| point.probability * point.value.powi(moment);
        let mut remaining = points.iter().map(contribution).sum::<f64>() / 2.0;
        let mut probability = 0.0;
        let median = points.iter().find(|point| {
            probability += point.probability;
            remaining -= contribution(point);
            remaining < 0.0
        })?;
        (probability < MAX_PROBABILITY).then(|| Stall {
            kind,
            seconds: median.value / 1e9,
            requests: 1.0 / probability,
        })
    }
}

impl StationSpec {
    /// Returns the rarest stall that a run must observe before its results for this station are
    /// reliable.
    ///
    /// In a small pool, a slow request causes head-of-line blocking, so queueing delay scales with
    /// the service time's second moment (the Pollaczek–Khinchine formula). In a large pool, the
    /// mean matters instead.
    pub fn stall(&self) -> Option<Stall> {
        const FEW_SERVERS: u32 = 4;

        let is_small = self
            .concurrency
            .is_some_and(|servers| servers <= FEW_SERVERS);
        let moment = if is_small { 2 } else { 1 };
        ServiceKind::ALL
            .into_iter()
            .filter_map(|kind| Stall::find(kind, self.service.get(kind)?, moment))
            // Ties go to the first `ServiceKind`, which is assumed to be the most common.
            .min_by(|a, b| b.requests.total_cmp(&a.requests))
    }

    /// Returns the mean service time in seconds for the first configured kind of work, which is
    /// assumed to be the most common. Returns 0 if none is configured.
    pub fn typical_service(&self) -> f64 {
        self.mean_service
            .into_iter()
            .flatten()
            .next()
            .unwrap_or(0.0)
    }

    /// Returns whether `namespace` can use this station.
    pub fn serves(&self, namespace: NamespaceIx) -> bool {
        match self.owner {
            StationOwner::Location => true,
            StationOwner::Namespace(owner, _) => owner == namespace,
        }
    }
}

/// Returns a server count that makes queueing negligible when `mean_busy` servers are busy on
/// average (square-root staffing).
///
/// In an infinite-server queue, the number of busy servers is Poisson distributed, so σ = √mean.
/// The result allows 6σ of headroom, plus six spare servers because the tail extends past 6σ for
/// small means.
pub fn ample_servers(mean_busy: f64) -> f64 {
    const STANDARD_DEVIATIONS: f64 = 6.0;
    const SPARE_SERVERS: f64 = 6.0;

    mean_busy + STANDARD_DEVIATIONS * mean_busy.sqrt() + SPARE_SERVERS
}

/// Computes the Erlang C probability that a request has to wait in an M/M/c queue with offered load
/// `mean_busy`. Rounds `servers` down, and returns 1 if the queue is unstable.
pub(crate) fn waiting_probability(servers: f64, mean_busy: f64) -> f64 {
    let servers = servers.floor();
    if mean_busy >= servers {
        return 1.0;
    }

    // Compute Erlang B first: 1 / B = Σₖ c (c − 1) … (c − k + 1) / aᵏ, for c servers and offered
    // load a.
    let mut sum = 1.0;
    let mut term = 1.0;
    let mut factor = servers;
    while factor >= 1.0 && term > f64::EPSILON * sum && sum < 1.0 / f64::EPSILON {
        term *= factor / mean_busy;
        sum += term;
        factor -= 1.0;
    }

    let erlang_b = 1.0 / sum;
    erlang_b / (1.0 - mean_busy / servers * (1.0 - erlang_b))
}

/// Estimates the probability that a request waits longer than `wait` seconds, or returns 1 if the
/// queue is unstable. `service` is E(S²) / E(S) for the service time S, in seconds.
///
/// Queueing delay has an exponential tail (Kingman, On queues in heavy traffic, JRSS B 24, 1962).
/// The result is exact for M/M/c.
pub fn long_wait_probability(servers: f64, mean_busy: f64, service: f64, wait: f64) -> f64 {
    let decay_rate = 2.0 * (servers - mean_busy).max(0.0) / service;
    waiting_probability(servers, mean_busy) * exp(-decay_rate * wait)
}

#[cfg(test)]
mod tests {
    use super::waiting_probability;

    /// Checks Erlang C against known results. At utilization ρ, the waiting probability is ρ for
    /// M/M/1 and 2ρ² / (1 + ρ) for M/M/2. With offered load a and a + β √a servers, the many-server
    /// limit is 1 / (1 + β Φ(β) / φ(β)), or 0.2234 at β = 1 (Halfin and Whitt, Operations Research
    /// 29, 1981).
    #[test]
    fn waiting_probability_matches_closed_forms() {
        assert!((waiting_probability(1.0, 0.3) - 0.3).abs() < 1e-12);
        assert!((waiting_probability(2.0, 1.0) - 1.0 / 3.0).abs() < 1e-12);
        assert!((waiting_probability(1_001_000.0, 1e6) - 0.2234).abs() < 1e-3);
        assert!(waiting_probability(f64::NEG_INFINITY, 0.1) >= 1.0);
    }
}
