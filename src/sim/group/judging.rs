//! The verdict on reads, its cause, and what is counted of a read.

use edgelag_base::{KeyId, LocationIx, Time, Version};
use edgelag_model::cache::{Snapshot, Tier};
use edgelag_model::conflicts::ConflictsSpec;
use edgelag_model::price::CostItem;
use edgelag_model::replication::Coupling;
use edgelag_model::workload::OpKind;

use crate::counters::{CompletedRead, weighted};
use crate::group::{NamespaceState, Truth};
use crate::oracle::{AnswerSource, Cause, Ledger, Loss, Place, Verdict, WriteOrder, cause};
use crate::requests::JudgedRead;

impl NamespaceState<'_> {
    /// The order of writes, if wrong clocks have made it differ from that of their versions.
    #[inline]
    pub(crate) fn write_order(&self) -> Option<&WriteOrder> {
        match &self.truth {
            Truth::Live(ledger) if ledger.order().has_discarded() => Some(ledger.order()),
            _ => None,
        }
    }

    /// The place of a version in the order of writes, if replicas do not merge.
    pub(crate) fn place(&self, key: KeyId, version: Version) -> Place {
        match self.write_order() {
            Some(order) => order.place(key, version),
            None => Place::of(version),
        }
    }

    /// Whether a read that returns `returned` sees the write of `written`, or a newer one.
    #[inline]
    pub(crate) fn sees(&self, key: KeyId, returned: Version, written: Version) -> bool {
        match self.write_order() {
            Some(order) => order.place(key, returned) >= order.place(key, written),
            None => self.replicas.covers(returned, written),
        }
    }

    /// The commits so far; `None` if replicas merge writes, or if all writes were simulated before.
    pub(crate) fn live_ledger(&self) -> Option<&Ledger> {
        match &self.truth {
            Truth::Live(ledger) => Some(ledger),
            Truth::Merged(_) | Truth::Past(_) => None,
        }
    }

    /// Judges a read of `key` that began at `invoked` and returns a version at `at`.
    #[inline(always)]
    pub(crate) fn verdict(
        &mut self,
        key: KeyId,
        version: Version,
        invoked: Time,
        at: Time,
    ) -> Verdict {
        match &mut self.truth {
            Truth::Live(ledger) => {
                ledger.check_kept(key, version, invoked);
                ledger.judge(key, version, invoked, at)
            }
            Truth::Merged(ledger) => {
                ledger.judge(key, self.replicas.included(version), invoked, at)
            }
            Truth::Past(commit_reader) => commit_reader.judge(key, version, invoked, at),
        }
    }

    /// Judges a read of `key`, or the read of an update, and counts it.
    #[inline]
    pub(crate) fn count_read(
        &mut self,
        location: LocationIx,
        key: KeyId,
        read: &JudgedRead,
    ) -> Verdict {
        let verdict = self.verdict(key, read.snapshot.version, read.invoked, read.at);

        if read.measured {
            self.count_answer(key, read);
            // Behind local caches, the edge caches count their own requests.
            if self.spec.local.is_none() {
                let is_hit = matches!(read.source, AnswerSource::Hit | AnswerSource::Revalidating);
                self.count_bounded_edge_lookup(location, key, is_hit, read.weight);
            } else if read.source == AnswerSource::Fetched {
                self.tally.local_fetches += read.weight;
            }
        }

        let completed = CompletedRead {
            kind: read.kind,
            invoked: read.invoked,
            began: read.since,
            verdict,
            first_tier: self.spec.first_rules().map(|_| read.source),
            cause: self.cause(key, read.source, read.snapshot, verdict),
            latency: (read.kind == OpKind::Read).then(|| read.at.since(read.since)),
            measured: read.measured,
            weight: read.weight,
        };
        self.tally.count_read(location, &completed);
        verdict
    }

    /// Counts what a measured read has returned: its siblings, its bytes, or "not found".
    #[inline(always)]
    fn count_answer(&mut self, key: KeyId, read: &JudgedRead) {
        if matches!(self.truth, Truth::Merged(_))
            && matches!(self.spec.conflicts, ConflictsSpec::Siblings)
        {
            let siblings = self.replicas.siblings(read.snapshot.version);
            self.tally.count_siblings(read.kind, siblings, read.weight);
        }

        self.tally.answered_bytes += weighted(self.bytes_answered(key, read.snapshot), read.weight);

        if read.kind == OpKind::Read && read.snapshot.version.is_absent() {
            self.tally.not_found += read.weight;
        }
    }

    /// Counts a hit or a miss of a location's edge caches, if their capacity is limited.
    #[inline(always)]
    pub(crate) fn count_bounded_edge_lookup(
        &mut self,
        location: LocationIx,
        key: KeyId,
        is_hit: bool,
        weight: u64,
    ) {
        if self.bounded_edges.get(location.index()) != Some(&true) {
            return;
        }

        let bytes = self.size(key).as_u64();
        self.tally
            .bounded_cache(Tier::Edge as usize, location)
            .count(bytes, is_hit, weight);
    }

    /// Why a read of `key` with this verdict is stale; `None` if it is fresh.
    #[inline]
    pub(crate) fn cause(
        &self,
        key: KeyId,
        source: AnswerSource,
        snapshot: Snapshot,
        verdict: Verdict,
    ) -> Option<Cause> {
        if !verdict.is_stale() {
            return None;
        }
        match cause(
            self.spec.first_tier(),
            source,
            snapshot,
            verdict.first_missed,
        ) {
            Cause::ReplicaBehind => Some(self.why_replicas_missed(key, snapshot, verdict)),
            other => Some(other),
        }
    }

    /// Why replicas returned an old version after a newer one had committed.
    fn why_replicas_missed(&self, key: KeyId, snapshot: Snapshot, verdict: Verdict) -> Cause {
        let Snapshot {
            version, read_at, ..
        } = snapshot;

        let missed = match &self.truth {
            Truth::Live(ledger) if self.spec.has_faults || ledger.order().has_discarded() => {
                ledger.first_missed(key, version, verdict.first_missed)
            }
            _ => None,
        };

        // No replica prefers a write with the earlier time stamp.
        if missed.is_some_and(|number| number < version.number()) {
            return Cause::WrongClock;
        }

        let is_missed = |written| !self.sees(key, version, written);
        if let Some(received) = &self.received
            && let Some(cause) = received.why_lacked(key, verdict.first_missed, read_at, is_missed)
        {
            return cause;
        }

        // Lost versions before the missed one have not committed, so they made no read stale.
        let before_missed = missed.map_or(version, |number| Version::present(number - 1));
        match self.lost_writes.loss_of_next(key, before_missed) {
            Some(Loss::Promotion) => Cause::Promotion,
            Some(Loss::Disk | Loss::Wipe) => Cause::LostWrite,
            // Such a read waits for a replica that is further behind than it asks for.
            None if self.spec.policy.coupling() == Some(Coupling::Past) => Cause::PastRead,
            None => Cause::ReplicaBehind,
        }
    }

    /// The size of an answer to a client; 0 if it contains no value, or if the bytes of answers are
    /// not counted.
    #[inline]
    pub(crate) fn bytes_answered(&self, key: KeyId, snapshot: Snapshot) -> u64 {
        if self.counts_answer_bytes && !snapshot.version.is_absent() {
            self.size(key).as_u64()
        } else {
            0
        }
    }

    /// Counts the bytes of the replicas' answer to a read of a location. Failures and "not found"
    /// have none.
    pub(crate) fn count_origin_answer(
        &mut self,
        location: LocationIx,
        key: KeyId,
        answer: Snapshot,
        weight: u64,
    ) {
        if answer.failure.is_some() || answer.version.is_absent() {
            return;
        }

        let bytes = self.size(key).as_u64();
        self.tally.location(location).origin_bytes += weighted(bytes, weight);
        if let Some(price) = &self.spec.price {
            self.tally.further_units.origin_requests +=
                weighted(price.further_units(CostItem::OriginRequests, bytes), weight);
        }
    }

    /// Counts the size of a billed write or delete.
    pub(crate) fn count_written_value(&mut self, key: KeyId, is_delete: bool, weight: u64) {
        let Some(price) = &self.spec.price else {
            return;
        };

        let bytes = self.size(key).as_u64();
        if is_delete {
            self.tally.further_units.deletes +=
                weighted(price.further_units(CostItem::Deletes, bytes), weight);
        } else {
            self.tally.further_units.writes +=
                weighted(price.further_units(CostItem::Writes, bytes), weight);
            self.tally.written_bytes += weighted(bytes, weight);
        }
    }
}
