//! Whether a location could return an older version than a write, according to the present content
//! of its caches and the replicas.

use edgelag_base::{Duration, KeyId, LocationIx, NamespaceIx, ReplicaIx, Time, Version};
use edgelag_model::cache::{Action, Demand, Tier};
use edgelag_model::case::CacheGroup;
use edgelag_model::hedge_delay::HedgeAfter;
use edgelag_model::network::{Leg, LinkDelay};
use edgelag_model::replication::{
    Candidates, Exchange, ExchangeKind, Message, Participant, Requester, Route,
};

use super::View;
use crate::event::CacheId;
use crate::group::ReplicaGroup;
use crate::requests::StartedWrite;
use crate::trial::detours::Detour;
use crate::trial::read_times::RARE_DELAY;

/// What reads at a location return, compared with a write.
#[derive(Clone, Copy, Debug)]
pub(super) struct Serving {
    /// Whether no read that begins now returns an older version.
    pub(super) fresh: bool,
    /// Whether no older version is left that a read could return later.
    pub(super) settled: bool,
    /// The next expiry of a cache entry or of the bounds, which may change the result;
    /// [`Time::NEVER`] if there is none.
    pub(super) next_expiry: Time,
    /// Whether the result may change when a replica receives a version. It does not while caches
    /// hide the replicas and are not settled themselves.
    pub(super) awaits_replicas: bool,
}

impl Serving {
    /// The result for a location whose reads can take either of two paths.
    fn and(self, other: Serving) -> Serving {
        Serving {
            fresh: self.fresh && other.fresh,
            settled: self.settled && other.settled,
            next_expiry: self.next_expiry.min(other.next_expiry),
            awaits_replicas: self.awaits_replicas || other.awaits_replicas,
        }
    }
}

/// What the caches of one tier on the way of a read hold.
struct TierContent {
    /// Whether one of them has no entry to answer from, and would pass the read on.
    passes_on: bool,
    /// Whether one of them would answer with an older version.
    answers_old: bool,
    /// Whether one of them has an expired older version that it serves if its fetch fails.
    falls_back_to_old: bool,
    next_expiry: Time,
}

impl TierContent {
    /// A tier that passes all reads on.
    const ABSENT: TierContent = TierContent {
        passes_on: true,
        answers_old: false,
        falls_back_to_old: false,
        next_expiry: Time::NEVER,
    };

    /// What a read gets from this tier, if the next one would give it `behind`.
    fn response(&self, behind: WorstResponse) -> WorstResponse {
        if self.answers_old {
            WorstResponse::Old
        } else if !self.passes_on {
            WorstResponse::Fresh
        } else if behind == WorstResponse::Failure && self.falls_back_to_old {
            WorstResponse::Old
        } else {
            behind
        }
    }

    fn is_settled(&self) -> bool {
        !self.answers_old && !self.falls_back_to_old
    }
}

/// What all caches on the way of a read hold.
struct CacheContents {
    /// From the replicas to the client.
    tiers: [TierContent; 3],
    /// Reads bypass an upper cache that is known to be down, but may use it again later.
    asks_upper: bool,
}

impl CacheContents {
    /// What a client gets, if the store would answer `of_store`.
    fn response(&self, of_store: WorstResponse) -> WorstResponse {
        let asked = &self.tiers[usize::from(!self.asks_upper)..];
        asked
            .iter()
            .fold(of_store, |behind, tier| tier.response(behind))
    }

    /// Whether a client gets the same whatever the store would answer.
    fn hide_store(&self) -> bool {
        self.response(WorstResponse::Fresh) == self.response(WorstResponse::Old)
    }

    fn are_settled(&self) -> bool {
        self.tiers.iter().all(TierContent::is_settled)
    }

    fn next_expiry(&self) -> Time {
        let expiries = self.tiers.iter().map(|tier| tier.next_expiry);
        expiries.fold(Time::NEVER, Time::min)
    }
}

/// The worst that a read can get, from good to bad. A cache may answer a failure with an old value.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum WorstResponse {
    Fresh,
    Failure,
    Old,
}

/// A comparison of what the reads of a location can find of a key with one version.
struct Inspection<'w> {
    view: &'w View<'w>,
    namespace: &'w ReplicaGroup<'w>,
    location: LocationIx,
    key: KeyId,
    wanted: Version,
    now: Time,
}

impl View<'_> {
    /// Whether a read that starts now at a location can get as far as this cache.
    pub(super) fn reads_reach(&self, cache: CacheId, key: KeyId, location: LocationIx) -> bool {
        let spec = self.groups[cache.namespace].spec;
        let tiers = &self.tiers[cache.namespace];
        let fetches = |id| {
            let decision = tiers.get(id).decide(key, Demand::Any, self.context.now());
            matches!(decision.action, Action::Fetch { .. })
        };

        let mut in_front = std::iter::successors(spec.tier_in_front(cache.tier), |&tier| {
            spec.tier_in_front(tier)
        });
        CacheGroup::serving(spec, cache.tier, cache.location).serves(spec, location)
            && in_front.all(|tier| tiers.serving(tier, location).any(fetches))
    }

    /// What a read that starts now at a location would return, compared with a write. Considers
    /// what the caches and the replicas on its way contain at this instant. A read that fails
    /// returns no older version. `is_applied` says whether all replicas have the write.
    pub(super) fn would_serve(
        &self,
        namespace: NamespaceIx,
        location: LocationIx,
        write: &StartedWrite,
        is_applied: bool,
    ) -> Serving {
        let inspection = Inspection {
            view: self,
            namespace: &self.groups[namespace],
            location,
            key: write.key,
            wanted: write.version,
            now: self.context.now(),
        };

        let upper = self.context.upper_to_ask(namespace, location);
        let caches = inspection.cache_contents(upper.is_some());
        let mut serving = inspection.serving(&caches, upper.unwrap_or(location), is_applied);
        if inspection.may_take(Detour::PastLaterTiers) {
            let first_tier = inspection.first_tier_contents();
            serving = serving.and(inspection.serving(&first_tier, location, is_applied));
        }

        serving.fresh |= self.context.is_closed(namespace, location)
            || self.is_idle_standby(namespace, location);
        serving
    }

    /// Returns true for a standby location while no client has to leave its own.
    fn is_idle_standby(&self, namespace: NamespaceIx, location: LocationIx) -> bool {
        let spec = self.groups[namespace].spec;
        spec.standby.contains(&location)
            && !spec
                .visibility
                .readers
                .iter()
                .any(|&at| self.context.is_closed(namespace, at))
    }
}

impl<'w> Inspection<'w> {
    fn is_old(&self, held: Version) -> bool {
        held.number() != self.wanted.number() && !self.namespace.sees(self.key, held, self.wanted)
    }

    fn may_take(&self, detour: Detour) -> bool {
        let detours = &self.view.context.trial.detours;
        detours.contains(self.namespace.index, self.location, detour)
    }

    /// What reads return on one path: through `caches`, and from `sender` to the replicas.
    fn serving(&self, caches: &CacheContents, sender: LocationIx, is_applied: bool) -> Serving {
        // Going through the routes to the replicas takes longest, and mostly changes nothing.
        let may_settle = is_applied && caches.are_settled();
        let has_faults = self.view.context.faults.is_some() || self.namespace.spec.has_faults;
        let (response, deadline) = if may_settle && !has_faults {
            (WorstResponse::Fresh, Time::NEVER)
        } else if !may_settle && caches.hide_store() {
            (WorstResponse::Old, Time::NEVER)
        } else {
            self.response_of_store(sender)
        };

        let serving = self.through_caches(response, caches);
        Serving {
            settled: serving.settled && is_applied,
            next_expiry: serving.next_expiry.min(deadline),
            ..serving
        }
    }

    /// The worst response of the replicas to a read that `sender` sends them, and when it improves
    /// without any event; [`Time::NEVER`] if it does not.
    fn response_of_store(&self, sender: LocationIx) -> (WorstResponse, Time) {
        let mut response = self.response_of_replicas(sender);
        let mut max_age = self.namespace.spec.policy.max_age();

        // A read of the past misses a recent write, whatever its replica holds.
        if let Some(age) = self.namespace.spec.policy.age_of_reads() {
            response = WorstResponse::Old;
            max_age = Some(age);
        }

        if response != WorstResponse::Old {
            return (response, Time::NEVER);
        }
        match max_age.and_then(|age| self.reaches_age(age)) {
            Some(deadline) if deadline <= self.now => (WorstResponse::Fresh, Time::NEVER),
            deadline => (response, deadline.unwrap_or(Time::NEVER)),
        }
    }

    /// Follows a response of the replicas back to a client.
    fn through_caches(&self, response: WorstResponse, caches: &CacheContents) -> Serving {
        let are_settled = caches.are_settled();
        Serving {
            fresh: caches.response(self.with_errors(response)) != WorstResponse::Old,
            // Errors only hide an old value of the replicas for a while.
            settled: response != WorstResponse::Old && are_settled,
            next_expiry: caches.next_expiry(),
            awaits_replicas: are_settled || !caches.hide_store(),
        }
    }

    fn cache_contents(&self, asks_upper: bool) -> CacheContents {
        CacheContents {
            tiers: [Tier::Upper, Tier::Edge, Tier::Local].map(|tier| self.content(tier)),
            asks_upper,
        }
    }

    fn first_tier_contents(&self) -> CacheContents {
        let first = self.content(self.namespace.spec.first_tier());
        CacheContents {
            tiers: [TierContent::ABSENT, TierContent::ABSENT, first],
            asks_upper: false,
        }
    }

    /// The content of the caches of a tier that serve the location.
    fn content(&self, tier: Tier) -> TierContent {
        if self.namespace.spec.tier(tier).is_none() {
            return TierContent::ABSENT;
        }

        let mut content = TierContent {
            passes_on: false,
            ..TierContent::ABSENT
        };
        let tiers = &self.view.tiers[self.namespace.index];
        for id in tiers.serving(tier, self.location) {
            let cache = tiers.get(id);
            let decision = cache.decide(self.key, Demand::Any, self.now);
            content.next_expiry = content.next_expiry.min(decision.holds_until);

            let is_old = decision
                .usable()
                .is_some_and(|held| self.is_old(held.version));
            match decision.action {
                Action::Serve(_) | Action::ServeAndRefresh(_) => content.answers_old |= is_old,
                Action::Join(_) | Action::Fetch { .. } => {
                    content.passes_on = true;
                    content.falls_back_to_old |= is_old;
                }
            }

            for (_, entry) in cache.missing_names(self.key, self.now) {
                if self.is_old(entry.snapshot.version) {
                    content.answers_old = true;
                    content.next_expiry = content.next_expiry.min(entry.expires);
                }
            }
        }
        content
    }

    /// The worst response on any route of a read that `sender` sends to the replicas.
    fn response_of_replicas(&self, sender: LocationIx) -> WorstResponse {
        let policy = &self.namespace.spec.policy;
        let placement = self.namespace.placement_of_clients();

        // The result is the same with any stream.
        let requester = Requester::new(sender, self.namespace.stream);
        let route = policy.route(ExchangeKind::Read, self.key, requester, placement);

        let mut worst = WorstResponse::Fresh;
        route.for_each_alternative(|route| worst = worst.max(self.answer_on(route, sender)));

        if self.may_take(Detour::ToAnyReplica) {
            for replica in placement.replicas() {
                if route.can_redirect_to(replica) {
                    worst = worst.max(self.response_of(replica, sender));
                }
            }
        }
        worst
    }

    /// The worst response of the store, if its replicas would give `response` without errors.
    fn with_errors(&self, response: WorstResponse) -> WorstResponse {
        let namespace = self.namespace.index;
        match self.view.context.active_faults() {
            Some(faults) if faults.answers_only_with_errors(namespace) => WorstResponse::Failure,
            Some(faults) if faults.may_answer_with_error(namespace) => {
                response.max(WorstResponse::Failure)
            }
            _ => response,
        }
    }

    /// The worst response on a route, whichever replicas it asks and whichever respond first.
    fn answer_on(&self, route: Route, sender: LocationIx) -> WorstResponse {
        let coordinator = route.coordinator();
        if !self.is_coordinated(&route.exchange()) {
            return WorstResponse::Failure;
        }

        let response = match route.serving_replica() {
            Some(replica) => self.response_of(replica, coordinator),
            None => route
                .candidates()
                .iter()
                .map(|candidates| self.answer_among(candidates, coordinator))
                .fold(WorstResponse::Fresh, WorstResponse::max),
        };
        self.over_link(sender, coordinator, response)
    }

    fn response_of(&self, replica: ReplicaIx, coordinator: LocationIx) -> WorstResponse {
        let group = self.namespace;
        let node = Participant::Replica(replica);
        let response = if !group.responds_to(node, Message::Read, coordinator, self.now) {
            WorstResponse::Failure
        } else if self.holds_old(replica) {
            WorstResponse::Old
        } else {
            WorstResponse::Fresh
        };
        self.over_link(coordinator, group.placement.at[replica], response)
    }

    fn answer_among(&self, candidates: &Candidates, coordinator: LocationIx) -> WorstResponse {
        let count = |replicas: &[ReplicaIx], response| {
            replicas
                .iter()
                .filter(|&&replica| self.response_of(replica, coordinator) == response)
                .count()
        };
        let total =
            |response| count(&candidates.certain, response) + count(&candidates.possible, response);
        let needed = usize::from(candidates.needed);

        if total(WorstResponse::Old) >= needed
            && self.count_old_first(candidates, coordinator) >= needed
        {
            return WorstResponse::Old;
        }

        let asked = usize::from(candidates.asked)
            + usize::from(self.namespace.spec.policy.hedge().is_some());
        let asked = asked.min(candidates.certain.len() + candidates.possible.len());
        if total(WorstResponse::Failure) + needed > asked {
            WorstResponse::Failure
        } else {
            WorstResponse::Fresh
        }
    }

    /// The most responses with an old version that can arrive before any with a fresh one.
    fn count_old_first(&self, candidates: &Candidates, coordinator: LocationIx) -> usize {
        let deadline = candidates
            .certain
            .iter()
            .filter(|&&replica| self.response_of(replica, coordinator) == WorstResponse::Fresh)
            .map(|&replica| self.slowest_round_trip(replica, coordinator))
            .fold(Duration::MAX, Duration::min);
        let count_in_time = |replicas: &[ReplicaIx], sent_after: Duration| {
            replicas
                .iter()
                .filter(|&&replica| self.response_of(replica, coordinator) == WorstResponse::Old)
                .filter(|&&replica| {
                    sent_after + self.round_trip(replica, coordinator, LinkDelay::least) <= deadline
                })
                .count()
        };

        let hedged = match self.namespace.spec.policy.hedge() {
            None => 0,
            Some(HedgeAfter::Time(delay)) => count_in_time(&candidates.possible, delay),
            Some(HedgeAfter::Quantile(_)) => count_in_time(&candidates.possible, Duration::ZERO),
        };
        let open_requests =
            usize::from(candidates.asked) - candidates.certain.len() + hedged.min(1);

        count_in_time(&candidates.certain, Duration::ZERO)
            + count_in_time(&candidates.possible, Duration::ZERO).min(open_requests)
    }

    /// A limited link or a fault on the way can hold up a response for any length of time.
    fn slowest_round_trip(&self, replica: ReplicaIx, coordinator: LocationIx) -> Duration {
        let context = self.view.context;
        let at = self.namespace.placement.at[replica];

        let shares_link = at != coordinator && context.trial.case.bandwidth(at).is_some();
        let is_impaired = context
            .active_faults()
            .is_some_and(|faults| faults.may_delay(coordinator, at));
        if shares_link || is_impaired {
            return Duration::MAX;
        }

        let station = self.namespace.spec.read_station(at);
        let service = station.map(|station| context.trial.slowest_reads[station]);
        let travel = self.round_trip(replica, coordinator, |link| link.rare(RARE_DELAY));
        travel + service.unwrap_or_default()
    }

    fn round_trip(
        &self,
        replica: ReplicaIx,
        coordinator: LocationIx,
        delay: impl Fn(&LinkDelay<'w>) -> Duration,
    ) -> Duration {
        let network = self.view.context.trial.network;
        let at = self.namespace.placement.at[replica];
        delay(&network.link_delay(Leg::ReadRequest, coordinator, at))
            + delay(&network.link_delay(Leg::ReadResponse, at, coordinator))
    }

    /// When the wanted write has been in the log for this time; `None` if it is not in the log.
    fn reaches_age(&self, age: Duration) -> Option<Time> {
        let log = self.namespace.replicas.log()?;
        Some(log.time_of(self.key, self.wanted)? + age)
    }

    fn holds_old(&self, replica: ReplicaIx) -> bool {
        let replicas = &self.namespace.replicas;
        self.is_old(replicas.version_at(replica, self.key, self.now))
    }

    /// Whether the coordinator of a read may respond to it.
    fn is_coordinated(&self, read: &Exchange) -> bool {
        let group = self.namespace;
        group.is_up(Participant::Coordinator, read.coordinator)
            && !group.lease_expired(read, self.now)
    }

    /// The worst that `from` gets if `to` gives this response. If only the way back is down, a
    /// retransmission can still deliver it.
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
