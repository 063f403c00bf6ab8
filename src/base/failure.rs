//! Reasons for failed operations in the model. Failures are results, not program errors.

crate::named! {
    /// Why an operation failed.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub enum Failure {
        /// The response did not arrive in time. A write may still take effect.
        TimedOut = "timed_out",
        /// Rejected by the quota of its key or store.
        Throttled = "throttled",
        /// Another write changed the value between the read and the write of an update.
        Conflict = "conflict",
        /// The location where the operation entered is down; a write may still take effect in this
        /// case. Or the coordinator rejected the operation, because too few replicas were
        /// available.
        Unavailable = "unavailable",
        /// Rejected because the queue was full.
        Overloaded = "overloaded",
        /// The store was up, but answered with an error. A write has no effect.
        StoreError = "store_error",
    }
}
