//! The state of one namespace in one trial.

pub(crate) mod absent_messages;
pub(crate) mod blame;
pub(crate) mod caches;
pub(crate) mod channels;
pub(crate) mod confirmations;
pub(crate) mod in_flight_writes;
pub(crate) mod judging;
mod lags;
pub(crate) mod liveness;
pub(crate) mod log_waiters;
pub(crate) mod lost_writes;
pub(crate) mod membership;
pub(crate) mod merging;
mod quota;
pub(crate) mod received_changes;
pub(crate) mod retention;
mod routing;
pub(crate) mod terms;
pub(crate) mod unapplied_writes;
pub(crate) mod version_waiters;

use std::borrow::Cow;
use std::sync::Arc;

use rustc_hash::FxHashMap;

use edgelag_base::{
    Bytes, InitialVersions, KeyId, LocationIx, NamespaceIx, ReplicaIx, RngStream, Time, Version,
};
use edgelag_model::cache::Snapshot;
use edgelag_model::case::{CacheGroup, Case, Namespace, Population};
use edgelag_model::conflicts::{Clocks, ConflictsSpec, UpdatesSpec};
use edgelag_model::hedge_delay::LatencyQuantiles;
use edgelag_model::price::CostItem;
use edgelag_model::quota::Quota;
use edgelag_model::replication::{Contacts, Placement, Replicas, VersionHistory};
use edgelag_model::workload::OpKind;

use crate::counters::NamespaceTally;
use crate::event::{ExchangeId, WaitingPurgeId};
use crate::faults::wrong_clocks;
use crate::group::absent_messages::AbsentMessages;
use crate::group::caches::{NOT_SIMULATED, TierCaches, caches_without_locations};
use crate::group::channels::Channels;
use crate::group::confirmations::Confirmations;
use crate::group::in_flight_writes::InFlightWrites;
use crate::group::lags::Lags;
use crate::group::log_waiters::LogWaiters;
use crate::group::lost_writes::LostWrites;
use crate::group::membership::Membership;
use crate::group::received_changes::ReceivedChanges;
use crate::group::retention::{Retention, RetentionRules};
use crate::group::terms::Terms;
use crate::group::unapplied_writes::UnappliedWrites;
use crate::group::version_waiters::VersionWaiters;
use crate::id_slab::IdSlab;
use crate::oracle::{CausalLedger, CommitHistory, CommitReader, Ledger, Updates};
use crate::requests::{WaitingPurge, WriteThrough};
use crate::trial::demand::Requests;
use crate::trial::{Part, Trial};
use crate::write_log::{NamespaceLog, WriteLog};

/// A namespace's replicas, caches, commits and measurements.
pub(crate) struct NamespaceState<'a> {
    pub(crate) index: NamespaceIx,
    pub(crate) spec: &'a Namespace,
    /// The locations of its replicas, and the order in which each location currently prefers them.
    pub(crate) placement: Cow<'a, Placement>,
    /// Which replicas are up, and what waits for the others.
    pub(crate) membership: Membership,
    pub(crate) terms: Terms,
    pub(crate) lost_writes: LostWrites,
    /// The random stream for draws that belong to no operation.
    pub(crate) stream: RngStream,
    pub(crate) replicas: Replicas,
    pub(crate) truth: Truth,
    /// `None` if no versions are freed.
    retention: Option<Retention>,
    /// The changes that have arrived, if the writes come from another namespace.
    pub(crate) received: Option<ReceivedChanges>,
    /// For each location, its index among the simulated locations, by which local and edge
    /// caches are ordered; otherwise [`NOT_SIMULATED`].
    cache_slots: Vec<u16>,
    /// The upper caches, and the other caches of the simulated locations.
    caches: TierCaches,
    /// Whether there is one tier of caches, behind which reads are never stale.
    only_cache_is_to_blame: bool,
    pub(crate) channels: Channels,
    absent: AbsentMessages,
    lags: Lags,
    pub(crate) unapplied: UnappliedWrites,
    /// The clocks that order writes; `None` if writes are ordered by arrival.
    pub(crate) clocks: Option<Clocks>,
    /// The state of the request quota, if any.
    quota: Option<Quota>,
    /// In a sampled trial, what each key has asked of its partition, without the weight of the key.
    pub(crate) quota_demand: FxHashMap<KeyId, Requests>,
    /// Writes in progress; `None` unless updates use compare-and-set or are applied at the owner.
    pub(crate) in_flight_writes: Option<InFlightWrites>,
    /// The updates so far; `None` if there are no updates, or if replicas merge.
    pub(crate) updates: Option<Updates>,
    pub(crate) contacts: Contacts,
    /// The latencies of reads at their coordinators, if they determine when reads are hedged.
    pub(crate) read_latencies: LatencyQuantiles<LocationIx>,
    /// Exchanges that wait until a replica has followed the log far enough.
    pub(crate) log_waiters: LogWaiters<ExchangeId>,
    /// Reads that wait until a replica has a version, if there is no log.
    pub(crate) version_waiters: VersionWaiters,
    /// Confirmations of the leadership that reads share.
    pub(crate) confirmations: Confirmations,
    /// The log of writes, for reads that are simulated after them.
    pub(crate) log: WriteLog,
    /// The write-throughs of a previous simulation of the writes.
    pub(crate) write_throughs: Arc<[WriteThrough]>,
    /// All caches that writes purge, even if their location is not simulated now.
    pub(crate) purged_caches: Vec<CacheGroup>,
    pub(crate) waiting_purges: IdSlab<WaitingPurgeId, WaitingPurge>,
    /// For each location, whether its edge caches have a limited capacity. Empty if none has.
    bounded_edges: Vec<bool>,
    /// The sizes of the first keys, which are read most.
    sizes: Vec<Bytes>,
    pub(crate) tally: NamespaceTally,
    /// Whether to count the bytes of answers, because egress has a price.
    counts_answer_bytes: bool,
}

/// The committed writes, against which reads are judged.
pub(crate) enum Truth {
    /// The commits so far.
    Live(Ledger),
    /// The commits so far, if replicas merge.
    Merged(CausalLedger),
    /// The commits of the whole trial, if writes were simulated before reads.
    Past(CommitReader),
}

/// Number of keys whose sizes are drawn only once.
const KEPT_SIZES: usize = 1024;

impl<'a> NamespaceState<'a> {
    /// Creates the state to simulate all operations at all locations, or only the writes.
    pub(crate) fn new(
        trial: &Trial<'a>,
        index: NamespaceIx,
        part: Part,
        retention: RetentionRules,
    ) -> NamespaceState<'a> {
        let spec = &trial.case.namespaces[index];
        let replicas = initial_replicas(trial, index);
        let truth = if spec.conflicts.merges() {
            Truth::Merged(CausalLedger::new(spec.placement.at.len()))
        } else {
            Truth::Live(Ledger::default())
        };

        let mut state = NamespaceState::without_locations(trial, index, replicas, truth);
        if part == Part::Everything {
            state.retention = Retention::new(retention, spec, &state.replicas);
            let everywhere: Vec<LocationIx> = (0..trial.case.locations.len())
                .map(LocationIx::from_position)
                .collect();
            state.enter(trial, &everywhere);
        }
        state
    }

    /// Creates the state to simulate only the reads, based on the log of the writes.
    pub(crate) fn from_log(
        trial: &Trial<'a>,
        index: NamespaceIx,
        log: &NamespaceLog,
    ) -> NamespaceState<'a> {
        let replicas = Replicas::Past(log.replicas.clone());
        let truth = Truth::Past(CommitReader::new(log.commit_history.clone()));
        NamespaceState {
            write_throughs: log.write_throughs.clone(),
            ..NamespaceState::without_locations(trial, index, replicas, truth)
        }
    }

    /// A state in which no location is simulated until [`Self::enter`] is called.
    fn without_locations(
        trial: &Trial<'a>,
        index: NamespaceIx,
        replicas: Replicas,
        truth: Truth,
    ) -> NamespaceState<'a> {
        let case = trial.case;
        let spec = &case.namespaces[index];
        let stream = trial.stream(spec);

        let compares_versions = !matches!(spec.updates, UpdatesSpec::ReadThenWrite);
        let has_updates = case
            .clients(index)
            .any(|population| population.mix.share(OpKind::Update) > 0.0);
        let can_lose_updates = has_updates && !spec.conflicts.merges();
        let charges_egress = spec
            .price
            .as_ref()
            .is_some_and(|price| price.charges(CostItem::Egress));

        NamespaceState {
            index,
            spec,
            placement: Cow::Borrowed(&spec.placement),
            membership: Membership::new(spec.placement.at.len()),
            terms: Terms::default(),
            lost_writes: LostWrites::default(),
            stream,
            replicas,
            truth,
            retention: None,
            received: spec.change_stream.as_ref().map(ReceivedChanges::new),
            cache_slots: vec![NOT_SIMULATED; case.locations.len()],
            caches: caches_without_locations(spec),
            only_cache_is_to_blame: spec.tiers().count() == 1 && has_fresh_replicas(spec),
            channels: Channels::default(),
            absent: AbsentMessages::default(),
            lags: Lags::default(),
            unapplied: UnappliedWrites::default(),
            clocks: clocks(trial, spec),
            quota: spec.quota.map(Quota::new),
            quota_demand: FxHashMap::default(),
            in_flight_writes: compares_versions.then(InFlightWrites::default),
            updates: can_lose_updates.then(Updates::default),
            contacts: Contacts::default(),
            read_latencies: LatencyQuantiles::default(),
            log_waiters: LogWaiters::default(),
            version_waiters: VersionWaiters::default(),
            confirmations: Confirmations::default(),
            log: WriteLog::default(),
            write_throughs: Arc::default(),
            waiting_purges: IdSlab::default(),
            purged_caches: case.purged_caches(index),
            bounded_edges: bounded_edges(case),
            sizes: first_sizes(spec, stream),
            tally: empty_tally(trial, index),
            counts_answer_bytes: charges_egress,
        }
    }

    /// Which keys exist when the trial begins.
    pub(crate) fn initial_versions(&self) -> InitialVersions {
        self.spec.catalogue.initial_versions(self.stream)
    }

    /// The keys that any replica has received, and those of `unapplied` writes, in ascending order.
    pub(crate) fn received_keys_and(&self, unapplied: &FxHashMap<KeyId, Version>) -> Vec<KeyId> {
        let mut keys = self.replicas.received_keys();
        keys.extend(unapplied.keys());
        keys.sort();
        keys.dedup();
        keys
    }

    /// The size of a key's value.
    #[inline]
    pub(crate) fn size(&self, key: KeyId) -> Bytes {
        match self.sizes.get(key.index()) {
            Some(&size) => size,
            None => self.spec.catalogue.size(key, self.stream),
        }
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

    /// Loads the recorded history of a key into the processor's cache, for a read that soon begins
    /// at a location.
    #[inline]
    pub(crate) fn prefetch_past(&self, location: LocationIx, key: KeyId) -> u64 {
        let Truth::Past(commit_reader) = &self.truth else {
            return 0;
        };
        let replica = self.placement.nearest[location][0];
        commit_reader.prefetch(key) ^ self.replicas.prefetch(replica, key)
    }

    /// The newest version that the replica which orders the writes of a coordinator has stored or
    /// is about to store. Known only if updates compare versions or are applied at the owner;
    /// otherwise version 0.
    pub(crate) fn newest(&self, coordinator: LocationIx, key: KeyId, now: Time) -> Version {
        let Some(in_flight_writes) = &self.in_flight_writes else {
            return Version::absent(0);
        };

        let leader = self.placement.leader_for(coordinator);
        let owner = leader
            .or(self.leader())
            .or_else(|| {
                self.placement
                    .replicas()
                    .find(|&one| self.may_store(one, key))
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

    /// The answer of a location that has this value at `now`: "not found" if the value has expired.
    #[inline]
    pub(crate) fn without_expired(&self, key: KeyId, snapshot: Snapshot, now: Time) -> Snapshot {
        let expirations = self.replicas.expirations();
        let version = expirations.apply_expiry(key, snapshot.version, now);
        Snapshot {
            version,
            ..snapshot
        }
    }

    /// The ledger that numbers writes and records their commits.
    ///
    /// # Panics
    /// If replicas merge, or if only reads are simulated.
    pub(crate) fn ledger(&mut self) -> &mut Ledger {
        match &mut self.truth {
            Truth::Live(ledger) => ledger,
            Truth::Merged(_) => panic!("what replicas merge has a ledger of its own"),
            Truth::Past(_) => panic!("nothing is written any more"),
        }
    }

    /// Returns the measurements at the end of the trial.
    pub(crate) fn into_tally(mut self, trial: &Trial) -> NamespaceTally {
        if let Some(updates) = &self.updates {
            self.tally.updates_kept = updates.count_kept_updates();
        }
        if let Some(kept) = self.count_kept_updates(trial) {
            self.tally.updates_kept = kept;
        }
        self.tally.finish();
        self.tally
    }

    /// Returns the log and the measurements of the writes.
    pub(crate) fn into_log(mut self) -> (NamespaceLog, NamespaceTally) {
        let initial = self.initial_versions();
        let applied = std::mem::take(&mut self.log.applied);
        let commit_history = CommitHistory::from(&*self.ledger());
        let versions = VersionHistory::new(
            self.spec.placement.count(),
            initial,
            commit_history.written(),
            &applied,
            self.replicas.into_expirations(),
        );

        let log = NamespaceLog {
            replicas: Arc::new(versions),
            commit_history: Arc::new(commit_history),
            write_throughs: self.log.write_throughs.into(),
            purges: self.log.purges,
        };
        self.tally.finish();
        (log, self.tally)
    }
}

/// The replicas with their initial versions, with the namespace's rule for which of two versions
/// they keep, and with a log if the policy or a session token refers to it.
fn initial_replicas(trial: &Trial, index: NamespaceIx) -> Replicas {
    let spec = &trial.case.namespaces[index];
    let initial = spec.catalogue.initial_versions(trial.stream(spec));
    let mut replicas = Replicas::new(spec.placement.count(), initial);

    let has_tokens = trial
        .case
        .clients(index)
        .any(Population::has_position_token);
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

/// Whether the replicas of a namespace always answer with the latest committed write.
fn has_fresh_replicas(spec: &Namespace) -> bool {
    spec.policy.reads_are_fresh()
        && !spec.has_faults
        && spec.change_stream.is_none()
        && matches!(spec.conflicts, ConflictsSpec::Arrival)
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
        trial.begins,
        case.horizon,
        wrong_clocks(case),
    )
}

/// For each location, whether its edge caches have a limited capacity. Empty if none has.
fn bounded_edges(case: &Case) -> Vec<bool> {
    if !case.limits_caches() {
        return Vec::new();
    }

    (0..case.locations.len())
        .map(LocationIx::from_position)
        .map(|location| case.limited_edge(location).is_some())
        .collect()
}

/// The sizes of the first [`KEPT_SIZES`] keys.
fn first_sizes(spec: &Namespace, stream: RngStream) -> Vec<Bytes> {
    (0..spec.catalogue.count().min(KEPT_SIZES))
        .map(KeyId::from_position)
        .map(|key| spec.catalogue.size(key, stream))
        .collect()
}

/// A tally with room for every location that has clients or observers of the namespace.
fn empty_tally(trial: &Trial, index: NamespaceIx) -> NamespaceTally {
    let case = trial.case;
    let spec = &case.namespaces[index];
    let measured_locations = case
        .clients(index)
        .flat_map(|population| &population.at)
        .chain(&spec.visibility.from)
        .chain(&spec.visibility.readers)
        .copied();

    let mut tally = NamespaceTally::new(case.locations.len(), measured_locations, case.horizon);
    if spec.has_faults {
        tally.enable_fine_timeline();
    }
    if let Some(times) = &trial.phase_times {
        tally.enable_phases(times);
    }
    tally
}
