//! Flows: steps that follow one another, the versions that they require, and the times to choose.

mod answer;
mod counts;
pub(crate) mod figures;
mod formulas;
mod input;
mod laws;
mod remedies;
mod versions;
mod wait;
mod warm_start;
mod why;
