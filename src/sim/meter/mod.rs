//! Checks reads for staleness and collects per-namespace metrics.

pub(crate) mod polls;

use edgelag_base::{KeyId, LocationIx, NamespaceIx, Time, Version};
use edgelag_model::cache::{ReadResponse, Tier};
use edgelag_model::case::{Case, Namespace};
use edgelag_model::conflicts::ConflictsSpec;
use edgelag_model::price::CostItem;
use edgelag_model::replication::StrongRead;
use edgelag_model::workload::OpKind;

use crate::counters::{CompletedRead, Merge, NamespaceCounters, Segmented, weighted};
use crate::group::ReplicaGroup;
use crate::group::commits::Oracle;
use crate::oracle::{CommitReader, ReadCheck, ResponseSource};
use crate::request::CheckedRead;
use crate::trial::Trial;
use crate::trial::value_sizes::ValueSizes;

/// The metrics sink for one namespace. Every subsystem writes to it, but the metrics never feed
/// back into the simulation.
pub(crate) struct Meter<'a> {
    spec: &'a Namespace,
    sizes: &'a ValueSizes<'a>,
    pub(crate) counters: Segmented<NamespaceCounters>,
    /// Speeds up commit history lookups when writes are simulated ahead of reads.
    commit_reader: Option<CommitReader>,
    /// Whether a staleness check needed a commit that was already garbage collected, in which case
    /// its result may be wrong.
    pub(crate) needs_freed_commit: bool,
    /// Whether each location's edge caches have a capacity limit. Empty if none do.
    bounded_edges: Vec<bool>,
    /// Whether to count response bytes, which only matter if egress is billed.
    counts_response_bytes: bool,
}

impl<'a> Meter<'a> {
    pub(crate) fn new(trial: &'a Trial<'a>, index: NamespaceIx) -> Meter<'a> {
        let spec = &trial.case.namespaces[index];
        let price = spec.price.as_ref();
        Meter {
            spec,
            sizes: &trial.sizes[index],
            counters: empty_counters(trial, index),
            commit_reader: None,
            needs_freed_commit: false,
            bounded_edges: bounded_edges(trial.case, index),
            counts_response_bytes: price.is_some_and(|price| price.charges(CostItem::Egress)),
        }
    }

    /// Rewinds to the start of the trial, ready for another location group's reads.
    pub(crate) fn rewind(&mut self) {
        if let Some(reader) = &mut self.commit_reader {
            reader.rewind();
        }
    }

    /// Warms the CPU cache for an upcoming staleness check on `key`. See
    /// [`CommitReader::prefetch`].
    #[inline]
    pub(crate) fn prefetch(&self, key: KeyId) -> u64 {
        self.commit_reader
            .as_ref()
            .map_or(0, |reader| reader.prefetch(key))
    }

    /// Counts lost writes and surviving updates, both of which depend on the final replica state.
    pub(crate) fn count_final_state(&mut self, trial: &Trial, group: &mut ReplicaGroup) {
        group.count_lost_writes(trial, &mut self.counters);

        let updates_kept = &mut self.counters.total.updates_kept;
        if let Some(updates) = &group.commits.updates {
            updates_kept.merge(&updates.count_kept_updates());
        }
        if let Some(merged) = group.count_kept_updates(trial) {
            updates_kept.merge(&merged);
        }
    }

    pub(crate) fn into_counters(mut self) -> Segmented<NamespaceCounters> {
        self.counters.finish();
        self.counters
    }

    /// Checks a read against the commit history, given that it ran from `started_at` to `ended_at`
    /// and returned `version`.
    #[inline(always)]
    pub(crate) fn check_read(
        &mut self,
        group: &ReplicaGroup,
        key: KeyId,
        version: Version,
        started_at: Time,
        ended_at: Time,
    ) -> ReadCheck {
        match &group.commits.oracle {
            Oracle::Live(ledger) => {
                self.needs_freed_commit |= ledger.needs_freed(key, version, started_at);
                ledger.check(key, version, started_at, ended_at)
            }
            Oracle::Merged(ledger) => ledger.check(
                key,
                group.replicas.version_vector(version),
                started_at,
                ended_at,
            ),
            Oracle::Past(history) => self
                .commit_reader
                .get_or_insert_with(|| CommitReader::new(history.clone()))
                .check(key, version, started_at, ended_at),
        }
    }

    /// Checks a completed read (or an update's read phase) for staleness and updates the counters.
    #[inline(always)]
    pub(crate) fn count_read(
        &mut self,
        group: &ReplicaGroup,
        location: LocationIx,
        key: KeyId,
        read: &CheckedRead,
    ) -> ReadCheck {
        let check = self.check_read(
            group,
            key,
            read.read_response.version,
            read.started_at,
            read.at,
        );

        if read.measured {
            self.count_response(group, key, read);
            // With a local tier in front, edge caches count their own lookups.
            if self.spec.local.is_none() {
                let is_hit = matches!(
                    read.source,
                    ResponseSource::Hit | ResponseSource::Revalidating
                );
                self.count_bounded_edge_lookup(
                    location,
                    key,
                    is_hit,
                    read.latency_start,
                    read.weight,
                );
            } else if read.source == ResponseSource::Fetched {
                self.counters.record(read.latency_start, |counters| {
                    counters.local_fetches += read.weight;
                });
            }
        }

        let completed_read = CompletedRead {
            series: group.health_series(location),
            kind: read.kind,
            attempt_started_at: read.started_at,
            started_at: read.latency_start,
            check,
            is_absent: read.read_response.is_not_found(),
            first_tier: self.spec.first_tier_spec().map(|_| read.source),
            is_from_cache: !matches!(
                read.source,
                ResponseSource::Fetched | ResponseSource::Coalesced
            ) || read.read_response.relayed_at > read.read_response.read_at,
            cause: group.cause(key, read.source, read.read_response, check),
            latency: (read.kind == OpKind::Read).then(|| read.at.since(read.latency_start)),
            measured: read.measured,
            weight: read.weight,
        };
        self.counters.count_read(location, &completed_read);
        check
    }

    /// Counts the siblings and bytes returned by a measured read.
    #[inline(always)]
    fn count_response(&mut self, group: &ReplicaGroup, key: KeyId, read: &CheckedRead) {
        if matches!(group.commits.oracle, Oracle::Merged(_))
            && matches!(self.spec.conflicts, ConflictsSpec::Siblings)
        {
            let siblings = group.replicas.siblings(read.read_response.version);
            self.counters.record(read.latency_start, |counters| {
                counters.count_siblings(read.kind, siblings, read.weight);
            });
        }

        if self.counts_response_bytes && !read.read_response.is_not_found() {
            let bytes = weighted(self.sizes.get(key).as_u64(), read.weight);
            self.counters.record(read.latency_start, |counters| {
                counters.served_bytes += bytes;
            });
        }
    }

    /// Counts an edge cache hit or miss if the edge caches at `location` have a capacity limit.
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
        self.counters.record(now, |counters| {
            counters
                .bounded_cache(Tier::Edge as usize, location)
                .count(bytes, is_hit, weight);
        });
    }

    /// Counts an origin (replica) response to a measured read from `location`. Errors and "not
    /// found" responses count as zero bytes.
    pub(crate) fn count_origin_response(
        &mut self,
        location: LocationIx,
        key: KeyId,
        response: ReadResponse,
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

        self.counters.record(response.read_at, |counters| {
            let counts = counters.location(location);
            counts
                .routing
                .at_primary
                .count_weighted(is_from_leader, weight);

            counts.origin_bytes += weighted(bytes, weight);
            if let Some(price) = &self.spec.price {
                let is_strong = strong.is_some() || self.spec.policy.reads_are_fresh();
                counters.extra_units.origin_requests +=
                    weighted(price.read_units(bytes, is_strong) - 1, weight);
            }
        });
    }

    /// Records size-based billing usage for a write or delete. Does nothing if the namespace has no
    /// pricing.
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
        self.counters.record(now, |counters| {
            if is_delete {
                counters.extra_units.deletes +=
                    weighted(price.extra_units(CostItem::Deletes, bytes), weight);
            } else {
                counters.extra_units.writes +=
                    weighted(price.extra_units(CostItem::Writes, bytes), weight);
                counters.written_bytes += weighted(bytes, weight);
            }
        });
    }
}

/// Returns whether each location's edge caches have a capacity limit, or an empty vector if none
/// do.
fn bounded_edges(case: &Case, index: NamespaceIx) -> Vec<bool> {
    let namespace = &case.namespaces[index];
    if !namespace.has_limited_edge_caches() {
        return Vec::new();
    }

    (0..case.locations.len())
        .map(LocationIx::from_position)
        .map(|location| namespace.limited_caches(Tier::Edge, location).is_some())
        .collect()
}

/// Creates zeroed counters for every location where the namespace has clients or observers.
fn empty_counters(trial: &Trial, index: NamespaceIx) -> Segmented<NamespaceCounters> {
    let case = trial.case;
    let spec = &case.namespaces[index];
    let measured_locations = case
        .clients(index)
        .flat_map(|client_group| &client_group.at)
        .chain(&spec.visibility.from)
        .chain(&spec.visibility.readers)
        .copied();

    Segmented::for_namespace(case, index, &trial.grid, measured_locations)
}
