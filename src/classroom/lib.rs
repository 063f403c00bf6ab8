//! Eventual consistency to try and to learn: `edgelag play` and `edgelag learn`.

mod catch;
mod engine;
mod learn;
mod play;

pub use learn::{LearnArgs, learn};
pub use play::{PlayArgs, play};
