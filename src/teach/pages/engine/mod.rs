//! The engine of a page.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use maud::{Markup, PreEscaped, html};

/// What simulates for a page.
#[derive(Clone, Copy)]
pub(crate) enum Engine<'a> {
    /// The program that serves the page.
    Server,
    /// WebAssembly in the page, packed by gzip.
    Wasm(&'a [u8]),
}

impl Engine<'_> {
    /// What the Content Security Policy must permit: a source of scripts, and a further directive.
    pub(crate) fn csp_additions(self) -> (&'static str, &'static str) {
        match self {
            Engine::Server => ("", "connect-src 'self';"),
            Engine::Wasm(_) => ("'wasm-unsafe-eval'", "worker-src blob:;"),
        }
    }

    /// The elements from which `engine.js` loads it.
    pub(crate) fn elements(self) -> Markup {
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

/// Data for the script, in an element that browsers do not run.
pub(crate) fn data_block(id: &str, text: &str) -> Markup {
    html! { script type="text/plain" id=(id) { (PreEscaped(text)) } }
}
