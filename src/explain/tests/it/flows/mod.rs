//! Explanations of broken flows.

mod why;
