//! What formulas need to know about the clients and the keys of a namespace.

use edgelag_core::base::{KeyId, LocationIx, NamespaceIx, Probability, Time};
use edgelag_core::case::{Case, Population};
use edgelag_core::model::conflicts::ConflictsSpec;
use edgelag_core::model::workload::OpKind;

/// The clients of a namespace, if they start all operations as Poisson processes with constant
/// rates and choose keys by the popularity of the namespace, and if nothing fails, waits or is
/// retried. Otherwise `None`.
pub(super) fn poisson_clients(case: &Case, at: NamespaceIx) -> Option<Vec<&Population>> {
    let namespace = &case.namespaces[at];
    let is_plain = namespace.quota.is_none()
        && namespace.timeout.is_none()
        && !namespace.has_faults
        && !namespace.may_fail
        && !namespace.catalogue.popularity().changes_with_time()
        && matches!(namespace.conflicts, ConflictsSpec::Arrival);
    let clients: Vec<&Population> = case.clients(at).collect();
    (is_plain && !clients.is_empty() && clients.iter().all(|clients| is_poisson(clients)))
        .then_some(clients)
}

fn is_poisson(clients: &Population) -> bool {
    let moves =
        |sessions: &edgelag_core::case::UserSessions| sessions.route_change != Probability::ZERO;
    clients.trace.is_none()
        && clients.read_keys.is_none()
        && clients.write_keys.is_none()
        && clients.access_delay.is_none()
        && clients.token.is_none()
        && clients.timeout.is_none()
        && clients.retries.is_none()
        && clients.hedge.is_none()
        && !clients.sessions.as_ref().is_some_and(moves)
        && clients
            .streams
            .iter()
            .all(|stream| stream.process.is_steady() && stream.is_regular())
}

/// Operations of this kind per second at a location.
pub(super) fn rate_at(clients: &[&Population], kind: OpKind, location: LocationIx) -> f64 {
    let streams = clients.iter().flat_map(|clients| &clients.streams);
    let streams = streams.filter(|stream| stream.location == location);
    streams
        .map(|stream| stream.per_second * stream.mix.share(kind))
        .sum()
}

/// Operations of this kind per second at all locations.
pub(super) fn rate(clients: &[&Population], kind: OpKind) -> f64 {
    let streams = clients.iter().flat_map(|clients| &clients.streams);
    streams
        .map(|stream| stream.per_second * stream.mix.share(kind))
        .sum()
}

/// Keys with nearly the same popularity: their mean share of the operations, and their number.
pub(super) struct KeyClass {
    pub(super) share: f64,
    pub(super) keys: f64,
}

/// Keys belong to the same class if their shares differ by less than this ratio. The error of their
/// mean is its square.
const CLASS_WIDTH: f64 = 1e-3;

/// All keys of a namespace. From key to key, popularity only decreases or only increases.
pub(super) fn key_classes(case: &Case, at: NamespaceIx) -> Vec<KeyClass> {
    let catalogue = &case.namespaces[at].catalogue;
    let share = |key| catalogue.popularity().share(KeyId(key), Time::ZERO);
    let (mut classes, mut ranges) = (Vec::new(), vec![(0, catalogue.count() as u32)]);
    while let Some((first, end)) = ranges.pop() {
        let (one, other) = (share(first), share(end - 1));
        if one.max(other) <= one.min(other) * (1.0 + CLASS_WIDTH) {
            classes.push(KeyClass {
                share: f64::midpoint(one, other),
                keys: f64::from(end - first),
            });
        } else {
            let middle = first + (end - first) / 2;
            ranges.extend([(first, middle), (middle, end)]);
        }
    }
    classes
}
