//! Servers and links of locations: queues, service times, bandwidth.

pub(crate) mod demand;
mod egress;
pub(crate) mod link;
pub(crate) mod station;
