//! The paths of Cloudflare's REST API that `wrangler kv` uses. These requests enter at the location
//! of the first replica.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use hyper::body::{Bytes, Incoming};
use hyper::{Method, Request, StatusCode, header};
use serde::Deserialize;
use serde_json::{Value, json};

use super::binding::{SeveralKeys, check_metadata, expiration, list_page, metadata_value, values};
use super::kv_limits::{BULK_BYTES, BULK_KEYS, METADATA_BYTES, VALUE_BYTES};
use super::rejection::Rejection;
use super::request::{Query, form_parts};
use super::server::{Answered, Server, Target, json, ok, path_after};
use super::store_client::{Action, ListedKey, NewValue, Operation, StoreRequest};

/// The code of the API for a missing key.
const KEY_NOT_FOUND: u16 = 10_009;

/// Answers a request of the REST API.
pub(super) async fn answer(server: &Server, request: Request<Incoming>) -> Answered {
    match route(server, request).await {
        Ok(answer) => answer,
        Err(rejection) => {
            // The codes of other failures are not published, except 10000, after which wrangler
            // asks for a new login.
            let status = rejection.status;
            let code = if status == StatusCode::NOT_FOUND {
                KEY_NOT_FOUND
            } else {
                status.as_u16()
            };
            let errors = json!([{ "code": code, "message": rejection.message }]);
            let mut answer = json(
                &json!({ "success": false, "errors": errors, "messages": [], "result": null }),
            );
            *answer.status_mut() = rejection.status;
            answer
        }
    }
}

async fn route(server: &Server, request: Request<Incoming>) -> Result<Answered, Rejection> {
    let path = path_after(&request, 2)?;
    let path: Vec<&str> = path.iter().map(String::as_str).collect();
    let ["accounts", _, "storage", "kv", "namespaces", rest @ ..] = &path[..] else {
        return Err(not_found("Only the paths of KV namespaces are available"));
    };
    let method = request.method().clone();
    let [namespace, rest @ ..] = rest else {
        return namespaces(server, request).await;
    };
    let target = &Target {
        server,
        place: server.places.central(Some(namespace))?,
        store: server.store(&request)?,
    };
    match (method, rest) {
        (Method::GET, ["values", key]) => {
            let found = target.operate(key, Action::Get { cache_ttl: None }).await?;
            found
                .content
                .map(|content| ok(content.bytes.clone()))
                .ok_or_else(|| not_found("get: 'key not found'"))
        }
        (Method::GET, ["metadata", key]) => {
            let found = target.operate(key, Action::Get { cache_ttl: None }).await?;
            let content = found
                .content
                .ok_or_else(|| not_found("get: 'key not found'"))?;
            Ok(success(&metadata_value(content.metadata.as_ref())))
        }
        (Method::PUT, ["values", key]) => {
            let value = uploaded(server, request).await?;
            target.operate(key, Action::Put(value)).await?;
            Ok(success(&Value::Null))
        }
        (Method::DELETE, ["values", key]) => {
            target.operate(key, Action::Delete).await?;
            Ok(success(&Value::Null))
        }
        (Method::GET, ["keys"]) => list(target, &request).await,
        (Method::PUT, ["bulk"]) => put_several(target, request.into_body()).await,
        (Method::POST, ["bulk", "get"]) => get_several(target, request.into_body()).await,
        (Method::DELETE, ["bulk"]) | (Method::POST, ["bulk", "delete"]) => {
            let keys: Vec<String> = parsed(server, request.into_body()).await?;
            operate(
                target,
                keys.iter().map(|key| target.operation(key, Action::Delete)),
            )
            .await
        }
        (Method::DELETE, []) => Err(Rejection::bad_request(
            "The scenario defines the namespaces",
        )),
        _ => Err(not_found("This path of the API is not available")),
    }
}

/// Lists the namespaces. A new one gets its title as identifier: the scenario defines what it
/// stands for.
async fn namespaces(server: &Server, request: Request<Incoming>) -> Result<Answered, Rejection> {
    #[derive(Deserialize)]
    struct Title {
        title: String,
    }
    let describe = |name: &str| json!({ "id": name, "title": name, "supports_url_encoding": true });
    if request.method() == Method::POST {
        let Title { title } = parsed(server, request.into_body()).await?;
        server.places.central(Some(&title))?;
        return Ok(success(&describe(&title)));
    }
    let query = Query::of(request.uri())?;
    let is_first_page = query.number("page")?.unwrap_or(1) <= 1;
    let names = server
        .places
        .namespace_names()
        .iter()
        .filter(|_| is_first_page);
    let all: Vec<Value> = names.map(|name| describe(name)).collect();
    let count = all.len();
    Ok(with_info(
        &all.into(),
        &json!({ "count": count, "total_count": count, "page": 1, "per_page": 1000 }),
    ))
}

async fn list(target: &Target<'_>, request: &Request<Incoming>) -> Result<Answered, Rejection> {
    let (keys, cursor) = list_page(target, &Query::of(request.uri())?, false).await?;
    let describe = |ListedKey {
                        name,
                        expiration,
                        metadata,
                    }| {
        json!(ListedKey {
            name,
            expiration,
            metadata: metadata.map(|text| metadata_value(Some(&text)))
        })
    };
    let info = json!({ "count": keys.len(), "cursor": cursor.unwrap_or_default() });
    Ok(with_info(&keys.into_iter().map(describe).collect(), &info))
}

/// The value of a put: the whole body, or the parts of a form with metadata.
async fn uploaded(server: &Server, request: Request<Incoming>) -> Result<NewValue, Rejection> {
    let query = Query::of(request.uri())?;
    let expiration = expiration(query.number("expiration")?, query.number("expiration_ttl")?);
    let content_type = request
        .headers()
        .get(header::CONTENT_TYPE)
        .and_then(|value| value.to_str().ok());
    let content_type = content_type
        .filter(|text| text.starts_with("multipart/form-data"))
        .map(str::to_owned);
    let Some(content_type) = content_type else {
        let bytes = server.read_body(request.into_body(), VALUE_BYTES).await?;
        return Ok(NewValue {
            bytes,
            metadata: None,
            expiration,
        });
    };
    // The form adds a few lines around both parts.
    let body = server
        .read_body(request.into_body(), VALUE_BYTES + METADATA_BYTES + 4_096)
        .await?;
    let parts = form_parts(&content_type, &body, ["value", "metadata"]);
    let Some([Some(value), metadata]) = parts else {
        return Err(Rejection::bad_request("The form has no part `value`"));
    };
    let metadata = check_metadata(metadata.map(|text| String::from_utf8_lossy(text).into_owned()))?;
    Ok(NewValue {
        bytes: body.slice_ref(value),
        metadata,
        expiration,
    })
}

/// A key and its value in a bulk put.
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

async fn put_several(target: &Target<'_>, body: Incoming) -> Result<Answered, Rejection> {
    let pairs: Vec<KeyValue> = parsed(target.server, body).await?;
    let operation = |pair: KeyValue| {
        let bytes = if pair.base64 {
            BASE64_STANDARD
                .decode(pair.value)
                .map_err(|_| Rejection::bad_request("Invalid base64"))?
        } else {
            pair.value.into_bytes()
        };
        let metadata = check_metadata(pair.metadata.map(|metadata| metadata.to_string()))?;
        let expiration = expiration(pair.expiration, pair.expiration_ttl);
        let value = NewValue {
            bytes: Bytes::from(bytes),
            metadata,
            expiration,
        };
        target.operation(&pair.key, Action::Put(value))
    };
    operate(target, pairs.into_iter().map(operation)).await
}

/// Executes several puts or deletes at the same time.
async fn operate(
    target: &Target<'_>,
    operations: impl Iterator<Item = Result<Operation, Rejection>>,
) -> Result<Answered, Rejection> {
    let operations: Vec<Operation> = operations.collect::<Result<_, _>>()?;
    if operations.len() > BULK_KEYS {
        return Err(Rejection::bad_request(format!(
            "A request can contain at most {BULK_KEYS} keys"
        )));
    }
    let count = operations.len();
    let answers = target
        .store
        .ask(|reply| StoreRequest::Operate(operations, reply))
        .await?;
    let failed = answers
        .into_iter()
        .filter(|answer| answer.failure.is_some());
    let unsuccessful: Vec<String> = failed.map(|answer| answer.entry.key).collect();
    let successful = count - unsuccessful.len();
    Ok(success(
        &json!({ "successful_key_count": successful, "unsuccessful_keys": unsuccessful }),
    ))
}

async fn get_several(target: &Target<'_>, body: Incoming) -> Result<Answered, Rejection> {
    let request: SeveralKeys = parsed(target.server, body).await?;
    Ok(success(
        &json!({ "values": values(target, request).await? }),
    ))
}

/// Parses the JSON body of a request.
async fn parsed<T: for<'de> Deserialize<'de>>(
    server: &Server,
    body: Incoming,
) -> Result<T, Rejection> {
    let body = server.read_body(body, BULK_BYTES).await?;
    serde_json::from_slice(&body)
        .map_err(|error| Rejection::bad_request(format!("Invalid request: {error}")))
}

fn not_found(message: &str) -> Rejection {
    Rejection::new(StatusCode::NOT_FOUND, message)
}

fn success(result: &Value) -> Answered {
    json(&json!({ "success": true, "errors": [], "messages": [], "result": result }))
}

fn with_info(result: &Value, info: &Value) -> Answered {
    json(&json!({
        "success": true,
        "errors": [],
        "messages": [],
        "result": result,
        "result_info": info,
    }))
}
