//! What every part of edgelag uses.
//!
//! From the lowest layer up: quantities and random streams (`base`); the event queue, distributions
//! and statistics (`engine`, `dist`, `stats`); what is simulated (`model`); what has committed, and
//! how stale a read is (`truth`); what is counted (`observe`); and a scenario after all checks
//! (`case`).

pub mod base;
pub mod case;
pub mod dist;
pub mod engine;
pub mod model;
pub mod observe;
pub mod stats;
pub mod truth;
