//! The priority queue that drives the discrete-event simulation. It orders events by time and
//! treats their payloads as opaque.

mod key;
mod pending;
mod radix_heap;
mod sorted_window;

pub(crate) use key::EventRank;
pub use key::Priority;
pub use pending::EventQueue;
