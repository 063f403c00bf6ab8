//! Intervals and goals of weighted samples.

mod coverage;
mod observers;
