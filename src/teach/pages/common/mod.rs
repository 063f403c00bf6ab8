//! The scripts that the first page, the playground and the playback share.

/// Formats numbers and creates elements.
pub(crate) const SCRIPT: &str = concat!(include_str!("format.js"), include_str!("dom.js"));

/// The outline of the continents, and the geometry of maps.
pub(crate) const GLOBE_SCRIPT: &str = concat!(include_str!("land.js"), include_str!("globe.js"));
