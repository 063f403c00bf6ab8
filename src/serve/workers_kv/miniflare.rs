//! Unwraps requests that miniflare proxies for a remote binding. Miniflare tunnels the original URL
//! and headers in `MF-URL` and `MF-Header-*` headers.

use hyper::header::HeaderName;
use hyper::{Request, Uri};

use crate::http::rejection::Rejection;

const URL_HEADER: HeaderName = HeaderName::from_static("mf-url");
const HEADER_PREFIX: &str = "mf-header-";

/// Restores a proxied request's original URL and headers. Direct requests pass through unchanged.
pub(super) fn restore_request<B>(mut request: Request<B>) -> Result<Request<B>, Rejection> {
    let query = request.uri().query().unwrap_or_default();
    if query.starts_with("MF-Binding=") {
        // Miniflare also tries to open an RPC connection, but works fine without one.
        return Err(Rejection::not_found("Not Found"));
    }

    let Some(url) = request.headers().get(URL_HEADER) else {
        return Ok(request);
    };
    let url =
        Uri::try_from(url.as_bytes()).map_err(|_| Rejection::bad_request("Invalid MF-URL"))?;
    *request.uri_mut() = url;

    let mut headers = Vec::new();
    for (name, value) in request.headers() {
        if let Some(name) = name.as_str().strip_prefix(HEADER_PREFIX)
            && let Ok(name) = HeaderName::try_from(name)
        {
            headers.push((name, value.clone()));
        }
    }
    request.headers_mut().extend(headers);
    Ok(request)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks that the URL and headers are restored for a list request captured from miniflare 4,
    /// which sends a URL with no path.
    #[test]
    fn restores_original_request() {
        let request = Request::builder()
            .uri("/")
            .header("MF-URL", "https://fake-host?key_count_limit=3")
            .header("MF-Header-CF-KV-Metadata", "{}");
        let request = restore_request(request.body(()).unwrap()).unwrap();
        assert_eq!(
            (request.uri().path(), request.uri().query()),
            ("/", Some("key_count_limit=3"))
        );
        assert_eq!(request.headers()["cf-kv-metadata"], "{}");
    }
}
