//! Implements workerd's KV binding protocol, in which each KV call from a Worker becomes one HTTP
//! request.

use hyper::body::Incoming;
use hyper::header::{HeaderName, HeaderValue};
use hyper::{Method, Request, StatusCode};
use serde_json::json;

use edgelag_base::LocationIx;

use super::limits::MAX_VALUE_BYTES;
use super::miniflare;
use super::namespace::{Caller, KeyPage, KvNamespace, Upload, parse_expiration};
use crate::http::body;
use crate::http::rejection::Rejection;
use crate::http::request::{Query, path_segments};
use crate::http::response::{Response, json, ok};
use crate::http::server::Server;
use crate::store::CompletedOp;

const METADATA_HEADER: &str = "cf-kv-metadata";
/// Maximum request body size for a bulk get, well above the size of the longest valid key list.
const MAX_BULK_GET_BYTES: usize = 1 << 20;

/// Routes a Worker's request to the matching KV operation.
pub(crate) async fn respond(
    server: &Server,
    request: Request<Incoming>,
    port_location: Option<LocationIx>,
) -> Result<Response, Rejection> {
    let request = miniflare::restore_request(request)?;
    let entry_point = server.entry_point(&request, port_location)?;
    let namespace = KvNamespace::new(server, entry_point, server.store(&request)?);

    let query = Query::new(request.uri())?;
    let path = path_segments(request.uri())?;
    let path: Vec<&str> = path.iter().map(String::as_str).collect();
    match (request.method().clone(), &path[..]) {
        (Method::GET, [""]) => list(&namespace, &query).await,
        (Method::POST, ["bulk", "get"]) => bulk_get(&namespace, request.into_body()).await,
        (Method::GET, [key]) => get(&namespace, key, &query).await,
        (Method::PUT, [key]) => put(&namespace, key, &query, request).await,
        (Method::DELETE, [key]) => Ok(with_diagnostics(ok(""), &namespace.delete(key).await?)),
        (_, [_]) => Err(Rejection::new(
            StatusCode::METHOD_NOT_ALLOWED,
            "Method Not Allowed",
        )),
        _ => Err(Rejection::not_found("Not Found")),
    }
}

async fn get(namespace: &KvNamespace, key: &str, query: &Query) -> Result<Response, Rejection> {
    let read = namespace.get(key, query.number("cache_ttl")?).await?;
    let Some(content) = &read.content else {
        let mut response = ok("");
        *response.status_mut() = StatusCode::NOT_FOUND;
        return Ok(with_diagnostics(response, &read));
    };

    let mut response = ok(content.bytes.clone());
    if let Some(metadata) = &content.metadata {
        set_header(&mut response, METADATA_HEADER, metadata);
    }
    Ok(with_diagnostics(response, &read))
}

async fn put(
    namespace: &KvNamespace,
    key: &str,
    query: &Query,
    request: Request<Incoming>,
) -> Result<Response, Rejection> {
    let metadata = request.headers().get(METADATA_HEADER);
    let upload = Upload {
        metadata: metadata.map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned()),
        expiration: parse_expiration(query)?,
        bytes: body::read(request.into_body(), MAX_VALUE_BYTES, namespace.memory).await?,
    };

    let write = namespace.put(key, upload).await?;
    Ok(with_diagnostics(ok(""), &write))
}

async fn bulk_get(namespace: &KvNamespace, body: Incoming) -> Result<Response, Rejection> {
    let request = body::read_json(body, MAX_BULK_GET_BYTES, namespace.memory).await?;
    Ok(json(&namespace.bulk_get(request).await?))
}

async fn list(namespace: &KvNamespace, query: &Query) -> Result<Response, Rejection> {
    let KeyPage { keys, cursor } = namespace.list(query, Caller::Worker).await?;
    let page = match cursor {
        Some(cursor) => json!({ "keys": keys, "list_complete": false, "cursor": cursor }),
        None => json!({ "keys": keys, "list_complete": true }),
    };
    Ok(json(&page))
}

/// Adds headers that report the operation's log ID, simulated latency, version, cache status, and
/// staleness cause.
fn with_diagnostics(mut response: Response, operation: &CompletedOp) -> Response {
    let entry = &operation.entry;
    if entry.freshness.is_some() {
        // `cf-cache-status` is the only diagnostic header that a Worker can see. `getWithMetadata`
        // exposes it as `cacheStatus`.
        let mut status = if operation.is_hit { "HIT" } else { "MISS" }.to_owned();
        if let Some(cause) = entry.cause() {
            status += &format!("; stale={cause}");
        }
        set_header(&mut response, "cf-cache-status", &status);
    }

    set_header(&mut response, "el-id", &entry.id.to_string());
    set_header(
        &mut response,
        "el-latency-ms",
        &entry.latency_ms.to_string(),
    );
    set_header(&mut response, "el-version", &entry.version.to_string());
    if let Some(cause) = entry.cause() {
        set_header(&mut response, "el-stale", cause);
    }
    response
}

/// Sets a header, silently skipping values that HTTP doesn't allow, such as metadata containing a
/// newline.
fn set_header(response: &mut Response, name: &'static str, value: &str) {
    if let Ok(value) = HeaderValue::from_bytes(value.as_bytes()) {
        response
            .headers_mut()
            .insert(HeaderName::from_static(name), value);
    }
}
