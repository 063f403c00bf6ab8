//! The load of each partition of a quota, from the requests of the sampled keys.
//!
//! Successive keys belong to the partitions in turn. A sampled key counts for its own partition.
//! Each other key of the first rounds takes the requests of the sampled key that stands for it. All
//! later keys differ so little from their neighbours that they load all partitions alike.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, NamespaceIx};
use edgelag_model::quota::QuotaSpec;

use crate::full_load::measured::{Factor, Measured};
use crate::trial::Trial;
use crate::trial::demand::Requests;

/// This many keys of each partition are counted one by one.
const ROUNDS: u64 = 16;

/// The partitions of one namespace in one pass.
pub(super) struct Partitions {
    count: u64,
    keys: u64,
    /// The requests of each sampled key that has any, without the weight of the key.
    requests: FxHashMap<KeyId, Requests>,
    /// The sampled keys in ascending order, each after the number of keys for which it and all
    /// earlier ones stand.
    strata: Vec<(u64, KeyId)>,
    /// The sampled keys of each partition whose load the sample does not show as it is.
    members: BTreeMap<u32, Vec<KeyId>>,
    /// What each partition gets from the keys after the first rounds.
    even_share: Measured,
}

impl Partitions {
    pub(super) fn new(
        trial: &Trial,
        namespace: NamespaceIx,
        quota: QuotaSpec,
        requests: FxHashMap<KeyId, Requests>,
        bins: usize,
    ) -> Partitions {
        let count = u64::from(quota.partitions);
        let keys = trial.case.namespaces[namespace].catalogue.count() as u64;
        let mut sampled: Vec<KeyId> = trial
            .sample
            .iter()
            .flat_map(|it| it.keys(namespace))
            .collect();
        sampled.sort_unstable();

        let mut strata = Vec::new();
        let mut members: BTreeMap<u32, Vec<KeyId>> = BTreeMap::new();
        let mut even_share = Measured::new(bins);
        let mut end = 0;
        for key in sampled {
            let weight = trial.key_weight(namespace, key);
            end += weight;
            strata.push((end, key));

            let partition = quota.partition_of(key);
            let is_alone = u64::from(partition) + count >= keys;
            if !is_alone || trial.thins_reads(namespace, key) {
                members.entry(partition).or_default().push(key);
            }

            let late = end.saturating_sub(ROUNDS * count).min(weight) as f64 / weight as f64;
            let factor = late * (weight - 1) as f64 / count as f64;
            if let Some(requests) = requests.get(&key) {
                // The key also counts for itself, in one of the partitions.
                let on_variances = factor * (factor + 2.0 / count as f64);
                let factor = Factor {
                    on_amounts: factor,
                    on_variances,
                };
                even_share.add(requests, factor);
            }
        }

        Partitions {
            count,
            keys,
            requests,
            strata,
            members,
            even_share,
        }
    }

    /// The partitions that need the full load. A key that has a partition for itself, and all of
    /// whose requests are simulated, meets its quota as in a full trial.
    pub(super) fn shared(&self) -> impl Iterator<Item = u32> {
        self.members.keys().copied()
    }

    /// The requests to one of the [shared](Partitions::shared) partitions.
    pub(super) fn measured(&self, partition: u32) -> Measured {
        let members = &self.members[&partition];
        let mut counts: BTreeMap<KeyId, f64> = members.iter().map(|&key| (key, 1.0)).collect();

        let first_keys = (0..ROUNDS).map(|round| u64::from(partition) + round * self.count);
        for key in first_keys.take_while(|&key| key < self.keys) {
            let stratum = self.strata.partition_point(|&(end, _)| end <= key);
            if members.binary_search(&KeyId(key as u32)).is_err()
                && let Some(&(_, standing_in)) = self.strata.get(stratum)
            {
                *counts.entry(standing_in).or_default() += 1.0;
            }
        }

        let mut measured = self.even_share.clone();
        for (key, count) in counts {
            if let Some(requests) = self.requests.get(&key) {
                measured.add(requests, Factor::new(count));
            }
        }
        measured
    }
}
