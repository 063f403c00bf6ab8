//! Manual reference counting that keeps a replica op alive while messages, timers, or queues point
//! to it.

/// A replica op's slab index, valid only while the op has at least one [`Hold`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ReplicaOpId(pub(crate) u32);

/// A counted reference to a replica op. The type is move-only, which rules out a double release.
#[derive(Debug)]
#[must_use = "the replica op stays alive until the hold is released"]
pub(crate) struct Hold(ReplicaOpId);

impl Hold {
    #[inline]
    pub(crate) fn id(&self) -> ReplicaOpId {
        self.0
    }
}

/// A replica op's reference count.
#[derive(Debug, Default)]
pub(crate) struct Holds(u32);

impl Holds {
    #[inline]
    pub(crate) fn acquire(&mut self, id: ReplicaOpId) -> Hold {
        self.0 += 1;
        Hold(id)
    }

    #[inline]
    pub(crate) fn release(&mut self, _: Hold) {
        self.0 -= 1;
    }

    #[inline]
    pub(crate) fn count(&self) -> u32 {
        self.0
    }
}
