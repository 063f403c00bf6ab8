//! The protocol between workerd and a KV namespace: one request for each call of a Worker.

use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use hyper::body::Incoming;
use hyper::header::{HeaderName, HeaderValue};
use hyper::{Method, Request, StatusCode};
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::kv_limits::{BULK_GET_KEYS, LIST_KEYS, METADATA_BYTES, VALUE_BYTES};
use super::miniflare;
use super::rejection::{Rejection, reject_if};
use super::request::{Query, segments};
use super::server::{Answered, Server, Target, json, ok};
use super::store_client::{
    Action, Answer, Expiration, ListQuery, ListedKey, NewValue, StoreRequest,
};
use super::values::Content;
use edgelag_core::base::{LocationIx, Span};

const METADATA: HeaderName = HeaderName::from_static("cf-kv-metadata");

/// Answers a request of a Worker.
pub(super) async fn answer(
    server: &Server,
    request: Request<Incoming>,
    location: Option<LocationIx>,
) -> Result<Answered, Rejection> {
    let request = miniflare::original(request)?;
    let target = &Target {
        server,
        place: server.place(&request, location)?,
        store: server.store(&request)?,
    };
    let query = Query::of(request.uri())?;
    let path = segments(request.uri())?;
    match (request.method().clone(), &path[..]) {
        (Method::GET, [root]) if root.is_empty() => list(target, &query).await,
        (Method::POST, [bulk, get]) if (bulk.as_str(), get.as_str()) == ("bulk", "get") => {
            get_several(target, request.into_body()).await
        }
        (method, [key]) => match method {
            Method::GET => get(target, key, &query).await,
            Method::PUT => put(target, key, &query, request).await,
            Method::DELETE => {
                let deleted = target.operate(key, Action::Delete).await?;
                Ok(with_verdict(ok(""), &deleted))
            }
            _ => Err(Rejection::new(
                StatusCode::METHOD_NOT_ALLOWED,
                "Method Not Allowed",
            )),
        },
        _ => Err(Rejection::new(StatusCode::NOT_FOUND, "Not Found")),
    }
}

async fn get(target: &Target<'_>, key: &str, query: &Query) -> Result<Answered, Rejection> {
    let cache_ttl = query.number("cache_ttl")?.map(cache_ttl);
    let found = target.operate(key, Action::Get { cache_ttl }).await?;
    let mut answer = ok(found
        .content
        .as_ref()
        .map(|content| content.bytes.clone())
        .unwrap_or_default());
    match &found.content {
        None => *answer.status_mut() = StatusCode::NOT_FOUND,
        Some(content) => {
            let metadata = content
                .metadata
                .as_ref()
                .and_then(|text| HeaderValue::from_bytes(text.as_bytes()).ok());
            answer
                .headers_mut()
                .extend(metadata.map(|metadata| (METADATA, metadata)));
        }
    }
    Ok(with_verdict(answer, &found))
}

async fn put(
    target: &Target<'_>,
    key: &str,
    query: &Query,
    request: Request<Incoming>,
) -> Result<Answered, Rejection> {
    let metadata = request
        .headers()
        .get(METADATA)
        .map(|value| String::from_utf8_lossy(value.as_bytes()).into());
    let expiration = expiration(query.number("expiration")?, query.number("expiration_ttl")?);
    let metadata = check_metadata(metadata)?;
    let bytes = target
        .server
        .read_body(request.into_body(), VALUE_BYTES)
        .await?;
    let value = NewValue {
        bytes,
        metadata,
        expiration,
    };
    let written = target.operate(key, Action::Put(value)).await?;
    Ok(with_verdict(ok(""), &written))
}

/// The body of a request for several keys.
#[derive(Deserialize)]
pub(super) struct SeveralKeys {
    keys: Vec<String>,
    #[serde(rename = "type")]
    value_type: Option<String>,
    #[serde(rename = "withMetadata", default)]
    with_metadata: bool,
    /// Seconds, as a number or as text.
    #[serde(rename = "cacheTtl")]
    cache_ttl: Option<Value>,
}

async fn get_several(target: &Target<'_>, body: Incoming) -> Result<Answered, Rejection> {
    let body = target.server.read_body(body, 1 << 20).await?;
    let request = serde_json::from_slice(&body)
        .map_err(|error| Rejection::bad_request(format!("Invalid request: {error}")))?;
    Ok(json(&values(target, request).await?))
}

/// The values of several keys; null for those that were not found.
pub(super) async fn values(
    target: &Target<'_>,
    request: SeveralKeys,
) -> Result<Map<String, Value>, Rejection> {
    reject_if(request.keys.is_empty(), || {
        "You must request a minimum of 1 key".to_owned()
    })?;
    reject_if(request.keys.len() > BULK_GET_KEYS, || {
        format!("You can request a maximum of {BULK_GET_KEYS} keys")
    })?;
    let value_type = request.value_type.as_deref().unwrap_or("text");
    reject_if(!["text", "json"].contains(&value_type), || {
        format!("{value_type:?} is not a valid type. Use \"json\" or \"text\"")
    })?;
    let seconds = request
        .cache_ttl
        .map(|ttl| ttl.as_u64().or_else(|| ttl.as_str()?.parse().ok()));
    let cache_ttl = seconds.map(|seconds| cache_ttl(seconds.unwrap_or_default()));
    let reads = request
        .keys
        .iter()
        .map(|key| target.operation(key, Action::Get { cache_ttl }));
    let found = target.operate_all(reads.collect::<Result<_, _>>()?).await?;
    let sizes = found
        .iter()
        .filter_map(|answer| answer.content.as_ref())
        .map(|content| content.bytes.len());
    if sizes.sum::<usize>() > VALUE_BYTES {
        return Err(Rejection::too_large(
            "Total size of request exceeds the limit of 25MB",
        ));
    }
    let mut values = Map::new();
    for Answer { entry, content, .. } in found {
        let value = match &content {
            None => Value::Null,
            Some(content) => {
                let value = json_value(content, value_type)?;
                if request.with_metadata {
                    json!({ "value": value, "metadata": metadata_value(content.metadata.as_ref()) })
                } else {
                    value
                }
            }
        };
        values.insert(entry.key, value);
    }
    Ok(values)
}

/// Reads several keys at the same time.
fn json_value(content: &Content, value_type: &str) -> Result<Value, Rejection> {
    let message = "At least one of the requested keys corresponds to a non-json value";
    match value_type {
        "json" => {
            serde_json::from_slice(&content.bytes).map_err(|_| Rejection::bad_request(message))
        }
        _ => Ok(Value::String(
            String::from_utf8_lossy(&content.bytes).into_owned(),
        )),
    }
}

/// Metadata as JSON.
pub(super) fn metadata_value(metadata: Option<&String>) -> Value {
    metadata
        .and_then(|text| serde_json::from_str(text).ok())
        .unwrap_or_default()
}

async fn list(target: &Target<'_>, query: &Query) -> Result<Answered, Rejection> {
    let (keys, cursor) = list_page(target, query, true).await?;
    Ok(json(&match cursor {
        Some(cursor) => json!({ "keys": keys, "list_complete": false, "cursor": cursor }),
        None => json!({ "keys": keys, "list_complete": true }),
    }))
}

/// A page of a list, and the cursor of the next one, if any. It is for a Worker or for the REST
/// API.
pub(super) async fn list_page(
    target: &Target<'_>,
    query: &Query,
    by_worker: bool,
) -> Result<(Vec<ListedKey>, Option<String>), Rejection> {
    let limit_name = if by_worker {
        "key_count_limit"
    } else {
        "limit"
    };
    let limit = query.number(limit_name)?.unwrap_or(LIST_KEYS as u64);
    let invalid = |bound: &str| {
        format!("Invalid {limit_name} of {limit}. Please specify an integer {bound}.")
    };
    reject_if(limit == 0, || invalid("greater than 0"))?;
    reject_if(limit > LIST_KEYS as u64, || {
        invalid(&format!("less than {LIST_KEYS}"))
    })?;
    let decode = |cursor| String::from_utf8(BASE64_URL_SAFE_NO_PAD.decode(cursor).ok()?).ok();
    let after = query
        .get("cursor")
        .map(|cursor| decode(cursor).ok_or_else(|| Rejection::bad_request("Invalid cursor")));
    let prefix = query.get("prefix").unwrap_or_default().to_owned();
    let list = ListQuery {
        place: target.place.clone(),
        by_worker,
        prefix,
        after: after.transpose()?,
        limit: limit as usize,
    };
    let page = target
        .store
        .ask(|reply| StoreRequest::List(list, reply))
        .await?;
    let last = page.keys.last().filter(|_| !page.is_last);
    let cursor = last.map(|key| BASE64_URL_SAFE_NO_PAD.encode(&key.name));
    Ok((page.keys, cursor))
}

fn cache_ttl(seconds: u64) -> Span {
    Span::from_nanos(seconds.saturating_mul(1_000_000_000))
}

/// When a value expires. The time to live has precedence.
pub(super) fn expiration(at: Option<u64>, ttl: Option<u64>) -> Option<Expiration> {
    ttl.map(Expiration::After).or(at.map(Expiration::At))
}

/// Checks the size of metadata.
pub(super) fn check_metadata(metadata: Option<String>) -> Result<Option<String>, Rejection> {
    match &metadata {
        Some(text) if text.len() > METADATA_BYTES => Err(Rejection::too_large(format!(
            "Metadata length of {} exceeds limit of {METADATA_BYTES}.",
            text.len()
        ))),
        _ => Ok(metadata),
    }
}

/// Adds what the simulation knows about an operation.
fn with_verdict(mut answer: Answered, operation: &Answer) -> Answered {
    let entry = &operation.entry;
    let cause = entry
        .judgement
        .as_ref()
        .and_then(|judgement| judgement.cause.clone());
    // Workers see no other header than this one, as `cacheStatus` of `getWithMetadata`.
    let status = if operation.is_hit { "HIT" } else { "MISS" };
    let status = cause.as_ref().map_or_else(
        || status.to_owned(),
        |cause| format!("{status}; stale={cause}"),
    );
    let headers = [
        ("cf-cache-status", entry.judgement.as_ref().map(|_| status)),
        ("el-id", Some(entry.id.to_string())),
        ("el-latency-ms", Some(entry.latency_ms.to_string())),
        ("el-version", Some(entry.version.to_string())),
        ("el-stale", cause),
    ];
    for (name, value) in headers {
        let value = value.and_then(|value| HeaderValue::try_from(value).ok());
        answer
            .headers_mut()
            .extend(value.map(|value| (HeaderName::from_static(name), value)));
    }
    answer
}
