//! Resolves `[site.NAME]` tables, which set per-location servers, bandwidth, and cache capacity.

use indexmap::IndexMap;

use edgelag_base::{Bandwidth, LocationIx, Spanned};
use edgelag_model::cache::Capacity;
use edgelag_model::station::ServiceSpec;

use crate::check::names::check_table_names;
use crate::resolve::locations::LocationTable;
use crate::resolve::stations::{ServerSettings, check_concurrency, check_service};
use crate::spec::OptionalValue;
use crate::spec::sites::SiteSpec;
use crate::text::Diagnostic;

/// Per-location settings merged from all `[site.NAME]` tables.
pub(super) struct Sites {
    /// Server settings, indexed by location.
    pub(super) servers: Vec<ServerSettings>,
    /// Bandwidth limits, indexed by location. Empty if no location has one.
    pub(super) bandwidths: Vec<Option<Bandwidth>>,
    /// Cache capacity limits, indexed by location. Empty if no location has one.
    pub(super) capacities: Vec<Option<Capacity>>,
    /// Each `[site.NAME]` table's locations, excluding any that the case doesn't use.
    pub(super) locations_by_table: Vec<Vec<LocationIx>>,
}

impl Sites {
    /// Merges the site tables in order, with later tables overriding earlier ones key by key. Never
    /// adds locations to the case.
    pub(super) fn resolve(
        specs: &IndexMap<Spanned<String>, SiteSpec>,
        locations: &mut LocationTable,
        errors: &mut Vec<Diagnostic>,
    ) -> Sites {
        check_table_names(specs.keys(), errors);

        let mut servers = vec![ServerSettings::default(); locations.count()];
        let mut bandwidths = vec![None; locations.count()];
        let mut capacities = vec![None; locations.count()];
        let mut locations_by_table = Vec::new();

        for (name, spec) in specs {
            let settings = ServerSettings {
                concurrency: spec.concurrency.value().copied(),
                queue: spec.queue.value().copied(),
                service: spec.service.value().map_or_default(ServiceSpec::times),
            };
            check_site(name, spec, errors);

            let table_locations = resolve_used_locations(spec, locations, errors);
            for &at in &table_locations {
                servers[at] = settings.or(&servers[at]);
                bandwidths[at] = spec.bandwidth.value().copied().or(bandwidths[at]);
                capacities[at] = spec.capacity.value().copied().or(capacities[at]);
            }
            locations_by_table.push(table_locations);
        }

        Sites {
            servers,
            bandwidths: empty_if_all_none(bandwidths),
            capacities: empty_if_all_none(capacities),
            locations_by_table,
        }
    }

    /// Returns true if any of `locations` has a queue limit and can therefore reject requests.
    pub(super) fn any_bounded_queue(&self, locations: &[LocationIx]) -> bool {
        locations
            .iter()
            .filter_map(|at| self.servers.get(at.index()))
            .any(|settings| settings.queue.is_some())
    }
}

/// Collapses an all-`None` list to an empty one, which is how a [`Case`] represents an unused
/// feature.
fn empty_if_all_none<T>(by_location: Vec<Option<T>>) -> Vec<Option<T>> {
    if by_location.iter().all(Option::is_none) {
        Vec::new()
    } else {
        by_location
    }
}

/// Returns true if the table's `at` includes a location group, such as `edges`.
fn has_location_group(spec: &SiteSpec, locations: &LocationTable) -> bool {
    let names = spec.at.get_ref().list(spec.at.span());
    names.iter().any(|name| locations.is_group(name.get_ref()))
}

/// Resolves a site table's `at`, dropping locations that the case doesn't otherwise use.
///
/// Reports an unused location as an error, unless `at` includes a group and matches at least one
/// location in use.
fn resolve_used_locations(
    spec: &SiteSpec,
    locations: &mut LocationTable,
    errors: &mut Vec<Diagnostic>,
) -> Vec<LocationIx> {
    let errors_before = errors.len();

    // `resolve` appends new locations to the table, so any index at or above `used_count` is
    // unused. The `truncate` call below rolls back those additions.
    let used_count = locations.count();
    let (used, unused): (Vec<LocationIx>, Vec<LocationIx>) = locations
        .resolve(&spec.at, errors)
        .into_iter()
        .partition(|location| location.index() < used_count);

    // Avoid a cascading error if name resolution already failed.
    if let Some(&first_unused) = unused.first()
        && errors.len() == errors_before
        && (used.is_empty() || !has_location_group(spec, locations))
    {
        let message = format!(
            "`{}` has no clients, replicas or caches, so this table has no effect",
            locations.name(first_unused)
        );
        errors.push(Diagnostic::unlabeled(message, spec.at.span()));
    }

    locations.truncate(used_count);
    used
}

/// Validates a site table's location-independent settings.
fn check_site(name: &Spanned<String>, spec: &SiteSpec, errors: &mut Vec<Diagnostic>) {
    check_concurrency(spec.concurrency.as_ref(), errors);
    if let Some(service) = &spec.service {
        check_service(
            !service.get_ref().times().is_empty(),
            service.span(),
            errors,
        );
    }

    if let Some(bandwidth) = &spec.bandwidth
        && bandwidth.get_ref().as_bits_per_second() <= 0.0
    {
        errors.push(Diagnostic::new_with_help(
            "`bandwidth` must be greater than 0bit/s",
            bandwidth.span(),
            "remove it for unlimited bandwidth",
        ));
    }

    let is_empty = spec.concurrency.is_none()
        && spec.service.is_none()
        && spec.queue.is_none()
        && spec.bandwidth.is_none()
        && spec.capacity.is_none();
    if is_empty {
        errors.push(Diagnostic::new_with_help(
            "this site sets no properties",
            name.span(),
            "set `concurrency`, `service`, `bandwidth` or `capacity`",
        ));
    }
}
