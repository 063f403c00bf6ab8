//! Server-wide resource limits, shared by all sessions.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use edgelag_cli::allocated;

use super::error::StoreError;

/// Limit on the total size of stored values across all sessions.
const MAX_TOTAL_VALUE_BYTES: usize = 1 << 30;

/// The process-wide memory limit, in bytes.
///
/// Keys, logs, listings, uploads, and unread responses each have their own bound, but the total
/// grows with the number of sessions and connections. This limit caps that total by measuring usage
/// at the allocator.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MemoryLimit(pub(crate) usize);

impl MemoryLimit {
    /// Returns an error if the process is over the limit. Call this before allocating on a client's
    /// behalf.
    pub(crate) fn check(self) -> Result<(), StoreError> {
        if allocated() > self.0 {
            return Err(StoreError::OutOfMemory { limit: self.0 });
        }
        Ok(())
    }

    /// Returns `true` if memory use is below half the limit, leaving room for optional work.
    pub(super) fn has_headroom(self) -> bool {
        allocated() < self.0 / 2
    }

    /// Creates the byte quota for stored values across all sessions.
    pub(super) fn value_quota(self) -> Quota {
        Quota::new(MAX_TOTAL_VALUE_BYTES.min(self.0 / 2))
    }
}

/// A resource budget. All clones draw from the same pool.
#[derive(Clone, Debug)]
pub(super) struct Quota {
    used: Arc<AtomicUsize>,
    limit: usize,
}

/// An RAII guard that returns its reserved amount to the [`Quota`] on drop.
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

    /// Reserves `amount` units, or returns `None` if that would exceed the limit.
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
