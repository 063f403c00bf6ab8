//! Typed indices into the lists of a case, and versions of keys.

use std::ops::{Index, IndexMut};

use serde::{Deserialize, Serialize};

/// Declares a typed index into slices and vectors, so that a location cannot be taken for a key.
macro_rules! index {
    ($(#[$doc:meta])* $name:ident($int:ty)) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Serialize, Deserialize)]
        pub struct $name(pub $int);

        impl $name {
            /// The position in a list. For `list[index]`, no conversion is needed.
            pub const fn index(self) -> usize {
                self.0 as usize
            }

            /// Converts a position in a list; the limits of a scenario keep lists short enough.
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
    /// A location of the scenario.
    LocationIx(u16)
);
index!(
    /// A namespace of the scenario.
    NamespaceIx(u16)
);
index!(
    /// A client population of the scenario.
    ClientGroupIx(u16)
);
index!(
    /// A pool of servers with its queue.
    StationIx(u32)
);
index!(
    /// A flow of the scenario.
    FlowIx(u16)
);
index!(
    /// A replica of a namespace, by its position in `replicas` of the scenario.
    ReplicaIx(u16)
);
index!(
    /// A key of a namespace.
    KeyId(u32)
);

/// A version of a key: its number in the key's write order, and a flag that says whether reading it
/// returns "not found". The flag is set if the write was a delete, or if its value has expired.
///
/// Versions of one key compare by their number, then by the flag. So version 3 comes before the
/// expired version 3, which comes before version 4.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Serialize, Deserialize)]
pub struct Version(u32);

impl Version {
    /// Newer than every version that a write gets.
    pub const MAX: Version = Version(u32::MAX);

    /// What a replica has that knows nothing of a key. Any other version replaces it, even the
    /// initial value.
    pub const NONE: Version = Version::absent(0);

    /// The flag for "not found" is the lowest bit, and the higher bits are the number. Packing both
    /// into one word keeps the large arrays of versions small.
    const ABSENT: u32 = 1;

    /// The `number`-th write of the key; 0 is the initial state. `absent` marks a delete.
    pub const fn new(number: u32, absent: bool) -> Version {
        Version((number << 1) | absent as u32)
    }

    /// The version with this number, if it has a value.
    pub const fn present(number: u32) -> Version {
        Version::new(number, false)
    }

    /// The version with this number, if reading it returns "not found".
    pub const fn absent(number: u32) -> Version {
        Version::new(number, true)
    }

    /// The position in the key's write order, from 1; 0 is the initial state.
    pub const fn number(self) -> u32 {
        self.0 >> 1
    }

    /// Whether reading this version returns "not found".
    pub const fn is_absent(self) -> bool {
        self.0 & Version::ABSENT != 0
    }

    /// This version after its value has expired.
    #[must_use]
    pub const fn expired(self) -> Version {
        Version(self.0 | Version::ABSENT)
    }
}
