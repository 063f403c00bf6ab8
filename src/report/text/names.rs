//! Names of locations and namespaces for people.

use edgelag_model::topology::Location;
use edgelag_scenario::text::escape;

/// The name of a location as the scenario spells it, except that an airport code becomes a city.
pub fn city(location: &Location) -> String {
    escape(&location.label)
}
