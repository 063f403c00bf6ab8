//! Styles and scripts that several pages use, embedded as they are.

/// The colours and general styles, for other pages.
pub const THEME: &str = include_str!("theme.css");

/// The scripts that other pages also use: formats of numbers, embedded files, elements, and the choice of
/// colours.
pub const COMMON_SCRIPTS: &str = concat!(
    include_str!("format.js"),
    include_str!("embedded.js"),
    include_str!("dom.js"),
    include_str!("theme.js")
);

/// The script of the globe, for other pages.
pub const GLOBE_SCRIPT: &str = concat!(include_str!("land.js"), include_str!("globe.js"));
