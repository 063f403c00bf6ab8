//! The locations and namespaces of a session, by the names in requests.

use super::rejection::{Rejection, check_name};
use edgelag_core::base::{LocationIx, NamespaceIx};
use edgelag_core::case::Case;
use edgelag_core::model::topology::locations_named;

/// Where an operation enters.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Place {
    pub(super) namespace: NamespaceIx,
    /// The name that the client uses for it.
    pub(super) name: String,
    pub(super) location: LocationIx,
}

/// Names of locations and namespaces.
#[derive(Clone, Debug)]
pub(super) struct Places {
    locations: Vec<String>,
    namespaces: Vec<String>,
    /// For each namespace, the location of its first replica.
    central: Vec<LocationIx>,
}

impl Places {
    pub(super) fn of(case: &Case) -> Places {
        Places {
            locations: case
                .locations
                .iter()
                .map(|place| place.name.clone())
                .collect(),
            namespaces: case
                .namespaces
                .iter()
                .map(|namespace| namespace.name.clone())
                .collect(),
            central: case
                .namespaces
                .iter()
                .map(|namespace| namespace.placement.at[0])
                .collect(),
        }
    }

    pub(super) fn namespace_names(&self) -> &[String] {
        &self.namespaces
    }

    /// The location with this name, or that of a city or another airport.
    pub(super) fn location(&self, name: &str) -> Result<LocationIx, Rejection> {
        let position = |name: &str| self.locations.iter().position(|other| other == name);
        let found = position(name).or_else(|| {
            locations_named(name)
                .iter()
                .find_map(|it| position(it.name))
        });
        found.map(LocationIx::from_position).ok_or_else(|| {
            let more = if self.locations.len() > 30 {
                ", …"
            } else {
                ""
            };
            let known = self.locations[..self.locations.len().min(30)].join(", ") + more;
            Rejection::bad_request(format!("unknown location {name}; the scenario has {known}"))
        })
    }

    /// The first replica of the namespace with this name, where requests of the REST API enter. If
    /// the scenario has only one namespace, any name or identifier stands for a store like it.
    pub(super) fn central(&self, name: Option<&str>) -> Result<Place, Rejection> {
        check_name(name.unwrap_or_default())?;
        let found = match &self.namespaces[..] {
            [_] => Some(0),
            several => several
                .iter()
                .position(|other| Some(other.as_str()) == name),
        };
        let at = found.ok_or_else(|| {
            let known = self.namespaces.join(", ");
            Rejection::bad_request(format!("name a namespace of the scenario: {known}"))
        })?;
        let name = name.unwrap_or(&self.namespaces[at]).to_owned();
        Ok(Place {
            namespace: NamespaceIx::from_position(at),
            name,
            location: self.central[at],
        })
    }
}
