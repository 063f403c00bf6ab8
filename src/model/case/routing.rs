//! What a case does to the way of its reads, beyond sending each to one fixed replica.

use edgelag_base::NamespaceIx;

use super::{Case, Population, WhenBehind};
use crate::replication::ExchangeKind;

impl Case {
    /// Whether a namespace has a leader, or clients with tokens. Only then can a read wait for a
    /// replica to catch up.
    pub fn has_leader_or_tokens(&self, index: NamespaceIx) -> bool {
        self.namespaces[index].policy.initial_leader().is_some()
            || self.clients(index).any(|clients| clients.token.is_some())
    }

    /// Whether it depends on chance or on the lag which reads of a namespace go to its leader.
    /// Otherwise their share follows from where the clients are.
    pub fn diverts_reads(&self, index: NamespaceIx) -> bool {
        let namespace = &self.namespaces[index];
        let has_choice = |&location: &_| {
            let policy = &namespace.policy;
            let routes = policy.possible_routes(ExchangeKind::Read, location, &namespace.placement);
            routes.len() > 1
        };

        namespace.policy.redirects_reads()
            || self
                .clients(index)
                .any(|clients| turns_to_primary(clients) || clients.at.iter().any(has_choice))
    }
}

fn turns_to_primary(clients: &Population) -> bool {
    let sessions = clients.sessions.as_ref();

    sessions.is_some_and(|sessions| sessions.primary_after_write.is_some())
        || clients
            .token
            .is_some_and(|token| token.when_behind != WhenBehind::Wait)
}
