//! The locations of a scenario, and the built-in cities, cloud regions and territories that it can
//! name.

mod built_in;
mod metros;
mod territories;

pub use built_in::{BuiltInLocation, all, edge_cities, find, names, provider_regions};
pub use metros::{
    MetropolitanArea, locations_named, metropolitan_area, metropolitan_areas, names_for,
};
pub use territories::{Territory, WeightedCity, ambiguous_meanings, continent_for};

use edgelag_base::LocationIx;
use edgelag_base::geography::{Area, Coordinates};

/// A location of a scenario, or a node.
///
/// If a namespace has several replicas in one location, each replica gets an entry of its own, a
/// *node*, so that it has its own servers and can fail on its own. Clients and caches stay at the
/// location.
#[derive(Clone, Debug, PartialEq)]
pub struct Location {
    /// The canonical name, which identifies the location in results and random streams: an IATA
    /// code, a cloud region such as `aws:us-east-1`, or a name defined in the scenario. A node
    /// appends its number: `FRA.2`.
    pub name: String,
    /// The display name: the scenario's spelling, except that airport codes become cities.
    pub label: String,
    /// `None` for locations that exist only in a table of round-trip times.
    pub coordinates: Option<Coordinates>,
    /// `None` if not specified; a network that needs it derives it from the coordinates.
    pub region: Option<Area>,
    /// For a node, the location that holds it.
    pub parent: Option<LocationIx>,
}

impl Location {
    /// Whether it has this name, or is a node of the location in `all` that has it.
    pub fn is_within(&self, name: &str, locations: &[Location]) -> bool {
        self.name == name
            || self
                .parent
                .is_some_and(|parent| locations[parent].name == name)
    }

    /// A built-in location that the scenario calls `spelling`.
    pub fn from_spelling(built_in: &BuiltInLocation, spelling: &str) -> Location {
        let is_airport_code = spelling.len() == 3 && !spelling.eq_ignore_ascii_case(built_in.city);
        let mut location = Location::from(built_in);
        if !is_airport_code {
            spelling.clone_into(&mut location.label);
        }
        location
    }

    /// The node with this `number`, counted from 1. `index` is the index of this location.
    #[must_use]
    pub fn node(&self, index: LocationIx, number: u32) -> Location {
        Location {
            name: format!("{}.{number}", self.name),
            label: format!("{}.{number}", self.label),
            parent: Some(index),
            ..*self
        }
    }

    /// Whether this is a node rather than a location.
    pub fn is_node(&self) -> bool {
        self.parent.is_some()
    }
}

impl From<&BuiltInLocation> for Location {
    fn from(built_in: &BuiltInLocation) -> Self {
        Self {
            name: built_in.name.to_owned(),
            label: built_in.label().to_owned(),
            coordinates: Some(built_in.coordinates),
            region: Some(built_in.region),
            parent: None,
        }
    }
}

/// The location that holds the node `at`, or `at` itself if it is not a node.
pub fn enclosing_location(locations: &[Location], at: LocationIx) -> LocationIx {
    locations[at].parent.unwrap_or(at)
}

/// The entries of `selected` that text needs to name: the name of a location covers its nodes.
pub fn without_covered_nodes(locations: &[Location], selected: &[LocationIx]) -> Vec<LocationIx> {
    let is_covered = |at: LocationIx| {
        locations[at]
            .parent
            .is_some_and(|parent| selected.contains(&parent))
    };
    selected
        .iter()
        .copied()
        .filter(|&at| !is_covered(at))
        .collect()
}

/// Splits a name such as `Frankfurt.2` into the location and the number of the node.
pub fn split_node_name(name: &str) -> Option<(&str, u32)> {
    let (location, number) = name.rsplit_once('.')?;
    Some((location, number.parse().ok()?))
}

/// Finds a location or node by any of its names, such as `FRA`, `frankfurt` or `Frankfurt.2`.
pub fn find_location(locations: &[Location], name: &str) -> Option<LocationIx> {
    let by_canonical_name = |name: &str| {
        let position = locations
            .iter()
            .position(|location| location.name == name)?;
        Some(LocationIx::from_position(position))
    };
    let by_any_name = |name: &str| {
        let mut candidates = locations_named(name).into_iter();
        by_canonical_name(name)
            .or_else(|| candidates.find_map(|candidate| by_canonical_name(candidate.name)))
    };

    by_any_name(name).or_else(|| {
        let (location, number) = split_node_name(name)?;
        let location = &locations[by_any_name(location)?];
        by_canonical_name(&format!("{}.{number}", location.name))
    })
}
