//! The scripts that the first page, the playground and the playback share.

use edgelag_report::charts::LAND;

/// Formats numbers and creates elements.
pub(crate) const SCRIPT: &str = concat!(include_str!("format.js"), include_str!("dom.js"));

/// The outline of the continents, and the geometry of maps.
pub(crate) fn globe_script() -> String {
    format!("const LAND = {LAND};\n{}", include_str!("globe.js"))
}
