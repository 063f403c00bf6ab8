//! The locations of a scenario, and the built-in cities and cloud regions that it can name.

mod built_in;
mod metros;

pub use built_in::{BuiltInLocation, all, edge_cities, find, names};
pub use metros::{
    MetropolitanArea, locations_named, metropolitan_area, metropolitan_areas, names_of,
};

use edgelag_base::geography::{Area, Coordinates};

/// A location of a scenario, built in or defined there.
#[derive(Clone, Debug, PartialEq)]
pub struct Location {
    /// An IATA code, a cloud region such as `aws:us-east-1`, or a name defined in the scenario.
    pub name: String,
    /// `None` for locations that exist only in a table of round-trip times.
    pub coordinates: Option<Coordinates>,
    /// `None` if not specified; a network that needs it derives it from the coordinates.
    pub region: Option<Area>,
}

impl From<&BuiltInLocation> for Location {
    fn from(built_in: &BuiltInLocation) -> Self {
        Self {
            name: built_in.name.to_owned(),
            coordinates: Some(built_in.coordinates),
            region: Some(built_in.region),
        }
    }
}
