//! Describes which replicas a read might query when replica selection is random or hedged.

use edgelag_base::ReplicaIx;

/// The replicas a read may query, and how many it needs.
#[derive(Clone, Debug)]
pub struct Candidates {
    /// Replicas that are always queried.
    pub certain: Vec<ReplicaIx>,
    /// Replicas that may be picked at random or receive a hedged request.
    pub possible: Vec<ReplicaIx>,
    /// The number of replicas queried up front, before any hedging.
    pub queried: u16,
    /// The number of responses the read waits for (at least 1).
    pub needed: u16,
}

impl Candidates {
    /// Creates the candidate set for a read that always queries exactly the replicas in `certain`.
    pub(super) fn exactly(certain: Vec<ReplicaIx>, needed: u16) -> Candidates {
        Candidates {
            queried: certain.len() as u16,
            certain,
            possible: Vec::new(),
            needed,
        }
    }
}
