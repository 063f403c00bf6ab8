//! Causes of data loss at a replica.

/// The reason a replica dropped versions it had already stored.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LossCause {
    /// A fault destroyed the replica's disk.
    Disk,
    /// The replica now follows a newly promoted backup that lacks the dropped versions.
    Promotion,
    /// The primary restarted empty, and the replica resynced from it (`wipes_backups`).
    Wipe,
}
