//! Errors and warnings of loading. Those tested through `edgelag check` are in the root package.

mod capacity;
mod warnings;
