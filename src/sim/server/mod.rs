//! Models each location's finite capacity: server queues, service times, and link bandwidth.

mod egress;
pub(crate) mod link;
mod pool;
mod sampled_queue;
pub(crate) mod station;
pub(crate) mod task;
