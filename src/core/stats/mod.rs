//! Estimates and confidence intervals from independent trials.

mod buckets;
mod censored;
mod distribution;
mod estimate;
mod hedge_delay;
mod interim;
mod interval;
mod paired;
mod regression;
mod sample_size;
mod sampling_distributions;

pub use buckets::Resolution;
pub use censored::{CensoredDuration, CensoredQuantile, sampled_censored};
pub use distribution::Histogram;
pub use estimate::{
    Estimate, SampledEstimate, TrialVariation, pooled_quantiles, quantiles, ratio,
    sampled_quantiles, sampled_ratio, sampled_share, share,
};
pub use hedge_delay::{HedgeAfter, LatencyQuantiles};
pub use interim::InterimAnalyses;
pub use paired::{Difference, Outcomes, difference, interim_difference};
pub use regression::{ExplainedShare, explained_shares};
pub use sample_size::additional_trials_needed;
