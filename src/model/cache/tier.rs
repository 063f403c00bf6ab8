//! The tiers of caches that a read can pass.

/// A tier of caches. A namespace can have any of them, and all follow the same
/// [rules](super::TierSpec).
///
/// The numbers label random streams and index counts, so a change would move results.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Tier {
    /// The caches in the memory of the application's processes.
    Local = 2,
    /// The caches that the processes at a location share.
    Edge = 0,
    /// The caches at a few locations, between all others and the replicas.
    Upper = 1,
}

impl Tier {
    /// All tiers, in the order in which a read passes them.
    pub const ALL: [Tier; 3] = [Tier::Local, Tier::Edge, Tier::Upper];

    /// The key of its table below `cache` in a scenario.
    pub const fn name(self) -> &'static str {
        match self {
            Tier::Local => "local",
            Tier::Edge => "edge",
            Tier::Upper => "upper",
        }
    }
}
