//! The ways a simulated operation can fail. These are simulation results, not errors in the
//! simulator.

crate::named! {
    /// The reason a simulated operation failed.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub enum Failure {
        /// No response arrived before the deadline. A write that times out may still take effect.
        TimedOut = "timed_out",
        /// The operation exceeded a per-key or per-store quota.
        Throttled = "throttled",
        /// A read-modify-write lost a race with another write.
        Conflict = "conflict",
        /// A location or server handling the operation was down, in which case a write may still
        /// take effect. Also covers rejection by the coordinator, such as when too few replicas are
        /// available.
        Unavailable = "unavailable",
        /// The operation was shed because a queue was full.
        Overloaded = "overloaded",
        /// The store was up but returned an error. A write that fails this way has no effect.
        StoreError = "store_error",
    }
}
