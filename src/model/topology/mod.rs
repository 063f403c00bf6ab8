//! Scenario locations, and name lookup for the built-in cities, cloud regions, and territories.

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

/// A scenario location, or a node within one.
///
/// When a namespace has several replicas at one location, each replica becomes a separate *node* so
/// that it has dedicated servers and can fail independently. Clients and caches stay at the parent
/// location.
#[derive(Clone, Debug, PartialEq)]
pub struct Location {
    /// Canonical name, used to key results and RNG streams: an IATA code, a cloud region like
    /// `aws:us-east-1`, or a scenario-defined name. Nodes add a numeric suffix, as in `FRA.2`.
    pub name: String,
    /// Display name, as spelled in the scenario but with airport codes expanded to city names.
    pub label: String,
    /// Geographic position, or `None` if the location appears only in an RTT table.
    pub coordinates: Option<Coordinates>,
    /// Geographic area, if specified. Otherwise, the network model infers it from the coordinates
    /// when needed.
    pub region: Option<Area>,
    /// The enclosing location, if this is a node.
    pub parent: Option<LocationIx>,
}

impl Location {
    /// Returns whether this location or its parent has the canonical name `name`.
    pub fn is_within(&self, name: &str, locations: &[Location]) -> bool {
        self.name == name
            || self
                .parent
                .is_some_and(|parent| locations[parent].name == name)
    }

    /// Creates a location from `built_in`, using the scenario's `spelling` as the label unless it's
    /// an airport code.
    pub fn from_spelling(built_in: &BuiltInLocation, spelling: &str) -> Location {
        let is_airport_code = spelling.len() == 3 && !spelling.eq_ignore_ascii_case(built_in.city);
        let mut location = Location::from(built_in);
        if !is_airport_code {
            spelling.clone_into(&mut location.label);
        }
        location
    }

    /// Creates a child node with the given 1-based `number`. `index` must be the index of `self`.
    #[must_use]
    pub fn node(&self, index: LocationIx, number: u32) -> Location {
        Location {
            name: format!("{}.{number}", self.name),
            label: format!("{}.{number}", self.label),
            parent: Some(index),
            ..*self
        }
    }

    /// Returns whether this is a node inside another location.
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

/// Returns the parent location if `at` is a node, or `at` itself otherwise.
pub fn enclosing_location(locations: &[Location], at: LocationIx) -> LocationIx {
    locations[at].parent.unwrap_or(at)
}

/// Shortens `selected` for display by dropping nodes whose parent location is also selected.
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

/// Parses a node name like `Frankfurt.2` into its location name and node number.
pub fn split_node_name(name: &str) -> Option<(&str, u32)> {
    let (location, number) = name.rsplit_once('.')?;
    Some((location, number.parse().ok()?))
}

/// Looks up a location or node by canonical name or alias, such as `FRA`, `frankfurt`, or
/// `Frankfurt.2`.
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
