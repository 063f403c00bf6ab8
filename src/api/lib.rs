//! The library API for running scenarios and querying their results, re-exported by the `edgelag`
//! crate.
//!
//! `run` takes a scenario and `Options` and returns `Results`, which you read through a `Query`.
//! `why` explains a stale read and returns a `Diagnosis`. Start reading at `run.rs`, then follow it
//! into `pipeline`, which the CLI also uses.

#![warn(missing_docs)]

mod document;
mod edits;
mod error;
mod estimate;
#[doc(hidden)]
pub mod fixes;
mod options;
#[doc(hidden)]
pub mod pipeline;
mod query;
mod results;
mod run;
mod threshold_check;
mod why;

#[doc(hidden)]
pub use document::results_schema;
#[doc(hidden)]
pub use document::{RESULTS_SCHEMA, ResultsDocument};
pub use edgelag_experiment::{SolvedValue, Status};
pub use edgelag_explain::RenderedNarrative;
pub use edgelag_explain::{NameKind, TestedFix, WhyError, WhyQuery};
pub use edgelag_model::case::Stage;
pub use edgelag_model::case::{MetricName as Metric, Stat};
pub use edgelag_model::price::CostItem as CostPart;
pub use edgelag_model::replication::{Operation, ReadQuorum, ReplicationPolicy};
pub use edgelag_model::workload::OpKind as Op;
#[doc(hidden)]
pub use edgelag_scenario::SCHEMA as SCENARIO_SCHEMA;
#[doc(hidden)]
pub use edits::{Edits, quote};
pub use error::{Error, ScenarioDiagnostic, ScenarioError};
pub use estimate::Estimate;
pub use options::Options;
pub use query::Query;
pub use results::Results;
pub use run::run;
pub use threshold_check::ThresholdCheck;
pub use why::{Diagnosis, why};
