//! Implements the subset of Cloudflare's REST API that `wrangler kv` uses. Requests enter the
//! simulation at the first replica's location.

use std::sync::Arc;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use hyper::body::Incoming;
use hyper::header::CONTENT_TYPE;
use hyper::{Method, Request, StatusCode};
use serde::Deserialize;
use serde_json::{Value, json};

use super::limits::{
    Expiration, MAX_BULK_BYTES, MAX_METADATA_BYTES, MAX_VALUE_BYTES, check_bulk_write,
};
use super::namespace::{
    Caller, KeyPage, KvNamespace, Upload, checked_delete, parse_expiration, parse_metadata,
};
use crate::http::body;
use crate::http::rejection::Rejection;
use crate::http::request::{Query, header_text, path_segments};
use crate::http::response::{Response, json, ok};
use crate::http::server::Server;
use crate::store::{Content, Operation};

/// Cloudflare's error code for a missing key.
const KEY_NOT_FOUND: u16 = 10_009;
/// Maximum multipart form size: the value, the metadata, and some slack for boundaries and part
/// headers.
const MAX_FORM_BYTES: usize = MAX_VALUE_BYTES + MAX_METADATA_BYTES + 4_096;

/// Handles a REST API request, rendering any rejection in Cloudflare's JSON error format.
pub(crate) async fn respond(server: &Server, request: Request<Incoming>) -> Response {
    match route(server, request).await {
        Ok(response) => response,
        Err(rejection) => failure(&rejection),
    }
}

async fn route(server: &Server, request: Request<Incoming>) -> Result<Response, Rejection> {
    let path = path_segments(request.uri())?;
    let path: Vec<&str> = path.iter().map(String::as_str).collect();
    let [
        "client",
        "v4",
        "accounts",
        _,
        "storage",
        "kv",
        "namespaces",
        rest @ ..,
    ] = &path[..]
    else {
        return Err(Rejection::not_found(
            "Only KV namespace endpoints are available",
        ));
    };

    let method = request.method().clone();
    let [name, rest @ ..] = rest else {
        if method == Method::POST {
            return create_namespace(server, request.into_body()).await;
        }
        return list_namespaces(server, &Query::new(request.uri())?);
    };

    let entry_point = server.central_entry_point(Some(name))?;
    let namespace = &KvNamespace::new(server, entry_point, server.store(&request)?);
    match (method, rest) {
        (Method::GET, ["values", key]) => Ok(ok(get(namespace, key).await?.bytes.clone())),
        (Method::GET, ["metadata", key]) => {
            let content = get(namespace, key).await?;
            Ok(success(&parse_metadata(content.metadata.as_deref())))
        }
        (Method::PUT, ["values", key]) => {
            namespace
                .put(key, read_upload(server, request).await?)
                .await?;
            Ok(success(&Value::Null))
        }
        (Method::DELETE, ["values", key]) => {
            namespace.delete(key).await?;
            Ok(success(&Value::Null))
        }
        (Method::GET, ["keys"]) => list(namespace, &Query::new(request.uri())?).await,
        (Method::PUT, ["bulk"]) => bulk_put(namespace, request.into_body()).await,
        (Method::POST, ["bulk", "get"]) => bulk_get(namespace, request.into_body()).await,
        (Method::DELETE, ["bulk"]) | (Method::POST, ["bulk", "delete"]) => {
            bulk_delete(namespace, request.into_body()).await
        }
        (Method::DELETE, []) => Err(Rejection::bad_request(
            "The scenario defines the namespaces",
        )),
        _ => Err(Rejection::not_found("This API endpoint is not available")),
    }
}

/// Emulates namespace creation by returning the title as the ID. If the scenario defines several
/// namespaces, the title must name one of them.
async fn create_namespace(server: &Server, body: Incoming) -> Result<Response, Rejection> {
    #[derive(Deserialize)]
    struct NewNamespace {
        title: String,
    }

    let NewNamespace { title } = body::read_json(body, MAX_BULK_BYTES, server.memory).await?;
    server.central_entry_point(Some(&title))?;
    Ok(success(&describe_namespace(&title)))
}

fn list_namespaces(server: &Server, query: &Query) -> Result<Response, Rejection> {
    let mut namespaces = Vec::new();
    if query.number("page")?.unwrap_or(1) <= 1 {
        for namespace in &server.scenario.case.namespaces {
            namespaces.push(describe_namespace(&namespace.name));
        }
    }

    let count = namespaces.len();
    let info = json!({ "count": count, "total_count": count, "page": 1, "per_page": 1000 });
    Ok(success_with_info(&namespaces.into(), &info))
}

fn describe_namespace(name: &str) -> Value {
    json!({ "id": name, "title": name, "supports_url_encoding": true })
}

async fn get(namespace: &KvNamespace, key: &str) -> Result<Arc<Content>, Rejection> {
    let read = namespace.get(key, None).await?;
    read.content
        .ok_or_else(|| Rejection::not_found("get: 'key not found'"))
}

async fn list(namespace: &KvNamespace, query: &Query) -> Result<Response, Rejection> {
    let KeyPage { keys, cursor } = namespace.list(query, Caller::RestApi).await?;
    let info = json!({ "count": keys.len(), "cursor": cursor.unwrap_or_default() });
    Ok(success_with_info(&json!(keys), &info))
}

/// Reads a put's payload from either a raw body or a multipart form with a `value` part and an
/// optional `metadata` part.
async fn read_upload(server: &Server, request: Request<Incoming>) -> Result<Upload, Rejection> {
    let expiration = parse_expiration(&Query::new(request.uri())?)?;
    let content_type = header_text(&request, CONTENT_TYPE)
        .unwrap_or_default()
        .to_owned();
    if !content_type.starts_with("multipart/form-data") {
        let bytes = body::read(request.into_body(), MAX_VALUE_BYTES, server.memory).await?;
        return Ok(Upload {
            bytes,
            metadata: None,
            expiration,
        });
    }

    let form = body::read(request.into_body(), MAX_FORM_BYTES, server.memory).await?;
    let parts = body::form_parts(&content_type, &form, ["value", "metadata"]);
    let Some([Some(value), metadata]) = parts else {
        return Err(Rejection::bad_request("The form has no part `value`"));
    };
    Ok(Upload {
        // Copy the value, since a slice would keep the whole form buffer alive.
        bytes: Bytes::copy_from_slice(value),
        metadata: metadata.map(|text| String::from_utf8_lossy(text).into_owned()),
        expiration,
    })
}

/// One entry in a bulk put request.
#[derive(Deserialize)]
struct KeyValue {
    key: String,
    value: String,
    #[serde(default)]
    base64: bool,
    metadata: Option<Value>,
    expiration: Option<u64>,
    expiration_ttl: Option<u64>,
}

async fn bulk_put(namespace: &KvNamespace, body: Incoming) -> Result<Response, Rejection> {
    let pairs: Vec<KeyValue> = body::read_json(body, MAX_BULK_BYTES, namespace.memory).await?;
    check_bulk_write(pairs.len())?;

    let mut operations = Vec::new();
    for pair in pairs {
        let bytes = if pair.base64 {
            BASE64_STANDARD
                .decode(pair.value)
                .map_err(|_| Rejection::bad_request("Invalid base64"))?
        } else {
            pair.value.into_bytes()
        };
        let upload = Upload {
            bytes: bytes.into(),
            metadata: pair.metadata.map(|metadata| metadata.to_string()),
            expiration: Expiration::new(pair.expiration, pair.expiration_ttl),
        };
        operations.push(namespace.checked_put(&pair.key, upload)?);
    }
    bulk_write(namespace, operations).await
}

async fn bulk_delete(namespace: &KvNamespace, body: Incoming) -> Result<Response, Rejection> {
    let keys: Vec<String> = body::read_json(body, MAX_BULK_BYTES, namespace.memory).await?;
    check_bulk_write(keys.len())?;

    let mut operations = Vec::new();
    for key in &keys {
        operations.push(checked_delete(key)?);
    }
    bulk_write(namespace, operations).await
}

/// Runs puts or deletes concurrently and responds with the success count and the keys that failed.
async fn bulk_write(
    namespace: &KvNamespace,
    operations: Vec<Operation>,
) -> Result<Response, Rejection> {
    let mut success_count = 0_usize;
    let mut failed_keys = Vec::new();
    for write in namespace.execute(operations).await? {
        match write.failure {
            None => success_count += 1,
            Some(_) => failed_keys.push(write.entry.key),
        }
    }

    let result = json!({ "successful_key_count": success_count, "unsuccessful_keys": failed_keys });
    Ok(success(&result))
}

async fn bulk_get(namespace: &KvNamespace, body: Incoming) -> Result<Response, Rejection> {
    let request = body::read_json(body, MAX_BULK_BYTES, namespace.memory).await?;
    let values = namespace.bulk_get(request).await?;
    Ok(success(&json!({ "values": values })))
}

fn success(result: &Value) -> Response {
    json(&json!({ "success": true, "errors": [], "messages": [], "result": result }))
}

fn success_with_info(result: &Value, info: &Value) -> Response {
    json(&json!({
        "success": true,
        "errors": [],
        "messages": [],
        "result": result,
        "result_info": info,
    }))
}

fn failure(rejection: &Rejection) -> Response {
    // Map a 404 to `KEY_NOT_FOUND`, and otherwise use the HTTP status as the error code. The only
    // other code that Cloudflare documents is 10000, which makes wrangler prompt for a new login.
    let code = match rejection.status {
        StatusCode::NOT_FOUND => KEY_NOT_FOUND,
        other => other.as_u16(),
    };

    let mut response = json(&json!({
        "success": false,
        "errors": [{ "code": code, "message": rejection.message }],
        "messages": [],
        "result": null,
    }));
    *response.status_mut() = rejection.status;
    response
}
