//! Files for programs: the CSV tables with their columns, histories, and the manifest.

pub(crate) mod columns;
pub(crate) mod csv_table;
mod goals;
pub(crate) mod history;
mod map;
pub(crate) mod scenario_input;
pub(crate) mod sweep;
pub(crate) mod tables;
