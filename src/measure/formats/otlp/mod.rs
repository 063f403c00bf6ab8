//! Parsers for OpenTelemetry's OTLP/JSON encoding: <https://opentelemetry.io/docs/specs/otlp/>.
//!
//! The encoding omits default-valued fields, which is why many fields use `#[serde(default)]`.

mod common;
pub(super) mod metrics;
pub(super) mod spans;
