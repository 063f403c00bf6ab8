//! Weighted samples of large traffic: beside full runs, beside formulas, and what they reject.

mod beside_full;
mod couplings;
mod long_effects;
mod plans;
mod properties;
mod rare_events;
mod servers;
mod weights;
