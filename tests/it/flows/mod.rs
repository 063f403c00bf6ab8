//! What the commands say about flows.

mod commands;
mod summary;
