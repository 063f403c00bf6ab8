//! Servers and links of locations: queues, service times, bandwidth.

mod egress;
pub(crate) mod link;
mod pool;
mod sampled_queue;
pub(crate) mod station;
pub(crate) mod task;
