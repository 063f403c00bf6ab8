//! Warns of clients that give up before a cache would answer them with an expired entry.

use edgelag_core::base::Span;
use edgelag_core::case::Case;

/// The warnings of a case: the subject and the text of each.
pub(crate) fn impatient_clients(case: &Case) -> impl Iterator<Item = (String, String)> {
    case.populations.iter().filter_map(|clients| {
        let namespace = &case.namespaces[clients.namespace];
        let serves_expired = namespace.edge.as_ref().is_some_and(|edge| edge.stale_if_error > Span::ZERO);
        let (patience, timeout) = (clients.timeout?, namespace.timeout?);
        let reads = clients.reads_per_second() > 0.0;
        (serves_expired && reads && patience <= timeout).then(|| {
            let (name, namespace) = (&clients.name, &namespace.name);
            let text = format!(
                "clients `{name}` give up after {patience}, before caches serve expired entries (`stale_if_error`): until \
                 an outage is noticed, these wait {timeout} for the replicas; make the timeout of namespace `{namespace}` shorter"
            );
            (format!("timeout of {name}"), text)
        })
    })
}
