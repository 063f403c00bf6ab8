//! Resolves the location and namespace names in a request.

use edgelag_base::{LocationIx, NamespaceIx};
use edgelag_model::case::Case;
use edgelag_model::topology;

/// Maximum number of locations to list in an error message.
const MAX_LISTED_LOCATIONS: usize = 30;

/// The namespace and location where an operation enters the store.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct EntryPoint {
    pub(crate) namespace: NamespaceIx,
    /// The client's name for the namespace. Each distinct name gets its own keyspace.
    pub(crate) name: String,
    pub(crate) location: LocationIx,
}

/// An error for a location or namespace name that isn't in the scenario.
#[derive(Debug, thiserror::Error)]
pub(crate) enum UnknownName {
    #[error("unknown location {name}; the scenario has {}", known.join(", "))]
    Location { name: String, known: Vec<String> },
    #[error("specify one of the scenario's namespaces: {}", known.join(", "))]
    Namespace { known: Vec<String> },
}

/// Looks up a location by its exact name.
pub(super) fn location_named(case: &Case, name: &str) -> Option<LocationIx> {
    let position = case
        .locations
        .iter()
        .position(|location| location.name == name);
    position.map(LocationIx::from_position)
}

/// Looks up a location by name or alias, such as a city name or an airport code.
pub(crate) fn find_location(case: &Case, name: &str) -> Result<LocationIx, UnknownName> {
    let candidate = topology::find_location(&case.locations, name);
    if let Some(location) = candidate.filter(|&index| !case.locations[index].is_node()) {
        return Ok(location);
    }

    let locations = case.locations.iter().filter(|location| !location.is_node());
    let mut names = locations.map(|location| location.name.clone());
    let mut known: Vec<String> = names.by_ref().take(MAX_LISTED_LOCATIONS).collect();
    if names.next().is_some() {
        known.push("…".to_owned());
    }
    Err(UnknownName::Location {
        name: name.to_owned(),
        known,
    })
}

/// Returns an entry point at the named namespace's first replica.
///
/// A single-namespace scenario accepts any name and treats it as a separate keyspace with the same
/// configuration.
pub(crate) fn central_entry_point(
    case: &Case,
    name: Option<&str>,
) -> Result<EntryPoint, UnknownName> {
    let names = case.namespaces.iter().map(|namespace| &namespace.name);
    let position = if case.namespaces.len() == 1 {
        Some(0)
    } else {
        names.clone().position(|other| Some(other.as_str()) == name)
    };
    let Some(position) = position else {
        return Err(UnknownName::Namespace {
            known: names.cloned().collect(),
        });
    };

    let namespace = &case.namespaces[position];
    Ok(EntryPoint {
        namespace: NamespaceIx::from_position(position),
        name: name.unwrap_or(&namespace.name).to_owned(),
        location: namespace.placement.at[0],
    })
}
