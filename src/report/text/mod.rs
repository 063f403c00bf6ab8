//! What all output is made of: formats of numbers, names, and tables of text.

pub(crate) mod format;
pub(crate) mod grid;
pub(crate) mod names;
pub(crate) mod numbers;
pub(crate) mod shell;
