//! Files embedded in the page: compressed, in base64, in `script` elements that browsers do not
//! run.

use base64::prelude::{BASE64_STANDARD, Engine};
use maud::{Markup, PreEscaped, html};
use miniz_oxide::deflate::compress_to_vec_zlib;
use sha2::{Digest, Sha256};

/// The compression level, 0 to 10. Level 9 takes five times as long as this one and saves 2 %. The
/// format is zlib, which browsers call `deflate`; it has no time stamp.
const COMPRESSION_LEVEL: u8 = 5;

/// An embedded file. Scripts can restore its exact bytes.
pub fn embedded(name: &str, bytes: &[u8]) -> Markup {
    let packed = BASE64_STANDARD.encode(compress_to_vec_zlib(bytes, COMPRESSION_LEVEL));
    html! {
        script type="application/octet-stream" data-file=(name) data-length=(bytes.len()) {
            (PreEscaped(packed))
        }
    }
}

/// An SVG picture as an element of the page, where the pointer shows its values. `None` if it has
/// other elements or attributes than those that edgelag draws: results folders may come from
/// somebody else.
pub(crate) fn svg_element(svg: &str) -> Option<Markup> {
    let (_, after_first_end) = svg.split_once("</svg")?;
    let is_one_picture = svg.starts_with("<svg ") && after_first_end.trim_end() == ">";
    if !is_one_picture || !svg.split('<').skip(1).all(starts_with_harmless_tag) {
        return None;
    }

    let without_namespace = svg.replacen(" xmlns=\"http://www.w3.org/2000/svg\"", "", 1);
    Some(PreEscaped(without_namespace))
}

/// Whether the text after a `<` begins with a tag that edgelag draws, without attributes that could
/// run a script or load anything.
fn starts_with_harmless_tag(text: &str) -> bool {
    const ELEMENTS: [&str; 8] = [
        "svg", "desc", "rect", "polyline", "polygon", "circle", "text", "title",
    ];

    let Some((tag, _)) = text.split_once('>') else {
        return false;
    };
    let name = tag.trim_start_matches('/').split(' ').next();
    if !name.is_some_and(|name| ELEMENTS.contains(&name)) {
        return false;
    }

    // Attributes are `name="value"`, and their values contain no brackets. So the quotes of a tag
    // are paired, and every second piece between them lies outside the values.
    let quotes_are_paired = tag.matches('"').count().is_multiple_of(2);
    let mut outside_values = tag.split('"').step_by(2);
    quotes_are_paired && !outside_values.any(has_active_word)
}

/// Whether a word begins as the names of event handlers, `style` and `href` do.
fn has_active_word(text: &str) -> bool {
    const BEGINNINGS: [&str; 3] = ["on", "sty", "hr"];

    for word in text.split(|character: char| !character.is_ascii_alphabetic()) {
        for beginning in BEGINNINGS {
            let start = word.get(..beginning.len());
            if start.is_some_and(|start| start.eq_ignore_ascii_case(beginning)) {
                return true;
            }
        }
    }
    false
}

/// The Content-Security-Policy source expression that permits exactly this script or style.
pub fn csp_hash(text: &str) -> String {
    format!(
        "'sha256-{}'",
        BASE64_STANDARD.encode(Sha256::digest(text.as_bytes()))
    )
}
