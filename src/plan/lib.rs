//! Plans a case's trials from its configuration, before any simulation runs.
//!
//! Planning turns an [`UnplannedCase`] into a [`Case`](edgelag_model::case::Case) in three stages:
//!
//! 1. [`Schedule::new`] picks the trial length and incident times that the scenario omits.
//! 2. [`Schedule::apply`] determines how early traffic must start to reach steady state by time
//!    zero, and which writes to observe.
//! 3. [`RunPlan`] decides which traffic to simulate and how many trials fit the budget.
//!
//! These are predictions. If the trials show that they were too short, a [`Replanner`] makes a
//! longer plan.
//!
//! The tuning constants are in `tuning.rs`.
//!
//! This crate is an analytic model of the simulator, so its bugs show up as plausible but wrong
//! numbers. `benches/audit/` checks the results against closed-form solutions.

pub mod eligibility;
mod fast_forward;
pub mod guarantees;
mod key_mix;
pub mod load_conditions;
mod observation;
pub mod offered_load;
mod options;
mod replan;
mod run;
mod sampling;
mod schedule;
mod sizing;
mod start_times;
mod steady_state;
mod traffic;
mod tuning;
mod work;

mod write_rates;
pub mod writes;

pub use fast_forward::{Unsteadiness, fast_forward_obstacle};
pub use options::{
    IncidentId, IncidentTimes, PlanOptions, Sampling, UNLIMITED_DURATION, UnplannedCase,
};
pub use replan::Replanner;
pub use run::{PlanError, RunPlan, affordable_trials, first_round_budgets, long_wait_seconds};
pub use sampling::{widest_strata, work_for_hedges};
pub use schedule::Schedule;
pub use sizing::{TrialTimes, has_timeline, required_warmup};
pub use start_times::StartTimes;
pub use steady_state::existence_settling_time;
pub use tuning::{DEFAULT_OPERATIONS, SAMPLED_ABOVE, TURNOVERS};
