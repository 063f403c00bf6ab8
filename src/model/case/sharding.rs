//! Estimates load skew across a replica's machines from the workload's key distribution.

use edgelag_base::NamespaceIx;

use crate::case::{Case, ClientGroup};
use crate::station::{Balance, Sharding};
use crate::workload::{Popularity, PopularitySpec};

impl Sharding {
    /// Shards each replica of a namespace across `machines` machines. The count must be nonzero.
    pub fn new(case: &Case, index: NamespaceIx, machines: u32) -> Sharding {
        if machines == 1 {
            return Sharding::ONE_MACHINE;
        }
        Sharding {
            machines,
            balance: Balance::new(case, index, machines),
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
    fn new(case: &Case, index: NamespaceIx, machines: u32) -> Balance {
        /// With at least this many keys per machine, one extra key adds negligible load skew.
        const MANY_KEYS: usize = 100;
        /// The equivalent of `MANY_KEYS` when a replica serves an arbitrary subset of the keys.
        /// It's far higher because the skew then shrinks only as 1/√n for n keys per machine.
        const MANY_KEYS_IN_SUBSET: usize = 10_000;

        let namespace = &case.namespaces[index];
        let targets_specific_keys = |clients: &ClientGroup| {
            clients.trace.is_some() || clients.streams.iter().any(|stream| stream.key().is_some())
        };
        let key_overrides = case
            .clients(index)
            .flat_map(|clients| clients.read_keys.iter().chain(&clients.write_keys));
        let mut popularities = key_overrides
            .clone()
            .map(|keys| &keys.popularity)
            .chain([namespace.catalog.popularity()]);
        let is_unranked = |popularity: &Popularity| match popularity.spec() {
            PopularitySpec::Uniform | PopularitySpec::Zipf(_) => false,
            PopularitySpec::HotSpot { keys, operations } => operations < keys,
            PopularitySpec::Latest { .. } => true,
        };
        if case.clients(index).any(targets_specific_keys) || popularities.clone().any(is_unranked) {
            return Balance::Scattered;
        }

        let mut steps = case.flows.iter().flat_map(|flow| &flow.steps);
        let uses_subsets = namespace.policy.is_sharded(&namespace.placement)
            || steps.any(|step| step.key.keys_per_item > 1)
            || key_overrides.clone().any(|keys| keys.home.is_some());
        let min_keys_per_machine = if uses_subsets {
            MANY_KEYS_IN_SUBSET
        } else {
            MANY_KEYS
        };
        let is_uniform = popularities.all(|popularity| {
            matches!(
                popularity.spec(),
                PopularitySpec::Uniform | PopularitySpec::Zipf(0.0)
            )
        });

        if is_uniform && namespace.catalog.count() >= min_keys_per_machine * machines as usize {
            Balance::Even
        } else if uses_subsets || key_overrides.clone().any(|keys| keys.order.is_some()) {
            Balance::Scattered
        } else {
            Balance::Ranked
        }
    }
}
