//! The commands on weighted samples of large traffic, and the memory that they need.

mod commands;
mod evidence;
mod memory;
