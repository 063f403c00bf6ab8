//! Estimates load skew across a replica's machines from the workload's key distribution.

use edgelag_base::{KeyId, NamespaceIx, Time};

use crate::case::{Case, ClientGroup, ClientGroupKeys};
use crate::station::{Balance, Sharding};
use crate::workload::{OpKind, Popularity, PopularitySpec};

impl Sharding {
    /// Shards each replica of a namespace across `machines` machines. The count must be nonzero.
    pub fn new<P>(case: &Case<P>, index: NamespaceIx, machines: u32) -> Sharding {
        if machines == 1 {
            return Sharding::ONE_MACHINE;
        }

        let balance = Balance::new(case, index, machines);
        let collision = dominant_popularity(case, index)
            .filter(|popularity| balance != Balance::Even && is_ranked(popularity))
            .and_then(|popularity| choose_collision(popularity, machines));
        Sharding {
            machines,
            balance,
            collision,
        }
    }

    /// Estimates the max-to-mean ratio of request rates across machines. Returns 1 if the busiest
    /// machine is unknown.
    pub fn imbalance(self, popularity: &Popularity) -> f64 {
        if self.balance != Balance::Ranked {
            return 1.0;
        }
        popularity.mean_over_requests(|keys, _| self.relative_load(keys, &(0..1)))
    }
}

impl Balance {
    fn new<P>(case: &Case<P>, index: NamespaceIx, machines: u32) -> Balance {
        /// With at least this many keys per machine, one extra key adds negligible load skew.
        const MANY_KEYS: usize = 100;
        /// The equivalent of `MANY_KEYS` when a replica serves an arbitrary subset of the keys.
        /// It's far higher because the skew then shrinks only as 1/√n for n keys per machine.
        const MANY_KEYS_IN_SUBSET: usize = 10_000;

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
            || steps.any(|step| step.key.keys_per_item > 1)
            || key_overrides(case, index).any(|keys| keys.home.is_some());
        let min_keys_per_machine = if uses_subsets {
            MANY_KEYS_IN_SUBSET
        } else {
            MANY_KEYS
        };
        let is_uniform = popularities(case, index).all(|popularity| {
            matches!(
                popularity.spec(),
                PopularitySpec::Uniform | PopularitySpec::Zipf(0.0)
            )
        });

        if is_uniform && namespace.catalog.count() >= min_keys_per_machine * machines as usize {
            Balance::Even
        } else if uses_subsets || key_overrides(case, index).any(|keys| keys.order.is_some()) {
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

/// Returns the key popularity of the namespace's busiest source of reads or writes.
fn dominant_popularity<P>(case: &Case<P>, index: NamespaceIx) -> Option<&Popularity> {
    let sources = case.clients(index).flat_map(|clients| {
        [
            (clients.reads_per_second(), clients.keys_for(OpKind::Read)),
            (clients.writes_per_second(), clients.keys_for(OpKind::Write)),
        ]
    });
    let (_, keys) = sources.max_by(|(a, _), (b, _)| a.total_cmp(b))?;

    let default_popularity = case.namespaces[index].catalog.popularity();
    Some(keys.map_or(default_popularity, |keys| &keys.popularity))
}

/// Returns true if popularity never increases with the key ID.
fn is_ranked(popularity: &Popularity) -> bool {
    match popularity.spec() {
        PopularitySpec::Uniform | PopularitySpec::Zipf(_) => true,
        PopularitySpec::HotSpot { keys, operations } => operations >= keys,
        PopularitySpec::Latest { .. } => false,
    }
}

fn request_fraction(popularity: &Popularity, key: u32) -> f64 {
    popularity.fraction(KeyId(key), Time::ZERO)
}

/// Picks the key that brings machine 0 closest to its expected load under random hashing: the
/// hottest key plus an even split of the rest. Returns `None` if no key helps.
///
/// With Zipf 1 and 12 machines, round-robin placement falls 6% short, and the seventh most popular
/// key fills the gap. `popularity` must be ranked.
fn choose_collision(popularity: &Popularity, machines: u32) -> Option<KeyId> {
    let round_robin = Sharding {
        machines,
        balance: Balance::Ranked,
        collision: None,
    };
    let hottest = request_fraction(popularity, 0);
    let expected = hottest + (1.0 - hottest) / f64::from(machines);
    let shortfall = expected - round_robin.imbalance(popularity) / f64::from(machines);

    // Keys in a bucket are about equally popular. Of any two neighbors, one isn't on machine 0 yet.
    let candidates = popularity
        .bucket_starts()
        .into_iter()
        .flat_map(|start| [start, start + 1])
        .filter(|&key| key < popularity.count() && !key.is_multiple_of(machines));
    let error = |key: u32| (request_fraction(popularity, key) - shortfall).abs();
    candidates
        .min_by(|&a, &b| error(a).total_cmp(&error(b)))
        .filter(|&key| error(key) < shortfall)
        .map(KeyId)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn busiest_machine_gets_expected_load_under_hashing() {
        const KEYS: u32 = 50_000;

        for exponent in [0.3, 0.7, 0.9, 1.0, 1.2, 2.0] {
            let popularity = PopularitySpec::Zipf(exponent).for_key_count(KEYS).unwrap();
            for machines in [2, 3, 5, 12, 48, 200] {
                let sharding = Sharding {
                    machines,
                    balance: Balance::Ranked,
                    collision: choose_collision(&popularity, machines),
                };
                let mut loads = vec![0.0; machines as usize];
                for key in 0..KEYS {
                    loads[sharding.machine_for(KeyId(key)) as usize] +=
                        request_fraction(&popularity, key);
                }

                let hottest = request_fraction(&popularity, 0);
                let ratio = loads[0] / (hottest + (1.0 - hottest) / f64::from(machines));
                assert!(
                    (ratio - 1.0).abs() < 0.025,
                    "Zipf {exponent}, {machines} machines: {ratio}"
                );
                assert!(loads.iter().all(|&load| load <= loads[0]));
            }
        }
    }
}
