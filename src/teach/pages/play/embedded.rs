//! Embeds files in the page as compressed, base64-encoded data in inert `<script>` elements.

use std::io::Read;

use base64::prelude::{BASE64_STANDARD, Engine};
use flate2::Compression;
use flate2::bufread::ZlibEncoder;
use maud::{Html, html};

/// The zlib compression level (0 to 9). Level 9 is five times slower, and its output is only 2%
/// smaller. The zlib format, which browsers call `deflate`, has no timestamp, so the page is
/// reproducible.
const COMPRESSION_LEVEL: Compression = Compression::new(5);

/// Renders an element from which the page's JavaScript can recover `bytes` exactly.
pub(super) fn embed_file(name: &str, bytes: &[u8]) -> Html {
    let mut compressed = Vec::new();
    ZlibEncoder::new(bytes, COMPRESSION_LEVEL)
        .read_to_end(&mut compressed)
        .expect("compressing in memory cannot fail");

    html! {
        script type="application/octet-stream" data-file=(name) data-length=(bytes.len()) {
            (Html::from_already_escaped(BASE64_STANDARD.encode(compressed)))
        }
    }
}
