//! Requests that miniflare forwards from a remote binding. It moves URL and headers of the original
//! request into headers.

use hyper::header::{HeaderName, HeaderValue};
use hyper::{Request, StatusCode, Uri};

use super::rejection::Rejection;

const URL: HeaderName = HeaderName::from_static("mf-url");
const HEADER_PREFIX: &str = "mf-header-";

/// The original request; other requests stay as they are.
pub(super) fn original<B>(mut request: Request<B>) -> Result<Request<B>, Rejection> {
    if request
        .uri()
        .query()
        .is_some_and(|query| query.starts_with("MF-Binding="))
    {
        // miniflare also offers a connection for remote procedure calls, and does without it.
        return Err(Rejection::new(StatusCode::NOT_FOUND, "Not Found"));
    }
    let Some(url) = request.headers().get(URL) else {
        return Ok(request);
    };
    let url =
        Uri::try_from(url.as_bytes()).map_err(|_| Rejection::bad_request("Invalid MF-URL"))?;
    *request.uri_mut() = url;
    let original_header = |(name, value): (&HeaderName, &HeaderValue)| {
        let name = name.as_str().strip_prefix(HEADER_PREFIX)?;
        Some((HeaderName::try_from(name).ok()?, value.clone()))
    };
    let headers: Vec<_> = request
        .headers()
        .iter()
        .filter_map(original_header)
        .collect();
    request.headers_mut().extend(headers);
    Ok(request)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A list request as recorded from miniflare 4: its URL has no path.
    #[test]
    fn the_original_request_is_restored() {
        let request = Request::builder()
            .uri("/")
            .header("MF-URL", "https://fake-host?key_count_limit=3")
            .header("MF-Header-CF-KV-Metadata", "{}");
        let request = original(request.body(()).unwrap()).unwrap();
        assert_eq!(
            (request.uri().path(), request.uri().query()),
            ("/", Some("key_count_limit=3"))
        );
        assert_eq!(request.headers()["cf-kv-metadata"], "{}");
    }
}
