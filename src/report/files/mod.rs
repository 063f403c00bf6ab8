//! Machine-readable output: CSV tables and their schemas, operation histories, and scenario inputs.

pub(crate) mod columns;
pub(crate) mod csv_table;
mod curves;
mod faults;
pub(crate) mod history;
mod line;
pub(crate) mod scenario_input;
mod sweep;
pub(crate) mod tables;
mod thresholds;
