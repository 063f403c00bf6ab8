//! A minimal `web-sys` stub that lets `plotters` compile.
//!
//! In the browser, `plotters` measures text through the DOM, and no feature flag disables that. The
//! real crates would add 660 kB to the engine and require generated JavaScript glue for their
//! imports. We don't need them: the engine runs in a web worker with no DOM, and our charts do
//! their own text measurement.
//!
//! These stubs are only reached if a chart uses a `plotters` caption, legend, or right-hand axis.
//! Such a chart would panic, which `src/teach/tests/it/playground/wasm.rs` catches.

/// A single stub for the DOM's window, document, and element types.
#[derive(Debug)]
pub struct HtmlElement;

impl wasm_bindgen::JsCast for HtmlElement {}

pub fn window() -> Option<HtmlElement> {
    None
}

impl HtmlElement {
    pub fn document(&self) -> Option<Self> {
        None
    }

    pub fn body(&self) -> Option<Self> {
        None
    }

    pub fn create_element(&self, _name: &str) -> Option<Self> {
        None
    }

    pub fn set_text_content(&self, _text: Option<&str>) {}

    pub fn set_attribute(&self, _name: &str, _value: &str) -> Option<()> {
        None
    }

    pub fn append_with_node_1(&self, _child: &Self) -> Option<()> {
        None
    }

    pub fn offset_height(&self) -> i32 {
        0
    }

    pub fn offset_width(&self) -> i32 {
        0
    }

    pub fn remove(&self) {}
}
