//! How the caches of one tier limit the life of old values in the tier behind them. They are its
//! only clients, so their rules decide how often it is asked.

use std::collections::{BTreeMap, BTreeSet};

use edgelag_base::{LocationIx, Probability, Span};

use super::{Case, Namespace, Population};
use crate::cache::Tier;
use crate::workload::{Mix, OpKind};

impl Case {
    /// The longest time for which the tier in front lets a cache of `tier` pass on an overwritten
    /// value, whatever its own TTL; [`Span::MAX`] if no limit is certain.
    pub fn renewal_by_front(&self, namespace: &Namespace, tier: Tier) -> Span {
        let (Some(rules), Some(front)) = (namespace.tier(tier), self.front_of(namespace, tier))
        else {
            return Span::MAX;
        };
        let lifetimes = rules.lifetimes();
        let times = |span: Span, count| Span::from_nanos(span.as_nanos().saturating_mul(count));

        // Of n + 1 requests from n caches, two are from the same one. So some pause between them
        // lasts at least the n-th part of its gap, and ends an entry with such a sliding TTL.
        let mut limit = Span::MAX;
        if let Some(sliding_ttl) = lifetimes.max_idle
            && times(sliding_ttl, front.caches) <= front.shortest_gap
        {
            limit = times(sliding_ttl, front.caches);
        }

        // An entry answers at most one poll of each cache, and none of the cache that fetched it.
        if lifetimes.is_refreshed_by_front && front.is_polling {
            let polls = if front.caches > 1 {
                rules.sub_caches
            } else {
                0
            };
            limit = limit.min(times(front.shortest_gap, u64::from(polls)));
        }
        limit
    }

    /// The caches in front of a tier; `None` if there are none, or if they can ask at any time.
    fn front_of(&self, namespace: &Namespace, tier: Tier) -> Option<Front> {
        let front = namespace.tier_in_front(tier)?;
        let rules = namespace.tier(front)?;

        let traces_set_ttls = self
            .populations
            .iter()
            .filter_map(|it| it.trace.as_ref())
            .any(|it| it.counts.with_ttl + it.counts.with_expiry > 0);
        let locations = self.cache_locations(namespace, rules.write_through > Probability::ZERO);
        let evicts = front == Tier::Edge
            && locations
                .iter()
                .any(|&at| namespace.limited_caches(front, at).is_some());
        if namespace.has_faults || traces_set_ttls || evicts {
            return None;
        }

        let mut served: BTreeMap<LocationIx, u64> = BTreeMap::new();
        for location in locations {
            let asked = match &namespace.upper {
                Some(upper) if tier == Tier::Upper => upper.location_for(location),
                _ => location,
            };
            *served.entry(asked).or_default() += u64::from(rules.sub_caches);
        }

        let lifetimes = rules.lifetimes();
        Some(Front {
            caches: served.into_values().max()?,
            shortest_gap: lifetimes.min_fetch_gap?,
            is_polling: lifetimes.poll_interval.is_some(),
        })
    }

    /// The locations at which clients fill the caches of a namespace.
    fn cache_locations(&self, namespace: &Namespace, writes_fill: bool) -> BTreeSet<LocationIx> {
        let mut locations = BTreeSet::new();
        for &index in &namespace.populations {
            let clients = &self.populations[index];
            if writes_fill || may_get(clients) {
                locations.extend(&clients.at);
                locations.extend(clients.streams.iter().map(|stream| stream.location));
            }
        }
        locations
    }
}

/// The caches that ask one cache of the next tier, at the busiest location.
struct Front {
    caches: u64,
    /// The shortest time between two fetches of a key by one of them.
    shortest_gap: Span,
    /// Whether a timer sends the fetches, exactly `shortest_gap` apart.
    is_polling: bool,
}

fn may_get(clients: &Population) -> bool {
    let has_gets = |mix: &Mix| mix.share(OpKind::Read) + mix.share(OpKind::Update) > 0.0;
    has_gets(&clients.mix) || clients.streams.iter().any(|stream| has_gets(&stream.mix))
}
