//! Warns if a comparison changes the TTL of edge caches, but an upper tier with a longer TTL limits
//! the effect.

use edgelag_core::base::Span;
use edgelag_core::case::{Case, Namespace};

/// One warning for each namespace whose upper tier has the same TTL in all cases, while that of the
/// edge changes and is shorter in some of them.
pub(crate) fn limiting_upper_ttls(cases: &[Case]) -> impl Iterator<Item = String> {
    let namespaces = cases.first().into_iter().flat_map(|case| &case.namespaces);
    namespaces.filter_map(|namespace| {
        let same_name = |case: &Case| case.namespaces.iter().find(|other| other.name == namespace.name).and_then(ttls);
        let all: Vec<(Span, Span)> = cases.iter().map(same_name).collect::<Option<_>>()?;
        let (first_edge, upper) = all[0];
        let edge_changes = all.iter().any(|(edge, _)| *edge != first_edge);
        let is_limited = edge_changes
            && all.iter().all(|(_, other)| *other == upper)
            && all.iter().any(|(edge, _)| *edge < upper);
        let name = &namespace.name;
        is_limited.then(|| {
            format!(
                "the upper tier's TTL of {upper} limits the effect of shorter edge TTLs on `{name}`; to change both: \
                 [sweep] ttl = {{ keys = [\"namespace.{name}.cache.edge.ttl\", \"namespace.{name}.cache.upper.ttl\"], \
                 values = […] }}"
            )
        })
    })
}

/// The TTLs of the edge and of the upper tier, if writes do not purge the upper tier.
fn ttls(namespace: &Namespace) -> Option<(Span, Span)> {
    let upper = namespace
        .upper
        .as_ref()
        .filter(|upper| upper.rules.purge.is_none())?;
    Some((namespace.edge.as_ref()?.ttl.mean, upper.rules.ttl.mean))
}
