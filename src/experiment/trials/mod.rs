//! Plans, runs, and saves trials, and aggregates their results.

mod case_trials;
mod effective_sample;
mod flow_changes;
mod longest_stale;
mod plan;
mod running;
mod saved;

pub use case_trials::CaseTrials;
pub use case_trials::per_trial;
pub(crate) use effective_sample::{EffectiveSample, fraction_by_trial, min_idle_fraction};
pub(crate) use flow_changes::changes_per_trial;
pub(crate) use longest_stale::{MaxStaleness, cache_lifetime};
pub use plan::{ExperimentPlan, TrialId};
pub use running::{RunError, for_each_trial};
pub use saved::{CaseId, DecodedTrial, decode, encode, matches_case};
