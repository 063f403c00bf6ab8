//! Tests how the CLI reports flows.

mod commands;
mod summary;
