//! What the sessions of a server share, and how much of it they may use together.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use edgelag_cli::allocated;

use super::error::StoreError;

/// Maximum size of the values of all sessions, in bytes.
const MAX_TOTAL_VALUE_BYTES: usize = 1 << 30;

/// The memory that the process may use, in bytes.
///
/// Keys, logs, lists, uploads and unread responses are each bounded, but sessions and connections
/// multiply them. The allocator counts them all, so none can be forgotten.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MemoryLimit(pub(crate) usize);

impl MemoryLimit {
    /// Fails while the process uses more. Call it before work that allocates for a client.
    pub(crate) fn check(self) -> Result<(), StoreError> {
        if allocated() > self.0 {
            return Err(StoreError::OutOfMemory { limit: self.0 });
        }
        Ok(())
    }

    /// Whether the process uses less than half of it, so that optional work may allocate.
    pub(super) fn has_headroom(self) -> bool {
        allocated() < self.0 / 2
    }

    /// The room for the values of all sessions.
    pub(super) fn value_quota(self) -> Quota {
        Quota::new(MAX_TOTAL_VALUE_BYTES.min(self.0 / 2))
    }
}

/// An amount that all clones of the quota share.
#[derive(Clone, Debug)]
pub(super) struct Quota {
    used: Arc<AtomicUsize>,
    limit: usize,
}

/// A part of a [`Quota`], which is free again when this is dropped.
#[derive(Debug)]
pub(super) struct Reservation {
    used: Arc<AtomicUsize>,
    amount: usize,
}

impl Quota {
    pub(super) fn new(limit: usize) -> Quota {
        Quota {
            used: Arc::default(),
            limit,
        }
    }

    pub(super) fn limit(&self) -> usize {
        self.limit
    }

    /// Returns `None` if less than `amount` is free.
    pub(super) fn reserve(&self, amount: usize) -> Option<Reservation> {
        let before = self.used.fetch_add(amount, Ordering::Relaxed);
        let reservation = Reservation {
            used: Arc::clone(&self.used),
            amount,
        };
        if before + amount > self.limit {
            return None;
        }
        Some(reservation)
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.used.fetch_sub(self.amount, Ordering::Relaxed);
    }
}
