//! Tests confidence intervals and thresholds under weighted sampling.

mod coverage;
mod observers;
