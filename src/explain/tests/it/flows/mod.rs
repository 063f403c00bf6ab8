//! Explanations of broken flows, and their remedies.

mod remedies;
mod why;
