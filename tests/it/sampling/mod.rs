//! Weighted samples of large traffic: beside full runs, beside formulas, and what they refuse.

mod couplings;
mod evidence;
mod beside_full;
mod coverage;
mod laws;
mod memory;
mod observers;
mod plans;
mod servers;
mod weights;
