//! `edgelag play`: the game, the lessons and the playground.
//!
//! `pages` builds and serves what the browser shows. [`playground`] handles the requests of those
//! pages, natively or as WebAssembly, with the help of [`recording`] and [`theory`].

#[cfg(feature = "pages")]
mod pages;
pub mod playground;
pub mod recording;
pub mod theory;

#[cfg(feature = "pages")]
pub use pages::{PlayArgs, play};
