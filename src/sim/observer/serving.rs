//! Determines whether a read at a location could miss a write, without simulating the read.
//!
//! This is a worst-case analysis of the current state: it finds the worst response the replicas
//! could give, then passes that response back through the cache tiers.

use edgelag_base::{Duration, KeyId, LocationIx, NamespaceIx, ReplicaIx, Time, Version};
use edgelag_model::cache::{CacheAction, LookupMode, Tier};
use edgelag_model::case::CacheGroup;
use edgelag_model::hedge_delay::HedgeAfter;
use edgelag_model::network::{Leg, LinkDelay};
use edgelag_model::replication::{
    Candidates, Message, Participant, ReplicaOp, ReplicaOpKind, Requester, Route,
};

use super::TrialView;
use crate::event::CacheId;
use crate::group::ReplicaGroup;
use crate::request::StartedWrite;
use crate::trial::detours::Detour;
use crate::trial::read_times::RARE_DELAY;

/// A location's current freshness with respect to one write.
#[derive(Clone, Copy, Debug)]
pub(super) struct ServedState {
    /// True if a read starting now must see the write or a newer one.
    pub(super) fresh: bool,
    /// True if no future read can return a version older than the write.
    pub(super) settled: bool,
    /// The next time an expiring cache entry or staleness bound could change this state, or
    /// [`Time::NEVER`].
    pub(super) next_expiry: Time,
    /// Whether a replica update could change this state. False while a cache holds an older version
    /// and the client's response doesn't depend on the replicas.
    pub(super) awaits_replicas: bool,
}

impl ServedState {
    /// Combines the states of two alternative read paths, keeping the worst case.
    fn and(self, other: ServedState) -> ServedState {
        ServedState {
            fresh: self.fresh && other.fresh,
            settled: self.settled && other.settled,
            next_expiry: self.next_expiry.min(other.next_expiry),
            awaits_replicas: self.awaits_replicas || other.awaits_replicas,
        }
    }
}

/// The combined state of one tier's caches on a read path.
struct TierState {
    /// At least one cache would miss and forward the read.
    may_miss: bool,
    /// At least one cache would serve a stale version.
    serves_stale: bool,
    /// At least one cache would fall back to an expired, stale version if its fetch failed.
    serves_stale_on_error: bool,
    next_expiry: Time,
}

impl TierState {
    /// A tier with no caches, which forwards every read.
    const ABSENT: TierState = TierState {
        may_miss: true,
        serves_stale: false,
        serves_stale_on_error: false,
        next_expiry: Time::NEVER,
    };

    /// Returns this tier's worst-case response, given the `upstream` response to a miss.
    fn response(&self, upstream: WorstResponse) -> WorstResponse {
        if self.serves_stale {
            WorstResponse::Stale
        } else if !self.may_miss {
            WorstResponse::Fresh
        } else if upstream == WorstResponse::Failure && self.serves_stale_on_error {
            WorstResponse::Stale
        } else {
            upstream
        }
    }

    fn is_settled(&self) -> bool {
        !self.serves_stale && !self.serves_stale_on_error
    }
}

/// The state of every cache tier on a read path.
struct CachePath {
    /// Ordered from the store side to the client side.
    tiers: [TierState; 3],
    /// False while reads bypass the upper cache, for example when it's known to be down. The
    /// cache's contents still matter because later reads may use it again.
    queries_upper: bool,
}

impl CachePath {
    /// Returns the worst-case response at the client after `store_response` passes through the
    /// caches.
    fn response(&self, store_response: WorstResponse) -> WorstResponse {
        let queried_tiers = &self.tiers[usize::from(!self.queries_upper)..];
        queried_tiers
            .iter()
            .fold(store_response, |upstream, tier| tier.response(upstream))
    }

    /// Returns `true` if the client gets the same response whether the store is fresh or stale.
    fn masks_store(&self) -> bool {
        self.response(WorstResponse::Fresh) == self.response(WorstResponse::Stale)
    }

    fn is_settled(&self) -> bool {
        self.tiers.iter().all(TierState::is_settled)
    }

    fn next_expiry(&self) -> Time {
        let expiries = self.tiers.iter().map(|tier| tier.next_expiry);
        expiries.fold(Time::NEVER, Time::min)
    }
}

/// A read's worst-case outcome, ordered from best to worst. `Failure` is worse than `Fresh` because
/// a cache may fall back to a stale value on error.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum WorstResponse {
    Fresh,
    Failure,
    Stale,
}

/// Context for checking whether reads of `key` at `location` could miss the `target` version.
struct Inspection<'w> {
    view: &'w TrialView<'w>,
    group: &'w ReplicaGroup<'w>,
    location: LocationIx,
    key: KeyId,
    target: Version,
    now: Time,
}

impl TrialView<'_> {
    /// Returns `true` if a read starting now at `location` could fall through to `cache`.
    pub(super) fn reads_reach(&self, cache: CacheId, key: KeyId, location: LocationIx) -> bool {
        let spec = self.groups[cache.namespace].spec;
        let tiers = &self.tiers[cache.namespace];
        let fetches = |id| {
            let decision = tiers
                .get(id)
                .decide(key, LookupMode::Any, self.context.now());
            matches!(decision.action, CacheAction::Fetch { .. })
        };

        let mut downstream_tiers =
            std::iter::successors(spec.downstream_tier(cache.tier), |&tier| {
                spec.downstream_tier(tier)
            });
        CacheGroup::serving(spec, cache.tier, cache.location).serves(spec, location)
            && downstream_tiers.all(|tier| tiers.serving(tier, location).any(fetches))
    }

    /// Evaluates whether a read starting now at `location` could miss `write`, given the current
    /// cache and replica contents. A failed read doesn't count as stale. `is_applied` indicates
    /// that every replica has the write.
    pub(super) fn would_serve(
        &self,
        namespace: NamespaceIx,
        location: LocationIx,
        write: &StartedWrite,
        is_applied: bool,
    ) -> ServedState {
        let inspection = Inspection {
            view: self,
            group: self.groups[namespace].for_key(write.key),
            location,
            key: write.key,
            target: write.version,
            now: self.context.now(),
        };

        let upper = self.context.available_upper(namespace, location);
        let caches = inspection.cache_path(upper.is_some());
        let mut state = inspection.evaluate_path(&caches, upper.unwrap_or(location), is_applied);
        if inspection.may_take(Detour::BypassLaterTiers) {
            let first_tier = inspection.first_tier_path();
            state = state.and(inspection.evaluate_path(&first_tier, location, is_applied));
        }

        state.fresh |= self.context.is_unavailable(namespace, location)
            || self.is_idle_standby(namespace, location);
        state
    }

    /// Returns `true` if `location` is a standby and no reader location needs to fail over.
    fn is_idle_standby(&self, namespace: NamespaceIx, location: LocationIx) -> bool {
        let spec = self.groups[namespace].spec;
        spec.standby.contains(&location)
            && !spec
                .visibility
                .readers
                .iter()
                .any(|&at| self.context.is_unavailable(namespace, at))
    }
}

impl<'w> Inspection<'w> {
    fn is_stale(&self, held: Version) -> bool {
        held.number() != self.target.number() && !self.group.sees(self.key, held, self.target)
    }

    fn may_take(&self, detour: Detour) -> bool {
        let detours = &self.view.context.trial.detours;
        detours.contains(self.group.id.namespace, self.location, detour)
    }

    /// Evaluates one read path, which goes through `caches` and then from `sender` to the replicas.
    fn evaluate_path(
        &self,
        caches: &CachePath,
        sender: LocationIx,
        is_applied: bool,
    ) -> ServedState {
        // Enumerating replica routes is the expensive step and rarely affects the result, so skip
        // it when possible.
        let may_settle = is_applied && caches.is_settled();
        let has_faults = self.view.context.faults.is_some() || self.group.spec.has_faults;
        let (response, deadline) = if may_settle && !has_faults {
            (WorstResponse::Fresh, Time::NEVER)
        } else if !may_settle && caches.masks_store() {
            (WorstResponse::Stale, Time::NEVER)
        } else {
            self.store_response(sender)
        };

        let state = self.through_caches(response, caches);
        ServedState {
            settled: state.settled && is_applied,
            next_expiry: state.next_expiry.min(deadline),
            ..state
        }
    }

    /// Returns the store's worst-case response to a read from `sender`, and the time from which a
    /// staleness bound guarantees a fresh response ([`Time::NEVER`] if no bound does).
    fn store_response(&self, sender: LocationIx) -> (WorstResponse, Time) {
        let mut response = self.worst_route_response(sender);
        let mut max_age = self.group.spec.policy.max_age();

        // A historical read misses recent writes even on an up-to-date replica.
        if let Some(age) = self.group.spec.policy.read_lookback() {
            response = WorstResponse::Stale;
            max_age = Some(age);
        }

        if response != WorstResponse::Stale {
            return (response, Time::NEVER);
        }
        match max_age.and_then(|age| self.reaches_age(age)) {
            Some(deadline) if deadline <= self.now => (WorstResponse::Fresh, Time::NEVER),
            deadline => (response, deadline.unwrap_or(Time::NEVER)),
        }
    }

    /// Propagates the store's response through the caches to get the client-visible state.
    fn through_caches(&self, response: WorstResponse, caches: &CachePath) -> ServedState {
        let are_settled = caches.is_settled();
        ServedState {
            fresh: caches.response(self.with_errors(response)) != WorstResponse::Stale,
            // Ignore injected errors here, since they only mask a stale replica temporarily.
            settled: response != WorstResponse::Stale && are_settled,
            next_expiry: caches.next_expiry(),
            awaits_replicas: are_settled || !caches.masks_store(),
        }
    }

    fn cache_path(&self, queries_upper: bool) -> CachePath {
        CachePath {
            tiers: [Tier::Upper, Tier::Edge, Tier::Local].map(|tier| self.tier_state(tier)),
            queries_upper,
        }
    }

    fn first_tier_path(&self) -> CachePath {
        let first = self.tier_state(self.group.spec.first_tier());
        CachePath {
            tiers: [TierState::ABSENT, TierState::ABSENT, first],
            queries_upper: false,
        }
    }

    /// Summarizes the caches in `tier` that serve this location.
    fn tier_state(&self, tier: Tier) -> TierState {
        if self.group.spec.tier(tier).is_none() {
            return TierState::ABSENT;
        }

        let mut state = TierState {
            may_miss: false,
            ..TierState::ABSENT
        };
        let tiers = &self.view.tiers[self.group.id.namespace];
        for id in tiers.serving(tier, self.location) {
            let cache = tiers.get(id);
            let decision = cache.decide(self.key, LookupMode::Any, self.now);
            state.next_expiry = state.next_expiry.min(decision.holds_until);

            let is_stale = decision
                .servable_response()
                .is_some_and(|held| self.is_stale(held.version));
            match decision.action {
                CacheAction::Serve(_) | CacheAction::ServeAndRefresh(_) => {
                    state.serves_stale |= is_stale;
                }
                CacheAction::Join(_) | CacheAction::Fetch { .. } => {
                    state.may_miss = true;
                    state.serves_stale_on_error |= is_stale;
                }
            }

            for (_, entry) in cache.missing_names(self.key, self.now) {
                if self.is_stale(entry.response.version) {
                    state.serves_stale = true;
                    state.next_expiry = state.next_expiry.min(entry.expires);
                }
            }
        }
        state
    }

    /// Returns the worst-case response across all read routes from `sender` to the replicas.
    fn worst_route_response(&self, sender: LocationIx) -> WorstResponse {
        let policy = &self.group.spec.policy;
        let placement = self.group.client_placement();

        // Any RNG stream works, since every alternative route is visited.
        let requester = Requester::new(sender, self.group.stream);
        let route = policy.route(ReplicaOpKind::Read, self.key, requester, placement);

        let mut worst = WorstResponse::Fresh;
        route.for_each_alternative(|route| worst = worst.max(self.route_response(route, sender)));

        if self.may_take(Detour::ToAnyReplica) {
            for replica in placement.replicas() {
                if route.can_redirect_to(replica) {
                    worst = worst.max(self.replica_response(replica, sender));
                }
            }
        }
        worst
    }

    /// Adjusts the store's worst-case response for active error-injection faults.
    fn with_errors(&self, response: WorstResponse) -> WorstResponse {
        let namespace = self.group.id.namespace;
        match self.view.context.active_faults() {
            Some(faults) if faults.always_injects_error(namespace) => WorstResponse::Failure,
            Some(faults) if faults.may_inject_error(namespace) => {
                response.max(WorstResponse::Failure)
            }
            _ => response,
        }
    }

    /// Returns the worst-case response on `route`, across all replica choices and arrival orders.
    fn route_response(&self, route: Route, sender: LocationIx) -> WorstResponse {
        let coordinator = route.coordinator();
        if !self.can_coordinate(&route.replica_op()) {
            return WorstResponse::Failure;
        }

        let response = match route.serving_replica() {
            Some(replica) => self.replica_response(replica, coordinator),
            None => route
                .candidates()
                .iter()
                .map(|candidates| self.quorum_response(candidates, coordinator))
                .fold(WorstResponse::Fresh, WorstResponse::max),
        };
        self.over_link(sender, coordinator, response)
    }

    fn replica_response(&self, replica: ReplicaIx, coordinator: LocationIx) -> WorstResponse {
        let group = self.group;
        let node = Participant::Replica(replica);
        let response = if !group.responds_to(node, Message::Read, coordinator, self.now) {
            WorstResponse::Failure
        } else if self.is_replica_stale(replica) {
            WorstResponse::Stale
        } else {
            WorstResponse::Fresh
        };
        self.over_link(coordinator, group.placement.at[replica], response)
    }

    fn quorum_response(&self, candidates: &Candidates, coordinator: LocationIx) -> WorstResponse {
        let count = |replicas: &[ReplicaIx], response| {
            replicas
                .iter()
                .filter(|&&replica| self.replica_response(replica, coordinator) == response)
                .count()
        };
        let total =
            |response| count(&candidates.certain, response) + count(&candidates.possible, response);
        let needed = usize::from(candidates.needed);

        if total(WorstResponse::Stale) >= needed
            && self.max_stale_before_fresh(candidates, coordinator) >= needed
        {
            return WorstResponse::Stale;
        }

        let request_count =
            usize::from(candidates.queried) + usize::from(self.group.spec.policy.hedge().is_some());
        let request_count = request_count.min(candidates.certain.len() + candidates.possible.len());
        if total(WorstResponse::Failure) + needed > request_count {
            WorstResponse::Failure
        } else {
            WorstResponse::Fresh
        }
    }

    /// Returns the maximum number of stale responses that can arrive before the first fresh one.
    fn max_stale_before_fresh(&self, candidates: &Candidates, coordinator: LocationIx) -> usize {
        let deadline = candidates
            .certain
            .iter()
            .filter(|&&replica| self.replica_response(replica, coordinator) == WorstResponse::Fresh)
            .map(|&replica| self.slowest_round_trip(replica, coordinator))
            .fold(Duration::MAX, Duration::min);
        let count_in_time = |replicas: &[ReplicaIx], sent_after: Duration| {
            replicas
                .iter()
                .filter(|&&replica| {
                    self.replica_response(replica, coordinator) == WorstResponse::Stale
                })
                .filter(|&&replica| {
                    sent_after + self.round_trip(replica, coordinator, LinkDelay::min_delay)
                        <= deadline
                })
                .count()
        };

        let hedged = match self.group.spec.policy.hedge() {
            None => 0,
            Some(HedgeAfter::Time(delay)) => count_in_time(&candidates.possible, delay),
            Some(HedgeAfter::Quantile(_)) => count_in_time(&candidates.possible, Duration::ZERO),
        };
        let open_requests =
            usize::from(candidates.queried) - candidates.certain.len() + hedged.min(1);

        count_in_time(&candidates.certain, Duration::ZERO)
            + count_in_time(&candidates.possible, Duration::ZERO).min(open_requests)
    }

    /// Returns a practical upper bound on a replica's response time, or `Duration::MAX` if a
    /// bandwidth limit or network fault makes it unbounded.
    fn slowest_round_trip(&self, replica: ReplicaIx, coordinator: LocationIx) -> Duration {
        let context = self.view.context;
        let at = self.group.placement.at[replica];

        let shares_link = at != coordinator && context.trial.case.bandwidth(at).is_some();
        let is_impaired = context
            .active_faults()
            .is_some_and(|faults| faults.may_delay(coordinator, at));
        if shares_link || is_impaired {
            return Duration::MAX;
        }

        let station = self.group.spec.read_station(at);
        let service = station.map(|station| context.trial.slowest_reads[station]);
        let network_delay =
            self.round_trip(replica, coordinator, |link| link.tail_bound(RARE_DELAY));
        network_delay + service.unwrap_or_default()
    }

    fn round_trip(
        &self,
        replica: ReplicaIx,
        coordinator: LocationIx,
        delay: impl Fn(&LinkDelay<'w>) -> Duration,
    ) -> Duration {
        let network = self.view.context.trial.network;
        let at = self.group.placement.at[replica];
        delay(&network.link_delay(Leg::ReadRequest, coordinator, at))
            + delay(&network.link_delay(Leg::ReadResponse, at, coordinator))
    }

    /// Returns the time at which the target write's log entry is `age` old, or `None` if the write
    /// isn't in the log.
    fn reaches_age(&self, age: Duration) -> Option<Time> {
        let log = self.group.replicas.log()?;
        Some(log.applied_at(self.key, self.target)? + age)
    }

    fn is_replica_stale(&self, replica: ReplicaIx) -> bool {
        let replicas = &self.group.replicas;
        self.is_stale(replicas.version_at(replica, self.key, self.now))
    }

    /// Returns `true` if the read's coordinator is up and isn't blocked by an expired lease.
    fn can_coordinate(&self, read: &ReplicaOp) -> bool {
        let group = self.group;
        group.is_up(Participant::Coordinator, read.coordinator)
            && !group.lease_expired(read, self.now)
    }

    /// Adjusts a worst-case response for network partitions between `from` and `to`. If only the
    /// return path is cut, a retransmission may still deliver the response.
    fn over_link(
        &self,
        from: LocationIx,
        to: LocationIx,
        response: WorstResponse,
    ) -> WorstResponse {
        match &self.view.context.faults {
            Some(faults) if faults.is_partitioned(from, to) => WorstResponse::Failure,
            Some(faults) if faults.is_partitioned(to, from) => response.max(WorstResponse::Failure),
            _ => response,
        }
    }
}
