//! Implements `edgelag play`, which teaches stale reads in the browser with a game, lessons, and a
//! scenario playground.
//!
//! `pages` builds and serves the HTML, as configured by `PlayArgs`. [`playground`] is the backend,
//! and runs natively or as WebAssembly. It offers a `Library` of examples and `Lesson`s.
//! [`recording`] captures one key's events as a `Recording` for animation, and [`theory`] computes
//! analytical results to compare with the simulation.
//!
//! Start reading at `playground::handle_request`.

#[cfg(feature = "pages")]
mod pages;
pub mod playground;
pub mod recording;
pub mod theory;

#[cfg(feature = "pages")]
pub use pages::{PlayArgs, play};
