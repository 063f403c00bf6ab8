//! Names of places and rows for people.

use super::format::join_names;
use edgelag_core::model::topology::find;
use edgelag_experiment::Row;

/// The name of a city, or of a location that is none.
pub(crate) fn city(name: &str) -> String {
    find(name).map_or_else(|| name.to_owned(), |location| location.city.to_owned())
}

/// The display name of a namespace, or of all namespaces for `None`.
pub(crate) fn namespace_label(name: Option<&str>) -> &str {
    name.unwrap_or("all namespaces")
}

/// The display name of a row: its case, if any, and its namespace.
pub(crate) fn row_label(row: &Row) -> String {
    join_names(&row.case, namespace_label(row.namespace()))
}
