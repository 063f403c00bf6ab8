//! Resolves the network of a scenario.

use std::sync::Arc;

use indexmap::IndexMap;

use crate::resolve::locations::Locations;
use crate::spec::file::{NetworkSpec, RttSpec};
use crate::spec::location_names::LocationNames;
use crate::text::{Diagnostic, Document, Files, Node};
use edgelag_core::base::limits::LINKED_PAIRS;
use edgelag_core::base::{LocationIx, Span, Spanned};
use edgelag_core::dist::{Dist, DistSpec};
use edgelag_core::model::network::{
    GeoSpec, HubDistances, HubGraph, Network, PathEnd, Profile, RoundTrips, Route,
};
use edgelag_core::model::topology::Location;

/// Round-trip time within one availability zone: 0.1 ms, from public measurements of 2026; see the
/// guide, page Network.
const RTT_WITHIN_A_LOCATION: Span = Span::from_nanos(100_000);

/// Builds networks, and reuses the last one for the next case if it is the same, as in most sweeps:
/// a network holds a delay for each pair of locations.
#[derive(Default)]
pub(crate) struct Networks {
    last: Option<CachedNetwork>,
}

/// A network, and everything that it was built from.
struct CachedNetwork {
    node: Option<Node>,
    places: Vec<Location>,
    network: Arc<Network>,
}

impl Networks {
    /// The network between the given locations. `spec` is its description in `document`.
    pub(crate) fn network(
        &mut self,
        document: &Document,
        (spec, files): (&NetworkSpec, &Files),
        places: &mut Locations,
        errors: &mut Vec<Diagnostic>,
    ) -> Option<Arc<Network>> {
        let routes = routes(spec, places, errors);
        let node = document.get("network");
        let is_same =
            |last: &&CachedNetwork| last.node.as_ref() == node && last.places == places.used;
        if let Some(last) = self.last.as_ref().filter(is_same) {
            return Some(last.network.clone());
        }
        let network = Arc::new(network(spec, places, (routes, files), errors)?);
        let (node, places) = (node.cloned(), places.used.clone());
        self.last = Some(CachedNetwork {
            node,
            places,
            network: network.clone(),
        });
        Some(network)
    }
}

/// Builds a network from known round-trip times.
fn network(
    spec: &NetworkSpec,
    places: &Locations,
    (routes, files): (Vec<Route>, &Files),
    errors: &mut Vec<Diagnostic>,
) -> Option<Network> {
    let default_rtt = RttSpec::Geo(GeoSpec {
        profile: Profile::Backbone,
        detour: true,
    });
    let rtt = match &spec.rtt {
        None if spec.legs.is_some() => {
            return Some(build(
                &places.used,
                |_, _| Span::ZERO,
                spec.jitter.clone(),
                None,
                routes,
            ));
        }
        None => Spanned::new(0..0, default_rtt),
        Some(rtt) => rtt.clone(),
    };
    let span = rtt.span();
    match rtt.get_ref().clone() {
        RttSpec::Constant(rtt) => {
            let between = |a, b| if a == b { Span::ZERO } else { rtt };
            Some(build(
                &places.used,
                between,
                spec.jitter.clone(),
                None,
                routes,
            ))
        }
        RttSpec::Geo(geo) => {
            let ends = path_ends(&places.used, &span, errors)?;
            let world = HubGraph::world();
            let approaches: Vec<HubDistances> = ends
                .into_iter()
                .map(|end| world.hub_distances(end))
                .collect();
            let between = |a: LocationIx, b: LocationIx| {
                if a == b {
                    RTT_WITHIN_A_LOCATION
                } else {
                    let (a, b) = (&approaches[a], &approaches[b]);
                    Span::from_millis_f64(world.round_trip_ms(geo.profile, a, b))
                }
            };
            let detours = geo.detour.then_some(geo.profile);
            let jitter = spec.jitter.clone().unwrap_or_else(default_jitter);
            Some(build(&places.used, between, Some(jitter), detours, routes))
        }
        RttSpec::Matrix(path) => {
            let table = matrix(&path, &span, files)
                .map_err(|error| errors.push(error))
                .ok()?;
            measured(
                &table,
                &format!("`{path}`"),
                (spec, places, routes),
                span,
                errors,
            )
        }
        RttSpec::Between(pairs) => {
            let from = |(from, to): (String, IndexMap<String, Dist<Span>>)| {
                to.into_iter()
                    .map(move |(to, rtt)| ((from.clone(), to), rtt))
            };
            let table = RoundTrips::from_pairs(pairs.into_iter().flat_map(from));
            measured(
                &table,
                "`network.rtt.between`",
                (spec, places, routes),
                span,
                errors,
            )
        }
    }
}

/// Maximum number of pairs with a distribution of their own, in both directions: 16 bits identify
/// one of six legs.
const VARYING_PAIRS: usize = 9_000;

/// Builds a network from a table of round trips, which `source` names. The user's own `routes`
/// override its values.
fn measured(
    table: &RoundTrips,
    source: &str,
    (spec, places, own_routes): (&NetworkSpec, &Locations, Vec<Route>),
    span: std::ops::Range<usize>,
    errors: &mut Vec<Diagnostic>,
) -> Option<Network> {
    let missing = missing_pairs(table, &places.used);
    if let Some((a, b)) = missing.first() {
        let problem = format!("{source} has no round-trip time between `{a}` and `{b}`");
        let help = format!("{} of the required pairs are missing", missing.len());
        errors.push(Diagnostic::at(problem, span, help));
        return None;
    }
    let name = |location: LocationIx| places.used[location].name.as_str();
    let all = || (0..places.used.len()).map(LocationIx::from_position);
    let varying = all()
        .flat_map(|a| all().map(move |b| (a, b)))
        .filter_map(|(a, b)| {
            let one_way = table
                .between(name(a), name(b))
                .filter(|rtt| rtt.as_constant().is_none())?
                .halved();
            Some(Route {
                from: Some(vec![a]),
                to: Some(vec![b]),
                legs: [(); 6].map(|()| Some(one_way.clone())),
            })
        });
    let mut routes: Vec<Route> = varying.take(VARYING_PAIRS + 1).collect();
    if routes.len() > VARYING_PAIRS {
        let problem =
            format!("{source} has percentiles for more than {VARYING_PAIRS} pairs of locations");
        errors.push(Diagnostic::at(problem, span, "keep only the medians"));
        return None;
    }
    routes.extend(own_routes);
    let between = |a, b| {
        table
            .between(name(a), name(b))
            .map_or(RTT_WITHIN_A_LOCATION, |rtt| {
                rtt.as_constant().unwrap_or_else(|| rtt.median())
            })
    };
    Some(build(
        &places.used,
        between,
        spec.jitter.clone(),
        None,
        routes,
    ))
}

fn build(
    places: &[Location],
    between: impl Fn(LocationIx, LocationIx) -> Span,
    jitter: Option<Dist<Span>>,
    detours: Option<Profile>,
    routes: Vec<Route>,
) -> Network {
    let names = places.iter().map(|place| place.name.clone()).collect();
    Network::new(names, between, jitter, detours, routes)
}

/// Shifted log-normal jitter with median 0.2 ms and sigma 0.9 on the round trip, from public
/// measurements of 2026. Half of it for each direction is an assumption.
fn default_jitter() -> Dist<Span> {
    let median = Span::from_nanos(100_000);
    Dist::new(DistSpec::Lognormal { median, sigma: 0.9 }).expect("the parameters are in range")
}

fn path_ends(
    places: &[Location],
    span: &std::ops::Range<usize>,
    errors: &mut Vec<Diagnostic>,
) -> Option<Vec<PathEnd>> {
    let without_coordinates: Vec<&str> = places
        .iter()
        .filter(|p| p.coordinates.is_none())
        .map(|p| p.name.as_str())
        .collect();
    if !without_coordinates.is_empty() {
        let problem = format!(
            "a geographic network needs the coordinates of `{}`",
            without_coordinates.join("`, `")
        );
        let help = "set { latitude = …, longitude = … } under [locations.own], or set the delays with \
                    network.rtt.constant, network.rtt.matrix or network.legs";
        errors.push(Diagnostic::at(problem, span.clone(), help));
        return None;
    }
    Some(places.iter().filter_map(path_end).collect())
}

fn path_end(place: &Location) -> Option<PathEnd> {
    let coordinates = place.coordinates?;
    Some(place.region.map_or_else(
        || PathEnd::near(coordinates),
        |region| PathEnd {
            coordinates,
            region,
        },
    ))
}

fn matrix(
    path: &str,
    span: &std::ops::Range<usize>,
    files: &Files,
) -> Result<RoundTrips, Diagnostic> {
    let problem = |text: String| Diagnostic::new(text, span.clone(), "");
    let bytes = files(path)
        .and_then(|file| file.read_all().map_err(|error| error.to_string()))
        .map_err(|reason| problem(format!("cannot read `{path}`: {reason}")))?;
    RoundTrips::from_csv(&bytes).map_err(|reason| problem(format!("`{path}`: {reason}")))
}

fn missing_pairs<'p>(table: &RoundTrips, places: &'p [Location]) -> Vec<(&'p str, &'p str)> {
    let mut missing = Vec::new();
    for (at, a) in places.iter().enumerate() {
        for b in &places[..at] {
            if table.between(&a.name, &b.name).is_none() {
                missing.push((b.name.as_str(), a.name.as_str()));
            }
        }
    }
    missing
}

fn routes(spec: &NetworkSpec, places: &mut Locations, errors: &mut Vec<Diagnostic>) -> Vec<Route> {
    let mut routes = Vec::new();
    if let Some(legs) = &spec.legs {
        routes.push(Route {
            from: None,
            to: None,
            legs: legs.clone().into_legs(),
        });
    }
    for link in &spec.link {
        let mut ends = |names: &Option<Spanned<LocationNames>>| {
            names.as_ref().map(|n| places.names(n, errors))
        };
        routes.push(Route {
            from: ends(&link.from),
            to: ends(&link.to),
            legs: link.legs.get_ref().clone().into_legs(),
        });
    }
    let count = |ends: &Option<Vec<LocationIx>>| ends.as_ref().map_or(places.used.len(), Vec::len);
    let pairs: usize = routes
        .iter()
        .map(|route| count(&route.from) * count(&route.to))
        .sum();
    if let (true, Some(link)) = (pairs > LINKED_PAIRS, spec.link.first()) {
        let problem = format!(
            "the entries of `network.link` match {pairs} pairs of locations; the limit is {LINKED_PAIRS}"
        );
        let help = "restrict both ends of each entry: from = …, to = …";
        errors.push(Diagnostic::at(problem, link.legs.span(), help));
        routes.clear();
    }
    routes
}
