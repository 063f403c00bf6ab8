//! Resolves the network of a scenario.

use std::sync::Arc;

use indexmap::IndexMap;

use crate::resolve::locations::{LocationTable, names_without_coordinates};
use crate::spec::OptionalValue;
use crate::spec::file::ScenarioFile;
use crate::spec::network::{NetworkSpec, RttSpec};
use crate::text::{Diagnostic, Document, Files, Node, SourceRange};
use edgelag_core::base::limits::LINKED_PAIRS;
use edgelag_core::base::{LocationIx, Problem, Span, Spanned};
use edgelag_core::dist::{Dist, DistSpec};
use edgelag_core::model::network::{
    GeoSpec, HubDistances, HubGraph, Network, PathEnd, Profile, RoundTrips, Route,
};
use edgelag_core::model::topology::Location;

/// Round-trip time within one availability zone: 0.1 ms, from public measurements of 2026; see the
/// guide, page Network.
const RTT_WITHIN_A_LOCATION: Span = Span::from_nanos(100_000);

/// The network of a scenario that sets neither `rtt` nor `legs`.
const DEFAULT_GEOGRAPHY: GeoSpec = GeoSpec {
    profile: Profile::Backbone,
    detour: true,
};

/// Maximum number of pairs with a distribution of their own, in both directions: 16 bits identify
/// one of six legs.
const MAX_VARYING_PAIRS: usize = 9_000;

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
    network: Arc<Network>,
}

impl NetworkCache {
    /// The network between all `locations`, to which its links can add more; `None` after an error.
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
        let locations = locations.used();

        let node = document.get("network");
        if let Some(last) = &self.last
            && last.node.as_ref() == node
            && last.locations == locations
        {
            return Some(Arc::clone(&last.network));
        }

        let builder = NetworkBuilder {
            spec,
            locations,
            routes,
        };
        let network = match builder.build(files) {
            Ok(network) => Arc::new(network),
            Err(problem) => {
                errors.push(Diagnostic::from_problem(problem, place_of_rtt(spec)));
                return None;
            }
        };

        self.last = Some(CachedNetwork {
            node: node.cloned(),
            locations: locations.to_vec(),
            network: Arc::clone(&network),
        });
        Some(network)
    }
}

fn place_of_rtt(spec: &NetworkSpec) -> SourceRange {
    spec.rtt.as_ref().map_or(0..0, Spanned::span)
}

/// The delays that the scenario sets by leg. If several routes match, the last one applies.
fn resolve_routes(
    spec: &NetworkSpec,
    locations: &mut LocationTable,
    errors: &mut Vec<Diagnostic>,
) -> Vec<Route> {
    let mut routes = Vec::new();
    if let Some(legs) = &spec.legs {
        routes.push(Route {
            from: None,
            to: None,
            legs: legs.clone().into_legs(),
        });
    }
    for link in &spec.link {
        routes.push(Route {
            from: link
                .from
                .as_ref()
                .map(|names| locations.resolve(names, errors)),
            to: link
                .to
                .as_ref()
                .map(|names| locations.resolve(names, errors)),
            legs: link.legs.get_ref().clone().into_legs(),
        });
    }

    let mut pairs = 0;
    for Route { from, to, .. } in &routes {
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

/// What each kind of network is built from. All of its problems are problems of `network.rtt`.
struct NetworkBuilder<'a> {
    spec: &'a NetworkSpec,
    locations: &'a [Location],
    routes: Vec<Route>,
}

impl NetworkBuilder<'_> {
    fn build(self, files: &Files) -> Result<Network, Problem> {
        match self.spec.rtt.value() {
            None if self.spec.legs.is_some() => Ok(self.constant(Span::ZERO)),
            None => self.geographic(DEFAULT_GEOGRAPHY),
            Some(RttSpec::Constant(rtt)) => Ok(self.constant(*rtt)),
            Some(RttSpec::Geo(geography)) => self.geographic(*geography),
            Some(RttSpec::Matrix(path)) => self.measured(&read_matrix(path, files)?, path),
            Some(RttSpec::Between(pairs)) => {
                self.measured(&table_of_pairs(pairs), "network.rtt.between")
            }
        }
    }

    fn constant(self, rtt: Span) -> Network {
        let between = |a, b| if a == b { Span::ZERO } else { rtt };
        Network::new(
            self.names(),
            between,
            self.spec.jitter.clone(),
            None,
            self.routes,
        )
    }

    fn geographic(self, geography: GeoSpec) -> Result<Network, Problem> {
        if let Some(names) = names_without_coordinates(self.locations.iter()) {
            let message = format!("a geographic network needs the coordinates of {names}");
            let help = "set { latitude = …, longitude = … } under [locations.own], or set the \
                        delays with network.rtt.constant, network.rtt.matrix or network.legs";
            return Err(Problem::new(message).help(help));
        }

        let world = HubGraph::world();
        let distances: Vec<HubDistances> = self
            .locations
            .iter()
            .filter_map(path_end)
            .map(|end| world.hub_distances(end))
            .collect();
        let between = |a: LocationIx, b: LocationIx| {
            if a == b {
                return RTT_WITHIN_A_LOCATION;
            }
            let millis = world.round_trip_ms(geography.profile, &distances[a], &distances[b]);
            Span::from_millis_f64(millis)
        };

        let jitter = self.spec.jitter.clone().unwrap_or_else(default_jitter);
        let detours = geography.detour.then_some(geography.profile);
        Ok(Network::new(
            self.names(),
            between,
            Some(jitter),
            detours,
            self.routes,
        ))
    }

    /// Builds a network from a table of round trips. Messages call the table `source`.
    fn measured(self, table: &RoundTrips, source: &str) -> Result<Network, Problem> {
        self.check_all_pairs(table, source)?;

        // The scenario's own routes come last, so they override the table.
        let mut routes = self.varying_routes(table, source)?;
        let names = self.names();
        routes.extend(self.routes);

        let between = |a: LocationIx, b: LocationIx| match table
            .between(&self.locations[a].name, &self.locations[b].name)
        {
            Some(rtt) => rtt.as_constant().unwrap_or_else(|| rtt.median()),
            None => RTT_WITHIN_A_LOCATION,
        };
        Ok(Network::new(
            names,
            between,
            self.spec.jitter.clone(),
            None,
            routes,
        ))
    }

    /// Checks that the table has each pair of different locations.
    fn check_all_pairs(&self, table: &RoundTrips, source: &str) -> Result<(), Problem> {
        let mut missing = Vec::new();
        for (position, later) in self.locations.iter().enumerate() {
            for earlier in &self.locations[..position] {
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
        Err(Problem::new(message).help(help))
    }

    /// A route for each pair whose round trip is a distribution. Each leg takes half of it.
    fn varying_routes(&self, table: &RoundTrips, source: &str) -> Result<Vec<Route>, Problem> {
        let mut routes = Vec::new();
        for (from, origin) in self.locations.iter().enumerate() {
            for (to, destination) in self.locations.iter().enumerate() {
                let Some(rtt) = table.between(&origin.name, &destination.name) else {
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
                    return Err(Problem::new(message).help("keep only the medians"));
                }
                let one_way = rtt.halved();
                routes.push(Route {
                    from: Some(vec![LocationIx::from_position(from)]),
                    to: Some(vec![LocationIx::from_position(to)]),
                    legs: std::array::from_fn(|_| Some(one_way.clone())),
                });
            }
        }
        Ok(routes)
    }

    fn names(&self) -> Vec<String> {
        self.locations
            .iter()
            .map(|location| location.name.clone())
            .collect()
    }
}

/// Shifted log-normal jitter with median 0.2 ms and sigma 0.9 on the round trip, from public
/// measurements of 2026. Half of it for each direction is an assumption.
fn default_jitter() -> Dist<Span> {
    let median = Span::from_nanos(100_000);
    Dist::new(DistSpec::Lognormal { median, sigma: 0.9 }).expect("the parameters are in range")
}

/// `None` if the location has no coordinates.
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

fn read_matrix(path: &str, files: &Files) -> Result<RoundTrips, Problem> {
    let bytes = files(path)
        .and_then(|file| file.read_all().map_err(|error| error.to_string()))
        .map_err(|reason| Problem::new(format!("cannot read `{path}`: {reason}")))?;
    RoundTrips::from_csv(&bytes).map_err(|reason| Problem::new(format!("`{path}`: {reason}")))
}

fn table_of_pairs(between: &IndexMap<String, IndexMap<String, Dist<Span>>>) -> RoundTrips {
    let mut pairs = Vec::new();
    for (from, destinations) in between {
        for (to, rtt) in destinations {
            pairs.push(((from.clone(), to.clone()), rtt.clone()));
        }
    }
    RoundTrips::from_pairs(pairs.into_iter())
}
