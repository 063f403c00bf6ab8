//! Which replicas may serve a read, whatever its random stream.

use edgelag_base::ReplicaIx;

/// The replicas among which a read chooses those that it asks.
#[derive(Clone, Debug)]
pub struct Candidates {
    /// The replicas that it always asks.
    pub certain: Vec<ReplicaIx>,
    /// Those that it asks by chance, or in a hedged request.
    pub possible: Vec<ReplicaIx>,
    /// How many replicas it asks at first, without a hedged request.
    pub queried: u16,
    /// How many responses it waits for, 1 or more.
    pub needed: u16,
}

impl Candidates {
    /// A read that leaves nothing to chance.
    pub(super) fn exactly(certain: Vec<ReplicaIx>, needed: u16) -> Candidates {
        Candidates {
            queried: certain.len() as u16,
            certain,
            possible: Vec::new(),
            needed,
        }
    }
}
