//! End-to-end parser tests. The expected output is derived by hand from the input.

mod layers;
mod messages;
mod model;
