//! Newtypes for entity indices and key versions, so the compiler catches mix-ups between them.

use std::ops::{Index, IndexMut};

use serde::{Deserialize, Serialize};

/// Defines a newtype that indexes slices and vectors, so that a location index can't be passed as a
/// key, for example.
macro_rules! index {
    ($(#[$doc:meta])* $name:ident($int:ty)) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Serialize, Deserialize)]
        pub struct $name(pub $int);

        impl $name {
            /// Returns the index as a `usize`. Slices and vectors also accept the typed index
            /// directly.
            pub const fn index(self) -> usize {
                self.0 as usize
            }

            /// Converts a list position to a typed index. Scenario limits guarantee that it fits.
            pub fn from_position(position: usize) -> $name {
                let index = <$int>::try_from(position);
                $name(index.expect("limits of the scenario keep indices small"))
            }
        }

        impl<T> Index<$name> for [T] {
            type Output = T;

            #[inline]
            fn index(&self, index: $name) -> &T {
                &self[index.index()]
            }
        }

        impl<T> IndexMut<$name> for [T] {
            #[inline]
            fn index_mut(&mut self, index: $name) -> &mut T {
                &mut self[index.index()]
            }
        }

        impl<T> Index<$name> for Vec<T> {
            type Output = T;

            #[inline]
            fn index(&self, index: $name) -> &T {
                &self[index.index()]
            }
        }

        impl<T> IndexMut<$name> for Vec<T> {
            #[inline]
            fn index_mut(&mut self, index: $name) -> &mut T {
                &mut self[index.index()]
            }
        }
    };
}

index!(
    /// An index into the scenario's locations.
    LocationIx(u16)
);
index!(
    /// An index into the scenario's namespaces.
    NamespaceIx(u16)
);
index!(
    /// An index into the scenario's client groups.
    ClientGroupIx(u16)
);
index!(
    /// Identifies a station: a queue and its server pool.
    StationIx(u32)
);
index!(
    /// An index into a namespace's replica groups.
    GroupIx(u16)
);
index!(
    /// An index into the scenario's flows.
    FlowIx(u16)
);
index!(
    /// An index into a namespace's `replicas` list.
    ReplicaIx(u16)
);
index!(
    /// Identifies a key within a namespace.
    KeyId(u32)
);

/// A per-key write sequence number plus a tombstone flag. The flag marks a deleted or expired
/// value, which reads as "not found."
///
/// A key's versions sort by number and then by flag: version 3 < expired version 3 < version 4.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Serialize, Deserialize)]
pub struct Version(u32);

impl Version {
    /// A sentinel that is newer than any written version.
    pub const MAX: Version = Version(u32::MAX);

    /// The version held by a replica that has never seen the key. It sorts above a key's initial
    /// value, so replicas special-case it to lose to every other version.
    pub const NONE: Version = Version::absent(0);

    /// The tombstone flag. It takes the low bit and the sequence number takes the rest, which keeps
    /// large version arrays compact.
    const ABSENT: u32 = 1;

    /// Creates the version for a key's `number`th write, where 0 is the initial state. Set `absent`
    /// for a delete.
    pub const fn new(number: u32, absent: bool) -> Version {
        Version((number << 1) | absent as u32)
    }

    /// Creates a version that holds a value.
    pub const fn present(number: u32) -> Version {
        Version::new(number, false)
    }

    /// Creates a tombstone, which reads as "not found."
    pub const fn absent(number: u32) -> Version {
        Version::new(number, true)
    }

    /// Returns the write sequence number. The first write is 1, and 0 is the initial state.
    pub const fn number(self) -> u32 {
        self.0 >> 1
    }

    /// Returns `true` if this version reads as "not found."
    pub const fn is_absent(self) -> bool {
        self.0 & Version::ABSENT != 0
    }

    /// Returns the tombstone that replaces this version when its value expires.
    #[must_use]
    pub const fn expired(self) -> Version {
        Version(self.0 | Version::ABSENT)
    }
}
