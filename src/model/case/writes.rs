//! The writes that reach a namespace, and how much they tell about its stale reads.

use edgelag_base::dist::Dist;
use edgelag_base::{KeyId, NamespaceIx, Span, Time};

use super::{Case, Namespace, Population, WRITE_KINDS};
use crate::workload::{ArrivalProcess, OpKind};

/// Keys whose ranks are within this factor count as equally popular.
const RANK_STEP: f64 = 1.25;

impl Case {
    /// The clients whose writes reach a namespace, directly or through streams of changes.
    pub fn writers(&self, index: NamespaceIx) -> impl Iterator<Item = &Population> + Clone {
        let origin = self
            .streams_into(index)
            .last()
            .map_or(index, |it| it.source);
        self.clients(origin)
            .filter(|it| it.writes_per_second() > 0.0)
    }

    /// The writes per second that reach a namespace.
    pub fn write_rate(&self, index: NamespaceIx) -> f64 {
        self.writers(index).map(Population::writes_per_second).sum()
    }

    /// The rate of equally important writes that would give the stale-read rate the same relative
    /// variance as the actual writes do. `None` unless there are reads, and writes at random times.
    ///
    /// It is far below the write rate if a few keys have most of the reads, or if only writes whose
    /// purge is lost matter. This is Kish's effective sample size, (Σ w a)² / Σ w a², for keys that
    /// are written at the rates w, and of which each write causes a stale reads.
    pub fn effective_write_rate(&self, index: NamespaceIx) -> Option<f64> {
        let namespace = &self.namespaces[index];
        let is_random = |clients: &Population| {
            let is_periodic = |it: &super::Stream| matches!(it.process, ArrivalProcess::Every(_));
            let arriving = self.arriving(clients);
            arriving.trace.is_none() && !arriving.streams.iter().any(is_periodic)
        };
        if !self.writers(index).any(is_random) {
            return None;
        }

        let exposure = Exposure::new(namespace);
        let caches = namespace.visibility.readers.len().max(1) as f64;
        let mut mean = 0.0;
        let mut variance = 0.0;
        for (key, count) in rank_groups(namespace.catalogue.count() as u32) {
            let reads = self.key_rate(self.clients(index), &[OpKind::Read], key);
            let writes = self.key_rate(self.writers(index), &WRITE_KINDS, key);

            // Cold keys are rarely cached, and a write does nothing to a key that is stale already.
            let hit_ratio = exposure.hit_ratio(reads / caches);
            let novelty = 1.0 / (1.0 + writes * exposure.ttl);
            let stale_reads = reads * hit_ratio * novelty;
            mean += count * writes * stale_reads;
            variance += count * writes * (stale_reads * novelty).powi(2);
        }
        (variance > 0.0).then(|| mean * mean / variance * exposure.share_of_writes(caches))
    }

    /// The rate at which some clients start operations of these kinds on one key.
    fn key_rate<'a>(
        &self,
        clients: impl Iterator<Item = &'a Population>,
        kinds: &[OpKind],
        key: KeyId,
    ) -> f64 {
        let mut rate = 0.0;
        for clients in clients {
            let usual = self.namespaces[clients.namespace].catalogue.popularity();
            for &kind in kinds {
                let popularity = clients
                    .keys_for(kind)
                    .map_or(usual, |keys| &keys.popularity);
                let streams = clients.streams.iter();
                let total: f64 = streams.map(|it| it.per_second * it.mix.share(kind)).sum();
                if key.index() < popularity.count() as usize {
                    rate += total * popularity.share(key, Time::ZERO);
                }
            }
        }
        rate
    }
}

/// A typical key of each group of similar ranks, with the size of the group.
fn rank_groups(count: u32) -> impl Iterator<Item = (KeyId, f64)> {
    let next = move |&first: &u32| {
        let next = (f64::from(first) * RANK_STEP) as u32;
        (first < count).then(|| next.clamp(first + 1, count))
    };
    let starts = std::iter::successors(Some(0), next);
    starts
        .clone()
        .zip(starts.skip(1))
        .map(|(first, end)| (KeyId(first.midpoint(end - 1)), f64::from(end - first)))
}

/// How long the caches of a namespace expose an old value, in seconds.
struct Exposure {
    /// If no purge arrives; 0 without caches.
    ttl: f64,
    /// If one does.
    until_purge: f64,
    /// The probability that none does.
    loss: f64,
}

impl Exposure {
    fn new(namespace: &Namespace) -> Exposure {
        /// About the time that a purge takes through the network.
        const TRANSIT: f64 = 0.05;

        let mut exposure = Exposure {
            ttl: 0.0,
            until_purge: TRANSIT,
            loss: 0.0,
        };
        for tier in namespace.tiers() {
            exposure.ttl += tier.lifetimes().mean_until_renewal().as_secs_f64();
            let Some(purge) = &tier.purge else {
                exposure.loss = 1.0;
                continue;
            };
            let delay = purge.delay.as_ref().map_or(Span::ZERO, Dist::median);
            exposure.until_purge += (purge.batch.half() + delay).as_secs_f64();
            exposure.loss = exposure.loss.max(purge.loss.as_f64());
        }
        exposure
    }

    /// The probability that a cache holds a key that it is asked for at this rate.
    fn hit_ratio(&self, reads: f64) -> f64 {
        if self.ttl == 0.0 {
            return 1.0;
        }
        reads * self.ttl / (1.0 + reads * self.ttl)
    }

    /// The effective share of the writes, given that each of the `caches` loses purges on its own.
    fn share_of_writes(&self, caches: f64) -> f64 {
        let mean = self.until_purge + self.loss * self.ttl;
        let variance = self.loss * (1.0 - self.loss) * self.ttl * self.ttl / caches;
        mean * mean / (mean * mean + variance)
    }
}
