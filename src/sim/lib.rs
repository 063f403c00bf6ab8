//! The discrete-event simulator, which runs one trial of a case.
//!
//! - `run_trial` measures a trial and returns a `TrialResult`.
//! - `record_trial` captures every operation in a `History`.
//! - `trace_key` captures everything that happens to one key in a `KeyTrace`.
//! - `live` provides a `LiveTrial`, which lets the caller inject operations and drive the clock.
//!
//! Start reading in `world/`, which runs the event loop and wires the subsystems together.

#![expect(
    clippy::inline_always,
    reason = "each use is on the path of every event, and was measured to be faster"
)]

mod budget;
mod cache;
mod change_streams;
mod client;
mod context;
pub mod counters;
mod event;
pub mod event_queue;
mod execution;
mod faults;
mod partitioned;

mod effect;
mod flow;

mod group;
mod hold;
mod id_slab;
#[doc(hidden)]
pub mod inspect;
mod live;
mod message;
mod meter;
mod network;
mod observer;
mod operations;
pub mod oracle;
mod polls;
mod priority;
mod replica;
mod request_record;
mod requests;
mod runs;
mod server;
mod session;
mod trace;
mod trial;
mod trial_error;
mod world;
mod write_log;

pub use edgelag_model::cache::Tier;
pub use execution::Execution;
pub use live::{ExternalOperation, Holder, LiveTrial, live};
pub use observer::{HypotheticalRead, WhatIfQuery};
pub use runs::{
    TracedKey, record_trial, record_trial_until, record_trial_while, run_trial, run_what_if,
    trace_key, trace_key_alone, trace_key_until,
};
pub use session::history::{
    ChangeVersions, FailedFlow, History, OpStatus, Record, RecordState, Staleness, WriteProgress,
};
pub use trace::{KeyTrace, Payload, ReadResult, ReplicaChange, StepKind, TraceId, TraceStep};
pub use trial::OnProgress;
pub use trial_error::{Overrun, TrialError};
