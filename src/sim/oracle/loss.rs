//! Causes of data loss at a replica.

/// The reason a replica dropped versions it had already stored.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LossCause {
    /// A fault destroyed the replica's disk.
    Disk,
    /// A failover promoted a backup that lacks the versions, and the replica now follows it.
    Promotion,
    /// The primary restarted empty, and the replica resynced from it (`wipes_backups`).
    Wipe,
}
