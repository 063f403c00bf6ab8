//! Checks reads against the commits, and counts what happens in a namespace.

use edgelag_base::{KeyId, LocationIx, NamespaceIx, Time, Version};
use edgelag_model::cache::{Snapshot, Tier};
use edgelag_model::case::{Case, Namespace};
use edgelag_model::conflicts::ConflictsSpec;
use edgelag_model::price::CostItem;
use edgelag_model::replication::StrongRead;
use edgelag_model::workload::OpKind;

use crate::counters::{CompletedRead, NamespaceTally, Segmented, weighted};
use crate::group::ReplicaGroup;
use crate::group::commits::Oracle;
use crate::oracle::{CommitReader, ResponseSource, Verdict};
use crate::requests::CheckedRead;
use crate::trial::Trial;
use crate::trial::value_sizes::ValueSizes;

/// The measurements of one namespace. Every subsystem adds to them, and none acts on them.
pub(crate) struct Meter<'a> {
    spec: &'a Namespace,
    sizes: &'a ValueSizes<'a>,
    pub(crate) tally: Segmented<NamespaceTally>,
    /// Speeds up searches in the commits, if writes were simulated before reads.
    commit_reader: Option<CommitReader>,
    /// Whether a read has needed a freed commit, so that its verdict may be wrong.
    pub(crate) needs_freed: bool,
    /// For each location, whether its edge caches have a limited capacity. Empty if none has.
    bounded_edges: Vec<bool>,
    /// Whether to count the bytes of responses, because egress has a price.
    counts_response_bytes: bool,
}

impl<'a> Meter<'a> {
    pub(crate) fn new(trial: &'a Trial<'a>, index: NamespaceIx) -> Meter<'a> {
        let spec = &trial.case.namespaces[index];
        let price = spec.price.as_ref();
        Meter {
            spec,
            sizes: &trial.sizes[index],
            tally: empty_tally(trial, index),
            commit_reader: None,
            needs_freed: false,
            bounded_edges: bounded_edges(trial.case, index),
            counts_response_bytes: price.is_some_and(|price| price.charges(CostItem::Egress)),
        }
    }

    /// Prepares for reads from the beginning of the trial, at other locations.
    pub(crate) fn rewind(&mut self) {
        if let Some(reader) = &mut self.commit_reader {
            reader.restart();
        }
    }

    /// See [`CommitReader::prefetch`].
    #[inline]
    pub(crate) fn prefetch(&self, key: KeyId) -> u64 {
        self.commit_reader
            .as_ref()
            .map_or(0, |reader| reader.prefetch(key))
    }

    /// Counts what only the final state of the replicas reveals.
    pub(crate) fn count_final_state(&mut self, trial: &Trial, group: &mut ReplicaGroup) {
        group.count_lost_writes(trial, &mut self.tally);

        if let Some(updates) = &group.commits.updates {
            self.tally.total.updates_kept = updates.count_kept_updates();
        }
        if let Some(kept) = group.count_kept_updates(trial) {
            self.tally.total.updates_kept = kept;
        }
    }

    pub(crate) fn into_tally(mut self) -> Segmented<NamespaceTally> {
        self.tally.finish();
        self.tally
    }

    /// Checks a read of `key` that began at `invoked` and returns a version at `at`.
    #[inline(always)]
    pub(crate) fn verdict(
        &mut self,
        group: &ReplicaGroup,
        key: KeyId,
        version: Version,
        invoked: Time,
        at: Time,
    ) -> Verdict {
        match &group.commits.oracle {
            Oracle::Live(ledger) => {
                self.needs_freed |= ledger.needs_freed(key, version, invoked);
                ledger.check(key, version, invoked, at)
            }
            Oracle::Merged(ledger) => {
                ledger.check(key, group.replicas.included(version), invoked, at)
            }
            Oracle::Past(history) => self
                .commit_reader
                .get_or_insert_with(|| CommitReader::new(history.clone()))
                .check(key, version, invoked, at),
        }
    }

    /// Checks a read of `key`, or the read of an update, and counts it.
    #[inline(always)]
    pub(crate) fn count_read(
        &mut self,
        group: &ReplicaGroup,
        location: LocationIx,
        key: KeyId,
        read: &CheckedRead,
    ) -> Verdict {
        let verdict = self.verdict(group, key, read.snapshot.version, read.invoked, read.at);

        if read.measured {
            self.count_response(group, key, read);
            // Behind local caches, the edge caches count their own requests.
            if self.spec.local.is_none() {
                let is_hit = matches!(
                    read.source,
                    ResponseSource::Hit | ResponseSource::Revalidating
                );
                self.count_bounded_edge_lookup(location, key, is_hit, read.since, read.weight);
            } else if read.source == ResponseSource::Fetched {
                self.tally
                    .record(read.since, |tally| tally.local_fetches += read.weight);
            }
        }

        let completed = CompletedRead {
            kind: read.kind,
            invoked: read.invoked,
            began: read.since,
            verdict,
            is_absent: read.snapshot.is_not_found(),
            first_tier: self.spec.first_rules().map(|_| read.source),
            is_from_cache: !matches!(
                read.source,
                ResponseSource::Fetched | ResponseSource::Coalesced
            ) || read.snapshot.relayed_at > read.snapshot.read_at,
            cause: group.cause(key, read.source, read.snapshot, verdict),
            latency: (read.kind == OpKind::Read).then(|| read.at.since(read.since)),
            measured: read.measured,
            weight: read.weight,
        };
        self.tally.count_read(location, &completed);
        verdict
    }

    /// Counts what a measured read has returned: its siblings and its bytes.
    #[inline(always)]
    fn count_response(&mut self, group: &ReplicaGroup, key: KeyId, read: &CheckedRead) {
        if matches!(group.commits.oracle, Oracle::Merged(_))
            && matches!(self.spec.conflicts, ConflictsSpec::Siblings)
        {
            let siblings = group.replicas.siblings(read.snapshot.version);
            self.tally.record(read.since, |tally| {
                tally.count_siblings(read.kind, siblings, read.weight);
            });
        }

        if self.counts_response_bytes && !read.snapshot.is_not_found() {
            let bytes = weighted(self.sizes.get(key).as_u64(), read.weight);
            self.tally
                .record(read.since, |tally| tally.answered_bytes += bytes);
        }
    }

    /// Counts a hit or a miss of a location's edge caches, if their capacity is limited.
    #[inline(always)]
    pub(crate) fn count_bounded_edge_lookup(
        &mut self,
        location: LocationIx,
        key: KeyId,
        is_hit: bool,
        now: Time,
        weight: u64,
    ) {
        if self.bounded_edges.get(location.index()) != Some(&true) {
            return;
        }

        let bytes = self.sizes.get(key).as_u64();
        self.tally.record(now, |tally| {
            tally
                .bounded_cache(Tier::Edge as usize, location)
                .count(bytes, is_hit, weight);
        });
    }

    /// Counts the replicas' response to a measured read of a location. Failures and "not found"
    /// have no bytes.
    pub(crate) fn count_origin_response(
        &mut self,
        location: LocationIx,
        key: KeyId,
        response: Snapshot,
        is_from_leader: bool,
        strong: Option<StrongRead>,
        weight: u64,
    ) {
        let has_value = response.failure.is_none() && !response.version.is_absent();
        let bytes = if has_value {
            self.sizes.get(key).as_u64()
        } else {
            0
        };

        self.tally.record(response.read_at, |tally| {
            let counts = tally.location(location);
            counts
                .routing
                .at_primary
                .count_times(is_from_leader, weight);

            counts.origin_bytes += weighted(bytes, weight);
            if let Some(price) = &self.spec.price {
                let is_strong = strong.is_some() || self.spec.policy.reads_are_fresh();
                tally.further_units.origin_requests +=
                    weighted(price.read_units(bytes, is_strong) - 1, weight);
            }
        });
    }

    /// Counts the size of a billed write or delete.
    pub(crate) fn count_written_value(
        &mut self,
        key: KeyId,
        is_delete: bool,
        now: Time,
        weight: u64,
    ) {
        let Some(price) = &self.spec.price else {
            return;
        };

        let bytes = self.sizes.get(key).as_u64();
        self.tally.record(now, |tally| {
            if is_delete {
                tally.further_units.deletes +=
                    weighted(price.further_units(CostItem::Deletes, bytes), weight);
            } else {
                tally.further_units.writes +=
                    weighted(price.further_units(CostItem::Writes, bytes), weight);
                tally.written_bytes += weighted(bytes, weight);
            }
        });
    }
}

/// For each location, whether its edge caches have a limited capacity. Empty if none has.
fn bounded_edges(case: &Case, index: NamespaceIx) -> Vec<bool> {
    let namespace = &case.namespaces[index];
    if !namespace.limits_edge_caches() {
        return Vec::new();
    }

    (0..case.locations.len())
        .map(LocationIx::from_position)
        .map(|location| namespace.limited_caches(Tier::Edge, location).is_some())
        .collect()
}

/// A tally with room for every location that has clients or observers of the namespace.
fn empty_tally(trial: &Trial, index: NamespaceIx) -> Segmented<NamespaceTally> {
    let case = trial.case;
    let spec = &case.namespaces[index];
    let measured_locations = case
        .clients(index)
        .flat_map(|population| &population.at)
        .chain(&spec.visibility.from)
        .chain(&spec.visibility.readers)
        .copied();

    Segmented::for_namespace(case, &trial.grid, measured_locations)
}
