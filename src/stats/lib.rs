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
mod histogram;
mod interim;
mod kaplan_meier;
mod paired;
mod pooled;
mod portion;
mod quantile_interval;
mod quantiles;
mod sampling_distributions;
mod sparse;
mod variation;

pub use buckets::{CountedValue, Resolution};
pub(crate) use censored::CensoredQuantile;
pub use censored::{CensoredDuration, sampled_censored};
pub use change_point::{Baseline, Counts, constant_runs};
pub use estimate::{Estimate, SampledEstimate, ratio, sampled_ratio, sampled_share, share};
pub use histogram::{Histogram, RunningQuantile};
pub use interim::InterimAnalyses;
pub use kaplan_meier::{CensoredSample, KaplanMeier};
pub use paired::{Difference, Outcomes, difference};
pub use portion::Portion;
pub(crate) use quantile_interval::QuantileInterval;
pub use quantiles::weighted_quantiles;
pub use sparse::SparseHistogram;
pub use variation::{TrialVariation, jackknife_margin};

/// The confidence level of all reported intervals.
const CONFIDENCE: f64 = 0.95;
