//! Names of places and namespaces for people.

use edgelag_model::topology::find;
use edgelag_scenario::text::escape;

/// The name of a city, or of a location that is none.
pub fn city(name: &str) -> String {
    match find(name) {
        Some(location) => location.city.trim_end_matches(" am Main").to_owned(),
        None => escape(name),
    }
}
