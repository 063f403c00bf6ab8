//! Replica group state: the replicas of some of a namespace's keys, and their view of each other.
//!
//! Only the `replica` module mutates this state. Caches, clients, and observers just read it.

pub(crate) mod background_traffic;
pub(crate) mod being_stored;
pub(crate) mod channels;
pub(crate) mod commits;
pub(crate) mod confirmations;
pub(crate) mod in_flight_writes;
mod journal;
mod lagging_writes;
mod lags;
pub(crate) mod liveness;
pub(crate) mod log_waiters;
pub(crate) mod membership;
pub(crate) mod merging;
mod namespace;
pub(crate) mod quota;
mod routing;
pub(crate) mod terms;
pub(crate) mod transit;
pub(crate) mod unapplied_writes;
pub(crate) mod version_waiters;
pub(crate) mod write_log;

use std::borrow::Cow;
use std::sync::Arc;

use rustc_hash::FxHashMap;

use edgelag_base::{
    InitialVersions, KeyId, LocationIx, NamespaceIx, ReplicaIx, RngStream, Time, Version,
};
use edgelag_model::cache::ReadResponse;
use edgelag_model::case::{ClientGroup, Namespace, NamespacePlan};
use edgelag_model::conflicts::{Clocks, UpdatesSpec};
use edgelag_model::hedge_delay::LatencyQuantiles;
use edgelag_model::replication::{
    AppliedVersion, GossipSchedule, Placement, ReadJoins, Replicas, VersionHistory,
};

use crate::event::GroupId;
use crate::faults::clock_faults;
use crate::group::background_traffic::BackgroundTraffic;
use crate::group::being_stored::BeingStored;
use crate::group::channels::Channels;
use crate::group::confirmations::Confirmations;
use crate::group::in_flight_writes::InFlightWrites;
use crate::group::journal::Journal;
use crate::group::lagging_writes::LaggingWrites;
use crate::group::lags::Lags;
use crate::group::log_waiters::LogWaiters;
use crate::group::membership::Membership;
use crate::group::terms::Terms;
use crate::group::unapplied_writes::{ReceivedWrite, UnappliedWrites};
use crate::group::version_waiters::VersionWaiters;
use crate::group::write_log::{CacheLog, NamespaceLog};
use crate::oracle::CommitHistory;
use crate::trial::Trial;
use commits::retention::{Retention, RetentionRules};
use commits::{Commits, Oracle};

pub(crate) use namespace::ReplicaGroups;

/// The replicas of the keys that have the same leader and are hit by the same faults, and their
/// replication state.
pub(crate) struct ReplicaGroup<'a> {
    pub(crate) id: GroupId,
    pub(crate) spec: &'a Namespace,
    pub(crate) plan: &'a NamespacePlan,
    /// Replica locations, plus each location's current replica preference order.
    pub(crate) placement: Cow<'a, Placement>,
    /// See [`ReplicaGroup::health_series`].
    first_health_series: usize,
    /// The replicas that should lead, best first. Empty unless leaders are balanced.
    pub(crate) preferred_leaders: Vec<ReplicaIx>,
    /// The stale placement used by clients that still route to a deposed leader.
    pub(crate) outdated_placement: Option<Box<Placement>>,
    /// Tracks which replicas are up and the backlog for those that are down.
    pub(crate) membership: Membership,
    pub(crate) terms: Terms,
    /// The replica order that the fan-out tree was last built from. Empty if the policy has no tree.
    pub(crate) tree_order: Vec<ReplicaIx>,

    /// The RNG stream for draws that aren't tied to an operation.
    pub(crate) stream: RngStream,
    /// Determines which keys exist at the start of the trial.
    pub(crate) initial_versions: InitialVersions,
    pub(crate) replicas: Replicas,
    /// The number of times a fault has rolled a replica back to an older version.
    pub(crate) rollbacks: u64,
    /// Merged replica states created by probe reads alone. They are stored separately so that
    /// probes don't shift the version numbers that clients see.
    pub(crate) probe_joins: ReadJoins,
    pub(crate) commits: Commits,

    pub(crate) channels: Channels,
    background: BackgroundTraffic,
    lags: Lags,
    /// Writes that replication lag is holding at the sender. Populated only if replicas may need to
    /// catch up.
    pub(crate) lagging: LaggingWrites,
    /// Present only if replicas can catch up by log replay.
    journal: Option<Journal>,
    pub(crate) unapplied: UnappliedWrites,
    /// Writes that are queued or in service at a replica. Tracked only if duplicate delivery is
    /// possible.
    pub(crate) being_stored: BeingStored,
    /// The clocks that timestamp writes, or `None` if writes are ordered by arrival.
    pub(crate) clocks: Option<Clocks>,
    /// Pending writes, tracked only if updates use compare-and-set or run at the key's owner.
    pub(crate) in_flight_writes: Option<InFlightWrites>,

    pub(crate) contacts: GossipSchedule,
    /// Per-coordinator read latencies, tracked only if they determine the hedging delay.
    pub(crate) read_latencies: LatencyQuantiles<LocationIx>,
    /// Replica ops waiting for a replica to reach a log position.
    pub(crate) log_waiters: LogWaiters,
    /// Reads waiting for a version to reach a replica. Used when there is no log.
    pub(crate) version_waiters: VersionWaiters,
    /// In-flight leadership confirmations for batched reads.
    pub(crate) confirmations: Confirmations,
    /// The versions each replica applied. Recorded only if reads are simulated in a separate pass
    /// after the writes.
    pub(crate) applied_log: Vec<AppliedVersion>,
}

impl<'a> ReplicaGroup<'a> {
    /// Creates the group in its initial state. Passing `retention` enables garbage collection of
    /// old versions.
    fn new(trial: &Trial<'a>, id: GroupId, retention: Option<RetentionRules>) -> ReplicaGroup<'a> {
        let index = id.namespace;
        let spec = &trial.case.namespaces[index];
        let plan = &trial.case.plan.namespaces[index];
        let initial_versions = spec.catalog.initial_versions(trial.existence_stream(index));

        let preferred_leaders = spec.groups.preferred_leaders(id.group);
        let mut placement = Cow::Borrowed(&spec.placement);
        if let Some(&leader) = preferred_leaders.first() {
            placement.to_mut().leader = Some(leader);
        }

        let leader = spec.policy.leader(&placement);
        let replicas = initial_replicas(trial, index, leader, initial_versions);
        let retention = retention.and_then(|rules| Retention::new(rules, spec, &replicas));
        let clocks = clocks(trial, spec);
        let replays_log = spec.has_faults
            && spec.policy.orders_writes()
            && clocks.is_none()
            && !spec.conflicts.merges();
        let compares_versions = !matches!(spec.updates, UpdatesSpec::ReadThenWrite);

        ReplicaGroup {
            id,
            spec,
            plan,
            placement,
            preferred_leaders,
            first_health_series: spec.groups.cohort_of(id.group) * trial.case.locations.len(),
            outdated_placement: None,
            membership: Membership::new(spec.placement.at.len()),
            terms: Terms::default(),
            tree_order: spec.policy.tree_order(&spec.placement).to_vec(),
            stream: trial.stream(spec),
            initial_versions,
            replicas,
            rollbacks: 0,
            probe_joins: ReadJoins::default(),
            commits: Commits::new(trial.case, index, retention),
            channels: Channels::default(),
            background: BackgroundTraffic::default(),
            lags: Lags::default(),
            lagging: LaggingWrites::default(),
            journal: replays_log.then(Journal::default),
            unapplied: UnappliedWrites::default(),
            being_stored: BeingStored::default(),
            clocks,
            in_flight_writes: compares_versions.then(InFlightWrites::default),
            contacts: GossipSchedule::default(),
            read_latencies: LatencyQuantiles::default(),
            log_waiters: LogWaiters::default(),
            version_waiters: VersionWaiters::default(),
            confirmations: Confirmations::default(),
            applied_log: Vec::new(),
        }
    }

    /// Makes the group serve reads from a trial's recorded write log.
    fn read_from(&mut self, log: &NamespaceLog) {
        self.replicas = Replicas::Past(log.replicas.clone());
        self.commits.oracle = Oracle::Past(log.commit_history.clone());
    }

    /// Converts the group into a write log after the trial's write-only pass.
    fn into_log(mut self, caches: CacheLog) -> NamespaceLog {
        let commit_history = CommitHistory::from(&*self.commits.ledger());
        let versions = VersionHistory::new(
            self.spec.placement.count(),
            self.initial_versions,
            commit_history.written_keys(),
            &self.applied_log,
            self.replicas.into_expirations(),
        );

        NamespaceLog {
            replicas: Arc::new(versions),
            commit_history: Arc::new(commit_history),
            caches,
        }
    }

    /// Returns the sorted union of the keys any replica has received and the keys in `unapplied`.
    pub(crate) fn received_keys_with(&self, unapplied: &FxHashMap<KeyId, Version>) -> Vec<KeyId> {
        let mut keys = self.replicas.received_keys();
        keys.extend(unapplied.keys());
        keys.sort();
        keys.dedup();
        keys
    }

    /// Returns the position of the health series that counts this group's requests from `location`.
    #[inline]
    pub(crate) fn health_series(&self, location: LocationIx) -> usize {
        self.first_health_series + location.index()
    }

    /// Returns the leader that the trial started with, or `None` for a leaderless policy.
    pub(crate) fn initial_leader(&self) -> Option<ReplicaIx> {
        let preferred = self.preferred_leaders.first().copied();
        preferred.or(self.spec.policy.initial_leader())
    }

    /// Returns the current term's leader, or `None` for a leaderless policy.
    #[inline]
    pub(crate) fn leader(&self) -> Option<ReplicaIx> {
        self.placement.leader.or(self.spec.policy.initial_leader())
    }

    #[inline]
    pub(crate) fn may_store(&self, replica: ReplicaIx, key: KeyId) -> bool {
        self.spec.policy.may_store(replica, key, &self.placement)
    }

    pub(crate) fn is_stand_in(&self, replica: ReplicaIx) -> bool {
        self.spec
            .policy
            .first_stand_in()
            .is_some_and(|first| replica >= first)
    }

    /// Returns whether `write` is redundant, because its replica would ignore it or is already
    /// storing it.
    pub(crate) fn has_or_is_storing(&self, write: ReceivedWrite) -> bool {
        let latest_version = self.replicas.latest_version(write.replica, write.key);
        self.replicas
            .ignores(write.key, latest_version, write.version)
            || self.being_stored.contains(write)
    }

    /// Returns the newest stored or in-flight version of `key` at the replica that orders
    /// `coordinator`'s writes.
    ///
    /// Returns version 0 unless updates use compare-and-set or are applied at the owner.
    pub(crate) fn newest_at_owner(
        &self,
        coordinator: LocationIx,
        key: KeyId,
        now: Time,
    ) -> Version {
        let Some(in_flight_writes) = &self.in_flight_writes else {
            return Version::absent(0);
        };

        let leader = self.placement.leader_for(coordinator);
        let owner = leader
            .or(self.leader())
            .or_else(|| {
                self.placement
                    .replicas()
                    .find(|&replica| self.may_store(replica, key))
            })
            .expect("some replica stores each key");
        let stored = self.replicas.read(owner, key, now);
        match in_flight_writes.newest(self.terms.at(coordinator), key) {
            Some(in_flight) => in_flight.max(stored),
            None => stored,
        }
    }

    /// Returns when `version` of `key` expires, or [`Time::NEVER`] if it has no expiration.
    #[inline]
    pub(crate) fn expiry(&self, key: KeyId, version: Version) -> Time {
        self.replicas.expirations().expires_at(key, version)
    }

    /// Turns `response` into "not found" if its value has expired by `now`.
    #[inline]
    pub(crate) fn apply_expiry(
        &self,
        key: KeyId,
        response: ReadResponse,
        now: Time,
    ) -> ReadResponse {
        let expirations = self.replicas.expirations();
        let version = expirations.apply_expiry(key, response.version, now);
        ReadResponse {
            version,
            ..response
        }
    }
}

/// Builds a namespace's replicas with their initial versions and conflict resolution rule. Adds a
/// replication log if the policy or a session token needs one.
fn initial_replicas(
    trial: &Trial,
    index: NamespaceIx,
    leader: Option<ReplicaIx>,
    initial: InitialVersions,
) -> Replicas {
    let spec = &trial.case.namespaces[index];
    let mut replicas = Replicas::new(spec.placement.count(), initial);
    if let Some(first) = spec.policy.first_stand_in() {
        replicas = replicas.with_stand_ins(first);
    }

    let has_tokens = trial
        .case
        .clients(index)
        .any(ClientGroup::has_position_token);
    if let Some(leader) = leader
        && (spec.policy.uses_log() || has_tokens)
    {
        replicas = replicas.with_log(leader);
    }

    if spec.conflicts.merges() {
        replicas.with_merging()
    } else if let Some(changes) = &spec.change_stream
        && changes.overwrites
    {
        replicas.with_acceptance_order()
    } else {
        replicas
    }
}

/// Builds the per-location clocks if the namespace orders writes by timestamp. The RNG streams
/// don't depend on the namespace, so all namespaces at a location see the same clock.
fn clocks(trial: &Trial, spec: &Namespace) -> Option<Clocks> {
    let case = trial.case;
    let stream = trial.rng_stream.named("clock");
    let streams = case
        .locations
        .iter()
        .map(|location| stream.named(&location.name));
    Clocks::new(
        &spec.conflicts,
        streams,
        trial.starts_at,
        trial.traffic_end,
        clock_faults(case),
    )
}
