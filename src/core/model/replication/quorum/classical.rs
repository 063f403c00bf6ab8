//! Quorums in their textbook form, for which formulas are known.

use super::{CoordinatorPlace, Quorum, ReadRepair, ReadsTo, Scope, WritesTo};

/// The three numbers that define a quorum.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct QuorumSizes {
    /// The number of replicas that store a key.
    pub n: u16,
    /// The number of responses that a read waits for.
    pub r: u16,
    /// The number of acknowledgements that a write waits for.
    pub w: u16,
}

impl Quorum {
    /// N, R and W, if each operation is coordinated where it enters, goes to all replicas, and has
    /// no other effects; `None` for all other quorums.
    pub fn classical(&self) -> Option<QuorumSizes> {
        let Quorum {
            coordinator,
            reads_to,
            writes_to,
            scope,
            read_repair,
            sloppy,
            ..
        } = self;
        let is_classical = matches!(coordinator, CoordinatorPlace::Local)
            && (*reads_to, *writes_to, *scope) == (ReadsTo::All, WritesTo::All, Scope::All)
            && *read_repair == ReadRepair::None
            && !sloppy
            && self.anti_entropy.is_none()
            && self.hedge.is_none();
        is_classical.then_some(QuorumSizes {
            n: self.n,
            r: self.r,
            w: self.w,
        })
    }
}
