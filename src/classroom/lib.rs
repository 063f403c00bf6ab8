//! Eventual consistency to try and to learn: `edgelag play`.

mod catch;
mod engine;
mod play;

pub use play::{PlayArgs, play};
