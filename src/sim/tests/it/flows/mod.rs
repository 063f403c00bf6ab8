//! Tests flows (scripted user journeys): step sequencing, version requirements, and timing
//! settings.

mod counts;
mod formulas;
mod properties;
mod sessions;
mod sizes;
mod versions;
mod warm_start;
