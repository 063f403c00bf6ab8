//! Decodes paths, queries and bodies of HTTP requests.

use hyper::Uri;

use super::rejection::Rejection;

/// The segments of a path, decoded.
pub(super) fn segments(uri: &Uri) -> Result<Vec<String>, Rejection> {
    uri.path()
        .trim_start_matches('/')
        .split('/')
        .map(|segment| decode(segment, false))
        .collect()
}

/// The parameters after the question mark of a URL.
#[derive(Debug)]
pub(super) struct Query(Vec<(String, String)>);

impl Query {
    pub(super) fn of(uri: &Uri) -> Result<Query, Rejection> {
        let pairs = uri
            .query()
            .unwrap_or_default()
            .split('&')
            .filter(|pair| !pair.is_empty());
        let decoded = pairs.map(|pair| {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            Ok((decode(name, true)?, decode(value, true)?))
        });
        decoded.collect::<Result<_, _>>().map(Query)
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

/// Decodes percent-encoded text. In queries, `+` is a space.
fn decode(text: &str, is_query: bool) -> Result<String, Rejection> {
    let mut bytes = Vec::with_capacity(text.len());
    let mut rest = text.as_bytes();
    while let [first, after @ ..] = rest {
        rest = after;
        bytes.push(match first {
            b'+' if is_query => b' ',
            b'%' => {
                let digits = rest.split_at_checked(2).and_then(|(digits, after)| {
                    rest = after;
                    std::str::from_utf8(digits)
                        .ok()
                        .filter(|text| text.bytes().all(|it| it.is_ascii_hexdigit()))
                });
                let byte = digits.and_then(|digits| u8::from_str_radix(digits, 16).ok());
                byte.ok_or_else(|| Rejection::bad_request("Invalid percent-encoding in the URL"))?
            }
            other => *other,
        });
    }
    String::from_utf8(bytes).map_err(|_| Rejection::bad_request("The URL is not UTF-8"))
}

/// Percent-encodes all characters except letters, digits, and `-`, `_`, `.`, `~`.
pub(super) fn encode(text: &str) -> String {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte);
    let encoded = |byte: u8| {
        if plain(byte) {
            char::from(byte).to_string()
        } else {
            format!("%{byte:02X}")
        }
    };
    text.bytes().map(encoded).collect()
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
    }

    /// A form as browsers send it (RFC 7578, section 4).
    #[test]
    fn forms_are_divided_at_their_boundary() {
        let body = b"--xy\r\nContent-Disposition: form-data; name=\"value\"; filename=\"blob\"\r\nContent-Type: a/b\r\n\r\n\
            one\r\n--x\r\n--xy\r\nContent-Disposition: form-data; name=\"metadata\"\r\n\r\n{}\r\n--xy--\r\n";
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
