//! Checks of thresholds, and the search for the best case that meets them.

mod checks;
mod incidents;
mod looks;
mod rounds;
mod untested;
