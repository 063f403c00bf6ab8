//! What the commands say about flows.

mod answer;
mod commands;
