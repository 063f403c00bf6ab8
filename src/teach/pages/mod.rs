//! The pages of `edgelag play`, and their server.

mod catch;
mod engine;
mod play;
mod script;

pub use play::{PlayArgs, play};
