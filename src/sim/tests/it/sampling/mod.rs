//! Weighted samples of large traffic: beside full runs, beside formulas, and what they reject.

mod couplings;
mod long_effects;
mod matches_full_run;
mod plans;
mod properties;
mod rare_events;
mod servers;
mod weights;
