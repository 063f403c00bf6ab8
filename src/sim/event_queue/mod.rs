//! The pending-event set: the priority queue of a discrete-event simulation. It orders events by
//! time and does not interpret them.

mod key;
mod pending;
mod radix_heap;
mod sorted_window;

pub(crate) use key::EventRank;
pub use key::Priority;
pub use pending::EventQueue;
