//! End-to-end tests for cache tier rules and capacity limits.

mod batches;
mod caps;
mod decisions;
mod errors;
mod naive;
mod polls;
mod recorded;
mod renewal;
mod rules;
mod scenarios;
mod start;
mod tier_ttls;
