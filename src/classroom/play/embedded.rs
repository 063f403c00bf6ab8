//! Files embedded in the page: compressed, in base64, in `script` elements that browsers do not
//! run.

use base64::prelude::{BASE64_STANDARD, Engine};
use maud::{Markup, PreEscaped, html};
use miniz_oxide::deflate::compress_to_vec_zlib;

/// The compression level, 0 to 10. Level 9 takes five times as long as this one and saves 2 %. The
/// format is zlib, which browsers call `deflate`; it has no time stamp.
const COMPRESSION_LEVEL: u8 = 5;

/// An embedded file. Scripts can restore its exact bytes.
pub(super) fn embedded(name: &str, bytes: &[u8]) -> Markup {
    let packed = BASE64_STANDARD.encode(compress_to_vec_zlib(bytes, COMPRESSION_LEVEL));
    html! {
        script type="application/octet-stream" data-file=(name) data-length=(bytes.len()) {
            (PreEscaped(packed))
        }
    }
}
