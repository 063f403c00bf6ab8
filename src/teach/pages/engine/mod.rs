//! The engine of a page.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use maud::{Markup, PreEscaped, html};

/// What simulates for a page.
#[derive(Clone, Copy)]
pub(crate) enum Engine<'a> {
    /// The program that serves the page.
    Server,
    /// WebAssembly in the page, packed by gzip.
    Packed(&'a [u8]),
}

impl Engine<'_> {
    /// What the Content Security Policy must permit: a source of scripts, and a further directive.
    pub(crate) fn permissions(self) -> (&'static str, &'static str) {
        match self {
            Engine::Server => ("", "connect-src 'self';"),
            Engine::Packed(_) => ("'wasm-unsafe-eval'", "worker-src blob:;"),
        }
    }

    /// The elements from which `engine.js` loads it.
    pub(crate) fn elements(self) -> Markup {
        let packed = if let Engine::Packed(bytes) = self {
            bytes
        } else {
            &[]
        };
        html! {
            (data("worker", include_str!("worker.js")))
            (data("engine", &BASE64_STANDARD.encode(packed)))
        }
    }
}

/// Data for the script, in an element that browsers do not run.
pub(crate) fn data(id: &str, text: &str) -> Markup {
    html! { script type="text/plain" id=(id) { (PreEscaped(text)) } }
}
