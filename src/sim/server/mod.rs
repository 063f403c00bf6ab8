//! Servers and links of locations: queues, service times, bandwidth.

mod egress;
pub(crate) mod link;
pub(crate) mod station;
