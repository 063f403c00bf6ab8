//! Imports real-world measurements to calibrate scenarios and validate simulations.
//!
//! This crate parses dashboard exports, histograms, traces, logs, and output from load generators
//! and network tools. It also checks recorded operation histories (`MeasuredHistory`).
//!
//! Start with `MeasurementFile`, which detects a file's format and parses it. Parsed files become
//! either a `Fragment` of scenario TOML or `Observations` to compare against a simulation.
//!
//! ```
//! use edgelag_measure::{LocationAliases, MeasurementFile, ReadPurpose, fragment};
//!
//! let table = b"operation,p50_ms,p99_ms\nread,12,80\n";
//! let file = MeasurementFile::read("dashboard.csv", table, ReadPurpose::Calibration)?;
//! assert_eq!(file.lines().read(), 2);
//!
//! let scenario = fragment(vec![file], &LocationAliases::new())?.text;
//! assert!(scenario.contains(r#"service.read = { p50 = "12ms", p99 = "80ms" }"#));
//! # Ok::<(), edgelag_measure::ReadError>(())
//! ```

mod aliases;
mod args;
mod card;
mod commands;
mod distribution;
mod error;
mod file;
mod formats;
mod fragment;
mod histograms;
mod history;
mod measurements;
mod observation;
mod observations;
mod outcome;
mod parsed_file;
mod request_log;
mod text;
mod validation;
mod visibility;

pub use aliases::LocationAliases;
pub use args::MeasureCommand;
pub use error::ReadError;
pub use file::MeasurementFile;
pub use fragment::{Fragment, fragment};
pub use history::{HistoryError, MeasuredHistory, MeasuredOp, SkippedRows, Symbol};
pub use measurements::ReadPurpose;
pub use observation::Observation;
pub use observations::{Observations, observations};
pub use text::LineCount;
pub use validation::{ValidatedMetric, ValidationStatus};
pub use visibility::{Visibility, visibility};
