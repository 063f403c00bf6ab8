//! Models network delay between locations.
//!
//! Base delays are estimated from geography ([`HubGraph`]) or looked up in a table
//! ([`RoundTrips`]). [`Network`] adds jitter and per-route overrides.

mod geo;
mod links;
mod mean_delays;
mod profile;
mod round_trips;
mod spec;

pub use geo::{HubDistances, HubGraph, PathEnd};
pub use links::{LinkDelay, LinkRule, Network};
pub use mean_delays::MeanDelays;
pub use profile::{Accuracy, Profile};
pub use round_trips::{MatrixError, MeasuredPair, RoundTrips, parse_measured_pairs};
pub use spec::{GeoSpec, Leg, LegsSpec};
