//! Detects whether reads may have to wait for a replica to catch up.

use edgelag_base::NamespaceIx;

use super::Case;

impl Case {
    /// Returns true if the namespace has a leader or its clients use session tokens. Otherwise,
    /// reads never wait for a replica to catch up.
    pub fn has_leader_or_tokens(&self, index: NamespaceIx) -> bool {
        self.namespaces[index].policy.initial_leader().is_some()
            || self.clients(index).any(|clients| clients.token.is_some())
    }
}
