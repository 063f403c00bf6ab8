//! Plans a case's trials from its configuration, before any simulation runs.
//!
//! Planning has three stages, each building on the last:
//!
//! 1. [`choose_duration`] picks the trial length if the user didn't set one.
//! 2. [`StartPlan`] determines how early traffic must start to reach steady state by time zero.
//! 3. [`RunPlan`] decides which traffic to simulate and how many trials fit the budget, given the
//!    user's `RunOptions`.
//!
//! Start reading at `RunPlan::new` in `run.rs`. The tuning constants are in `tuning.rs`.
//!
//! This crate is an analytic model of the simulator, so its bugs show up as plausible but wrong
//! numbers. `benches/audit/` checks the results against closed-form solutions.

pub mod load_conditions;
pub mod offered_load;
mod run;
mod sampling;
mod sizing;
mod steady_state;
mod tuning;
mod work;
mod worst_time;

pub use run::{PlanError, RunOptions, RunPlan, Sampling, affordable_trials};
pub use sampling::{widest_strata, work_for_hedges};
pub use sizing::{
    IncidentTimes, TrialTimes, UNLIMITED_DURATION, choose_duration, has_timeline, required_warmup,
};
pub use steady_state::StartPlan;
pub use tuning::{DEFAULT_OPERATIONS, SAMPLED_ABOVE, TURNOVERS};
pub use worst_time::worst_midpoint;
