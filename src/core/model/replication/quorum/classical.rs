//! Quorums in their textbook form, for which formulas are known.

use super::{CoordinatorPlace, Quorum, ReadRepair, ReadsTo, Scope, WritesTo};

impl Quorum {
    /// N, R and W, if each operation is coordinated where it enters, goes to all replicas, and has
    /// no other effects; `None` for all other quorums.
    pub fn classical(&self) -> Option<[u16; 3]> {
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
        is_classical.then_some([self.n, self.r, self.w])
    }
}
