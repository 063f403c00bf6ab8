//! Caches in whole scenarios: the rules of their tiers, and limited capacity.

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
