//! Checks of thresholds, and the search for the best case that meets them.

mod checks;
mod incidents;
mod interim_analyses;
mod rounds;
mod untested;
