//! Builds and serves the `edgelag play` web pages.

mod engine;
mod game;
mod play;
mod script;

pub use play::{PlayArgs, play};
