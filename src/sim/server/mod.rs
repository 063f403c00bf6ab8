//! Servers and links of locations: queues, service times, bandwidth.

pub(crate) mod egress;
pub(crate) mod station;
