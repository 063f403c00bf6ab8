//! Eventual consistency to try and to learn: `edgelag play`.

mod catch;
mod common;
mod engine;
mod play;
mod playback;

pub use play::{PlayArgs, play};
pub use playback::playback_script;
