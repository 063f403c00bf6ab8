//! Builds the latency model between locations from a scenario's `[network]` table.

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

/// RTT within an availability zone (0.1 ms), based on public measurements from 2026. See the
/// guide's Network page.
const INTRA_ZONE_RTT: Duration = Duration::from_nanos(100_000);

/// Default RTT between two nodes in one location. This is the median RTT between a region's
/// availability zones, from the same source as `INTRA_ZONE_RTT`.
const INTER_ZONE_RTT: Duration = Duration::from_nanos(1_550_000);

/// Network model used when neither `rtt` nor `legs` is set.
const DEFAULT_GEOGRAPHY: GeoSpec = GeoSpec {
    profile: Profile::Backbone,
};

/// Maximum number of location pairs with a variable RTT. Each direction counts separately.
const MAX_VARYING_PAIRS: usize = 9_000;

// The network indexes delays with a `u16`, so the worst case must fit. Each variable-RTT pair, each
// `network.link`, and `network.legs` becomes a route with one delay per leg. Node routes add four
// delays per multi-node location.
const _: () =
    assert!((MAX_VARYING_PAIRS + LINKS + 1) * Leg::ALL.len() + 2 * LOCATIONS <= u16::MAX as usize);

/// Caches the most recently built network. A network's size is quadratic in the location count, and
/// consecutive cases in a sweep can usually share one.
#[derive(Default)]
pub(super) struct NetworkCache {
    last: Option<CachedNetwork>,
}

/// A network and the inputs that form its cache key.
struct CachedNetwork {
    /// The parsed `[network]` table.
    node: Option<Node>,
    locations: Vec<Location>,
    /// Resolved link endpoints. A link can name a group such as `replicas`, so its endpoints can
    /// change even when the `[network]` table doesn't.
    route_ends: Vec<RouteEnds>,
    network: Arc<Network>,
}

/// The source and destination locations that a [`LinkRule`] matches.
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
    /// Builds the network connecting `locations`, reusing the previous case's network if its inputs
    /// are unchanged. Reports an error and returns `None` if the build fails.
    ///
    /// Also adds to `locations` any location that appears only in a `network.link`.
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

fn rtt_span(spec: &NetworkSpec) -> SourceRange {
    spec.rtt.as_ref().map_or(NO_SPAN, Spanned::span)
}

/// Builds a route for `network.legs`, followed by one per `network.link`. Order matters because the
/// last matching route wins.
fn resolve_routes(
    spec: &NetworkSpec,
    locations: &mut LocationTable,
    errors: &mut Vec<Diagnostic>,
) -> Vec<LinkRule> {
    let mut routes = Vec::new();
    if let Some(legs) = &spec.legs {
        // `None` is a wildcard, so this route matches every pair.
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

/// Returns routes that make requests and responses between a location and its first node
/// instantaneous.
///
/// Clients run in the first node's zone, so reaching that node should be as fast as reaching the
/// replica in a single-replica location.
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

/// Builds the network model selected by `network.rtt`. The caller attributes all errors to that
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
            // `network.legs` specifies delays explicitly, so distance adds no latency.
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
            // Nodes in one location must not be farther apart than two separate locations.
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

    /// Builds a network from an RTT table. `source` identifies the table in error messages.
    fn build_from_table(self, table: RoundTrips, source: &str) -> Result<Network, InputError> {
        let table = &table.renamed(|name| self.names.canonical_name(name));
        self.check_all_pairs(table, source)?;

        // Later routes win, so append the scenario's routes to let them override the table.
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

    /// Checks that `table` has an RTT for every pair of distinct locations.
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

    /// Builds a route for each location pair with a variable RTT. Every leg draws its delay from
    /// the RTT distribution scaled by one half.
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

/// The topological relationship between two locations or nodes.
#[derive(Clone, Copy)]
enum Relation {
    /// The same endpoint, or a location and its first node.
    SameZone,
    /// Different zones in the same location.
    Siblings,
    /// Different locations, or nodes in different locations.
    Remote,
}

impl Relation {
    /// Returns the default intra-location RTT, or `None` for `Remote`.
    fn local_round_trip(self) -> Option<Duration> {
        match self {
            Relation::SameZone => Some(INTRA_ZONE_RTT),
            Relation::Siblings => Some(INTER_ZONE_RTT),
            Relation::Remote => None,
        }
    }
}

/// Returns true if `location` is in the clients' zone, which holds top-level locations and each
/// location's first node.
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

/// Looks up the RTT between two locations or nodes. Nodes inherit their location's entries.
fn lookup_rtt<'t>(
    table: &'t RoundTrips,
    locations: &[Location],
    from: LocationIx,
    to: LocationIx,
) -> Option<&'t Dist<Duration>> {
    let name = |at| &locations[enclosing_location(locations, at)].name;
    table.between(name(from), name(to))
}

/// Returns the default one-way jitter.
///
/// In public measurements from 2026, round-trip jitter is log-normal with a median of 0.2 ms and a
/// sigma of 0.9. We assume that it splits evenly between the two directions.
fn default_jitter() -> Dist<Duration> {
    let median = Duration::from_nanos(100_000);
    Dist::new(DistSpec::Lognormal { median, sigma: 0.9 }).expect("the parameters are in range")
}

/// Converts `location` to a path endpoint for the geographic network model. Returns `None` if it
/// has no coordinates.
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

    /// Appends `line` to the scenario and returns each case's network in `Debug` format.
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
