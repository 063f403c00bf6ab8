//! Just enough of web-sys for plotters to compile.
//!
//! In browsers, plotters measures text in the page, and no feature turns that off. The real crates
//! would add 660 kB to the engine, and imports that only a generated script can supply. The engine
//! runs in a worker, which has no page, and our charts measure their text themselves.
//!
//! So nothing here is ever called, unless a chart uses a caption, a legend or a right-hand axis of
//! plotters. That would panic, and `src/teach/tests/it/playground/wasm.rs` would fail.

/// Window, document and element in one.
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
