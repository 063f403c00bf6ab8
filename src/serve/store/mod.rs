//! The simulated store, made up of sessions that each have their own values, clock, and log.
//!
//! This layer is protocol-agnostic: per-key and per-value size limits and HTTP status codes are
//! left to the caller.

mod client;
mod error;
mod lists;
mod log;
mod recording;
mod resources;
mod sessions;
mod simulation;
mod values;

pub(crate) use client::{
    Action, ClockState, CompletedOp, ListQuery, Operation, StaleRead, StoreClient,
};
pub(crate) use error::StoreError;
pub(crate) use log::{Log, LogEntry};
pub(crate) use resources::MemoryLimit;
pub(crate) use sessions::Sessions;
pub(crate) use values::{Content, NewValue};
