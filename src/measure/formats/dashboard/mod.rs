//! Imports pre-aggregated percentiles and ratios from dashboard panel exports, CloudWatch
//! statistics, and handwritten tables.

pub(super) mod cloudwatch;
mod columns;
mod decimal_mark;
pub(super) mod table;
mod windows;
