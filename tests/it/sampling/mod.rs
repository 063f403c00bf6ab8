//! Tests command behavior and memory use on workloads large enough to need sampling.

mod commands;
mod evidence;
mod memory;
