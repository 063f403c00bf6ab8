//! Integration tests, built as a single binary with one module per topic.

#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]
#![allow(
    clippy::needless_raw_string_hashes,
    reason = "snapbox writes its snapshots so"
)]

mod cost;
mod coverage;
mod evidence;
mod fast_forward;
mod flows;
mod percentiles;
mod sampling;
mod thresholds;
