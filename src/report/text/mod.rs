//! What all output is made of: formats of numbers, names, and tables of text.

pub mod format;
pub mod grid;
pub mod names;
pub mod numbers;
pub mod shell;
