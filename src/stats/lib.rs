//! Turns results from independent trials into estimates with confidence intervals.
//!
//! Operations within a trial are correlated through shared caches, queues, and faults, so the
//! estimators treat each trial as one observation. Intervals are `(lower, upper)` pairs.
//!
//! - `IntervalEstimate` is a value with its 95% confidence interval.
//! - `TrialEstimate` adds the per-trial variation needed for paired comparisons.
//! - `Histogram` records durations for quantile estimation.
//! - `KaplanMeier` handles right-censored durations.
//!
//! Start reading at `estimate_ratio` in `estimate.rs`.

mod buckets;
mod censored;
mod change_point;
mod combine;
mod estimate;
mod even_split;
mod histogram;
mod interim;
mod kaplan_meier;
mod paired;
mod pooled;
mod quantile_interval;
mod quantiles;
mod sampling_distributions;
mod sparse;
mod variation;

pub use buckets::{CountedValue, Resolution};
pub(crate) use censored::CensoredQuantile;
pub use censored::{CensoredDuration, censored_quantiles};
pub use change_point::{Baseline, Counts, constant_runs};
pub use estimate::{
    IntervalEstimate, TrialEstimate, estimate_by_jackknife, estimate_fraction, estimate_ratio,
    fraction_with_interval, ratio_with_interval,
};
pub use even_split::EvenSplit;
pub use histogram::{Histogram, RunningQuantile};
pub use interim::InterimAnalyses;
pub use kaplan_meier::{CensoredSample, KaplanMeier};
pub use paired::{Difference, Outcomes, difference};
pub(crate) use quantile_interval::QuantileInterval;
pub use quantiles::weighted_quantiles;
pub use sparse::SparseHistogram;
pub use variation::{TrialVariation, UNSEEN_EVENTS};

/// The confidence level for reported intervals, before any correction for repeated testing.
const CONFIDENCE: f64 = 0.95;
