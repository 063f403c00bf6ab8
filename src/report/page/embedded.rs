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
    const ELEMENTS: [&str; 8] = [
        "svg", "desc", "rect", "polyline", "polygon", "circle", "text", "title",
    ];
    let is_known = |tag: &str| {
        let name = tag.trim_start_matches('/').split([' ', '>']).next();
        // Attributes are `name="value"`, and their values contain no brackets.
        let parts: Vec<&str> = tag
            .split_once('>')
            .map_or(Vec::new(), |(tag, _)| tag.split('"').collect());
        name.is_some_and(|name| ELEMENTS.contains(&name))
            && parts.len() % 2 == 1
            && !parts
                .iter()
                .step_by(2)
                .any(|name| has_active_word(name.as_bytes()))
    };
    let is_ours = svg.starts_with("<svg ")
        && svg
            .find("</svg")
            .is_some_and(|end| svg[end..].trim_end() == "</svg>")
        && svg.split('<').skip(1).all(is_known);
    is_ours.then(|| PreEscaped(svg.replacen(" xmlns=\"http://www.w3.org/2000/svg\"", "", 1)))
}

/// Whether a word begins with `on`, `sty` or `hr`, as the names of handlers, `style` and `href` do.
fn has_active_word(mut text: &[u8]) -> bool {
    let mut begins_word = true;
    while let [first, rest @ ..] = text {
        let words = (*first | 0x20, rest);
        if begins_word
            && matches!(
                words,
                (b'o', [b'n' | b'N', ..])
                    | (b'h', [b'r' | b'R', ..])
                    | (b's', [b't' | b'T', b'y' | b'Y', ..])
            )
        {
            return true;
        }
        (begins_word, text) = (!first.is_ascii_alphabetic(), rest);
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
