//! Text formatting shared by all reports: numbers, names, tables, and shell arguments.

pub mod format;
pub mod grid;
pub mod names;
pub mod numbers;
pub mod shell;
