//! Warns about cache settings that work against each other.

use std::collections::BTreeMap;

use indexmap::IndexMap;

use edgelag_base::{Duration, KeyId, LocationIx, Time, Version};
use edgelag_model::cache::{TierRules, TierSpec};
use edgelag_model::case::{Case, ClientGroup, Namespace, UpperTier};
use edgelag_model::network::{Leg, MeanDelays};
use edgelag_model::replication::{ReplicaOpKind, Route};
use edgelag_plan::offered_load::{FULL_LOAD, mean_read_seconds, replicas_on_route};

use super::key_in;
use crate::check::warnings::Warning;
use crate::text::quoted;

/// Warns when request coalescing causes head-of-line blocking on a hot key.
///
/// If a response is uncacheable, coalesced reads can't share it, so their fetches form a
/// single-server queue. The load estimate uses means: 50 reads/s at 40 ms per fetch is a load of 2.
pub(crate) fn unshared_fetches(case: &Case) -> Vec<Warning> {
    let delays = MeanDelays::new(&case.network, case.simulated_span());

    let mut warnings = Vec::new();
    for clients in &case.client_groups {
        let namespace = &case.namespaces[clients.namespace];
        let Some(first_rules) = namespace.first_tier_spec() else {
            continue;
        };

        let estimator = FetchLoadEstimator {
            case,
            delays: &delays,
            clients,
            namespace,
            first_rules,
        };
        if let Some(warning) = estimator.overload_warning(FetchingTier::First) {
            warnings.push(warning);
        } else if let Some(upper) = &namespace.upper {
            warnings.extend(estimator.overload_warning(FetchingTier::Upper(upper)));
        }
    }
    warnings
}

/// The cache tier to check for serialized fetches.
#[derive(Clone, Copy)]
enum FetchingTier<'c> {
    First,
    Upper(&'c UpperTier),
}

/// Estimates the fetch load that one client group's reads put on the caches.
struct FetchLoadEstimator<'c> {
    case: &'c Case,
    delays: &'c MeanDelays<'c>,
    clients: &'c ClientGroup,
    namespace: &'c Namespace,
    first_rules: &'c TierSpec,
}

/// A queue of reads waiting to fetch the same key at one sub-cache.
struct FetchQueue {
    at: LocationIx,
    reads_per_second: f64,
    seconds_per_fetch: f64,
}

impl FetchQueue {
    fn load(&self) -> f64 {
        self.reads_per_second * self.seconds_per_fetch
    }
}

impl<'c> FetchLoadEstimator<'c> {
    /// Warns if the busiest cache in `tier` can't keep up with coalesced reads of its hottest
    /// uncacheable key.
    fn overload_warning(&self, tier: FetchingTier<'c>) -> Option<Warning> {
        let (tier_name, rules) = match tier {
            FetchingTier::First => (self.namespace.first_tier().name(), self.first_rules),
            FetchingTier::Upper(upper) => ("upper", &upper.rules),
        };
        let hot_key = hottest_uncacheable_key(rules, self.namespace)?;
        if !rules.coalesce {
            return None;
        }

        let busiest = self
            .reads_by_cache(tier, rules, hot_key.key)
            .into_iter()
            .map(|(at, reads_per_second)| FetchQueue {
                at,
                reads_per_second,
                seconds_per_fetch: self.fetch_seconds(at),
            })
            .max_by(|a, b| a.load().total_cmp(&b.load()))
            .filter(|queue| queue.load() >= FULL_LOAD)?;

        let name = &self.namespace.name;
        Some(Warning {
            subject: format!("fetches of {name}"),
            key: key_in("namespace", name, &format!("cache.{tier_name}")),
            text: format!(
                "reads of the same key of `{name}` wait for one another in {location}: the \
                 {tier_name} cache does not store {response}, so they cannot share a fetch, and \
                 {rate:.0} reads per second take {millis:.0} ms each; set \
                 namespace.{table}.cache.{tier_name}.coalesce = false",
                location = self.case.locations[busiest.at].name,
                response = hot_key.response,
                rate = busiest.reads_per_second,
                millis = busiest.seconds_per_fetch * 1e3,
                table = quoted(name),
            ),
        })
    }

    /// Returns the reads per second of `key` at a single sub-cache, for each location in `tier`.
    fn reads_by_cache(
        &self,
        tier: FetchingTier<'c>,
        rules: &TierSpec,
        key: KeyId,
    ) -> BTreeMap<LocationIx, f64> {
        let popularity = match &self.clients.read_keys {
            Some(keys) => &keys.popularity,
            None => self.namespace.catalog.popularity(),
        };
        let key_fraction = popularity.fraction(key, Time::ZERO);

        let mut reads_by_cache = BTreeMap::new();
        for stream in &self.clients.streams {
            let edge_reads = stream.reads_per_second() * key_fraction;
            let (at, reads) = match tier {
                FetchingTier::First => (stream.location, edge_reads),
                FetchingTier::Upper(upper) => {
                    let at = upper.location_for(stream.location);
                    (at, self.misses_reaching_upper(edge_reads))
                }
            };
            *reads_by_cache.entry(at).or_default() += reads / f64::from(rules.sub_caches);
        }
        reads_by_cache
    }

    /// Estimates how many of one key's reads per second miss in both the local and edge tiers.
    fn misses_reaching_upper(&self, reads_per_second: f64) -> f64 {
        let Namespace { local, edge, .. } = self.namespace;

        let mut misses = reads_per_second;
        for rules in [local, edge].into_iter().flatten() {
            if hottest_uncacheable_key(rules, self.namespace).is_none() {
                // This is a renewal process: each miss is followed by one TTL's worth of hits.
                let hits_per_miss = misses * rules.lifetimes().mean_fresh.as_secs_f64();
                misses /= 1.0 + hits_per_miss;
            }
        }
        misses
    }

    /// Returns a lower bound on mean fetch latency, in seconds, by assuming that a fetch waits only
    /// for the fastest replica.
    fn fetch_seconds(&self, from: LocationIx) -> f64 {
        let Namespace {
            policy, placement, ..
        } = self.namespace;

        policy
            .possible_routes(ReplicaOpKind::Read, from, placement)
            .iter()
            .map(|candidate| candidate.fraction * self.fetch_seconds_on(candidate.route, from))
            .sum()
    }

    fn fetch_seconds_on(&self, route: Route, from: LocationIx) -> f64 {
        let coordinator = route.coordinator();

        let first_response = replicas_on_route(self.namespace, route)
            .iter()
            .map(|replica| {
                let service = mean_read_seconds(self.case, self.namespace, replica.at);
                self.round_trip_seconds(coordinator, replica.at) + service.unwrap_or(0.0)
            })
            .reduce(f64::min);
        self.round_trip_seconds(from, coordinator) + first_response.unwrap_or(0.0)
    }

    fn round_trip_seconds(&self, from: LocationIx, to: LocationIx) -> f64 {
        if from == to {
            0.0
        } else {
            self.delays
                .round_trip([Leg::Request, Leg::Response], from, to)
        }
    }
}

/// A key that triggers a fetch on every read.
struct UncacheableKey {
    key: KeyId,
    /// The kind of response that can't be cached, for use in the warning message.
    response: &'static str,
}

/// Estimates the hottest key whose response can't be cached. Returns `None` if the tier can cache
/// every response.
fn hottest_uncacheable_key(rules: &TierSpec, namespace: &Namespace) -> Option<UncacheableKey> {
    // The version numbers are arbitrary. Cacheability depends only on whether the version is a
    // tombstone.
    let value = Version::present(0);
    let not_found = Version::absent(0);
    let absent_fraction = 1.0 - namespace.catalog.existing_fraction().as_f64();

    if absent_fraction < 1.0 && !can_share_fetch(rules, value) {
        return Some(UncacheableKey {
            key: KeyId(0),
            response: "values",
        });
    }
    if absent_fraction > 0.0 && !can_share_fetch(rules, not_found) {
        // With one in n keys absent, the hottest absent key has an expected popularity rank of n.
        let rank = ((1.0 / absent_fraction) as u32).min(namespace.catalog.count() as u32);
        return Some(UncacheableKey {
            key: KeyId(rank - 1),
            response: "\"not found\"",
        });
    }
    None
}

/// Returns whether a fetch that yields `version` can serve all the reads waiting on it.
fn can_share_fetch(rules: &TierSpec, version: Version) -> bool {
    TierRules::new(rules).may_share(version)
}

/// Warns when a scenario changes the edge TTL but leaves a longer upper-tier TTL in place. The
/// edges just refetch stale values from the upper tier, so the change has little effect.
///
/// The edge TTL counts as changed if it varies between cases or overrides a preset.
/// `changes_only_edge(case_index, namespace_name)` reports whether a case overrides the preset's
/// edge TTL but not its upper-tier TTL.
pub(crate) fn limiting_upper_ttls(
    cases: &[Case],
    changes_only_edge: impl Fn(usize, &str) -> bool,
) -> Vec<Warning> {
    let mut by_namespace: IndexMap<&str, Vec<TierTtls>> = IndexMap::new();
    let mut preset_upper_ttls = BTreeMap::new();
    for (index, case) in cases.iter().enumerate() {
        for namespace in &case.namespaces {
            let Some(ttls) = TierTtls::new(namespace) else {
                continue;
            };
            let name = namespace.name.as_str();
            if ttls.edge < ttls.upper && changes_only_edge(index, name) {
                preset_upper_ttls.insert(name, ttls.upper);
            }
            by_namespace.entry(name).or_default().push(ttls);
        }
    }

    let mut warnings = Vec::new();
    for (name, ttls) in by_namespace {
        let cache = format!("namespace.{}.cache", quoted(name));
        let (upper_ttl, advice) = if let Some(&ttl) = preset_upper_ttls.get(name) {
            (ttl, format!("shorten `{cache}.upper.ttl` too"))
        } else if let Some(ttl) = fixed_upper_ttl(&ttls) {
            let keys = format!(r#"["{cache}.edge.ttl", "{cache}.upper.ttl"]"#);
            (
                ttl,
                format!("to change both: [sweep] ttl = {{ keys = {keys}, values = […] }}"),
            )
        } else {
            continue;
        };

        let text = format!(
            "the upper tier's TTL of {upper_ttl} limits the effect of shorter edge TTLs on \
             `{name}`; {advice}"
        );
        warnings.push(Warning::new(
            key_in("namespace", name, "cache.edge.ttl"),
            text,
        ));
    }
    warnings
}

/// Returns the upper-tier TTL if all cases share it, their edge TTLs differ, and at least one edge
/// TTL is shorter than the upper-tier TTL.
fn fixed_upper_ttl(ttls_by_case: &[TierTtls]) -> Option<Duration> {
    let first = ttls_by_case.first()?;

    let edge_varies = ttls_by_case.iter().any(|ttls| ttls.edge != first.edge);
    let upper_is_fixed = ttls_by_case.iter().all(|ttls| ttls.upper == first.upper);
    let edge_is_shorter = ttls_by_case.iter().any(|ttls| ttls.edge < first.upper);
    if edge_varies && upper_is_fixed && edge_is_shorter {
        Some(first.upper)
    } else {
        None
    }
}

/// A namespace's mean edge and upper-tier TTLs.
struct TierTtls {
    edge: Duration,
    upper: Duration,
}

impl TierTtls {
    /// Returns `None` if either tier is missing. Also returns `None` if upper-tier entries are
    /// purged on write, refresh on a timer, or never expire, since their TTL is then irrelevant.
    fn new(namespace: &Namespace) -> Option<TierTtls> {
        let edge = namespace.edge.as_ref()?;
        let upper = &namespace.upper.as_ref()?.rules;
        if upper.purge.is_some() || upper.lifetimes().is_unbounded() {
            return None;
        }
        Some(TierTtls {
            edge: edge.ttl.mean,
            upper: upper.ttl.mean,
        })
    }
}
