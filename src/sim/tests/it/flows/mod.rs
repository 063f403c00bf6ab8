//! Flows: steps that follow one another, the versions that they require, and the times to choose.

mod counts;
mod formulas;
mod properties;
mod sessions;
mod sizes;
mod versions;
mod warm_start;
