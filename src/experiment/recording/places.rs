//! The locations of a recording.

use serde::Serialize;

use edgelag_core::base::{LocationIx, NamespaceIx};
use edgelag_core::case::Case;
use edgelag_core::model::topology::{edge_cities, find};

/// A location.
#[derive(Clone, Debug, Serialize)]
pub struct Place {
    /// Its name in the scenario.
    pub name: String,
    /// The city of a built-in location.
    pub city: Option<&'static str>,
    /// North is positive; `None` without coordinates.
    pub latitude: Option<f64>,
    /// East is positive; `None` without coordinates.
    pub longitude: Option<f64>,
    /// What the namespace has there: `clients`, `upper`, and `primary` or `replica`.
    pub roles: Vec<&'static str>,
}

/// All locations of a case, with their roles for a namespace.
pub(super) fn places(case: &Case, index: NamespaceIx) -> Vec<Place> {
    let namespace = &case.namespaces[index];
    let leader = namespace.policy.leader(&namespace.placement);
    let primary = leader.map(|leader| namespace.placement.at[leader]);
    let has_clients = |location: LocationIx| {
        case.clients(index)
            .any(|clients| clients.at.contains(&location))
    };
    let locations = case.locations.iter().enumerate();
    let place = locations.map(|(at, location)| {
        let at = LocationIx::from_position(at);
        let roles = [
            ("clients", has_clients(at)),
            (
                "upper",
                namespace
                    .upper
                    .as_ref()
                    .is_some_and(|upper| upper.at.contains(&at)),
            ),
            ("primary", primary == Some(at)),
            (
                "replica",
                primary != Some(at) && namespace.placement.at.contains(&at),
            ),
        ];
        Place {
            name: location.name.clone(),
            city: city(&location.name),
            latitude: location
                .coordinates
                .map(edgelag_core::base::geography::Coordinates::latitude_deg),
            longitude: location
                .coordinates
                .map(edgelag_core::base::geography::Coordinates::longitude_deg),
            roles: roles
                .into_iter()
                .filter(|(_, has_role)| *has_role)
                .map(|(role, _)| role)
                .collect(),
        }
    });
    place.collect()
}

/// The city of a built-in location, or the city after which a location is named: `LHR` and `london`
/// are London.
pub fn city(name: &str) -> Option<&'static str> {
    find(name)
        .or_else(|| edge_cities().find(|it| it.city.eq_ignore_ascii_case(name)))
        .map(|it| it.city)
}
