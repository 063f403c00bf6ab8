//! Provides the names, coordinates, and roles needed to draw locations on the map.

use serde::Serialize;

use edgelag_base::geography::Coordinates;
use edgelag_base::{LocationIx, NamespaceIx};
use edgelag_model::case::Case;
use edgelag_model::topology::{edge_cities, find};

/// A location on the replay map.
#[derive(Clone, Debug, Serialize)]
pub struct RecordedLocation {
    /// The name used in the scenario.
    pub name: String,
    /// The city name, if `name` matches a built-in location or city.
    pub(crate) city: Option<&'static str>,
    /// Degrees north, or `None` if the location has no coordinates.
    pub(crate) latitude: Option<f64>,
    /// Degrees east, or `None` if the location has no coordinates.
    pub(crate) longitude: Option<f64>,
    /// The location's roles in the recorded namespace: any of `clients`, `upper`, and either
    /// `primary` or `replica`.
    pub(crate) roles: Vec<&'static str>,
}

/// Lists every location in `case`, along with its roles in namespace `index`.
pub(super) fn locations(case: &Case, index: NamespaceIx) -> Vec<RecordedLocation> {
    let mut locations = Vec::new();
    for (position, location) in case.locations.iter().enumerate() {
        locations.push(RecordedLocation {
            name: location.name.clone(),
            city: city(&location.name),
            latitude: location.coordinates.map(Coordinates::latitude_deg),
            longitude: location.coordinates.map(Coordinates::longitude_deg),
            roles: roles(case, index, LocationIx::from_position(position)),
        });
    }
    locations
}

fn roles(case: &Case, index: NamespaceIx, location: LocationIx) -> Vec<&'static str> {
    let namespace = &case.namespaces[index];
    let placement = &namespace.placement;

    let mut roles = Vec::new();
    if case
        .clients(index)
        .any(|clients| clients.at.contains(&location))
    {
        roles.push("clients");
    }
    if let Some(upper) = &namespace.upper
        && upper.at.contains(&location)
    {
        roles.push("upper");
    }

    let leader = namespace.policy.leader(placement);
    if leader.is_some_and(|leader| placement.at[leader] == location) {
        roles.push("primary");
    } else if placement.at.contains(&location) {
        roles.push("replica");
    }
    roles
}

/// Looks up a city by built-in location name or case-insensitive city name. For example, both `LHR`
/// and `london` resolve to London.
pub(crate) fn city(name: &str) -> Option<&'static str> {
    let find_by_city = || edge_cities().find(|location| location.city.eq_ignore_ascii_case(name));
    let location = find(name).or_else(find_by_city)?;
    Some(location.city)
}
