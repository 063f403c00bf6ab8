//! Tests explanations of failed flows.

mod why;
