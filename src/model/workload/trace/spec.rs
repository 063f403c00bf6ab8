//! The schema for a scenario's `trace` table.

use std::borrow::Cow;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{self, Visitor};
use serde::{Deserialize, Deserializer};

use edgelag_base::{Duration, InputError, defaults};

use super::time_unit::TimeUnit;

/// A recorded workload to replay in place of `arrivals` and `mix`.
#[derive(Clone, PartialEq, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TraceSpec {
    /// Path to the trace, relative to the scenario. Use a CSV file sorted by time, or an nginx,
    /// Apache, CloudFront, or Cloudflare log. The file may be gzipped.
    pub(crate) file: String,
    /// Whether the file starts with a header row; default true. If false, `columns` must select
    /// columns by number.
    #[serde(default = "defaults::yes")]
    pub(crate) header: bool,
    /// Column mapping, by name or number. You can omit columns that use the default names.
    #[serde(default)]
    pub(crate) columns: ColumnsSpec,
    /// Unit for numeric timestamps; default seconds. Timestamps can also be dates, such as
    /// `2024-05-01T00:00:01.250Z`.
    #[serde(default)]
    pub(crate) unit: TimeUnit,
    /// Timestamp at which replay starts, in the file's own format; default: the first row's
    /// timestamp. Earlier rows are skipped.
    pub(crate) start: Option<String>,
    /// Timestamp resolution. Rows that share a timestamp are spaced evenly across this interval in
    /// file order; "0s" turns this off. By default, edgelag detects rounding to seconds or minutes
    /// in long traces that mix reads and writes, unless the timestamps have decimals.
    pub(crate) resolution: Option<Duration>,
}

/// Trace columns, each selected by header name or by number, starting at 1.
#[derive(Clone, PartialEq, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ColumnsSpec {
    /// Operation start time; default `time`.
    pub(crate) time: Option<ColumnRef>,
    /// Key name, which can be any text; default `key`.
    pub(crate) key: Option<ColumnRef>,
    /// Client location; default `location`. If the column is absent, locations are chosen at random
    /// using the weights in `at`.
    pub(crate) location: Option<ColumnRef>,
    /// Operation type; default `operation`, then `op`. If the column is absent, every row is a
    /// read.
    pub(crate) operation: Option<ColumnRef>,
    /// Value size in bytes; default `size`. Each key keeps the first size recorded for it.
    pub(crate) size: Option<ColumnRef>,
    /// Cache TTL, in seconds regardless of `unit`; default `ttl`. A read's TTL applies to the edge
    /// cache entry that it fills. A write's or update's TTL applies to every tier unless a read
    /// overrides it. An empty field or 0 falls back to the tier's TTL.
    pub(crate) ttl: Option<ColumnRef>,
    /// Lifetime of the written value, in seconds regardless of `unit`; default `expires`. An empty
    /// field or 0 falls back to the client group's `expires`.
    pub(crate) expires: Option<ColumnRef>,
}

/// A trace column selector.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum ColumnRef {
    /// A header name.
    Name(String),
    /// A one-based column number.
    Number(usize),
}

// Implemented manually because `#[serde(untagged)]` only reports that no variant matched.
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
