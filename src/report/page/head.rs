//! The `<head>` element for self-contained HTML pages.

use base64::prelude::{BASE64_STANDARD, Engine};
use maud::{Html, html};
use sha2::{Digest, Sha256};

/// Renders a `<head>` with the given title, Content Security Policy, and inline CSS.
pub fn head(title: &str, policy: &str, style: &str) -> Html {
    html! {
        head {
            meta charset="utf-8";
            meta http-equiv="Content-Security-Policy" content=(policy);
            meta name="viewport" content="width=device-width, initial-scale=1";
            meta name="color-scheme" content="light dark";
            meta name="referrer" content="no-referrer";
            title { (title) }
            link rel="icon" href="data:,";
            style { (Html::from_already_escaped(style.to_owned())) }
        }
    }
}

/// Returns the Content Security Policy hash source that allows an inline script or style with
/// exactly this text.
pub fn csp_hash(text: &str) -> String {
    format!(
        "'sha256-{}'",
        BASE64_STANDARD.encode(Sha256::digest(text.as_bytes()))
    )
}
