//! Constructors for HTTP responses.

use bytes::Bytes;
use http_body_util::Full;
use hyper::ext::ReasonPhrase;
use hyper::header::{CONTENT_TYPE, HeaderValue};
use serde::Serialize;

use super::rejection::Rejection;

/// An HTTP response with a fully buffered body.
pub(crate) type Response = hyper::Response<Full<Bytes>>;

/// Builds a `200 OK` response.
pub(crate) fn ok(body: impl Into<Bytes>) -> Response {
    Response::new(Full::new(body.into()))
}

/// Builds a `200 OK` response with a JSON body.
pub(crate) fn json(value: &impl Serialize) -> Response {
    let body = serde_json::to_vec(value).expect("all keys are strings");
    with_content_type("application/json", body)
}

/// Builds a plain-text error response. A Cloudflare Worker never sees the error body, so the
/// message also goes in the HTTP reason phrase unless it contains invalid characters.
pub(crate) fn error_response(rejection: &Rejection) -> Response {
    let mut response = with_content_type(
        "text/plain; charset=utf-8",
        format!("{}\n", rejection.message),
    );
    *response.status_mut() = rejection.status;
    if let Ok(reason) = ReasonPhrase::try_from(rejection.message.as_bytes()) {
        response.extensions_mut().insert(reason);
    }
    response
}

fn with_content_type(media_type: &'static str, body: impl Into<Bytes>) -> Response {
    let mut response = ok(body);
    response
        .headers_mut()
        .insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
    response
}
