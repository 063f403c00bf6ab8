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

mod cache;
mod client;
mod context;
pub mod counters;
mod event;
pub mod event_queue;
mod faults;
mod flow;
mod group;
mod meter;
mod observer;
pub mod oracle;
mod partitioned;
mod replica;
mod request;
mod run;
mod server;
mod session;
mod trace;
mod trial;
mod world;

pub use edgelag_model::cache::Tier;
pub use observer::{HypotheticalRead, WhatIfQuery};
pub use run::execution::Execution;
#[doc(hidden)]
pub use run::inspect;
pub use run::live::{ExternalOperation, Holder, LiveTrial, live};
pub use run::{
    TracedKey, record_trial, record_trial_until, record_trial_while, run_trial, run_what_if,
    trace_key, trace_key_alone, trace_key_until,
};
pub use session::history::{
    ChangeVersions, FailedFlow, History, OpStatus, Record, RecordState, Staleness, WriteProgress,
};
pub use trace::{KeyTrace, Payload, ReadResult, ReplicaChange, StepKind, TraceId, TraceStep};
pub use trial::OnProgress;
pub use trial::error::{Overrun, TrialError};
