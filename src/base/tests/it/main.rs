//! Integration tests, built as a single binary with one module per topic.

#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

mod distributions;
