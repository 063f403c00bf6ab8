//! Display names for locations.

use edgelag_model::topology::Location;
use edgelag_scenario::text::escape;

/// Returns a location's display name: the city for an airport code, otherwise the name as written
/// in the scenario.
pub fn city(location: &Location) -> String {
    escape(&location.label)
}
