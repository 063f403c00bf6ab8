//! Session guarantees and per-operation violation sets.

edgelag_base::named! {
    /// A session guarantee (D. Terry et al., Session guarantees for weakly consistent replicated
    /// data, PDIS 1994).
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
    pub enum Guarantee {
        /// Reads return the client's own writes or newer versions.
        ReadYourWrites = "read_your_writes",
        /// A client never reads an older version than one it has already read.
        MonotonicReads = "monotonic_reads",
        /// Every reader sees a client's writes in the order they were issued.
        MonotonicWrites = "monotonic_writes",
        /// A reader that sees a client's write also sees everything that client read before
        /// writing.
        WritesFollowReads = "writes_follow_reads",
    }
}

impl Guarantee {
    const fn bit(self) -> u8 {
        1 << (self as u8)
    }
}

/// A bitset of the guarantees that one operation violated. Empty by default.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ViolatedGuarantees(u8);

impl ViolatedGuarantees {
    pub(super) fn insert(&mut self, guarantee: Guarantee) {
        self.0 |= guarantee.bit();
    }

    /// Returns `true` if the operation violated `guarantee`.
    pub fn contains(self, guarantee: Guarantee) -> bool {
        self.0 & guarantee.bit() != 0
    }
}

impl FromIterator<Guarantee> for ViolatedGuarantees {
    fn from_iter<I: IntoIterator<Item = Guarantee>>(guarantees: I) -> ViolatedGuarantees {
        let mut violations = ViolatedGuarantees::default();
        for guarantee in guarantees {
            violations.insert(guarantee);
        }
        violations
    }
}
