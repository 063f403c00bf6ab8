//! Resolves the network of a scenario.

use std::sync::Arc;

use indexmap::IndexMap;

use edgelag_base::dist::{Dist, DistSpec};
use edgelag_base::limits::{LINKED_PAIRS, LINKS, LOCATIONS};
use edgelag_base::{Duration, InputError, LocationIx, Spanned};
use edgelag_model::network::{
    GeoSpec, HubDistances, HubGraph, Leg, LinkRule, Network, PathEnd, Profile, RoundTrips,
};
use edgelag_model::topology::{Location, enclosing_location, split_node_name};

use crate::resolve::locations::{LocationTable, names_without_coordinates};
use crate::spec::file::ScenarioFile;
use crate::spec::network::{NetworkSpec, RttSpec};
use crate::spec::{NO_SPAN, OptionalValue};
use crate::text::{Diagnostic, Document, Files, Node, SourceRange};

/// Round-trip time within one availability zone: 0.1 ms, from public measurements of 2026; see the
/// guide, page Network.
const INTRA_ZONE_RTT: Duration = Duration::from_nanos(100_000);

/// Round-trip time between two nodes of a location: the median between the availability zones of a
/// region, from the same measurements.
const INTER_ZONE_RTT: Duration = Duration::from_nanos(1_550_000);

/// The network of a scenario that sets neither `rtt` nor `legs`.
const DEFAULT_GEOGRAPHY: GeoSpec = GeoSpec {
    profile: Profile::Backbone,
};

/// Maximum number of ordered pairs of locations whose round-trip time is a distribution. A to B and
/// B to A count as two pairs.
const MAX_VARYING_PAIRS: usize = 9_000;

// Each of these pairs becomes a route, as do each `network.link` and `network.legs`. A route has a
// delay for each leg, and the network identifies each of these delays by a `u16`. The routes to
// nodes need four delays for each location that has two or more nodes.
const _: () =
    assert!((MAX_VARYING_PAIRS + LINKS + 1) * Leg::ALL.len() + 2 * LOCATIONS <= u16::MAX as usize);

/// Keeps the last network, because in most sweeps the next case has the same one, and a network
/// holds a delay for each pair of locations.
#[derive(Default)]
pub(super) struct NetworkCache {
    last: Option<CachedNetwork>,
}

/// A network, and everything that it was built from.
struct CachedNetwork {
    /// The table `[network]`.
    node: Option<Node>,
    locations: Vec<Location>,
    /// The table alone does not determine these: a link can name a group such as `replicas`.
    route_ends: Vec<RouteEnds>,
    network: Arc<Network>,
}

/// The locations between which a [`LinkRule`] applies.
#[derive(PartialEq)]
struct RouteEnds {
    from: Option<Vec<LocationIx>>,
    to: Option<Vec<LocationIx>>,
}

impl RouteEnds {
    fn new(route: &LinkRule) -> RouteEnds {
        RouteEnds {
            from: route.from.clone(),
            to: route.to.clone(),
        }
    }
}

impl NetworkCache {
    /// Builds the network between all `locations`, or reuses the network of the previous case.
    /// Returns `None` after an error.
    ///
    /// A `network.link` may name a location that nothing else uses. That location is added to
    /// `locations`.
    pub(super) fn resolve(
        &mut self,
        file: &ScenarioFile,
        document: &Document,
        files: &Files,
        locations: &mut LocationTable,
        errors: &mut Vec<Diagnostic>,
    ) -> Option<Arc<Network>> {
        let spec = &file.network;
        let routes = resolve_routes(spec, locations, errors);
        let table = &*locations;
        let locations = table.used();

        let node = document.get("network");
        let route_ends: Vec<RouteEnds> = routes.iter().map(RouteEnds::new).collect();
        if let Some(last) = &self.last
            && last.node.as_ref() == node
            && last.locations == locations
            && last.route_ends == route_ends
        {
            return Some(Arc::clone(&last.network));
        }

        let builder = NetworkBuilder {
            spec,
            names: table,
            locations,
            routes: [routes_to_nodes(locations), routes].concat(),
        };
        let network = match builder.build(files) {
            Ok(network) => Arc::new(network),
            Err(problem) => {
                errors.push(Diagnostic::from_input_error(problem, rtt_span(spec)));
                return None;
            }
        };

        self.last = Some(CachedNetwork {
            node: node.cloned(),
            locations: locations.to_vec(),
            route_ends,
            network: Arc::clone(&network),
        });
        Some(network)
    }
}

/// Where the scenario sets `network.rtt`.
fn rtt_span(spec: &NetworkSpec) -> SourceRange {
    spec.rtt.as_ref().map_or(NO_SPAN, Spanned::span)
}

/// Converts `network.legs` and each `network.link` into a route, in this order. If several routes
/// match a pair of locations, the last route applies.
fn resolve_routes(
    spec: &NetworkSpec,
    locations: &mut LocationTable,
    errors: &mut Vec<Diagnostic>,
) -> Vec<LinkRule> {
    let mut routes = Vec::new();
    if let Some(legs) = &spec.legs {
        // A route without ends matches all pairs of locations.
        routes.push(LinkRule {
            from: None,
            to: None,
            legs: legs.clone().into_legs(),
        });
    }
    for link in &spec.link {
        let from = link
            .from
            .as_ref()
            .map(|names| locations.resolve(names, errors));
        let to = link
            .to
            .as_ref()
            .map(|names| locations.resolve(names, errors));
        routes.push(LinkRule {
            from,
            to,
            legs: link.legs.get_ref().clone().into_legs(),
        });
    }

    let mut pairs = 0;
    for LinkRule { from, to, .. } in &routes {
        let origins = from.as_ref().map_or(locations.count(), Vec::len);
        let destinations = to.as_ref().map_or(locations.count(), Vec::len);
        pairs += origins * destinations;
    }
    if pairs > LINKED_PAIRS
        && let Some(first_link) = spec.link.first()
    {
        let message = format!(
            "the entries of `network.link` match {pairs} pairs of locations; the limit is \
             {LINKED_PAIRS}"
        );
        let help = "restrict both ends of each entry: from = …, to = …";
        errors.push(Diagnostic::new_with_help(
            message,
            first_link.legs.span(),
            help,
        ));
        return Vec::new();
    }
    routes
}

/// Returns routes on which requests between a location and its first node take no time.
///
/// Clients run in that node's zone, and reach it as quickly as they would a lone replica.
fn routes_to_nodes(locations: &[Location]) -> Vec<LinkRule> {
    let instant = |from, to| LinkRule {
        from: Some(from),
        to: Some(to),
        legs: Leg::ALL.map(|leg| {
            matches!(leg, Leg::Request | Leg::Response).then(|| Dist::constant(Duration::ZERO))
        }),
    };
    let mut routes = Vec::new();
    for (position, node) in locations.iter().enumerate() {
        if let Some(parent) = node.parent
            && is_in_first_zone(node)
        {
            let node = LocationIx::from_position(position);
            routes.push(instant(vec![parent], vec![node]));
            routes.push(instant(vec![node], vec![parent]));
        }
    }
    routes
}

/// Builds the kind of network that `network.rtt` selects. The caller reports each problem at that
/// key.
struct NetworkBuilder<'a> {
    spec: &'a NetworkSpec,
    names: &'a LocationTable<'a>,
    locations: &'a [Location],
    routes: Vec<LinkRule>,
}

impl NetworkBuilder<'_> {
    fn build(self, files: &Files) -> Result<Network, InputError> {
        match self.spec.rtt.value() {
            // `network.legs` sets the delays itself, so nothing is added for the distance.
            None if self.spec.legs.is_some() => Ok(self.build_constant(Duration::ZERO)),
            None => self.build_geographic(DEFAULT_GEOGRAPHY),
            Some(RttSpec::Constant(rtt)) => Ok(self.build_constant(*rtt)),
            Some(RttSpec::Geo(geography)) => self.build_geographic(*geography),
            Some(RttSpec::Matrix(path)) => self.build_from_table(read_matrix(path, files)?, path),
            Some(RttSpec::Between(pairs)) => {
                self.build_from_table(table_from_pairs(pairs), "network.rtt.between")
            }
        }
    }

    fn build_constant(self, rtt: Duration) -> Network {
        let between = |a, b| match relation(self.locations, a, b) {
            Relation::SameZone => Duration::ZERO,
            // Nodes are never farther apart than locations.
            Relation::Siblings => rtt.min(INTER_ZONE_RTT),
            Relation::Remote => rtt,
        };
        Network::new(
            self.locations.len(),
            between,
            self.spec.jitter.clone(),
            self.routes,
        )
    }

    fn build_geographic(self, geography: GeoSpec) -> Result<Network, InputError> {
        if let Some(names) = names_without_coordinates(self.top_level_locations()) {
            let message = format!("a geographic network needs the coordinates of {names}");
            let help = "set { latitude = …, longitude = … } under [locations.own], or set the \
                        delays with network.rtt.constant, network.rtt.matrix or network.legs";
            return Err(InputError::new(message).help(help));
        }

        let world = HubGraph::world();
        let distances: Vec<HubDistances> = self
            .locations
            .iter()
            .filter_map(path_end)
            .map(|end| world.hub_distances(end))
            .collect();
        let between = |a: LocationIx, b: LocationIx| {
            if let Some(rtt) = relation(self.locations, a, b).local_round_trip() {
                return rtt;
            }
            let millis = world.round_trip_ms(geography.profile, &distances[a], &distances[b]);
            Duration::from_millis_f64(millis)
        };

        let jitter = self.spec.jitter.clone().unwrap_or_else(default_jitter);
        let network = Network::new(self.locations.len(), between, Some(jitter), self.routes);
        Ok(network.with_profile(geography.profile))
    }

    /// Builds a network from a table of round-trip times. `source` is the name of the table in
    /// messages.
    fn build_from_table(self, table: RoundTrips, source: &str) -> Result<Network, InputError> {
        let table = &table.renamed(|name| self.names.canonical_name(name));
        self.check_all_pairs(table, source)?;

        // The scenario's own routes come last, so they override the table.
        let mut routes = self.build_varying_routes(table, source)?;
        routes.extend(self.routes);

        let between = |a: LocationIx, b: LocationIx| {
            let Some(rtt) = lookup_rtt(table, self.locations, a, b) else {
                let rtt = relation(self.locations, a, b).local_round_trip();
                return rtt.expect("the table has all pairs of different locations");
            };
            rtt.as_constant().unwrap_or_else(|| rtt.median())
        };
        Ok(Network::new(
            self.locations.len(),
            between,
            self.spec.jitter.clone(),
            routes,
        ))
    }

    fn top_level_locations(&self) -> impl Iterator<Item = &Location> {
        self.locations.iter().filter(|location| !location.is_node())
    }

    /// Checks that the table has each pair of different locations.
    fn check_all_pairs(&self, table: &RoundTrips, source: &str) -> Result<(), InputError> {
        let mut missing = Vec::new();
        for (position, later) in self.top_level_locations().enumerate() {
            for earlier in self.top_level_locations().take(position) {
                if table.between(&later.name, &earlier.name).is_none() {
                    missing.push((&earlier.name, &later.name));
                }
            }
        }

        let Some((a, b)) = missing.first() else {
            return Ok(());
        };
        let message = format!("`{source}` has no round-trip time between `{a}` and `{b}`");
        let help = format!("{} of the required pairs are missing", missing.len());
        Err(InputError::new(message).help(help))
    }

    /// Builds a route for each pair of locations whose round-trip time is a distribution. The delay
    /// of each leg is that distribution, halved.
    fn build_varying_routes(
        &self,
        table: &RoundTrips,
        source: &str,
    ) -> Result<Vec<LinkRule>, InputError> {
        let mut routes = Vec::new();
        let all = (0..self.locations.len()).map(LocationIx::from_position);
        for from in all.clone() {
            for to in all.clone() {
                let Some(rtt) = lookup_rtt(table, self.locations, from, to) else {
                    continue;
                };
                if rtt.as_constant().is_some() {
                    continue;
                }

                if routes.len() == MAX_VARYING_PAIRS {
                    let message = format!(
                        "`{source}` has percentiles for more than {MAX_VARYING_PAIRS} pairs of \
                         locations"
                    );
                    return Err(InputError::new(message).help("keep only the medians"));
                }
                let one_way = rtt.halved();
                routes.push(LinkRule {
                    from: Some(vec![from]),
                    to: Some(vec![to]),
                    legs: std::array::from_fn(|_| Some(one_way.clone())),
                });
            }
        }
        Ok(routes)
    }
}

/// How two locations or nodes are related.
#[derive(Clone, Copy)]
enum Relation {
    /// They are the same, or one is the first node of the other.
    SameZone,
    /// They are in different zones of one location.
    Siblings,
    /// They are, or belong to, different locations.
    Remote,
}

impl Relation {
    /// The default round-trip time within a location; `None` between locations.
    fn local_round_trip(self) -> Option<Duration> {
        match self {
            Relation::SameZone => Some(INTRA_ZONE_RTT),
            Relation::Siblings => Some(INTER_ZONE_RTT),
            Relation::Remote => None,
        }
    }
}

/// Returns true for a location's first node, and for the location itself, where clients run.
fn is_in_first_zone(location: &Location) -> bool {
    !location.is_node() || split_node_name(&location.name).is_some_and(|(_, number)| number == 1)
}

fn relation(locations: &[Location], a: LocationIx, b: LocationIx) -> Relation {
    if enclosing_location(locations, a) != enclosing_location(locations, b) {
        Relation::Remote
    } else if a != b && !(is_in_first_zone(&locations[a]) && is_in_first_zone(&locations[b])) {
        Relation::Siblings
    } else {
        Relation::SameZone
    }
}

/// The table's round-trip time for two locations or nodes. A node has the entries of its location.
fn lookup_rtt<'t>(
    table: &'t RoundTrips,
    locations: &[Location],
    from: LocationIx,
    to: LocationIx,
) -> Option<&'t Dist<Duration>> {
    let name = |at| &locations[enclosing_location(locations, at)].name;
    table.between(name(from), name(to))
}

/// The jitter of one message: half of the jitter of a round trip.
///
/// Public measurements of 2026 show a log-normal jitter with a median of 0.2 ms and sigma 0.9 on
/// the round trip. That each direction contributes half is an assumption.
fn default_jitter() -> Dist<Duration> {
    let median = Duration::from_nanos(100_000);
    Dist::new(DistSpec::Lognormal { median, sigma: 0.9 }).expect("the parameters are in range")
}

/// The location as the end of a path through the graph of hubs; `None` if it has no coordinates.
fn path_end(location: &Location) -> Option<PathEnd> {
    let coordinates = location.coordinates?;
    Some(match location.region {
        Some(region) => PathEnd {
            coordinates,
            region,
        },
        None => PathEnd::near(coordinates),
    })
}

fn read_matrix(path: &str, files: &Files) -> Result<RoundTrips, InputError> {
    let bytes = files(path)
        .and_then(|file| file.read_all().map_err(|error| error.to_string()))
        .map_err(|reason| InputError::new(format!("cannot read `{path}`: {reason}")))?;
    RoundTrips::from_csv(&bytes).map_err(|reason| InputError::new(format!("`{path}`: {reason}")))
}

fn table_from_pairs(between: &IndexMap<String, IndexMap<String, Dist<Duration>>>) -> RoundTrips {
    let mut pairs = Vec::new();
    for (from, destinations) in between {
        for (to, rtt) in destinations {
            pairs.push(((from.clone(), to.clone()), rtt.clone()));
        }
    }
    RoundTrips::from_pairs(pairs.into_iter())
}

#[cfg(test)]
mod tests {
    use crate::load::load;

    const SCENARIO: &str = r#"
        duration = "10s"
        network.rtt.constant = "10ms"
        network.link = [{ to = "replicas", legs.request = "1s" }]
        client.app = { namespace = "kv", at = ["FRA", "IAD"], arrivals.poisson = "10/s" }
        namespace.kv.keys.count = 10
        namespace.kv.replication.multi-primary = {}
    "#;

    /// The network of each case of the scenario with one more line, as text.
    fn networks(line: &str) -> Vec<String> {
        let text = format!("{SCENARIO}{line}");
        let no_files = |_: &str| Err("no such file".to_owned());
        let scenario = load("case.toml", text.as_bytes(), &[], &no_files).unwrap();

        scenario
            .cases
            .iter()
            .map(|case| format!("{:?}", case.network))
            .collect()
    }

    #[test]
    fn sweep_networks_match_standalone_networks() {
        let mut standalone_networks = networks("namespace.kv.replicas = ['FRA']");
        standalone_networks.extend(networks("namespace.kv.replicas = ['FRA', 'IAD']"));
        assert_ne!(standalone_networks[0], standalone_networks[1]);

        let sweep_networks = networks("sweep.'namespace.kv.replicas' = [['FRA'], ['FRA', 'IAD']]");
        assert_eq!(sweep_networks, standalone_networks);
    }
}
