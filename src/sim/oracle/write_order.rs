//! The order of writes that reads are checked against.
//!
//! It is the order of the versions, in which replicas keep them, with one exception. A wrong clock
//! can give a write an earlier time stamp than a version that had committed before the write began.
//! Replicas then *discard* the write, although it is the newer one in real time. Its ordinal is
//! after all versions that had committed when it began.

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, Version};

/// The ordinal of a version among those of its key. A greater ordinal is newer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Ordinal {
    /// The number of the version or, if it is discarded, that of the version that supersedes it.
    pub(super) anchor: u32,
    /// 0, or for discarded versions a count that ascends in the order of their arrival.
    arrival: u32,
    /// The number of the version.
    pub(super) number: u32,
}

impl Ordinal {
    /// The ordinal of a version that is not discarded.
    pub const fn from_version(version: Version) -> Ordinal {
        let number = version.number();
        Ordinal {
            anchor: number,
            arrival: 0,
            number,
        }
    }

    /// The number of the version, which is its time stamp if clocks order writes.
    pub const fn number(self) -> u32 {
        self.number
    }

    /// If the version is discarded: the number of an older version with a later time stamp.
    pub const fn superseded_by(self) -> Option<u32> {
        if self.arrival > 0 {
            Some(self.anchor)
        } else {
            None
        }
    }
}

/// The order of the writes of a namespace.
#[derive(Clone, Debug, Default)]
pub struct WriteOrder {
    /// The ordinals of discarded versions, by key and number.
    discarded: FxHashMap<(KeyId, u32), Ordinal>,
}

impl WriteOrder {
    /// Whether this order differs from that of the versions.
    #[inline]
    pub(crate) fn has_discarded(&self) -> bool {
        !self.discarded.is_empty()
    }

    /// Where a version stands in the order of its key. Only discarded versions need a record.
    #[inline]
    pub fn ordinal(&self, key: KeyId, version: Version) -> Ordinal {
        let discarded = self.discarded.get(&(key, version.number()));
        discarded.copied().unwrap_or(Ordinal::from_version(version))
    }

    /// An ordinal for a new version that the version at `superseding` makes replicas discard.
    pub(super) fn ordinal_after(&self, superseding: Ordinal, version: Version) -> Ordinal {
        Ordinal {
            anchor: superseding.anchor,
            arrival: self.discarded.len() as u32 + 1,
            number: version.number(),
        }
    }

    /// Adds a version of a key.
    pub(super) fn insert(&mut self, key: KeyId, ordinal: Ordinal) {
        if ordinal.superseded_by().is_some() {
            self.discarded.insert((key, ordinal.number), ordinal);
        }
    }
}
