//! The state of a replica group: the replicas of one namespace, and what they know about each
//! other.
//!
//! Only `replica` changes it. Caches, clients and observers can read it.

pub(crate) mod background_traffic;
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
mod quota;
mod routing;
pub(crate) mod terms;
pub(crate) mod transit;
pub(crate) mod unapplied_writes;
pub(crate) mod version_waiters;

use std::borrow::Cow;
use std::sync::Arc;

use rustc_hash::{FxHashMap, FxHashSet};

use edgelag_base::{
    InitialVersions, KeyId, LocationIx, NamespaceIx, ReplicaIx, RngStream, Time, Version,
};
use edgelag_model::cache::ReadResponse;
use edgelag_model::case::{ClientGroup, Namespace};
use edgelag_model::conflicts::{Clocks, UpdatesSpec};
use edgelag_model::hedge_delay::LatencyQuantiles;
use edgelag_model::quota::Quota;
use edgelag_model::replication::{
    AppliedVersion, GossipSchedule, Placement, ReadJoins, Replicas, VersionHistory,
};

use crate::faults::clock_faults;
use crate::group::background_traffic::BackgroundTraffic;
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
use crate::oracle::CommitHistory;
use crate::trial::Trial;
use crate::write_log::{CacheLog, NamespaceLog};
use commits::retention::{Retention, RetentionRules};
use commits::{Commits, Oracle};

/// The replicas of a namespace.
pub(crate) struct ReplicaGroup<'a> {
    pub(crate) index: NamespaceIx,
    pub(crate) spec: &'a Namespace,
    /// The locations of its replicas, and the order in which each location currently prefers them.
    pub(crate) placement: Cow<'a, Placement>,
    /// The placement as clients see it while they still turn to a replaced leader.
    pub(crate) outdated_placement: Option<Box<Placement>>,
    /// Which replicas are up, and what waits for the others.
    pub(crate) membership: Membership,
    pub(crate) terms: Terms,

    /// The random stream for draws that belong to no operation.
    pub(crate) stream: RngStream,
    /// Which keys exist when the trial begins.
    pub(crate) initial_versions: InitialVersions,
    pub(crate) replicas: Replicas,
    /// How often a fault has returned a replica to an older version.
    pub(crate) rollbacks: u64,
    /// The merged states that only probes have seen.
    pub(crate) probe_joins: ReadJoins,
    pub(crate) commits: Commits,

    pub(crate) channels: Channels,
    background: BackgroundTraffic,
    lags: Lags,
    /// Empty unless replicas can have to catch up.
    pub(crate) lagging: LaggingWrites,
    /// `None` unless a catch-up can replay a log.
    journal: Option<Journal>,
    pub(crate) unapplied: UnappliedWrites,
    /// The writes that wait for a server or occupy one, if a replica may be offered them again.
    pub(crate) being_stored: FxHashSet<ReceivedWrite>,
    /// The clocks that order writes; `None` if writes are ordered by arrival.
    pub(crate) clocks: Option<Clocks>,
    /// The state of the request quota, if any.
    quota: Option<Quota>,
    /// Writes in progress; `None` unless updates use compare-and-set or are applied at the owner.
    pub(crate) in_flight_writes: Option<InFlightWrites>,

    pub(crate) contacts: GossipSchedule,
    /// The latencies of reads at their coordinators, if they determine when reads are hedged.
    pub(crate) read_latencies: LatencyQuantiles<LocationIx>,
    /// Exchanges that wait until a replica has followed the log far enough.
    pub(crate) log_waiters: LogWaiters,
    /// Reads that wait until a replica has a version, if there is no log.
    pub(crate) version_waiters: VersionWaiters,
    /// Confirmations of the leadership that reads share.
    pub(crate) confirmations: Confirmations,
    /// What the replicas have applied, if reads are simulated after the writes.
    pub(crate) applied_log: Vec<AppliedVersion>,
}

impl<'a> ReplicaGroup<'a> {
    /// The replicas at the start of a trial. With `retention`, old versions are freed.
    pub(crate) fn new(
        trial: &Trial<'a>,
        index: NamespaceIx,
        retention: Option<RetentionRules>,
    ) -> ReplicaGroup<'a> {
        let spec = &trial.case.namespaces[index];
        let initial_versions = spec.catalog.initial_versions(trial.existence_stream(index));
        let replicas = initial_replicas(trial, index, initial_versions);
        let retention = retention.and_then(|rules| Retention::new(rules, spec, &replicas));
        let clocks = clocks(trial, spec);
        let replays_log = spec.has_faults
            && spec.policy.orders_writes()
            && clocks.is_none()
            && !spec.conflicts.merges();
        let compares_versions = !matches!(spec.updates, UpdatesSpec::ReadThenWrite);

        ReplicaGroup {
            index,
            spec,
            placement: Cow::Borrowed(&spec.placement),
            outdated_placement: None,
            membership: Membership::new(spec.placement.at.len()),
            terms: Terms::default(),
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
            being_stored: FxHashSet::default(),
            clocks,
            quota: spec.quota.map(|quota| {
                Quota::new(quota).with_exhausted(spec.exhausted.clone(), spec.starts_at)
            }),
            in_flight_writes: compares_versions.then(InFlightWrites::default),
            contacts: GossipSchedule::default(),
            read_latencies: LatencyQuantiles::default(),
            log_waiters: LogWaiters::default(),
            version_waiters: VersionWaiters::default(),
            confirmations: Confirmations::default(),
            applied_log: Vec::new(),
        }
    }

    /// Replicas that serve reads from the log of a trial's writes.
    pub(crate) fn from_log(
        trial: &Trial<'a>,
        index: NamespaceIx,
        log: &NamespaceLog,
    ) -> ReplicaGroup<'a> {
        let mut group = ReplicaGroup::new(trial, index, None);
        group.replicas = Replicas::Past(log.replicas.clone());
        group.commits.oracle = Oracle::Past(log.commit_history.clone());
        group
    }

    /// The log of a trial's writes, after simulating them without the reads.
    pub(crate) fn into_log(mut self, caches: CacheLog) -> NamespaceLog {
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

    /// The keys that any replica has received, and those of `unapplied` writes, in ascending order.
    pub(crate) fn received_keys_with(&self, unapplied: &FxHashMap<KeyId, Version>) -> Vec<KeyId> {
        let mut keys = self.replicas.received_keys();
        keys.extend(unapplied.keys());
        keys.sort();
        keys.dedup();
        keys
    }

    /// The leader of the current term, if the policy has one.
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

    /// Whether a replica has no use for another copy of a write.
    pub(crate) fn has_or_is_storing(&self, write: ReceivedWrite) -> bool {
        let latest_version = self.replicas.latest_version(write.replica, write.key);
        self.replicas
            .ignores(write.key, latest_version, write.version)
            || self.being_stored.contains(&write)
    }

    /// The newest version that the replica which orders the writes of a coordinator has stored or
    /// is about to store. Known only if updates compare versions or are applied at the owner;
    /// otherwise version 0.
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

    /// When the value of a version expires; [`Time::NEVER`] if it does not.
    #[inline]
    pub(crate) fn expiry(&self, key: KeyId, version: Version) -> Time {
        self.replicas.expirations().expires_at(key, version)
    }

    /// The response of a location that has this value at `now`: "not found" if the value has
    /// expired.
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

/// The replicas with their initial versions, with the namespace's rule for which of two versions
/// they keep, and with a log if the policy or a session token refers to it.
fn initial_replicas(trial: &Trial, index: NamespaceIx, initial: InitialVersions) -> Replicas {
    let spec = &trial.case.namespaces[index];
    let mut replicas = Replicas::new(spec.placement.count(), initial);
    if let Some(first) = spec.policy.first_stand_in() {
        replicas = replicas.with_stand_ins(first);
    }

    let has_tokens = trial
        .case
        .clients(index)
        .any(ClientGroup::has_position_token);
    if let Some(leader) = spec.policy.initial_leader()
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

/// The clocks of the locations, if they order writes. Their random streams do not depend on the
/// namespace: a location has one clock.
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
        case.traffic_end(),
        clock_faults(case),
    )
}
