//! Holds keep an exchange alive while messages, timers or queues refer to it.

/// The index of an exchange in its slab. It is valid only while somebody has a [`Hold`] on it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ReplicaOpId(pub(crate) u32);

/// A counted reference to an exchange. It cannot be copied, so it is released at most once.
#[derive(Debug)]
#[must_use = "the exchange stays alive until the hold is released"]
pub(crate) struct Hold(ReplicaOpId);

impl Hold {
    #[inline]
    pub(crate) fn id(&self) -> ReplicaOpId {
        self.0
    }
}

/// The holds on one exchange.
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
