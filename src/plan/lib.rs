//! Plans a case's trials from its configuration alone, before anything is simulated.
//!
//! Planning takes three steps, each of which builds on the one before:
//!
//! 1. [`choose_duration`] picks the trial length, unless the user did.
//! 2. [`StartPlan`] says how early traffic must start to be in a steady state by time zero.
//! 3. [`RunPlan`] says which part of the traffic to simulate, and how many trials fit the budget.
//!
//! The estimates here are an analytic model of the simulator, so a mistake produces plausible but
//! wrong numbers. `benches/audit/` checks the results against closed forms, and `tuning.rs` has
//! the constants.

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
