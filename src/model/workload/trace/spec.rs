//! Trace settings of a scenario.

use std::borrow::Cow;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{self, Visitor};
use serde::{Deserialize, Deserializer};

use edgelag_base::{Duration, InputError, defaults};

use super::time_unit::TimeUnit;

/// A trace to replay instead of `arrivals` and `mix`.
#[derive(Clone, PartialEq, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TraceSpec {
    /// CSV file, sorted by time, or an nginx, Apache, CloudFront or Cloudflare log; plain or
    /// compressed with gzip. The path is relative to the scenario.
    pub(crate) file: String,
    /// Whether the first line contains column names; default true. Without them, `columns` must
    /// give column numbers.
    #[serde(default = "defaults::yes")]
    pub(crate) header: bool,
    /// Columns by name or number. Required only for columns whose names differ from the defaults.
    #[serde(default)]
    pub(crate) columns: ColumnsSpec,
    /// Unit of numeric times; default seconds. Dates such as `2024-05-01T00:00:01.250Z` are also
    /// accepted.
    #[serde(default)]
    pub(crate) unit: TimeUnit,
    /// Time in the file at which a trial starts, in the format of the file; default: the time of
    /// the first row. Earlier rows are skipped.
    pub(crate) start: Option<String>,
    /// Timestamp resolution. Rows with the same timestamp are spread evenly over this period, in
    /// file order; "0s" leaves them unchanged. By default, whole seconds and whole minutes are
    /// recognized in long traces with reads and writes, unless they are written with decimals.
    pub(crate) resolution: Option<Duration>,
}

/// Columns by name in the first line, or by number from 1.
#[derive(Clone, PartialEq, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ColumnsSpec {
    /// Start time of the operation; default `time`.
    pub(crate) time: Option<ColumnRef>,
    /// Key, any text; default `key`.
    pub(crate) key: Option<ColumnRef>,
    /// Location of the client; default `location`. Without this column, locations are drawn by
    /// the weights in `at`.
    pub(crate) location: Option<ColumnRef>,
    /// Operation type; default `operation`, then `op`. Without this column, all rows are reads.
    pub(crate) operation: Option<ColumnRef>,
    /// Value size in bytes; default `size`. The first size in the file applies to the key.
    pub(crate) size: Option<ColumnRef>,
    /// Time to live in caches, in seconds regardless of `unit`; default `ttl`. The
    /// TTL of a read applies to the edge cache entry it fills. The TTL of a write or update applies
    /// in all tiers, unless a read sets another one. Empty or 0 uses the TTL of the tier.
    pub(crate) ttl: Option<ColumnRef>,
    /// Time after which a written value expires, in seconds regardless of `unit`;
    /// default `expires`. Empty or 0 uses `expires` of the clients.
    pub(crate) expires: Option<ColumnRef>,
}

/// How a scenario selects a column of a trace.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum ColumnRef {
    /// By the name in the first line.
    Name(String),
    /// By number, from 1.
    Number(usize),
}

// By hand, because an untagged enum would only report that no variant matches.
impl<'de> Deserialize<'de> for ColumnRef {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<ColumnRef, D::Error> {
        deserializer.deserialize_any(ColumnRefVisitor)
    }
}

struct ColumnRefVisitor;

impl Visitor<'_> for ColumnRefVisitor {
    type Value = ColumnRef;

    fn expecting(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str("a column name or number")
    }

    fn visit_str<E: de::Error>(self, name: &str) -> Result<ColumnRef, E> {
        Ok(ColumnRef::Name(name.to_owned()))
    }

    fn visit_i64<E: de::Error>(self, number: i64) -> Result<ColumnRef, E> {
        if let Ok(number @ 1..) = usize::try_from(number) {
            return Ok(ColumnRef::Number(number));
        }

        let error = InputError::new(format!("invalid column number {number}"));
        Err(E::custom(error.help("column numbers start at 1")))
    }
}

impl JsonSchema for ColumnRef {
    fn schema_name() -> Cow<'static, str> {
        "Column".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "anyOf": [{ "type": "string" }, { "type": "integer", "minimum": 1 }] })
    }
}
