//! Defines which of two writes the oracle considers newer, even under clock skew.
//!
//! The write order normally matches the version order that replicas use. But suppose a write with
//! timestamp 100 commits, and a slow clock then stamps a new write with 90. Replicas *discard* the
//! second write, even though it is newer in real time. The oracle orders it after every version
//! that had committed when it started.

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, Version};

/// A version's sort key in the write order. Greater means newer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Ordinal {
    /// The primary sort key. For a discarded version, this is the number of the version that
    /// replicas kept instead. Otherwise, it equals `number`.
    pub(super) anchor: u32,
    /// A tiebreaker that sorts discarded versions by arrival. Zero for all other versions.
    arrival: u32,
    /// The version number.
    pub(super) number: u32,
}

impl Ordinal {
    /// Returns the ordinal for a version that replicas did not discard.
    pub const fn from_version(version: Version) -> Ordinal {
        let number = version.number();
        Ordinal {
            anchor: number,
            arrival: 0,
            number,
        }
    }

    /// Returns the version number, which is a timestamp when writes are ordered by clock.
    pub const fn number(self) -> u32 {
        self.number
    }

    /// Returns the number of the older write whose higher timestamp caused this version to be
    /// discarded, or `None` if it wasn't discarded.
    pub const fn superseded_by(self) -> Option<u32> {
        if self.arrival > 0 {
            Some(self.anchor)
        } else {
            None
        }
    }
}

/// Maps a namespace's versions to their ordinals.
#[derive(Clone, Debug, Default)]
pub struct WriteOrder {
    /// Write-order positions of discarded versions, by key and version number.
    discarded: FxHashMap<(KeyId, u32), Ordinal>,
}

impl WriteOrder {
    /// Returns whether any write was discarded, making the write order differ from version order.
    #[inline]
    pub(crate) fn has_discarded(&self) -> bool {
        !self.discarded.is_empty()
    }

    /// Returns the ordinal for `version` of `key`. Ordinals are stored for discarded versions and
    /// derived for all others.
    #[inline]
    pub fn ordinal(&self, key: KeyId, version: Version) -> Ordinal {
        let discarded = self.discarded.get(&(key, version.number()));
        discarded.copied().unwrap_or(Ordinal::from_version(version))
    }

    /// Adds the order of `other`, which must be about other keys.
    pub(crate) fn extend(&mut self, other: &WriteOrder) {
        self.discarded.extend(&other.discarded);
    }

    /// Creates the ordinal for a new version that replicas discard in favor of `superseding`.
    pub(super) fn ordinal_after(&self, superseding: Ordinal, version: Version) -> Ordinal {
        Ordinal {
            anchor: superseding.anchor,
            arrival: self.discarded.len() as u32 + 1,
            number: version.number(),
        }
    }

    /// Stores `ordinal` if it belongs to a discarded version.
    pub(super) fn insert(&mut self, key: KeyId, ordinal: Ordinal) {
        if ordinal.superseded_by().is_some() {
            self.discarded.insert((key, ordinal.number), ordinal);
        }
    }
}
