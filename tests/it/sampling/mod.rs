//! Weighted samples of large traffic: beside full runs, beside formulas, and what they refuse.

mod beside_full;
mod commands;
mod comparison;
mod couplings;
mod coverage;
mod evidence;
mod laws;
mod long_effects;
mod memory;
mod observers;
mod plans;
mod servers;
mod weights;
