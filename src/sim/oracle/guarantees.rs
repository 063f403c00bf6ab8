//! Session guarantees, and which of them an operation violated.

edgelag_base::named! {
    /// A session guarantee (D. Terry et al., Session guarantees for weakly consistent replicated
    /// data, PDIS 1994).
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
    pub enum Guarantee {
        /// Reads return the client's own writes or newer versions.
        ReadYourWrites = "read_your_writes",
        /// Reads return nothing older than earlier reads of the client.
        MonotonicReads = "monotonic_reads",
        /// Every reader sees the client's writes in their order.
        MonotonicWrites = "monotonic_writes",
        /// Readers that see the client's write also see what it had read before.
        WritesFollowReads = "writes_follow_reads",
    }
}

impl Guarantee {
    const fn bit(self) -> u8 {
        1 << (self as u8)
    }
}

/// The set of guarantees that one operation violated; empty by default.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ViolatedGuarantees(u8);

impl ViolatedGuarantees {
    pub(super) fn insert(&mut self, guarantee: Guarantee) {
        self.0 |= guarantee.bit();
    }

    /// Whether this guarantee was violated.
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
