//! Pools of servers. Queueing theory calls a pool and its queue together a *station*. A station
//! serves requests in order of arrival.

mod sharding;

use std::borrow::Cow;
use std::fmt;
use std::marker::PhantomData;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Deserialize;
use serde::de::value::{I64Deserializer, MapAccessDeserializer, StrDeserializer};
use serde::de::{Deserializer, Error, MapAccess, Visitor};

use edgelag_base::dist::{Dist, PointMass};
use edgelag_base::{Duration, LocationIx, NamespaceIx, PeekedMap};

pub use sharding::{Balance, Sharding};

edgelag_base::named! {
    /// The kinds of work that servers do.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub enum ServiceKind {
        /// Answer a request from a cache.
        Hit = "hit",
        /// Store a fetched value in a cache and forward it.
        Fill = "fill",
        /// Read from a replica.
        ReplicaRead = "read",
        /// Store a write at a replica.
        ReplicaWrite = "write",
    }
}

/// The parts of a namespace that can have servers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ServerRole {
    /// Its replicas.
    Replicas,
    /// Its edge caches.
    Edge,
    /// Its upper caches.
    Upper,
}

impl ServerRole {
    /// All roles.
    pub const ALL: [ServerRole; 3] = [ServerRole::Replicas, ServerRole::Edge, ServerRole::Upper];

    /// The kinds of work that its servers do.
    pub fn kinds(self) -> [ServiceKind; 2] {
        match self {
            ServerRole::Replicas => [ServiceKind::ReplicaRead, ServiceKind::ReplicaWrite],
            ServerRole::Edge | ServerRole::Upper => [ServiceKind::Hit, ServiceKind::Fill],
        }
    }
}

/// The value of a `service` key: one time for all kinds of work, or a table `T` of times by kind.
#[derive(Clone, Debug)]
pub enum ServiceSpec<T> {
    /// The same time for each kind of work.
    All(Dist<Duration>),
    /// A time for some kinds of work.
    ByKind(T),
}

/// A table of service times by kind of work.
pub trait ServiceTable {
    /// The kinds of work for which it has keys.
    const KINDS: &[ServiceKind];

    /// The time that it sets for a kind of work, if any.
    fn get(&self, kind: ServiceKind) -> Option<&Dist<Duration>>;
}

impl<T: ServiceTable> ServiceSpec<T> {
    /// The times that it sets.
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

/// Service times of a cache. Work without a service time takes no time and does not queue.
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

/// The service time of one request, by kind of work.
#[derive(Clone, Debug, Default)]
pub struct ServiceTimes([Option<Dist<Duration>>; ServiceKind::ALL.len()]);

impl ServiceTimes {
    /// The times that a function returns for each kind of work.
    pub fn from_fn<'a>(
        time_for: impl Fn(ServiceKind) -> Option<&'a Dist<Duration>>,
    ) -> ServiceTimes {
        ServiceTimes(ServiceKind::ALL.map(|kind| time_for(kind).cloned()))
    }

    /// The service time of one piece of work; `None` if it takes no time.
    #[inline]
    pub fn get(&self, kind: ServiceKind) -> Option<&Dist<Duration>> {
        self.0[kind as usize].as_ref()
    }

    /// Whether no kind of work takes time.
    pub fn is_empty(&self) -> bool {
        self.0.iter().all(Option::is_none)
    }

    /// These times, and those of `fallback` for the other kinds of work.
    #[must_use]
    pub fn or(&self, fallback: &ServiceTimes) -> ServiceTimes {
        ServiceTimes::from_fn(|kind| self.get(kind).or(fallback.get(kind)))
    }
}

/// Whose work a station does.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum StationOwner {
    /// That of all namespaces at its location.
    Location,
    /// That of one part of one namespace.
    Namespace(NamespaceIx, ServerRole),
}

/// The settings of a station: a pool of servers at one location, and their queue.
#[derive(Clone, Debug)]
pub struct StationSpec {
    /// Its location.
    pub at: LocationIx,
    /// Whose work it does.
    pub owner: StationOwner,
    pub sharding: Sharding,
    /// The requests that one machine serves at once, at least 1. `None` means that none waits.
    pub concurrency: Option<u32>,
    /// How long a server is busy with a request.
    pub service: ServiceTimes,
    /// The mean service times in seconds, in the order of [`ServiceKind::ALL`].
    pub mean_service: [Option<f64>; ServiceKind::ALL.len()],
    /// Maximum number of waiting requests per machine; unlimited if `None`.
    pub queue: Option<u32>,
}

/// A rare, long service time that dominates a station's queue waits.
#[derive(Clone, Copy, Debug)]
pub struct Stall {
    pub kind: ServiceKind,
    pub seconds: f64,
    /// The mean number of requests of that kind per stall.
    pub requests: f64,
}

impl Stall {
    /// Finds the service time above which half of the given moment lies, if it's rare.
    fn find(kind: ServiceKind, service: &Dist<Duration>, moment: i32) -> Option<Stall> {
        /// Any run sees enough of a service time that is more frequent than this.
        const MAX_PROBABILITY: f64 = 1e-3;
        /// The far tail is ignored as long as it makes up less than this fraction of all work.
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
    /// Returns the rarest stall that a run must see before it can judge this station.
    ///
    /// With few servers, one slow request holds up the others, and waits grow with the second
    /// moment of the service time (the Pollaczek–Khinchine formula). With many, its mean matters.
    pub fn stall(&self) -> Option<Stall> {
        const FEW_SERVERS: u32 = 4;

        let is_small = self
            .concurrency
            .is_some_and(|servers| servers <= FEW_SERVERS);
        let moment = if is_small { 2 } else { 1 };
        ServiceKind::ALL
            .into_iter()
            .filter_map(|kind| Stall::find(kind, self.service.get(kind)?, moment))
            // Of equally rare ones, this picks the first and most frequent kind of work.
            .min_by(|a, b| b.requests.total_cmp(&a.requests))
    }

    /// Returns the mean service time of its most frequent kind of work, in seconds.
    pub fn typical_service(&self) -> f64 {
        self.mean_service
            .into_iter()
            .flatten()
            .next()
            .unwrap_or(0.0)
    }

    /// Whether it can do work for a namespace.
    pub fn serves(&self, namespace: NamespaceIx) -> bool {
        match self.owner {
            StationOwner::Location => true,
            StationOwner::Namespace(owner, _) => owner == namespace,
        }
    }
}

/// The servers with which requests practically never wait, if this many are busy on average.
///
/// With unlimited servers, the number of busy servers has a Poisson distribution, so its standard
/// deviation σ is the square root of its mean. The six spare servers cover small means, for which
/// the tail reaches further than 6σ.
pub fn ample_servers(mean_busy: f64) -> f64 {
    const STANDARD_DEVIATIONS: f64 = 6.0;
    const SPARE_SERVERS: f64 = 6.0;

    mean_busy + STANDARD_DEVIATIONS * mean_busy.sqrt() + SPARE_SERVERS
}

/// The probability that a request waits in an M/M/c queue with this many servers, of which
/// `mean_busy` are busy on average (Erlang C); 1 if they can't keep up. Fractions of a server don't
/// count.
pub(crate) fn waiting_probability(servers: f64, mean_busy: f64) -> f64 {
    let servers = servers.floor();
    if mean_busy >= servers {
        return 1.0;
    }

    // Erlang B is the inverse of the sum of c (c − 1) … (c − k + 1) / aᵏ over all k.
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

#[cfg(test)]
mod tests {
    use super::waiting_probability;

    /// M/M/1 waits with the probability ρ, and M/M/2 with 2ρ² / (1 + ρ). For many servers, the
    /// limit is 1 / (1 + β Φ(β) / φ(β)) with c = a + β √a (Halfin and Whitt, Operations Research
    /// 29, 1981), which is 0.2234 at β = 1.
    #[test]
    fn waiting_probability_matches_closed_forms() {
        assert!((waiting_probability(1.0, 0.3) - 0.3).abs() < 1e-12);
        assert!((waiting_probability(2.0, 1.0) - 1.0 / 3.0).abs() < 1e-12);
        assert!((waiting_probability(1_001_000.0, 1e6) - 0.2234).abs() < 1e-3);
        assert!(waiting_probability(f64::NEG_INFINITY, 0.1) >= 1.0);
    }
}
