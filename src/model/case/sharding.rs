//! Shards a namespace's replicas, and classifies the load skew across their machines.

use edgelag_base::{NamespaceIx, RngStream};

use crate::case::{Case, ClientGroup, ClientGroupKeys};
use crate::replication::KeyLayout;
use crate::station::{Balance, Sharding};
use crate::workload::{OpKind, Popularity, PopularitySpec};

impl Sharding {
    /// Shards each replica of a namespace across `machines` machines, which must be nonzero. The
    /// result is indexed by replica.
    pub fn for_replicas<P>(case: &Case<P>, index: NamespaceIx, machines: u32) -> Vec<Sharding> {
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
        let popularity = dominant_popularity(case, index).unwrap_or(namespace.catalog.popularity());
        let mut shardings = Sharding::unlucky(popularity, machines, &hashes);

        let imbalances = shardings
            .iter()
            .map(|sharding| sharding.imbalance(popularity));
        let balance = Balance::new(case, index, imbalances.fold(1.0, f64::max));
        for sharding in &mut shardings {
            sharding.balance = balance;
        }
        shardings.into_iter().cycle().take(replicas.len()).collect()
    }
}

impl Balance {
    /// `imbalance` is the busiest machine's load relative to the mean, if every replica served every key.
    fn new<P>(case: &Case<P>, index: NamespaceIx, imbalance: f64) -> Balance {
        const MAX_EVEN_IMBALANCE: f64 = 1.01;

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
        let is_uniform = popularities(case, index).all(|popularity| {
            matches!(
                popularity.spec(),
                PopularitySpec::Uniform | PopularitySpec::Zipf(0.0)
            )
        });

        if is_uniform && imbalance <= MAX_EVEN_IMBALANCE {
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
