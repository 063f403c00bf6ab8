//! Parses request paths, query strings, and headers.

use hyper::header::HeaderName;
use hyper::{Request, Uri};
use percent_encoding::percent_decode_str;

use super::rejection::Rejection;

/// Splits the URI path into percent-decoded segments.
pub(crate) fn path_segments(uri: &Uri) -> Result<Vec<String>, Rejection> {
    uri.path()
        .trim_start_matches('/')
        .split('/')
        .map(decode)
        .collect()
}

/// Returns a header's value, or `None` if it's missing or isn't valid UTF-8.
pub(crate) fn header_text<B>(request: &Request<B>, name: HeaderName) -> Option<&str> {
    let value = request.headers().get(name)?;
    std::str::from_utf8(value.as_bytes()).ok()
}

/// Decoded query string parameters.
#[derive(Debug)]
pub(crate) struct Query(Vec<(String, String)>);

impl Query {
    pub(crate) fn new(uri: &Uri) -> Result<Query, Rejection> {
        let query = uri.query().unwrap_or_default();
        // Validate first, because `form_urlencoded` silently passes malformed escapes through and
        // replaces invalid UTF-8.
        decode(query)?;

        let pairs = form_urlencoded::parse(query.as_bytes());
        Ok(Query(pairs.into_owned().collect()))
    }

    /// Returns a parameter's value, or `None` if it's missing or empty.
    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        let (_, value) = self.0.iter().find(|(key, _)| key == name)?;
        if value.is_empty() {
            return None;
        }
        Some(value)
    }

    /// Parses an optional parameter as an unsigned integer.
    pub(crate) fn number(&self, name: &str) -> Result<Option<u64>, Rejection> {
        let Some(text) = self.get(name) else {
            return Ok(None);
        };
        match text.parse() {
            Ok(number) => Ok(Some(number)),
            Err(_) => Err(Rejection::bad_request(format!(
                "Invalid {name} of {text}. Please specify an integer."
            ))),
        }
    }
}

/// Percent-decodes `text`, rejecting malformed escapes that a browser would tolerate.
fn decode(text: &str) -> Result<String, Rejection> {
    let has_invalid_escape = text
        .split('%')
        .skip(1)
        .any(|rest| !starts_with_hex_pair(rest));
    if has_invalid_escape {
        return Err(Rejection::bad_request(
            "Invalid percent-encoding in the URL",
        ));
    }

    match percent_decode_str(text).decode_utf8() {
        Ok(decoded) => Ok(decoded.into_owned()),
        Err(_) => Err(Rejection::bad_request("The URL is not UTF-8")),
    }
}

fn starts_with_hex_pair(text: &str) -> bool {
    let [high, low, ..] = text.as_bytes() else {
        return false;
    };
    high.is_ascii_hexdigit() && low.is_ascii_hexdigit()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks RFC 3986 percent-decoding, using a key with a space, a slash, a question mark, and a
    /// non-ASCII letter. Malformed escapes must be rejected.
    #[test]
    fn decodes_paths_and_queries() {
        let uri: Uri = "/a%20b%2Fc%3F%C3%BC?prefix=x+y%26z&limit=3&cursor="
            .parse()
            .unwrap();
        assert_eq!(path_segments(&uri).unwrap(), ["a b/c?ü"]);
        let query = Query::new(&uri).unwrap();
        assert_eq!(
            (query.get("prefix"), query.get("cursor")),
            (Some("x y&z"), None)
        );
        assert_eq!(query.number("limit").unwrap(), Some(3));
        for bad_uri in ["/%", "/%2", "/%+1", "/%ff"] {
            assert!(
                path_segments(&bad_uri.parse().unwrap()).is_err(),
                "{bad_uri}"
            );
        }
        for bad_uri in ["/?a=%", "/?a=%2&b", "/?%+1", "/?a=%ff"] {
            assert!(Query::new(&bad_uri.parse().unwrap()).is_err(), "{bad_uri}");
        }
        assert_eq!(path_segments(&"/a+b".parse().unwrap()).unwrap(), ["a+b"]);
    }
}
