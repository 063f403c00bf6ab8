//! Resolves the `[site.NAME]` tables: servers, links and cache capacity of locations.

use indexmap::IndexMap;

use edgelag_base::{LocationIx, Span, Spanned};
use edgelag_model::cache::Capacity;
use edgelag_model::case::{Case, ReplacedTable, Site, SitePart};
use edgelag_model::site::{ServiceKind, StationSpec};

use crate::check::faults::has_replica_at;
use crate::check::names::check_table_names;
use crate::resolve::capacity::resolve_capacity;
use crate::resolve::locations::LocationTable;
use crate::spec::OptionalValue;
use crate::spec::sites::SiteSpec;
use crate::text::{Diagnostic, Document, Node, quoted};

/// Maximum number of servers of a location.
const MAX_SERVERS: u32 = 1_000_000;

/// What the `[site.NAME]` tables of a scenario say about each location.
pub(super) struct Sites {
    /// The servers and the link of each location. The list is empty if no location has either.
    pub(super) by_location: Vec<Option<Site>>,
    /// The capacity of the caches at each location. The list is empty if no capacity is limited.
    pub(super) capacities: Vec<Option<Capacity>>,
    /// For each table, the locations that the table names and the case uses.
    pub(super) locations_by_table: Vec<Vec<LocationIx>>,
    /// What a table for a group replaces of earlier tables, perhaps by mistake. It causes warnings.
    pub(super) replaced_tables: Vec<ReplacedTable>,
}

impl Sites {
    /// Applies the tables in order. A location gets its servers, its link and its cache capacity
    /// each from the last table that sets them. A table adds no locations to the case.
    pub(super) fn resolve(
        specs: &IndexMap<Spanned<String>, SiteSpec>,
        locations: &mut LocationTable,
        errors: &mut Vec<Diagnostic>,
    ) -> Sites {
        check_table_names(specs.keys(), errors);

        let mut by_location: Vec<Option<Site>> = vec![None; locations.count()];
        let mut table_of_part = IndexMap::new();
        let mut locations_by_table = Vec::new();
        let mut replaced_tables = Vec::new();

        for (name, spec) in specs {
            let site = resolve_site(name, spec, errors);
            let table_locations = resolve_used_locations(spec, locations, errors);
            let names_group = names_group(spec, locations);

            for &at in &table_locations {
                by_location[at].get_or_insert_default().update(&site);

                for part in site.parts() {
                    let earlier = table_of_part.insert((at, part), name.get_ref());
                    // A group may include the location unnoticed.
                    if names_group && let Some(earlier) = earlier {
                        replaced_tables.push(ReplacedTable {
                            at,
                            part,
                            name: earlier.clone(),
                            by: name.get_ref().clone(),
                        });
                    }
                }
            }
            locations_by_table.push(table_locations);
        }

        let capacities = take_capacities(&mut by_location);
        Sites {
            by_location: empty_if_all_none(by_location),
            capacities: empty_if_all_none(capacities),
            locations_by_table,
            replaced_tables,
        }
    }

    /// Whether any of the locations rejects requests when its queue is full.
    pub(super) fn any_bounded_queue(&self, locations: &[LocationIx]) -> bool {
        locations
            .iter()
            .filter_map(|at| self.by_location.get(at.index())?.as_ref())
            .filter_map(|site| site.station.as_ref())
            .any(|station| station.queue.is_some())
    }
}

/// Moves the capacities out of the sites, and removes the sites that have nothing else.
fn take_capacities(sites: &mut [Option<Site>]) -> Vec<Option<Capacity>> {
    let mut capacities = Vec::new();
    for slot in sites {
        capacities.push(slot.as_mut().and_then(|site| site.cache.take()));
        slot.take_if(|site| site.station.is_none() && site.bandwidth.is_none());
    }
    capacities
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
fn names_group(spec: &SiteSpec, locations: &LocationTable) -> bool {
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
        && (used.is_empty() || !names_group(spec, locations))
    {
        let message = format!(
            "`{}` has no clients, replicas or caches, so this table has no effect",
            locations.name(first_unused)
        );
        errors.push(Diagnostic::unlabelled(message, spec.at.span()));
    }

    locations.truncate(used_count);
    used
}

fn resolve_site(name: &Spanned<String>, spec: &SiteSpec, errors: &mut Vec<Diagnostic>) -> Site {
    check_ranges(spec, errors);

    let station = resolve_servers(spec);
    if station.is_none() {
        check_no_server_keys(spec, errors);
    }

    let is_empty = spec.servers.is_none()
        && spec.service.is_none()
        && spec.queue.is_none()
        && spec.bandwidth.is_none()
        && spec.cache.is_none();
    if is_empty {
        errors.push(Diagnostic::new_with_help(
            "this site sets no properties of its locations",
            name.span(),
            "set `service`, `bandwidth` or `cache`",
        ));
    }

    Site {
        station,
        bandwidth: spec.bandwidth.value().copied(),
        cache: spec
            .cache
            .as_ref()
            .and_then(|cache| resolve_capacity(cache, errors)),
    }
}

/// Resolves the servers of a site and their queue, which queueing theory calls a station. Returns
/// `None` if no kind of request takes time.
fn resolve_servers(spec: &SiteSpec) -> Option<StationSpec> {
    let service = spec.service.value()?;
    let mean_seconds = ServiceKind::ALL.map(|kind| {
        let mean_nanos = service.of(kind)?.clamped_mean(Span::MAX);
        Some(mean_nanos / 1e9)
    });
    if mean_seconds.iter().all(Option::is_none) {
        return None;
    }

    Some(StationSpec {
        servers: spec.servers.value().copied().unwrap_or(1),
        service: service.clone(),
        mean_service: mean_seconds,
        queue: spec.queue.value().copied(),
    })
}

fn check_ranges(spec: &SiteSpec, errors: &mut Vec<Diagnostic>) {
    if let Some(servers) = &spec.servers
        && !(1..=MAX_SERVERS).contains(servers.get_ref())
    {
        errors.push(Diagnostic::new_with_help(
            format!(
                "`servers` is {}; it must be from 1 to {MAX_SERVERS}",
                servers.get_ref()
            ),
            servers.span(),
            "remove `service` if requests take no time",
        ));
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
}

/// Reports each key that describes servers. The table has no service time, so these keys have no
/// effect.
fn check_no_server_keys(spec: &SiteSpec, errors: &mut Vec<Diagnostic>) {
    let places = [
        ("servers", spec.servers.as_ref().map(Spanned::span)),
        ("queue", spec.queue.as_ref().map(Spanned::span)),
        ("service", spec.service.as_ref().map(Spanned::span)),
    ];
    for (key, place) in places {
        if let Some(place) = place {
            errors.push(Diagnostic::new_with_help(
                format!("`{key}` has no effect without a service time"),
                place,
                "set a service time, such as service.replica_read = \"2ms\"",
            ));
        }
    }
}

/// Reports service times for requests that never occur at the `locations` of a table.
pub(super) fn check_services(
    spec: &SiteSpec,
    locations: &[LocationIx],
    case: &Case,
    document: &Document,
    errors: &mut Vec<Diagnostic>,
) {
    let Some(service) = &spec.service else { return };
    // A preset was written for its own locations. The user of the preset is not at fault if one of
    // its service times is unused here.
    if document.is_from_preset(&service.span()) {
        return;
    }

    for kind in ServiceKind::ALL {
        if service.get_ref().of(kind).is_none()
            || locations.iter().any(|&at| occurs_at(case, kind, at))
        {
            continue;
        }

        let missing = match kind {
            ServiceKind::Hit | ServiceKind::Fill => "cache",
            ServiceKind::ReplicaRead | ServiceKind::ReplicaWrite => "replica",
        };
        let message = format!(
            "`service.{}` has no effect: these locations have no {missing}",
            kind.name()
        );
        errors.push(Diagnostic::unlabelled(message, service.span()));
    }
}

/// Records for a warning where a table of the user drops a service time of an earlier table, so
/// that requests which occur there no longer take time.
pub(super) fn record_dropped_services(
    case: &mut Case,
    specs: &IndexMap<Spanned<String>, SiteSpec>,
    locations_by_table: &[Vec<LocationIx>],
    document: &Document,
) {
    let mut last_tables = IndexMap::new();
    for ((name, spec), locations) in specs.iter().zip(locations_by_table) {
        let Some(service) = spec.service.value() else {
            continue;
        };
        let name = name.get_ref();
        let is_own = !is_table_of_preset(name, document);

        for &at in locations {
            let Some((earlier_name, earlier)) = last_tables.insert(at, (name, service)) else {
                continue;
            };
            let mut dropped = ServiceKind::ALL
                .into_iter()
                .filter(|&kind| earlier.of(kind).is_some() && service.of(kind).is_none());

            if is_own && dropped.any(|kind| occurs_at(case, kind, at)) {
                case.replaced_tables.push(ReplacedTable {
                    at,
                    part: SitePart::Servers,
                    name: earlier_name.clone(),
                    by: name.clone(),
                });
            }
        }
    }
}

/// Whether a preset defines `[site.NAME]`, even if the user has changed some of its values.
fn is_table_of_preset(name: &str, document: &Document) -> bool {
    let table = document.get(&format!("site.{}", quoted(name)));
    let mut places = table.into_iter().flat_map(Node::places);
    places.any(|place| document.is_in_preset(place))
}

fn occurs_at(case: &Case, kind: ServiceKind, location: LocationIx) -> bool {
    match kind {
        ServiceKind::Hit | ServiceKind::Fill => has_cache(case, location),
        ServiceKind::ReplicaRead | ServiceKind::ReplicaWrite => case
            .namespaces
            .iter()
            .any(|namespace| has_replica_at(namespace, &[location])),
    }
}

fn has_cache(case: &Case, location: LocationIx) -> bool {
    let has_edge_cache = case.populations.iter().any(|clients| {
        case.namespaces[clients.namespace].edge.is_some() && clients.at.contains(&location)
    });
    let has_upper_cache = case
        .namespaces
        .iter()
        .filter_map(|namespace| namespace.upper.as_ref())
        .any(|upper| upper.at.contains(&location));
    has_edge_cache || has_upper_cache
}
