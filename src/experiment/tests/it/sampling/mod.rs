//! Intervals and thresholds of weighted samples.

mod coverage;
mod observers;
