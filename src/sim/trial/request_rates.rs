//! Estimates the per-key request rates needed to prewarm caches. Rates are averages and exclude
//! peaks.

use std::collections::BTreeMap;

use edgelag_base::{ClientGroupIx, Duration, KeyId, LocationIx, NamespaceIx};
use edgelag_model::cache::{Tier, TierSpec};
use edgelag_model::case::{Case, ClientGroup};
use edgelag_model::workload::{KeyFraction, OpKind};

use crate::trial::Trial;

/// Operation kinds that perform a cache lookup.
const READING_KINDS: [OpKind; 2] = [OpKind::Read, OpKind::Update];

/// A namespace's read rates, in reads per second summed over all keys.
#[derive(Clone)]
pub(super) struct ReadRates {
    /// Per-location rates for client groups that use the namespace's key distribution.
    common: Vec<f64>,
    /// Rates for client groups with a custom key distribution.
    custom: Vec<ClientGroupRates>,
    /// The shortest polling interval per location, for locations that poll.
    poll_intervals: BTreeMap<LocationIx, Duration>,
}

/// A client group's rates for one operation kind, in operations per second.
#[derive(Clone)]
struct ClientGroupRates {
    client_group: ClientGroupIx,
    kind: OpKind,
    by_location: Vec<f64>,
}

impl ReadRates {
    /// Computes the read rates for every namespace, in index order.
    pub(super) fn for_namespaces(case: &Case) -> Vec<ReadRates> {
        let no_reads = ReadRates {
            common: vec![0.0; case.locations.len()],
            custom: Vec::new(),
            poll_intervals: BTreeMap::new(),
        };
        let mut rates = vec![no_reads; case.namespaces.len()];
        for (position, clients) in case.client_groups.iter().enumerate() {
            rates[clients.namespace].add(ClientGroupIx::from_position(position), clients);
        }
        rates
    }

    fn add(&mut self, client_group: ClientGroupIx, clients: &ClientGroup) {
        let streams = clients.streams.iter().filter(|stream| stream.is_regular());
        for stream in streams
            .clone()
            .filter(|stream| stream.reads_per_second() > 0.0)
        {
            if let Some(interval) = stream.process.interval_per_key() {
                let shortest = self
                    .poll_intervals
                    .entry(stream.location)
                    .or_insert(interval);
                *shortest = interval.min(*shortest);
            }
        }

        let has_custom_keys = READING_KINDS
            .iter()
            .any(|&kind| clients.keys_for(kind).is_some());
        if !has_custom_keys {
            for stream in streams {
                self.common[stream.location] += stream.gets_per_second();
            }
            return;
        }

        for kind in READING_KINDS {
            let mut by_location = vec![0.0; self.common.len()];
            for stream in streams.clone() {
                by_location[stream.location] += stream.per_second * stream.mix.fraction(kind);
            }
            self.custom.push(ClientGroupRates {
                client_group,
                kind,
                by_location,
            });
        }
    }
}

/// One key's read rates, stored as fractions of its namespace's [`ReadRates`].
pub(super) struct KeyReads<'a> {
    rates: &'a ReadRates,
    common_fraction: f64,
    /// The key's share of each rate in `ReadRates::custom`.
    custom_fractions: Vec<KeyFraction>,
}

impl KeyReads<'_> {
    /// Returns the key's reads per second at `location`.
    pub(super) fn at(&self, location: LocationIx) -> f64 {
        let mut custom_rate = 0.0;
        for (rates, fraction) in self.rates.custom.iter().zip(&self.custom_fractions) {
            custom_rate += rates.by_location[location] * fraction.at(location);
        }
        self.rates.common[location] * self.common_fraction + custom_rate
    }
}

impl Trial<'_> {
    /// Returns the polling interval at `location` if polling alone explains `request_rate` to
    /// within 10%.
    pub(super) fn poll_interval(
        &self,
        namespace: NamespaceIx,
        location: LocationIx,
        request_rate: f64,
    ) -> Option<Duration> {
        const TOLERANCE: f64 = 0.1;

        let interval = *self.read_rates[namespace].poll_intervals.get(&location)?;
        let requests_per_poll = request_rate * interval.as_secs_f64();
        ((requests_per_poll - 1.0).abs() < TOLERANCE).then_some(interval)
    }

    /// Returns the key's read rates as of its namespace's start time.
    pub(super) fn key_reads(&self, namespace: NamespaceIx, key: KeyId) -> KeyReads<'_> {
        let spec = &self.case.namespaces[namespace];
        let starts_at = self.case.plan.namespaces[namespace].starts_at;
        let rates = &self.read_rates[namespace];
        let custom_fractions = rates
            .custom
            .iter()
            .map(|group| {
                self.keys[group.client_group]
                    .for_kind(group.kind)
                    .fraction(key, starts_at)
            })
            .collect();

        KeyReads {
            rates,
            common_fraction: spec.catalog.popularity().fraction(key, starts_at),
            custom_fractions,
        }
    }

    /// Returns the requests per second for `key` that reach each sub-cache of the `tier` cache
    /// serving `location`.
    pub(super) fn request_rate(
        &self,
        namespace: NamespaceIx,
        tier: Tier,
        location: LocationIx,
        key: KeyId,
    ) -> f64 {
        let spec = &self.case.namespaces[namespace];
        let Some(rules) = spec.tier(tier) else {
            return 0.0;
        };
        let reads = self.key_reads(namespace, key);

        // A location's requests reach this tier only if they miss in every earlier tier.
        let arriving_from = |location| {
            let earlier_tiers = Tier::ALL.into_iter().take_while(|&other| other != tier);
            earlier_tiers
                .filter_map(|other| spec.tier(other))
                .fold(reads.at(location), miss_rate)
        };

        let upper = match &spec.upper {
            Some(upper) if tier == Tier::Upper => upper,
            _ => return arriving_from(location) / f64::from(rules.sub_caches),
        };

        let mut rate = 0.0;
        for (position, &serving) in upper.serving.iter().enumerate() {
            if serving == upper.serving[location] {
                rate += arriving_from(LocationIx::from_position(position));
            }
        }
        rate / f64::from(rules.sub_caches)
    }
}

/// Returns a tier's fetches per second for one key at one location, given `rate` requests per
/// second spread over its sub-caches.
///
/// Each sub-cache fetches once per renewal cycle: an entry's lifetime plus the wait for the next
/// request.
fn miss_rate(rate: f64, rules: &TierSpec) -> f64 {
    let caches = f64::from(rules.sub_caches);
    let lifetime = rules.lifetimes().mean_until_renewal();
    if rate > 0.0 {
        caches / (lifetime.as_secs_f64() + caches / rate)
    } else {
        0.0
    }
}
