//! Whether a location would serve a write, according to the present content of its caches and the
//! replicas.

use crate::event::FetchId;
use crate::namespace::NamespaceState;
use crate::namespace::caches::LocalValue;
use edgelag_core::base::{KeyId, LocationIx, ReplicaIx, RngStream, Time, Version};
use edgelag_core::model::cache::{Cache, LocalCache, TierSpec};
use edgelag_core::model::replication::{Exchange, ExchangeKind};

/// Whether a location would serve a version or a newer one.
#[derive(Clone, Copy, Debug)]
pub(super) struct Serving {
    /// Whether it would do so now.
    pub(super) fresh: bool,
    /// Whether no older version is left that it could serve later.
    pub(super) settled: bool,
    /// The next expiry of a cache entry, which may change the result; [`Time::NEVER`] if there is
    /// no entry.
    pub(super) next_expiry: Time,
}

impl Serving {
    /// Takes the caches of one tier into account. Returns whether each of them would answer from an
    /// entry.
    fn add_tier(
        &mut self,
        caches: &[Cache<FetchId>],
        rules: Option<&TierSpec>,
        key: KeyId,
        is_fresh: impl Fn(Version) -> bool,
        now: Time,
    ) -> bool {
        let Some(rules) = rules else { return false };
        let mut all_answer = true;
        for cache in caches {
            self.settled &= !cache.is_fetching(key);
            let usable = cache
                .entry(key)
                .map(|entry| (entry, entry.expires + rules.stale_while_revalidate))
                .filter(|&(_, end)| now < end);
            let Some((entry, end)) = usable else {
                all_answer = false;
                continue;
            };
            self.next_expiry = self.next_expiry.min(end);
            if !is_fresh(entry.snapshot.version) {
                self.fresh = false;
                self.settled = false;
            }
        }
        all_answer
    }

    /// Takes the local caches into account, which are in front of the others.
    fn add_local_caches(
        &mut self,
        caches: &[LocalCache<LocalValue>],
        key: KeyId,
        is_fresh: impl Fn(Version) -> bool,
        now: Time,
    ) {
        let entries = || caches.iter().filter_map(|cache| cache.entry(key, now));
        let all_answer = !caches.is_empty() && entries().count() == caches.len();
        let are_fresh = entries().all(|entry| is_fresh(entry.value.snapshot.version));
        self.fresh = are_fresh && (all_answer || self.fresh);
        self.settled &= are_fresh;
        self.next_expiry = entries()
            .map(|entry| entry.expires)
            .fold(self.next_expiry, Time::min);
    }
}

impl NamespaceState<'_> {
    /// Whether a read that starts now at a location would return `version` or a newer one.
    /// Considers what the caches and the replicas on its way contain at this instant. `stream`
    /// selects the replicas if the policy chooses them at random.
    pub(super) fn would_serve(
        &self,
        location: LocationIx,
        key: KeyId,
        version: Version,
        now: Time,
        stream: RngStream,
    ) -> Serving {
        let (edge, upper) = (self.spec.edge.as_ref(), self.spec.upper.as_ref());
        let mut serving = Serving {
            fresh: true,
            settled: true,
            next_expiry: Time::NEVER,
        };
        let mut from_upper = serving;
        let is_fresh = |held| self.replicas.covers(held, version);
        let edge_answers = serving.add_tier(self.edge_caches(location), edge, key, is_fresh, now);
        let upper = upper.map(|upper| &upper.rules);
        let upper_answers =
            from_upper.add_tier(self.upper_caches(location), upper, key, is_fresh, now);
        let holds_fresh = |replica| is_fresh(self.replicas.version_at(replica, key, now));
        let are_replicas_fresh = self.is_fresh_at_nearest((location, key), stream, holds_fresh);
        if !edge_answers {
            serving.fresh &= from_upper.fresh && (upper_answers || are_replicas_fresh);
        }
        serving.settled &= from_upper.settled && are_replicas_fresh;
        serving.next_expiry = serving.next_expiry.min(from_upper.next_expiry);
        serving.add_local_caches(self.local_caches(location), key, is_fresh, now);
        serving
    }

    /// Whether one of the R nearest replicas that a read from a location asks has a fresh version.
    /// R is the number of answers that it waits for.
    fn is_fresh_at_nearest(
        &self,
        (location, key): (LocationIx, KeyId),
        stream: RngStream,
        is_fresh: impl Fn(ReplicaIx) -> bool,
    ) -> bool {
        let placement = &*self.placement;
        let at = match &self.spec.upper {
            Some(upper) => upper.at[usize::from(upper.serving[location])],
            None => location,
        };
        let coordinator = self
            .spec
            .policy
            .coordinator(ExchangeKind::Read, at, placement);
        let exchange = Exchange::new(key, ExchangeKind::Read, coordinator, stream);
        let (mut asked, mut fresh) = (0, 0);
        let r = self
            .spec
            .policy
            .for_each_read_target(&exchange, placement, |replica| {
                (asked, fresh) = (asked + 1, fresh + u16::from(is_fresh(replica)));
            });
        // Which replicas are nearest rarely matters.
        let nearest = || {
            self.spec
                .policy
                .read_targets_by_preference(&exchange, placement)
                .into_iter()
                .take(usize::from(r))
        };
        fresh > 0 && (asked - fresh < r || nearest().any(&is_fresh))
    }
}
