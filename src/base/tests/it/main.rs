//! The integration tests of this crate: one binary with a module per topic.

#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

mod distributions;
