//! The simulated store: sessions with their values, clocks and logs.
//!
//! It knows no protocol. It takes keys and values of any size, and its errors have no status.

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
