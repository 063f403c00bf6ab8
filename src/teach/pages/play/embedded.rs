//! Files embedded in the page: compressed, in base64, in `script` elements that browsers do not
//! run.

use std::io::Read;

use base64::prelude::{BASE64_STANDARD, Engine};
use flate2::Compression;
use flate2::bufread::ZlibEncoder;
use maud::{Markup, PreEscaped, html};

/// The compression level, 0 to 9. Level 9 takes five times as long as this one and saves 2%. The
/// format is zlib, which browsers call `deflate`; it has no time stamp.
const COMPRESSION_LEVEL: Compression = Compression::new(5);

/// An embedded file. Scripts can restore its exact bytes.
pub(super) fn embed_file(name: &str, bytes: &[u8]) -> Markup {
    let mut compressed = Vec::new();
    ZlibEncoder::new(bytes, COMPRESSION_LEVEL)
        .read_to_end(&mut compressed)
        .expect("compressing in memory cannot fail");

    html! {
        script type="application/octet-stream" data-file=(name) data-length=(bytes.len()) {
            (PreEscaped(BASE64_STANDARD.encode(compressed)))
        }
    }
}
