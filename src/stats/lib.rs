//! Estimates and confidence intervals from independent trials.
//!
//! The trial is the independent unit: operations within a trial share caches, queues and faults,
//! so every interval comes from the variation between trials. Intervals are pairs of their lower
//! and upper end.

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
    IntervalEstimate, TrialEstimate, estimate_fraction, estimate_ratio, fraction_with_interval,
    ratio_with_interval,
};
pub use even_split::EvenSplit;
pub use histogram::{Histogram, RunningQuantile};
pub use interim::InterimAnalyses;
pub use kaplan_meier::{CensoredSample, KaplanMeier};
pub use paired::{Difference, Outcomes, difference};
pub(crate) use quantile_interval::QuantileInterval;
pub use quantiles::weighted_quantiles;
pub use sparse::SparseHistogram;
pub use variation::{TrialVariation, jackknife_margin};

/// The confidence level of all reported intervals.
const CONFIDENCE: f64 = 0.95;
