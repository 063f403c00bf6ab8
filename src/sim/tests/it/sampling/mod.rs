//! Checks weighted sampling against full runs and closed-form results, and tests which scenarios it
//! rejects.

mod couplings;
mod long_effects;
mod matches_full_run;
mod plans;
mod properties;
mod rare_events;
mod servers;
mod weights;
