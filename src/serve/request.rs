//! Decodes paths, queries and bodies of HTTP requests.

use hyper::Uri;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use super::rejection::Rejection;

/// The segments of a path, decoded.
pub(super) fn segments(uri: &Uri) -> Result<Vec<String>, Rejection> {
    uri.path()
        .trim_start_matches('/')
        .split('/')
        .map(decode)
        .collect()
}

/// The parameters after the question mark of a URL.
#[derive(Debug)]
pub(super) struct Query(Vec<(String, String)>);

impl Query {
    pub(super) fn of(uri: &Uri) -> Result<Query, Rejection> {
        let query = uri.query().unwrap_or_default();
        // The parser of forms never fails: it keeps broken escapes and replaces invalid UTF-8.
        decode(query)?;

        let pairs = form_urlencoded::parse(query.as_bytes());
        Ok(Query(pairs.into_owned().collect()))
    }

    /// The value of a parameter; `None` if it is missing or empty.
    pub(super) fn get(&self, name: &str) -> Option<&str> {
        let found = self.0.iter().find(|(other, _)| other == name);
        found
            .map(|(_, value)| value.as_str())
            .filter(|value| !value.is_empty())
    }

    /// The value of a parameter that is a whole number.
    pub(super) fn number(&self, name: &str) -> Result<Option<u64>, Rejection> {
        let parse = |text: &str| {
            text.parse().map_err(|_| {
                Rejection::bad_request(format!(
                    "Invalid {name} of {text}. Please specify an integer."
                ))
            })
        };
        self.get(name).map(parse).transpose()
    }
}

/// Decodes percent-encoded text. Unlike a browser, it rejects a `%` that begins no escape.
fn decode(text: &str) -> Result<String, Rejection> {
    let has_broken_escape = text
        .split('%')
        .skip(1)
        .any(|after| !begins_with_hex_pair(after));
    if has_broken_escape {
        return Err(Rejection::bad_request(
            "Invalid percent-encoding in the URL",
        ));
    }

    match percent_decode_str(text).decode_utf8() {
        Ok(decoded) => Ok(decoded.into_owned()),
        Err(_) => Err(Rejection::bad_request("The URL is not UTF-8")),
    }
}

fn begins_with_hex_pair(text: &str) -> bool {
    let [high, low, ..] = text.as_bytes() else {
        return false;
    };
    high.is_ascii_hexdigit() && low.is_ascii_hexdigit()
}

/// Percent-encodes all characters except letters, digits, and `-`, `_`, `.`, `~`.
pub(super) fn encode(text: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
        .remove(b'-')
        .remove(b'_')
        .remove(b'.')
        .remove(b'~');

    utf8_percent_encode(text, ESCAPED).to_string()
}

/// The parts of a `multipart/form-data` body with these names.
pub(super) fn form_parts<'b, const N: usize>(
    content_type: &str,
    body: &'b [u8],
    names: [&str; N],
) -> Option<[Option<&'b [u8]>; N]> {
    let boundary = content_type
        .split(';')
        .find_map(|part| part.trim().strip_prefix("boundary="))?;
    let separator = format!("\r\n--{}", boundary.trim_matches('"'));
    let mut found = [None; N];
    // The first separator has no line break before it.
    let mut rest = body.strip_prefix(&separator.as_bytes()[2..])?;
    while let Some(part) = rest.strip_prefix(b"\r\n") {
        let end = position(part, separator.as_bytes())?;
        let (head, content) = part[..end].split_at(position(&part[..end], b"\r\n\r\n")?);
        let head = String::from_utf8_lossy(head);
        let is_named = |name: &&str| head.contains(&format!(" name=\"{name}\""));
        if let Some(at) = names.iter().position(is_named) {
            found[at] = Some(&content[4..]);
        }
        rest = &part[end + separator.len()..];
    }
    Some(found)
}

fn position(text: &[u8], wanted: &[u8]) -> Option<usize> {
    text.windows(wanted.len())
        .position(|window| window == wanted)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The encodings of a key with a space, a slash, a question mark and a letter outside ASCII
    /// (RFC 3986).
    #[test]
    fn keys_are_decoded_from_paths_and_queries() {
        let uri: Uri = "/a%20b%2Fc%3F%C3%BC?prefix=x+y%26z&limit=3&cursor="
            .parse()
            .unwrap();
        assert_eq!(segments(&uri).unwrap(), ["a b/c?ü"]);
        let query = Query::of(&uri).unwrap();
        assert_eq!(
            (query.get("prefix"), query.get("cursor")),
            (Some("x y&z"), None)
        );
        assert_eq!(query.number("limit").unwrap(), Some(3));
        assert_eq!(encode("a b/c?ü"), "a%20b%2Fc%3F%C3%BC");
        for broken in ["/%", "/%2", "/%+1", "/%ff"] {
            assert!(segments(&broken.parse().unwrap()).is_err(), "{broken}");
        }
        for broken in ["/?a=%", "/?a=%2&b", "/?%+1", "/?a=%ff"] {
            assert!(Query::of(&broken.parse().unwrap()).is_err(), "{broken}");
        }
        assert_eq!(segments(&"/a+b".parse().unwrap()).unwrap(), ["a+b"]);
    }

    /// A form as browsers send it (RFC 7578, section 4).
    #[test]
    fn forms_are_divided_at_their_boundary() {
        let body = b"--xy\r\nContent-Disposition: form-data; name=\"value\"; filename=\"blob\"\r\n\
                     Content-Type: a/b\r\n\r\n\
                     one\r\n--x\r\n--xy\r\nContent-Disposition: form-data; name=\"metadata\"\r\n\
                     \r\n{}\r\n\
                     --xy--\r\n";
        let parts = form_parts(
            "multipart/form-data; boundary=xy",
            body,
            ["metadata", "value"],
        );
        assert_eq!(parts, Some([Some(&b"{}"[..]), Some(&b"one\r\n--x"[..])]));
        assert_eq!(
            form_parts("multipart/form-data; boundary=z", body, ["value"]),
            None
        );
    }
}
