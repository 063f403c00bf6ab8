//! The pages of `edgelag play`, and their server.

mod engine;
mod game;
mod play;
mod script;

pub use play::{PlayArgs, play};
