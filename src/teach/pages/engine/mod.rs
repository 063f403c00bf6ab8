//! Connects a page to the simulation engine.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use maud::{Html, html};

/// The backend that runs a page's simulations.
#[derive(Clone, Copy)]
pub(crate) enum Engine<'a> {
    /// The native binary that serves the page.
    Server,
    /// A gzipped WebAssembly module embedded in the page.
    Wasm(&'a [u8]),
}

impl Engine<'_> {
    /// Returns this engine's Content Security Policy additions: a `script-src` value (possibly
    /// empty) and an extra directive.
    pub(crate) fn csp_additions(self) -> (&'static str, &'static str) {
        match self {
            Engine::Server => ("", "connect-src 'self';"),
            Engine::Wasm(_) => ("'wasm-unsafe-eval'", "worker-src blob:;"),
        }
    }

    /// Renders the data blocks that `engine.js` loads the engine from.
    pub(crate) fn elements(self) -> Html {
        let wasm = if let Engine::Wasm(bytes) = self {
            bytes
        } else {
            &[]
        };
        html! {
            (data_block("worker", include_str!("worker.js")))
            (data_block("engine", &BASE64_STANDARD.encode(wasm)))
        }
    }
}

/// Wraps `text`, unescaped, in an inert `<script>` element for the page's JavaScript to read.
pub(crate) fn data_block(id: &str, text: &str) -> Html {
    html! { script type="text/plain" id=(id) { (Html::from_already_escaped(text.to_owned())) } }
}
