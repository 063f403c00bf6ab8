//! Tests load-time errors and warnings. Tests that go through `edgelag check` live in the root
//! package.

mod capacity;
mod warnings;
