//! The JSON encoding of OpenTelemetry: <https://opentelemetry.io/docs/specs/otlp/>. It omits all
//! fields that have their default value.

mod common;
pub(super) mod metrics;
pub(super) mod spans;
