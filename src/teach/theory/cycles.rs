//! The renewal cycle of an entry in an edge cache, on which all formulas about caches build.
//!
//! A read fetches the entry, it can be used until its TTL ends or a purge arrives, and the next
//! read fetches it again. Reads are a Poisson process, so the share of reads in a state is the
//! share of time in it (PASTA).

use edgelag_base::math::{exp, exp_m1};
use edgelag_base::{Duration, LocationIx, NamespaceIx};
use edgelag_model::cache::{PurgeBy, PurgeSpec, TierSpec, TtlFrom};
use edgelag_model::case::{Case, Namespace};
use edgelag_model::network::{Leg, MeanDelays};
use edgelag_model::replication::{PossibleRoute, ReplicaOpKind, Route};
use edgelag_model::workload::OpKind;

use super::NANOS_PER_SECOND;
use super::clients::{KeyClass, PoissonClients, key_classes};

/// Maximum number of keys times locations, so that formulas take no longer than the simulation.
const MAX_CYCLES: usize = 1_000_000;
/// Longer delays of messages count as this, for their means.
const MAX_DELAY: Duration = Duration::from_secs(60);

/// The life of one key in one cache. Rates are per second, times in seconds.
pub(super) struct Cycle {
    /// How many entries live like this: the keys of one class, in all caches of a location.
    pub(super) count: f64,
    pub(super) read_rate: f64,
    pub(super) write_rate: f64,
    pub(super) fetch: Fetch,
    ttl: f64,
    purge: Option<Purge>,
}

/// The mean times of a fetch, in seconds.
#[derive(Clone, Copy)]
pub(super) struct Fetch {
    /// From the miss until the replica is read.
    outbound: f64,
    /// From then until the entry is stored.
    inbound: f64,
}

impl Fetch {
    pub(super) fn duration(self) -> f64 {
        self.outbound + self.inbound
    }
}

#[derive(Clone, Copy)]
struct Purge {
    /// From the commit until the entry is removed, in seconds.
    delay: f64,
    /// The share of purges that never arrive.
    loss: f64,
}

impl Cycle {
    /// The mean time from one fetch to the next.
    pub(super) fn length(&self) -> f64 {
        1.0 / self.read_rate + self.fetch.outbound + self.fetch.inbound + self.usable_time()
    }

    /// The mean time per cycle in which the entry can be used.
    pub(super) fn usable_time(&self) -> f64 {
        decay_integral(self.delivered_purge_rate(), 0.0, self.ttl)
    }

    /// The mean time per cycle in which reads are stale.
    pub(super) fn stale_time(&self) -> f64 {
        let inbound = self.fetch.inbound;
        let purge_rate = self.delivered_purge_rate();
        let loss_rate = self.write_rate - purge_rate;

        // Reads that wait for a fetch which has already read the replica can be stale too.
        let stale_while_fetching = inbound - decay_integral(self.write_rate, 0.0, inbound);

        // While the entry is young, a purge that is still under way belongs to a write after the
        // replica was read.
        let purge_delay = self.purge.map_or(0.0, |purge| purge.delay);
        let young_until = (purge_delay - inbound).clamp(0.0, self.ttl);
        let fresh_while_young = exp(-(purge_rate + loss_rate) * inbound)
            * decay_integral(2.0 * purge_rate + loss_rate, 0.0, young_until);
        let fresh_later = exp(-purge_rate * purge_delay - loss_rate * inbound)
            * decay_integral(purge_rate + loss_rate, young_until, self.ttl);

        stale_while_fetching + self.usable_time() - (fresh_while_young + fresh_later)
    }

    /// The time per cycle weighted by the number of missed versions, without purges.
    pub(super) fn version_lag_integral(&self) -> f64 {
        let max_age = self.ttl + self.fetch.inbound;
        self.write_rate * max_age * max_age / 2.0
    }

    /// The mean time per cycle in which the entry can be used and was read longer than `age` ago.
    pub(super) fn time_older_than(&self, age: f64) -> f64 {
        (self.ttl + self.fetch.inbound - age).clamp(0.0, self.ttl)
    }

    fn delivered_purge_rate(&self) -> f64 {
        self.purge
            .map_or(0.0, |purge| self.write_rate * (1.0 - purge.loss))
    }
}

/// The integral of exp(−rate · x) between two times.
fn decay_integral(rate: f64, from: f64, to: f64) -> f64 {
    /// Below this exponent the integrand is constant, and the rate may be zero.
    const NEGLIGIBLE: f64 = 1e-12;

    let length = to - from;
    let exponent = rate * length;
    if exponent < NEGLIGIBLE {
        return exp(-rate * from) * length;
    }
    -exp(-rate * from) * exp_m1(-exponent) / rate
}

/// Edge caches in front of a single replica, which only reads, writes and purges influence.
pub(super) struct EdgeCaches<'a> {
    pub(super) namespace: &'a Namespace,
    pub(super) tier: &'a TierSpec,
    pub(super) clients: PoissonClients<'a>,
    classes: Vec<KeyClass>,
    network: MeanDelays<'a>,
}

impl<'a> EdgeCaches<'a> {
    /// The caches of a namespace; `None` if cycles do not describe them.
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

    /// The cycles of all keys at a location that has `reads` per second.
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

    /// In seconds; zero within one location, which needs no message.
    fn mean_delay(&self, leg: Leg, initiator: LocationIx, responder: LocationIx) -> f64 {
        if initiator == responder {
            return 0.0;
        }
        self.network.one_way(leg, initiator, responder)
    }
}

/// Whether entries live from their fill until their TTL ends or a purge of their key arrives.
fn is_plain(tier: &TierSpec) -> bool {
    // No `..`: a new option must state whether the formulas still hold.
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
        // The formulas are not used for cases with servers or limited caches.
        capacity: _,
        service: _,
        concurrency: _,
        queue: _,
        // The formulas account for this.
        sub_caches: _,
        // These only matter with other tiers or with failures.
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

/// A purge must also keep fetches that are under way from storing an old value: the lease.
fn is_plain_purge(purge: &PurgeSpec) -> bool {
    let PurgeSpec {
        by,
        lease,
        repeat_after,
        batch,
        // A plain tier never serves an expired entry.
        soft: _,
        // The formulas account for these.
        delay: _,
        loss: _,
    } = *purge;

    by == PurgeBy::Key && lease && repeat_after.is_none() && batch == Duration::ZERO
}
