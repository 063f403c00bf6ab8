//! Explanations of failed flows.

mod why;
