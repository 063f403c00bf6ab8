//! Determines where a session token can divert a read from the normal read path.
//!
//! Staleness tracking needs this, because a write's staleness window stays open as long as a
//! diverted read could still miss the write.

use rustc_hash::FxHashSet;

use edgelag_base::{LocationIx, NamespaceIx};
use edgelag_model::case::{Case, ClientGroup, WhenBehind};

/// A deviation from the normal read path, which runs through every cache tier to the replicas that
/// the policy selects.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Detour {
    /// The read goes straight to the replicas after a first-tier miss.
    BypassLaterTiers,
    /// A replica can redirect the read to any other replica, which may lack a write that the first
    /// one has.
    ToAnyReplica,
}

/// The ways a session token can divert a read from its normal path, per namespace and location.
pub(crate) struct Detours(FxHashSet<(NamespaceIx, LocationIx, Detour)>);

impl Detours {
    pub(super) fn new(case: &Case) -> Detours {
        let mut detours = FxHashSet::default();
        for clients in &case.client_groups {
            for detour in detours_for(case, clients) {
                detours.extend(clients.at.iter().map(|&at| (clients.namespace, at, detour)));
            }
        }
        Detours(detours)
    }

    #[inline]
    pub(crate) fn contains(&self, namespace: NamespaceIx, at: LocationIx, detour: Detour) -> bool {
        self.0.contains(&(namespace, at, detour))
    }
}

fn detours_for(case: &Case, clients: &ClientGroup) -> Vec<Detour> {
    let namespace = &case.namespaces[clients.namespace];
    let mut detours = Vec::new();

    if clients.token.is_some() && namespace.tiers().count() > 1 {
        detours.push(Detour::BypassLaterTiers);
    }

    // With in-order delivery, a redirect can't make a read miss a write: a replica further along in
    // the log has every earlier write.
    let tries_others = clients
        .token
        .is_some_and(|token| token.when_behind == WhenBehind::OtherReplica);
    let has_log = clients.has_position_token() && namespace.policy.initial_leader().is_some();
    if tries_others && has_log && !namespace.policy.keeps_message_order() {
        detours.push(Detour::ToAnyReplica);
    }
    detours
}
