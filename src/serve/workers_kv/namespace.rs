//! KV operations shared by the binding protocol and the REST API. Each operation checks the request
//! against the Workers KV limits, then forwards it to the store.

use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use edgelag_base::Duration;

use super::limits::{self, Expiration, Limits, MAX_LIST_KEYS, MAX_VALUE_BYTES};
use crate::clock::unix_seconds;
use crate::http::rejection::Rejection;
use crate::http::request::Query;
use crate::http::server::Server;
use crate::scenario::EntryPoint;
use crate::store::{
    Action, CompletedOp, Content, ListQuery, MemoryLimit, NewValue, Operation, StoreClient,
};

/// A handle to one namespace in one session, as seen from one client location.
pub(super) struct KvNamespace {
    store: StoreClient,
    entry_point: EntryPoint,
    limits: Limits,
    pub(super) memory: MemoryLimit,
}

/// A put's payload, before validation.
pub(super) struct Upload {
    pub(super) bytes: Bytes,
    /// Serialized JSON.
    pub(super) metadata: Option<String>,
    pub(super) expiration: Option<Expiration>,
}

/// The request body for a bulk get.
#[derive(Deserialize)]
pub(super) struct BulkGet {
    keys: Vec<String>,
    #[serde(rename = "type")]
    value_type: Option<String>,
    #[serde(rename = "withMetadata", default)]
    with_metadata: bool,
    /// The cache TTL in seconds, as a JSON number or string.
    #[serde(rename = "cacheTtl")]
    cache_ttl: Option<Value>,
}

/// The value format in a bulk get response.
#[derive(Clone, Copy)]
enum ValueType {
    Text,
    Json,
}

/// The API that a list request came through.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Caller {
    Worker,
    RestApi,
}

/// One page of list results.
pub(super) struct KeyPage {
    pub(super) keys: Vec<KeyInfo>,
    /// The pagination cursor for the next page, or `None` on the last page.
    pub(super) cursor: Option<String>,
}

/// One entry in a list response.
#[derive(Serialize)]
pub(super) struct KeyInfo {
    name: String,
    /// A Unix timestamp, in seconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    expiration: Option<u64>,
    /// A JSON-encoded string for Workers, or parsed JSON for the REST API.
    #[serde(skip_serializing_if = "Option::is_none")]
    metadata: Option<Value>,
}

impl KvNamespace {
    pub(super) fn new(server: &Server, entry_point: EntryPoint, store: StoreClient) -> KvNamespace {
        let system = server.scenario.case.namespaces[entry_point.namespace]
            .limits
            .as_ref();
        KvNamespace {
            store,
            entry_point,
            limits: Limits::new(system),
            memory: server.memory,
        }
    }

    /// Reads one key. `cache_ttl` is in seconds.
    pub(super) async fn get(
        &self,
        key: &str,
        cache_ttl: Option<u64>,
    ) -> Result<CompletedOp, Rejection> {
        self.execute_one(self.checked_get(key, cache_ttl)?).await
    }

    pub(super) async fn put(&self, key: &str, upload: Upload) -> Result<CompletedOp, Rejection> {
        self.execute_one(self.checked_put(key, upload)?).await
    }

    pub(super) async fn delete(&self, key: &str) -> Result<CompletedOp, Rejection> {
        self.execute_one(checked_delete(key)?).await
    }

    /// Reads several keys concurrently. Missing keys map to JSON `null`.
    pub(super) async fn bulk_get(&self, request: BulkGet) -> Result<Map<String, Value>, Rejection> {
        limits::check_bulk_get(request.keys.len())?;
        let value_type = ValueType::parse(request.value_type.as_deref().unwrap_or("text"))?;
        let cache_ttl = request.cache_ttl.as_ref().map(parse_seconds);

        let mut operations = Vec::new();
        for key in &request.keys {
            operations.push(self.checked_get(key, cache_ttl)?);
        }
        let reads = self.execute(operations).await?;

        let mut size = 0;
        for read in &reads {
            check_success(read)?;
            size += read
                .content
                .as_ref()
                .map_or(0, |content| content.bytes.len());
        }
        if size > MAX_VALUE_BYTES {
            return Err(Rejection::too_large(
                "Total size of request exceeds the limit of 25MB",
            ));
        }
        // Check the memory limit first. Unlike a single get, a bulk get copies each value and holds
        // the copies until the client reads the response.
        self.memory.check()?;

        let mut values = Map::new();
        for read in reads {
            let value = match &read.content {
                None => Value::Null,
                Some(content) if request.with_metadata => json!({
                    "value": value_type.decode(content)?,
                    "metadata": parse_metadata(content.metadata.as_deref()),
                }),
                Some(content) => value_type.decode(content)?,
            };
            values.insert(read.entry.key, value);
        }
        Ok(values)
    }

    pub(super) async fn list(&self, query: &Query, caller: Caller) -> Result<KeyPage, Rejection> {
        let limit_name = match caller {
            Caller::Worker => "key_count_limit",
            Caller::RestApi => "limit",
        };
        let limit = query.number(limit_name)?.unwrap_or(MAX_LIST_KEYS as u64);
        limits::check_page_size(limit_name, limit)?;

        let list_query = ListQuery {
            entry_point: self.entry_point.clone(),
            // A Worker's list results can lag writes by up to 60 s
            // (developers.cloudflare.com/kv/api/list-keys, archived 2025).
            uses_cache: caller == Caller::Worker,
            prefix: query.get("prefix").unwrap_or_default().to_owned(),
            after: query.get("cursor").map(decode_cursor).transpose()?,
            limit: limit as usize,
        };
        let page = self.store.list(list_query).await?;

        let cursor = match page.keys.last() {
            Some(last) if !page.is_last => Some(BASE64_URL_SAFE_NO_PAD.encode(&last.name)),
            _ => None,
        };
        let mut keys = Vec::new();
        for key in page.keys {
            let metadata = key.metadata.map(|text| match caller {
                Caller::Worker => Value::String(text),
                Caller::RestApi => parse_metadata(Some(&text)),
            });
            keys.push(KeyInfo {
                name: key.name,
                expiration: key.expiration,
                metadata,
            });
        }
        Ok(KeyPage { keys, cursor })
    }

    /// Runs `operations` concurrently. Individual operations may have failed even if this returns
    /// `Ok`.
    pub(super) async fn execute(
        &self,
        operations: Vec<Operation>,
    ) -> Result<Vec<CompletedOp>, Rejection> {
        Ok(self
            .store
            .execute(self.entry_point.clone(), operations)
            .await?)
    }

    async fn execute_one(&self, operation: Operation) -> Result<CompletedOp, Rejection> {
        let completed = self.execute(vec![operation]).await?.remove(0);
        check_success(&completed)?;
        Ok(completed)
    }

    fn checked_get(&self, key: &str, cache_ttl: Option<u64>) -> Result<Operation, Rejection> {
        limits::check_key(key)?;
        let cache_ttl = cache_ttl.map(duration_from_secs);
        if let Some(ttl) = cache_ttl {
            self.limits.check_cache_ttl(ttl)?;
        }
        Ok(Operation {
            key: key.to_owned(),
            action: Action::Get { cache_ttl },
        })
    }

    pub(super) fn checked_put(&self, key: &str, upload: Upload) -> Result<Operation, Rejection> {
        limits::check_metadata(upload.metadata.as_deref().unwrap_or_default())?;
        limits::check_key(key)?;
        self.limits.check_value(&upload.bytes)?;

        let mut value = NewValue {
            bytes: upload.bytes,
            metadata: upload.metadata,
            ttl: None,
            expiration: None,
        };
        if let Some(expiration) = upload.expiration {
            // Workers compute `expiration` from wall-clock time, even if the session clock has been
            // advanced.
            let now = unix_seconds();
            let seconds = self.limits.seconds_until(expiration, now)?;
            value.ttl = Some(duration_from_secs(seconds));
            value.expiration = Some(now.saturating_add(seconds));
        }
        Ok(Operation {
            key: key.to_owned(),
            action: Action::Put(value),
        })
    }
}

pub(super) fn checked_delete(key: &str) -> Result<Operation, Rejection> {
    limits::check_key(key)?;
    Ok(Operation {
        key: key.to_owned(),
        action: Action::Delete,
    })
}

fn check_success(operation: &CompletedOp) -> Result<(), Rejection> {
    match operation.failure {
        Some(failure) => Err(failure.into()),
        None => Ok(()),
    }
}

impl ValueType {
    fn parse(name: &str) -> Result<ValueType, Rejection> {
        match name {
            "text" => Ok(ValueType::Text),
            "json" => Ok(ValueType::Json),
            _ => Err(Rejection::bad_request(format!(
                "{name:?} is not a valid type. Use \"json\" or \"text\""
            ))),
        }
    }

    fn decode(self, content: &Content) -> Result<Value, Rejection> {
        match self {
            ValueType::Text => Ok(String::from_utf8_lossy(&content.bytes).into()),
            ValueType::Json => serde_json::from_slice(&content.bytes).map_err(|_| {
                Rejection::bad_request(
                    "At least one of the requested keys corresponds to a non-json value",
                )
            }),
        }
    }
}

/// Parses a put's `expiration` and `expiration_ttl` query parameters.
pub(super) fn parse_expiration(query: &Query) -> Result<Option<Expiration>, Rejection> {
    Ok(Expiration::new(
        query.number("expiration")?,
        query.number("expiration_ttl")?,
    ))
}

/// Parses metadata as JSON, returning `null` if it is missing or malformed.
pub(super) fn parse_metadata(metadata: Option<&str>) -> Value {
    metadata
        .and_then(|text| serde_json::from_str(text).ok())
        .unwrap_or_default()
}

fn decode_cursor(cursor: &str) -> Result<String, Rejection> {
    if let Ok(bytes) = BASE64_URL_SAFE_NO_PAD.decode(cursor)
        && let Ok(key) = String::from_utf8(bytes)
    {
        return Ok(key);
    }
    Err(Rejection::bad_request("Invalid cursor"))
}

/// Parses whole seconds from a JSON number or string. Invalid input yields 0, which normally fails
/// the minimum TTL check.
fn parse_seconds(value: &Value) -> u64 {
    match value {
        Value::String(text) => text.parse().unwrap_or(0),
        other => other.as_u64().unwrap_or(0),
    }
}

fn duration_from_secs(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}
