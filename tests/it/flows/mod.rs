//! Flows: steps that follow one another, the versions that they require, and the times to choose.

mod answer;
mod figures;
mod remedies;
mod warm_start;
mod why;
