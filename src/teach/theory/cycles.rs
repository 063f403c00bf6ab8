//! Models an edge cache entry as a renewal process. All the cache formulas build on this model.
//!
//! In each cycle, a miss fetches the entry, the entry serves hits until it expires or is purged,
//! and the cache waits for the next miss. Poisson arrivals see time averages (PASTA), so the
//! fraction of reads that find a given state equals the fraction of time spent in it.
//!
//! For example, with 1 read/s, a 9 s TTL, and instant fetches, a cycle averages 10 s and the hit
//! ratio is 90%.

use edgelag_base::math::{exp, exp_m1};
use edgelag_base::{Duration, LocationIx, NamespaceIx};
use edgelag_model::cache::{PurgeBy, PurgeSpec, TierSpec, TtlFrom};
use edgelag_model::case::{Case, Namespace};
use edgelag_model::network::{Leg, MeanDelays};
use edgelag_model::replication::{PossibleRoute, ReplicaOpKind, Route};
use edgelag_model::workload::OpKind;

use super::NANOS_PER_SECOND;
use super::clients::{KeyClass, PoissonClients, key_classes};

/// A cap on key classes × locations, which keeps the formulas from taking longer than the
/// simulation.
const MAX_CYCLES: usize = 1_000_000;
/// Message delays are clamped to this value when computing their means.
const MAX_DELAY: Duration = Duration::from_secs(60);

/// The renewal cycle for one key in one cache. Rates are per second, and durations are in seconds.
pub(super) struct Cycle {
    /// The number of cache entries with this cycle: keys in the popularity class × caches at the
    /// location.
    pub(super) count: f64,
    pub(super) read_rate: f64,
    pub(super) write_rate: f64,
    pub(super) fetch: Fetch,
    ttl: f64,
    purge: Option<Purge>,
}

/// The mean latency of each fetch leg, in seconds.
#[derive(Clone, Copy)]
pub(super) struct Fetch {
    /// The time from the cache miss to the replica read.
    outbound: f64,
    /// The time from the replica read to the cache fill.
    inbound: f64,
}

impl Fetch {
    pub(super) fn duration(self) -> f64 {
        self.outbound + self.inbound
    }
}

#[derive(Clone, Copy)]
struct Purge {
    /// The time from commit to invalidation, in seconds.
    delay: f64,
    /// The probability that a purge is lost.
    loss: f64,
}

impl Cycle {
    /// Returns the mean time between fetches.
    pub(super) fn length(&self) -> f64 {
        1.0 / self.read_rate + self.fetch.outbound + self.fetch.inbound + self.usable_time()
    }

    /// Returns the mean time per cycle during which the entry can serve hits.
    pub(super) fn usable_time(&self) -> f64 {
        decay_integral(self.delivered_purge_rate(), 0.0, self.ttl)
    }

    /// Returns the mean time per cycle during which an arriving read gets a stale value.
    pub(super) fn stale_time(&self) -> f64 {
        let inbound = self.fetch.inbound;
        let purge_rate = self.delivered_purge_rate();
        let loss_rate = self.write_rate - purge_rate;

        // A read can also be stale if it coalesces onto a fetch that has already read the replica.
        let stale_while_fetching = inbound - decay_integral(self.write_rate, 0.0, inbound);

        // An entry is stale if a write followed its replica read and that write's purge is lost or
        // in flight. Up to age `young_until`, every such purge may still be in flight. After that,
        // only those sent within the last `purge_delay` may be.
        let purge_delay = self.purge.map_or(0.0, |purge| purge.delay);
        let young_until = (purge_delay - inbound).clamp(0.0, self.ttl);
        let fresh_while_young = exp(-(purge_rate + loss_rate) * inbound)
            * decay_integral(2.0 * purge_rate + loss_rate, 0.0, young_until);
        let fresh_later = exp(-purge_rate * purge_delay - loss_rate * inbound)
            * decay_integral(purge_rate + loss_rate, young_until, self.ttl);

        stale_while_fetching + self.usable_time() - (fresh_while_young + fresh_later)
    }

    /// Integrates the expected number of missed versions over one cycle, assuming no purges.
    pub(super) fn version_lag_integral(&self) -> f64 {
        let max_age = self.ttl + self.fetch.inbound;
        self.write_rate * max_age * max_age / 2.0
    }

    /// Returns the mean time per fetch cycle that the entry is usable but over `age` seconds old,
    /// counting from the replica read.
    pub(super) fn time_older_than(&self, age: f64) -> f64 {
        (self.ttl + self.fetch.inbound - age).clamp(0.0, self.ttl)
    }

    fn delivered_purge_rate(&self) -> f64 {
        self.purge
            .map_or(0.0, |purge| self.write_rate * (1.0 - purge.loss))
    }
}

/// Integrates `exp(-rate * x)` over `[from, to]`.
fn decay_integral(rate: f64, from: f64, to: f64) -> f64 {
    /// Below this exponent, the integrand is treated as constant, which avoids dividing by a zero
    /// rate.
    const NEGLIGIBLE: f64 = 1e-12;

    let length = to - from;
    let exponent = rate * length;
    if exponent < NEGLIGIBLE {
        return exp(-rate * from) * length;
    }
    -exp(-rate * from) * exp_m1(-exponent) / rate
}

/// An edge tier that fits the renewal model: it fronts a single replica, and only reads, writes,
/// and purges affect it.
pub(super) struct EdgeCaches<'a> {
    pub(super) namespace: &'a Namespace,
    pub(super) tier: &'a TierSpec,
    pub(super) clients: PoissonClients<'a>,
    classes: Vec<KeyClass>,
    network: MeanDelays<'a>,
}

impl<'a> EdgeCaches<'a> {
    /// Builds the model for namespace `index`. Returns `None` if its assumptions don't hold or it
    /// would exceed `MAX_CYCLES`.
    pub(super) fn new(case: &'a Case, index: NamespaceIx) -> Option<EdgeCaches<'a>> {
        let namespace = &case.namespaces[index];
        let tier = namespace.edge.as_ref().filter(|tier| is_plain(tier))?;
        let has_other_caches = namespace.local.is_some() || namespace.upper.is_some();
        if has_other_caches || namespace.placement.count() != 1 || case.has_stations_or_links() {
            return None;
        }

        let clients = PoissonClients::new(case, index)?;
        if clients.issues(OpKind::Update) || clients.issues(OpKind::Delete) {
            return None;
        }

        let classes = key_classes(namespace);
        if classes.len() * case.locations.len() > MAX_CYCLES {
            return None;
        }

        Some(EdgeCaches {
            namespace,
            tier,
            clients,
            classes,
            network: MeanDelays::new(&case.network, MAX_DELAY),
        })
    }

    pub(super) fn replica(&self) -> LocationIx {
        self.namespace.placement.at[0]
    }

    /// Returns each key class's cache renewal cycle at `location`, which gets `reads` reads per
    /// second.
    pub(super) fn cycles_at(&self, location: LocationIx, reads: f64) -> Vec<Cycle> {
        let sub_caches = f64::from(self.tier.sub_caches);
        let writes = self.clients.rate(OpKind::Write);
        let fetch = self.fetch_from(location);
        let purge = self.purge_at(location);

        self.classes
            .iter()
            .map(|class| Cycle {
                count: class.key_count * sub_caches,
                read_rate: reads * class.probability / sub_caches,
                write_rate: writes * class.probability,
                fetch,
                ttl: self.tier.ttl.mean.as_secs_f64(),
                purge,
            })
            .collect()
    }

    fn purge_at(&self, location: LocationIx) -> Option<Purge> {
        let purge = self.tier.purge.as_ref()?;
        let travel = self.mean_delay(Leg::Request, self.replica(), location);

        Some(Purge {
            delay: travel + purge.mean_delay(MAX_DELAY) / NANOS_PER_SECOND,
            loss: purge.loss.as_f64(),
        })
    }

    fn fetch_from(&self, location: LocationIx) -> Fetch {
        let Namespace {
            policy, placement, ..
        } = self.namespace;

        let mut mean = Fetch {
            outbound: 0.0,
            inbound: 0.0,
        };
        let routes = policy.possible_routes(ReplicaOpKind::Read, location, placement);
        for PossibleRoute {
            route,
            fraction: share,
        } in routes
        {
            let fetch = self.fetch_on(route, location);
            mean.outbound += share * fetch.outbound;
            mean.inbound += share * fetch.inbound;
        }
        mean
    }

    fn fetch_on(&self, route: Route, location: LocationIx) -> Fetch {
        let replica = self.replica();
        let coordinator = route.coordinator();

        let mut fetch = Fetch {
            outbound: self.mean_delay(Leg::Request, location, coordinator),
            inbound: self.mean_delay(Leg::Response, location, coordinator),
        };
        let coordinator_serves_read = route.serving_replica().is_some() && coordinator == replica;
        if !coordinator_serves_read {
            fetch.outbound += self.network.one_way(Leg::ReadRequest, coordinator, replica);
            fetch.inbound += self
                .network
                .one_way(Leg::ReadResponse, coordinator, replica);
        }
        fetch
    }

    /// Returns the mean one-way delay in seconds. The delay within a location is zero, since no
    /// message is sent.
    fn mean_delay(&self, leg: Leg, initiator: LocationIx, responder: LocationIx) -> f64 {
        if initiator == responder {
            return 0.0;
        }
        self.network.one_way(leg, initiator, responder)
    }
}

/// Returns whether `tier` is a plain TTL cache, where an entry lives from its fill until it expires
/// or its key is purged.
fn is_plain(tier: &TierSpec) -> bool {
    // Destructure exhaustively, so that anyone adding an option has to decide whether the formulas
    // still hold.
    let TierSpec {
        ref ttl,
        sliding_ttl,
        ttl_from,
        negative,
        negative_ttl,
        coalesce,
        refresh_ahead,
        refresh_every,
        stale_while_revalidate,
        write_through,
        ref purge,
        // Callers check for queueing and capacity limits separately.
        capacity: _,
        service: _,
        concurrency: _,
        queue: _,
        // The renewal model accounts for sub-caches.
        sub_caches: _,
        // These options have no effect without other tiers or failures.
        ttl_capped: _,
        cap: _,
        refresh_with_edge: _,
        at: _,
        stale_if_error: _,
    } = *tier;

    ttl_from == TtlFrom::Fill
        && sliding_ttl.is_none()
        && refresh_every.is_none()
        && !ttl.is_never()
        && !ttl.is_random()
        && ttl.longest > Duration::ZERO
        && negative
        && negative_ttl.is_none()
        && coalesce
        && refresh_ahead == Duration::ZERO
        && stale_while_revalidate == Duration::ZERO
        && write_through.as_f64() == 0.0
        && purge.as_ref().is_none_or(is_plain_purge)
}

/// Returns whether `purge` is a single, unbatched, per-key purge with leases. Without a lease, an
/// in-flight fetch could store a stale value after the purge.
fn is_plain_purge(purge: &PurgeSpec) -> bool {
    let PurgeSpec {
        by,
        lease,
        repeat_after,
        batch,
        // Soft and hard purges are equivalent here, since a plain tier never serves expired
        // entries.
        soft: _,
        // The renewal model accounts for purge delay and loss.
        delay: _,
        loss: _,
    } = *purge;

    by == PurgeBy::Key && lease && repeat_after.is_none() && batch == Duration::ZERO
}
