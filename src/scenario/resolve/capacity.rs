//! Limited cache capacity: as written, resolved, and per sub-cache.

use std::ops::Range;

use crate::resolve::locations::Locations;
use crate::spec::sites::{CacheSpec, SiteSpec};
use crate::text::Diagnostic;
use edgelag_core::base::{Bytes, LocationIx, Spanned};
use edgelag_core::case::Case;
use edgelag_core::case::Site;
use edgelag_core::model::cache::{AdmissionSpec, Capacity, EvictionSpec, Limit};

/// Moves the capacities out of `sites` into a list by location, which is empty if none is limited.
/// Clears `sites` if nothing else remains in it.
pub(crate) fn take_capacities(sites: &mut Vec<Option<Site>>) -> Vec<Option<Capacity>> {
    let mut capacities: Vec<Option<Capacity>> = sites
        .iter_mut()
        .map(|site| site.as_mut().and_then(|site| site.cache.take()))
        .collect();
    if capacities.iter().all(Option::is_none) {
        capacities.clear();
    }
    for site in sites.iter_mut() {
        *site = site
            .take()
            .filter(|site| site.station.is_some() || site.bandwidth.is_some());
    }
    if sites.iter().all(Option::is_none) {
        sites.clear();
    }
    capacities
}

impl CacheSpec {
    /// Checks the values and resolves them.
    pub(crate) fn resolve(
        &self,
        place: Range<usize>,
        errors: &mut Vec<Diagnostic>,
    ) -> Option<Capacity> {
        let errors_before = errors.len();
        let mut report = |problem: String, place: Range<usize>, help: &str| {
            errors.push(Diagnostic::at(problem, place, help));
        };
        let limit = match (&self.bytes, &self.entries) {
            (Some(bytes), None) => Some((Limit::Bytes(bytes.get_ref().as_u64()), bytes.span())),
            (None, Some(entries)) => Some((Limit::Entries(*entries.get_ref()), entries.span())),
            (None, None) => {
                let problem = "`cache` sets no capacity".to_owned();
                report(
                    problem,
                    place,
                    "set `bytes` or `entries`: cache.bytes = \"1GiB\"",
                );
                None
            }
            (Some(_), Some(entries)) => {
                let problem = "`bytes` and `entries` cannot be combined".to_owned();
                report(problem, entries.span(), "remove one of them");
                None
            }
        };
        let eviction = self
            .eviction
            .as_ref()
            .map_or(EvictionSpec::Lru, |eviction| *eviction.get_ref());
        let admission = self
            .admission
            .as_ref()
            .map(|admission| *admission.get_ref());
        if let Some((limit, place)) = &limit
            && limit.amount() == 0
        {
            let help = "for a cache that stores nothing, set cache.edge = { ttl = \"0s\" } in its namespace";
            report(
                "the capacity must be greater than 0".to_owned(),
                place.clone(),
                help,
            );
        }
        if let Some(place) = self.admission.as_ref().map(Spanned::span) {
            let limit = limit.as_ref().map(|(limit, _)| *limit);
            if let Some((problem, help)) = check_admission(admission, limit) {
                report(problem, place, help);
            }
        }
        let (limit, _) = limit?;
        (errors.len() == errors_before).then_some(Capacity {
            limit,
            eviction,
            admission,
        })
    }
}

/// The error in an admission policy, and its help line.
fn check_admission(
    admission: Option<AdmissionSpec>,
    limit: Option<Limit>,
) -> Option<(String, &'static str)> {
    match admission? {
        AdmissionSpec::Probability(share) if !(share.as_f64() > 0.0 && share.as_f64() < 1.0) => {
            let problem = format!(
                "the probability is {}%; it must be greater than 0% and less than 100%",
                share.as_f64() * 100.0
            );
            Some((problem, "remove `admission` to store everything"))
        }
        AdmissionSpec::SizeLimit(size_limit)
            if limit.is_some_and(|limit| has_no_effect(size_limit, limit)) =>
        {
            let problem = "the size limit has no effect: it is not below the capacity".to_owned();
            Some((
                problem,
                "choose a smaller limit; values larger than the cache are never stored",
            ))
        }
        _ => None,
    }
}

fn has_no_effect(size_limit: Bytes, capacity: Limit) -> bool {
    matches!(capacity, Limit::Bytes(bytes) if size_limit.as_u64() >= bytes)
}

/// Checks that each capacity limits at least one cache, and that namespaces with a common cache
/// have equally many sub-caches.
pub(crate) fn check_capacities<'a>(
    case: &Case,
    specs: impl Iterator<Item = &'a SiteSpec>,
    places: &mut Locations,
    errors: &mut Vec<Diagnostic>,
) {
    for spec in specs {
        let Some(cache) = &spec.cache else { continue };
        let at = places.names(&spec.at, errors);
        places.truncate(case.locations.len());
        let locations: Vec<LocationIx> = at
            .into_iter()
            .filter(|at| at.index() < case.locations.len())
            .collect();
        let tiers = |&at: &LocationIx| [case.edges_at(at), case.uppers_at(at)];
        if locations.iter().flat_map(tiers).all(|tier| tier.is_empty()) {
            let problem = "the capacity has no effect: no namespace is cached at these locations";
            let help =
                "add a cache to a namespace that is read there: cache.edge = { ttl = \"60s\" }";
            errors.push(Diagnostic::at(problem, cache.span(), help));
        }
        for tier in locations.iter().flat_map(tiers) {
            let Some((first, rules)) = tier.first() else {
                continue;
            };
            if let Some((other, other_rules)) = tier
                .iter()
                .find(|(_, other_rules)| other_rules.sub_caches != rules.sub_caches)
            {
                let problem = format!(
                    "`{}` and `{}` share this cache, but have {} and {} sub-caches",
                    first.name, other.name, rules.sub_caches, other_rules.sub_caches
                );
                let help = "set the same `sub_caches` for both; a sub-cache is one machine, used by all namespaces";
                errors.push(Diagnostic::at(problem, cache.span(), help));
                break;
            }
            let CacheSpec { bytes, entries, .. } = cache.get_ref();
            let bytes = bytes.as_ref().map(|bytes| bytes.get_ref().as_u64());
            let amount = bytes.or(entries.as_ref().map(|entries| *entries.get_ref()));
            if amount.is_some_and(|amount| amount < u64::from(rules.sub_caches)) {
                let problem = format!(
                    "the capacity is too small for {} sub-caches: no value fits into one of them",
                    rules.sub_caches
                );
                errors.push(Diagnostic::new(problem, cache.span(), ""));
                break;
            }
        }
    }
}
