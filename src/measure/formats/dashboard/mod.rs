//! Percentiles and shares from dashboards: exported panels, statistics of CloudWatch, and tables
//! made by hand.

pub(super) mod cloudwatch;
mod columns;
mod decimal_mark;
pub(super) mod table;
mod windows;
