//! Flows: steps that follow one another, the versions that they require, and the times to choose.

mod figures;
mod why;
