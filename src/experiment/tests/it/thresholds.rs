//! Tests threshold verdicts and the search for the best passing case.

mod checks;
mod incidents;
mod interim_analyses;
mod rounds;
mod untested;
