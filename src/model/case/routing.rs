//! What a case does to the way of its reads, beyond sending each to one fixed replica.

use edgelag_base::NamespaceIx;

use super::Case;

impl Case {
    /// Whether a namespace has a leader, or clients with tokens. Only then can a read wait for a
    /// replica to catch up.
    pub fn has_leader_or_tokens(&self, index: NamespaceIx) -> bool {
        self.namespaces[index].policy.initial_leader().is_some()
            || self.clients(index).any(|clients| clients.token.is_some())
    }
}
