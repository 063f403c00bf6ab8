//! Servers, links and cache capacity of locations: `[site.NAME]` tables, as written and resolved.

use indexmap::IndexMap;

use crate::check::names::check_table_names;
use crate::resolve::locations::Locations;
use crate::spec::sites::SiteSpec;
use crate::text::{Diagnostic, Document};
use edgelag_core::base::{LocationIx, Span, Spanned};
use edgelag_core::case::Case;
use edgelag_core::case::{ReplacedTable, Site};
use edgelag_core::model::site::{ServiceKind, ServiceTimes, StationSpec};

/// Maximum number of servers of a location.
const MAX_SERVERS: u32 = 1_000_000;

/// Servers, links and capacities by location, empty without tables; the locations of each table;
/// and replaced tables. Locations that no other part of the scenario uses have none: they are here
/// only because a group names them.
pub(crate) fn sites(
    specs: &IndexMap<Spanned<String>, SiteSpec>,
    places: &mut Locations,
    errors: &mut Vec<Diagnostic>,
) -> (Vec<Option<Site>>, Vec<Vec<LocationIx>>, Vec<ReplacedTable>) {
    check_table_names(specs.keys(), errors);
    let used = places.used.len();
    let mut sites: Vec<Option<Site>> = Vec::new();
    let (mut tables, mut replaced) = (Vec::new(), Vec::new());
    // By location, the name of its last table.
    let mut last_tables: Vec<&str> = Vec::new();
    for (name, spec) in specs {
        let site = site(name, spec, errors);
        let errors_before = errors.len();
        let at = places.names(&spec.at, errors);
        let unused_names: Vec<&str> = at
            .iter()
            .filter(|at| at.index() >= used)
            .map(|at| &*places.used[*at].name)
            .collect();
        let names = spec.at.get_ref().list(spec.at.span());
        let is_group = names.iter().any(|name| places.is_group(name.get_ref()));
        if errors.len() == errors_before
            && !unused_names.is_empty()
            && (!is_group || unused_names.len() == at.len())
        {
            let problem = format!(
                "`{}` has no clients, replicas or caches, so this table has no effect",
                unused_names[0]
            );
            errors.push(Diagnostic::new(problem, spec.at.span(), ""));
        }
        sites.resize(used, None);
        last_tables.resize(used, "");
        let locations: Vec<LocationIx> = at.into_iter().filter(|at| at.index() < used).collect();
        for &at in &locations {
            let earlier = sites[at].replace(site.clone());
            let earlier_name = std::mem::replace(&mut last_tables[at], name.get_ref());
            if earlier.is_some_and(|earlier| is_group || site.lacks_keys_of(&earlier)) {
                let (name, by) = (earlier_name.to_owned(), name.get_ref().clone());
                replaced.push(ReplacedTable { at, name, by });
            }
        }
        tables.push(locations);
        places.truncate(used);
    }
    (sites, tables, replaced)
}

/// Reports service times for work that never occurs at the locations of a table. `tables` lists
/// these locations. Those of a preset on which the scenario builds may have no effect: it was
/// written for other locations.
pub(crate) fn check_services(
    specs: &IndexMap<Spanned<String>, SiteSpec>,
    tables: &[Vec<LocationIx>],
    case: &Case,
    document: &Document,
    errors: &mut Vec<Diagnostic>,
) {
    let has_edge_cache = |at: LocationIx| {
        case.populations.iter().any(|clients| {
            case.namespaces[clients.namespace].edge.is_some() && clients.at.contains(&at)
        })
    };
    let has_cache = |at: LocationIx| {
        let mut uppers = case
            .namespaces
            .iter()
            .filter_map(|namespace| namespace.upper.as_ref());
        has_edge_cache(at) || uppers.any(|upper| upper.at.contains(&at))
    };
    let has_replica = |at: LocationIx| {
        case.namespaces
            .iter()
            .any(|namespace| namespace.placement.at.contains(&at))
    };
    for (spec, at) in specs.values().zip(tables) {
        let Some(service) = spec
            .service
            .as_ref()
            .filter(|it| !document.is_from_preset(&it.span()))
        else {
            continue;
        };
        let anywhere = |occurs: &dyn Fn(LocationIx) -> bool| at.iter().any(|&at| occurs(at));
        for work in ServiceKind::ALL
            .into_iter()
            .filter(|&work| service.get_ref().of(work).is_some())
        {
            let (occurs, reason) = match work {
                ServiceKind::Hit | ServiceKind::Fill => {
                    (anywhere(&has_cache), "these locations have no cache")
                }
                ServiceKind::ReplicaRead | ServiceKind::ReplicaWrite => {
                    (anywhere(&has_replica), "these locations have no replica")
                }
            };
            if !occurs {
                let problem = format!("`service.{}` has no effect: {reason}", work.name());
                errors.push(Diagnostic::new(problem, service.span(), ""));
            }
        }
    }
}

/// Whether any of the locations has a bounded queue.
pub(crate) fn any_bounded_queue<'a>(
    sites: &[Option<Site>],
    mut at: impl Iterator<Item = &'a LocationIx>,
) -> bool {
    at.any(|at| {
        let site = sites.get(at.index()).and_then(Option::as_ref);
        site.and_then(|site| site.station.as_ref())
            .is_some_and(|station| station.queue.is_some())
    })
}

fn site(name: &Spanned<String>, spec: &SiteSpec, errors: &mut Vec<Diagnostic>) -> Site {
    let mut report =
        |problem: String, place, help: &str| errors.push(Diagnostic::at(problem, place, help));
    if let Some(servers) = spec
        .servers
        .as_ref()
        .filter(|n| !(1..=MAX_SERVERS).contains(n.get_ref()))
    {
        let problem = format!(
            "`servers` is {}; it must be from 1 to {MAX_SERVERS}",
            servers.get_ref()
        );
        report(
            problem,
            servers.span(),
            "remove `service` if requests take no time",
        );
    }
    if let Some(bandwidth) = spec
        .bandwidth
        .as_ref()
        .filter(|speed| speed.get_ref().as_bits_per_second() <= 0.0)
    {
        let problem = "`bandwidth` must be greater than 0bit/s".to_owned();
        report(
            problem,
            bandwidth.span(),
            "remove it for unlimited bandwidth",
        );
    }
    let takes_time = |service: &&Spanned<ServiceTimes>| {
        ServiceKind::ALL
            .into_iter()
            .any(|work| service.get_ref().of(work).is_some())
    };
    let service = spec.service.as_ref().filter(takes_time);
    if service.is_none() {
        let help = "set a service time, such as service.replica_read = \"2ms\"";
        for (key, place) in [
            ("servers", spec.servers.as_ref().map(Spanned::span)),
            ("queue", spec.queue.as_ref().map(Spanned::span)),
            ("service", spec.service.as_ref().map(Spanned::span)),
        ] {
            if let Some(place) = place {
                report(
                    format!("`{key}` has no effect without a service time"),
                    place,
                    help,
                );
            }
        }
    }
    if let (None, None, None, None, None) = (
        &spec.servers,
        &spec.service,
        &spec.queue,
        &spec.bandwidth,
        &spec.cache,
    ) {
        let help = "set `service`, `bandwidth` or `cache`";
        report(
            "this site sets no properties of its locations".to_owned(),
            name.span(),
            help,
        );
    }
    let cache = spec
        .cache
        .as_ref()
        .and_then(|cache| cache.get_ref().resolve(cache.span(), errors));
    Site {
        cache,
        station: service.map(|service| StationSpec {
            servers: spec
                .servers
                .as_ref()
                .map_or(1, |servers| *servers.get_ref()),
            service: service.get_ref().clone(),
            mean_busy: 0.0,
            mean_service: ServiceKind::ALL
                .map(|work| Some(service.get_ref().of(work)?.clamped_mean(Span::MAX) / 1e9)),
            queue: spec.queue.as_ref().map(|queue| *queue.get_ref()),
        }),
        bandwidth: spec
            .bandwidth
            .as_ref()
            .map(|bandwidth| *bandwidth.get_ref()),
    }
}
