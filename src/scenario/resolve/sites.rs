//! Resolves the `[site.NAME]` tables: servers, links and cache capacity of locations.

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

/// What the `[site.NAME]` tables of a scenario say about each location.
pub(super) struct Sites {
    /// The servers of each location.
    pub(super) servers: Vec<ServerSettings>,
    /// The bandwidth of each location. The list is empty if none is limited.
    pub(super) bandwidths: Vec<Option<Bandwidth>>,
    /// The capacity of the caches at each location. The list is empty if no capacity is limited.
    pub(super) capacities: Vec<Option<Capacity>>,
    /// For each table, the locations that the table names and the case uses.
    pub(super) locations_by_table: Vec<Vec<LocationIx>>,
}

impl Sites {
    /// Applies the tables in order. A location gets each key from the last table that sets it. A
    /// table adds no locations to the case.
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
                service: spec
                    .service
                    .value()
                    .map(ServiceSpec::times)
                    .unwrap_or_default(),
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

    /// Whether any of the locations rejects requests when its queue is full.
    pub(super) fn any_bounded_queue(&self, locations: &[LocationIx]) -> bool {
        locations
            .iter()
            .filter_map(|at| self.servers.get(at.index()))
            .any(|settings| settings.queue.is_some())
    }
}

/// Returns an empty list if no location has a value. A [`Case`] uses an empty list to mean that no
/// location has the feature.
fn empty_if_all_none<T>(by_location: Vec<Option<T>>) -> Vec<Option<T>> {
    if by_location.iter().all(Option::is_none) {
        Vec::new()
    } else {
        by_location
    }
}

/// Whether the `at` of a table contains a group of locations, such as `edges`.
fn has_location_group(spec: &SiteSpec, locations: &LocationTable) -> bool {
    let names = spec.at.get_ref().list(spec.at.span());
    names.iter().any(|name| locations.is_group(name.get_ref()))
}

/// Resolves the locations of a table, and returns only the locations that the rest of the case
/// uses.
///
/// An unused location is an error, unless the table names a group and has at least one used
/// location.
fn resolve_used_locations(
    spec: &SiteSpec,
    locations: &mut LocationTable,
    errors: &mut Vec<Diagnostic>,
) -> Vec<LocationIx> {
    let errors_before = errors.len();

    // Resolving appends each location that the case does not use yet to `locations`. So the unused
    // ones are those from index `used_count` on, and `truncate` below removes them again.
    let used_count = locations.count();
    let (used, unused): (Vec<LocationIx>, Vec<LocationIx>) = locations
        .resolve(&spec.at, errors)
        .into_iter()
        .partition(|location| location.index() < used_count);

    // If resolving has already reported an error for these names, a second one would be noise.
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

/// Checks the values of a table that do not depend on its locations.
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
