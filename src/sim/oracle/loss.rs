//! Why replicas lose writes that they had stored.

/// Why a replica drops versions.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LossCause {
    /// A fault has destroyed its disk.
    Disk,
    /// A backup that lacks them has been promoted, and the replica follows the new primary.
    Promotion,
    /// Its primary has returned without data, and the replica copies it (`wipes_backups`).
    Wipe,
}
