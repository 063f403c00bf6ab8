//! Names of places and namespaces for people.

use edgelag_core::model::topology::find;
use edgelag_scenario::text::escape;

/// The name of a city, or of a location that is none.
pub(crate) fn city(name: &str) -> String {
    match find(name) {
        Some(location) => location.city.trim_end_matches(" am Main").to_owned(),
        None => escape(name),
    }
}

/// The display name of a namespace, or of all namespaces for `None`.
pub(crate) fn namespace_label(name: Option<&str>) -> &str {
    name.unwrap_or("all namespaces")
}
