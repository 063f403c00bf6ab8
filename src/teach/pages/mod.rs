//! The pages of `edgelag play`, and their server.

mod catch;
mod common;
mod engine;
mod play;
mod playback;

pub use play::{PlayArgs, play};
pub use playback::playback_script;
