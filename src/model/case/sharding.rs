//! Shards a namespace's replicas, and classifies the load skew across their machines.

use std::ops::Range;

use itertools::Itertools;

use edgelag_base::{KeyId, NamespaceIx, RngStream, Time};

use crate::case::{Case, ClientGroup, ClientGroupKeys};
use crate::replication::KeyLayout;
use crate::station::{Balance, Bucket, ServiceKind, Sharding, StationSpec};
use crate::workload::{OpKind, Popularity, PopularitySpec};

impl Sharding {
    /// Shards each replica of a namespace across `machines` machines, which must be nonzero. The
    /// result is indexed by replica. `servers` describes a machine, if its work takes time.
    pub fn for_replicas<P>(
        case: &Case<P>,
        index: NamespaceIx,
        machines: u32,
        servers: Option<&StationSpec>,
    ) -> Vec<Sharding> {
        let namespace = &case.namespaces[index];
        let replicas = &namespace.placement.at;
        if machines == 1 {
            return vec![Sharding::ONE_MACHINE; replicas.len()];
        }

        let hash = RngStream::for_trial(0, 0).named("machines");
        let hashes: Vec<RngStream> = match namespace.placement.layout {
            KeyLayout::Shards => vec![hash],
            KeyLayout::Ranges => replicas
                .iter()
                .map(|&at| hash.named(&case.locations[at].name))
                .collect(),
        };
        let sources = Source::list(case, index, servers);
        let total = buckets(&sources, namespace.catalog.count() as u32);
        let mut shardings = Sharding::unlucky(&total, machines, &hashes);

        let skews = shardings
            .iter()
            .map(|sharding| Skew::new(sharding, &sources, &total));
        let balance = Balance::new(case, index, skews.fold(Skew::default(), Skew::max));
        for sharding in &mut shardings {
            sharding.balance = balance;
        }
        shardings.into_iter().cycle().take(replicas.len()).collect()
    }

    /// Returns true if the scenario says which keys are hot, and so which machines are the busiest.
    pub fn knows_busiest<P>(case: &Case<P>, index: NamespaceIx) -> bool {
        case.clients(index).all(|clients| clients.trace.is_none())
            && key_overrides(case, index)
                .all(|keys| keys.order.is_none() || is_uniform(&keys.popularity))
    }

    /// Estimates the ratio of machine 0's request rate to the mean. Returns 1 if the busiest machine
    /// is unknown.
    pub fn imbalance(&self, popularity: &Popularity) -> f64 {
        if self.balance != Balance::Ranked {
            return 1.0;
        }

        let buckets = buckets(&[Source::uncached(popularity)], popularity.count());
        let on_busiest = buckets.iter().map(|Bucket { keys, per_key }| {
            per_key * keys.len() as f64 * self.relative_load(keys, &(0..1))
        });
        on_busiest.sum()
    }
}

/// Requests that load the replicas, and that all choose their keys in the same way.
struct Source<'a> {
    keys: SourceKeys<'a>,
    per_second: f64,
    service_seconds: f64,
    /// The TTL divided by the number of caches. A key can miss only once in this many seconds.
    miss_interval: f64,
}

#[derive(Clone, Copy)]
enum SourceKeys<'a> {
    Drawn(&'a Popularity),
    Hot(KeyId),
}

impl<'a> Source<'a> {
    fn uncached(popularity: &'a Popularity) -> Source<'a> {
        Source {
            keys: SourceKeys::Drawn(popularity),
            per_second: 1.0,
            service_seconds: 1.0,
            miss_interval: 0.0,
        }
    }

    /// Lists a namespace's reads and writes. The result is never empty.
    fn list<P>(
        case: &'a Case<P>,
        index: NamespaceIx,
        servers: Option<&StationSpec>,
    ) -> Vec<Source<'a>> {
        let namespace = &case.namespaces[index];
        let seconds = |kind: ServiceKind| {
            servers.map_or(1.0, |servers| {
                servers.mean_service[kind as usize].unwrap_or(0.0)
            })
        };
        let ttl = namespace
            .lifetimes()
            .map(|tier| tier.mean_fresh)
            .max()
            .unwrap_or_default();
        let caches = case
            .clients(index)
            .flat_map(|clients| &clients.at)
            .unique()
            .count();
        let miss_interval = ttl.as_secs_f64() / caches as f64;

        let mut sources: Vec<Source> = Vec::new();
        for clients in case.clients(index) {
            for stream in &clients.streams {
                let gets = stream.mix.fraction(OpKind::Read) + stream.mix.fraction(OpKind::Update);
                for (kind, fraction, work, miss_interval) in [
                    (OpKind::Read, gets, ServiceKind::ReplicaRead, miss_interval),
                    (
                        OpKind::Write,
                        stream.mix.write_fraction(),
                        ServiceKind::ReplicaWrite,
                        0.0,
                    ),
                ] {
                    let popularity = clients
                        .keys_for(kind)
                        .map_or(namespace.catalog.popularity(), |keys| &keys.popularity);
                    let (keys, rate) = match stream.key() {
                        Some(key) => (SourceKeys::Hot(key), stream.process.max_rate()),
                        None => (SourceKeys::Drawn(popularity), stream.per_second),
                    };
                    let source = Source {
                        keys,
                        per_second: rate * fraction,
                        service_seconds: seconds(work),
                        miss_interval,
                    };
                    source.add_to(&mut sources);
                }
            }
        }

        sources.retain(|source| source.per_second * source.service_seconds > 0.0);
        if sources.is_empty() {
            sources.push(Source::uncached(namespace.catalog.popularity()));
        }
        sources
    }

    fn add_to(self, sources: &mut Vec<Source<'a>>) {
        let is_alike = |other: &&mut Source| {
            let has_same_keys = match (self.keys, other.keys) {
                (SourceKeys::Drawn(a), SourceKeys::Drawn(b)) => a.spec() == b.spec(),
                (SourceKeys::Hot(a), SourceKeys::Hot(b)) => a == b,
                _ => false,
            };
            has_same_keys
                && (self.service_seconds, self.miss_interval)
                    == (other.service_seconds, other.miss_interval)
        };
        match sources.iter_mut().find(is_alike) {
            Some(other) => other.per_second += self.per_second,
            None => sources.push(self),
        }
    }

    /// Returns the seconds of work per second that a typical one of `keys` causes.
    fn work_per_key(&self, keys: &Range<u32>) -> f64 {
        let key = KeyId(u32::midpoint(keys.start, keys.end - 1));
        let rate = self.per_second
            * match self.keys {
                SourceKeys::Drawn(popularity) => popularity.fraction(key, Time::ZERO),
                SourceKeys::Hot(hot) => f64::from(key == hot),
            };
        self.service_seconds * rate / (1.0 + rate * self.miss_interval)
    }
}

/// Divides `count` keys into buckets, in order, with the work from all `sources`.
fn buckets(sources: &[Source], count: u32) -> Vec<Bucket> {
    /// A bucket that starts at key k holds about k divided by this many keys.
    const RESOLUTION: u32 = 16;

    let next = |&start: &u32| start.checked_add((start / RESOLUTION).max(1));
    let steps = sources.iter().flat_map(|source| match source.keys {
        SourceKeys::Drawn(popularity) => popularity.bucket_starts(),
        SourceKeys::Hot(KeyId(key)) => vec![key, key + 1],
    });
    let starts = std::iter::successors(Some(0), next)
        .chain(steps)
        .filter(|&start| start < count);

    let mut buckets = Vec::new();
    for (start, end) in starts.chain([count]).sorted().dedup().tuple_windows() {
        let keys = start..end;
        let per_key = sources
            .iter()
            .map(|source| source.work_per_key(&keys))
            .sum();
        buckets.push(Bucket { keys, per_key });
    }

    let total: f64 = buckets
        .iter()
        .map(|bucket| bucket.per_key * bucket.keys.len() as f64)
        .sum();
    for bucket in &mut buckets {
        bucket.per_key /= total;
    }
    buckets
}

/// How unevenly a hash spreads the load, if every replica served every key.
#[derive(Clone, Copy, Default)]
struct Skew {
    /// How far the busiest machine's load can exceed the mean, as a fraction.
    above_mean: f64,
    /// How far it can exceed that of machine 0. Sources can have different busiest machines, and
    /// replicas and phases weigh them differently.
    above_first: f64,
}

impl Skew {
    fn new(sharding: &Sharding, sources: &[Source], buckets: &[Bucket]) -> Skew {
        let (mut mean, mut first, mut highest) = (0.0, 0.0, 0.0);
        for source in sources {
            let work = buckets
                .iter()
                .map(|bucket| source.work_per_key(&bucket.keys) * bucket.keys.len() as f64)
                .collect_vec();
            let load = |machine: u32| -> f64 {
                let shares = buckets
                    .iter()
                    .map(|bucket| sharding.relative_load(&bucket.keys, &(machine..machine + 1)));
                shares.zip(&work).map(|(share, work)| share * work).sum()
            };
            mean += work.iter().sum::<f64>();
            first += load(0);
            highest += (0..sharding.machines).map(load).fold(0.0, f64::max);
        }
        Skew {
            above_mean: highest / mean - 1.0,
            above_first: highest / first - 1.0,
        }
    }

    fn max(self, other: Skew) -> Skew {
        Skew {
            above_mean: self.above_mean.max(other.above_mean),
            above_first: self.above_first.max(other.above_first),
        }
    }
}

impl Balance {
    fn new<P>(case: &Case<P>, index: NamespaceIx, skew: Skew) -> Balance {
        /// The error in the busiest machine's load that is worth a less noisy estimate.
        const TOLERANCE: f64 = 0.01;

        let namespace = &case.namespaces[index];
        let targets_specific_keys = |clients: &ClientGroup| {
            clients.trace.is_some() || clients.streams.iter().any(|stream| stream.key().is_some())
        };
        if case.clients(index).any(targets_specific_keys)
            || !popularities(case, index).all(is_ranked)
        {
            return Balance::Scattered;
        }

        let mut steps = case.flows.iter().flat_map(|flow| &flow.steps);
        let uses_subsets = namespace.policy.is_sharded(&namespace.placement)
            || !namespace.policy.balanced_leaders().is_empty()
            || steps.any(|step| step.key.keys_per_item > 1)
            || key_overrides(case, index).any(|keys| keys.home.is_some());

        if popularities(case, index).all(is_uniform) && skew.above_mean <= TOLERANCE {
            Balance::Even
        } else if uses_subsets
            || skew.above_first > TOLERANCE
            || key_overrides(case, index).any(|keys| keys.order.is_some())
        {
            Balance::Scattered
        } else {
            Balance::Ranked
        }
    }
}

fn key_overrides<P>(case: &Case<P>, index: NamespaceIx) -> impl Iterator<Item = &ClientGroupKeys> {
    case.clients(index)
        .flat_map(|clients| clients.read_keys.iter().chain(&clients.write_keys))
        .map(AsRef::as_ref)
}

fn popularities<P>(case: &Case<P>, index: NamespaceIx) -> impl Iterator<Item = &Popularity> {
    key_overrides(case, index)
        .map(|keys| &keys.popularity)
        .chain([case.namespaces[index].catalog.popularity()])
}

fn is_uniform(popularity: &Popularity) -> bool {
    matches!(
        popularity.spec(),
        PopularitySpec::Uniform | PopularitySpec::Zipf(0.0)
    )
}

/// Returns true if popularity never increases with the key ID.
fn is_ranked(popularity: &Popularity) -> bool {
    match popularity.spec() {
        PopularitySpec::Uniform | PopularitySpec::Zipf(_) => true,
        PopularitySpec::HotSpot { keys, operations } => operations >= keys,
        PopularitySpec::Latest { .. } => false,
    }
}

#[cfg(test)]
mod tests {
    use rand::RngExt;

    use super::*;

    fn shard(popularity: &Popularity, machines: u32) -> Sharding {
        Sharding::unlucky(
            &buckets(&[Source::uncached(popularity)], popularity.count()),
            machines,
            &[RngStream::for_trial(0, 0)],
        )
        .remove(0)
    }

    /// Adds up every key's requests, relative to an even split.
    fn exact_loads(
        popularity: &Popularity,
        machines: u32,
        mut machine_for: impl FnMut(KeyId) -> u32,
    ) -> Vec<f64> {
        let mut loads = vec![0.0; machines as usize];
        for key in (0..popularity.count()).map(KeyId) {
            loads[machine_for(key) as usize] +=
                f64::from(machines) * popularity.fraction(key, Time::ZERO);
        }
        loads
    }

    #[test]
    fn predicted_load_matches_a_count_of_every_key() {
        for (exponent, keys) in [(0.0, 1_000), (0.0, 200_000), (0.5, 50_000), (1.0, 50_000)] {
            let popularity = PopularitySpec::Zipf(exponent).for_key_count(keys).unwrap();
            for machines in [2, 5, 48, 200] {
                let sharding = shard(&popularity, machines);
                let loads = exact_loads(&popularity, machines, |key| sharding.machine_for(key));

                let busiest = loads.iter().copied().fold(0.0, f64::max);
                let context = format!("{keys} keys, Zipf {exponent}, {machines} machines");
                assert!(loads[0] > 0.99 * busiest, "{context}");
                assert!(
                    (sharding.imbalance(&popularity) / loads[0] - 1.0).abs() < 0.01,
                    "{context}"
                );
            }
        }
    }

    /// A search for the fewest machines relies on this. The hottest key alone is 10% of the load.
    #[test]
    fn more_machines_hardly_ever_load_the_busiest_one_more() {
        let popularity = PopularitySpec::Zipf(1.0).for_key_count(10_000).unwrap();

        let mut lowest = f64::INFINITY;
        for machines in 20..=80 {
            let share = shard(&popularity, machines).imbalance(&popularity) / f64::from(machines);
            assert!(share < 1.03 * lowest, "{machines} machines");
            lowest = lowest.min(share);
        }
    }

    #[test]
    fn busiest_machine_is_at_the_90th_percentile_of_random_assignments() {
        const ASSIGNMENTS: usize = 400;

        let mut rng = RngStream::for_trial(1, 0).rng();
        for (exponent, keys, machines) in [(0.0, 1_000, 50), (0.9, 2_000, 4), (1.2, 500, 12)] {
            let popularity = PopularitySpec::Zipf(exponent).for_key_count(keys).unwrap();
            let chosen = shard(&popularity, machines).imbalance(&popularity);

            let mut luckier = 0;
            for _ in 0..ASSIGNMENTS {
                let loads = exact_loads(&popularity, machines, |_| rng.random_range(0..machines));
                luckier += usize::from(loads.iter().all(|&load| load <= chosen * 1.0001));
            }
            let percentile = luckier as f64 / ASSIGNMENTS as f64;
            assert!(
                (0.8..0.98).contains(&percentile),
                "Zipf {exponent}: {percentile}"
            );
        }
    }
}
