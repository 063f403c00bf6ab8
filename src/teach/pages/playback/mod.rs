//! The playback: the recording of one key as an animated map.

use crate::pages::common;

/// The style sheet of the playback. It needs the colours of [`edgelag_report::THEME`].
pub(crate) const PLAYBACK_STYLE: &str = include_str!("world.css");

/// The files share one scope. A constant can use only the constants of earlier files.
const SCRIPT: &str = concat!(
    // What happens, and when.
    include_str!("replay.js"),
    include_str!("moments.js"),
    include_str!("tempo.js"),
    // How it is shown.
    include_str!("drawing.js"),
    include_str!("map.js"),
    include_str!("live_map.js"),
    include_str!("flights.js"),
    include_str!("notes.js"),
    include_str!("strip.js"),
    include_str!("present.js"),
    // What the reader controls.
    include_str!("player.js"),
    include_str!("world.js"),
);

/// A script that defines `createWorld(element, recording, { onSelect })`, and no other name.
pub fn playback_script() -> String {
    let scripts = [common::SCRIPT, &common::globe_script(), SCRIPT].concat();
    format!(
        "const createWorld = (() => {{\n\"use strict\";\n{scripts}return createWorld;\n}})();\n"
    )
}
