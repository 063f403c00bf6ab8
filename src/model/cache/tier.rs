//! The levels of the cache hierarchy.

/// A level in the cache hierarchy. A namespace can use any subset of the tiers, and they all follow
/// the same [rules](super::TierSpec).
///
/// The discriminants label RNG streams and index counters, so changing them changes results.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Tier {
    /// In-process caches in the application's memory.
    Local = 2,
    /// Caches shared by all processes at a location.
    Edge = 0,
    /// Origin shields: caches at a few locations that sit between the other tiers and the replicas.
    Upper = 1,
}

impl Tier {
    /// All tiers in lookup order, starting at the client.
    pub const ALL: [Tier; 3] = [Tier::Local, Tier::Edge, Tier::Upper];

    /// Returns the tier's key in a scenario's `cache` table.
    pub const fn name(self) -> &'static str {
        match self {
            Tier::Local => "local",
            Tier::Edge => "edge",
            Tier::Upper => "upper",
        }
    }
}
