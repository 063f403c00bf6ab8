//! The verdict on reads, its cause, and what is counted of a read.

use crate::namespace::membership::Membership;
use crate::namespace::received_changes::ReceivedChanges;
use crate::namespace::{NamespaceState, Truth};
use crate::requests::JudgedRead;
use crate::trace::Tier;
use edgelag_core::base::{KeyId, LocationIx, Time, Version};
use edgelag_core::model::cache::Snapshot;
use edgelag_core::model::conflicts::ConflictsSpec;
use edgelag_core::model::price::CostItem;
use edgelag_core::model::workload::OpKind;
use edgelag_core::observe::{AnswerKind, CompletedRead, Fraction};
use edgelag_core::truth::{AnswerSource, Cause, Verdict, cause};

impl NamespaceState<'_> {
    /// Whether the verdict on reads that have begun and return this version can no longer change:
    /// the version has committed, and replicas do not merge.
    #[inline]
    pub(crate) fn has_settled(&self, key: KeyId, version: Version) -> bool {
        let Truth::Live(ledger) = &self.truth else {
            return matches!(self.truth, Truth::Past(_));
        };
        ledger.has_committed(key, version)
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
        let verdict = match &mut self.truth {
            Truth::Live(ledger) => ledger.judge(key, version, invoked, at),
            Truth::Merged(ledger) => {
                ledger.judge(key, self.replicas.included(version), invoked, at)
            }
            Truth::Past(commit_reader) => commit_reader.judge(key, version, invoked, at),
        };
        if self.spec.serves_expired {
            verdict.with_expiry(self.expiry(key, version), invoked)
        } else {
            verdict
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
        let &JudgedRead {
            kind,
            invoked,
            since,
            measured,
            snapshot,
            source,
            at,
        } = read;
        if measured
            && matches!(
                (&self.truth, &self.spec.conflicts),
                (Truth::Merged(_), ConflictsSpec::Siblings)
            )
        {
            self.tally
                .count_siblings(kind, self.replicas.siblings(snapshot.version));
        }
        if measured {
            self.tally.answered_bytes += u128::from(self.bytes_answered(key, snapshot));
        }
        let verdict = self.verdict(key, snapshot.version, invoked, at);
        if measured && kind == OpKind::Read {
            let read = Fraction {
                hits: u64::from(verdict.is_stale()),
                of: 1,
            };
            self.tally
                .answers
                .count(self.answer_kind(key, snapshot), read);
        }
        let cause = self.cause(key, source, snapshot, verdict);
        let reached_edge = self.spec.edge.is_some() && !matches!(source, AnswerSource::Local(_));
        let edge = reached_edge.then_some(source);
        let latency = (kind == OpKind::Read).then(|| at.since(since));
        if measured && edge.is_some() && self.bounded_edges.get(location.index()) == Some(&true) {
            let bytes = self.size(key).as_u64();
            let is_hit = matches!(source, AnswerSource::Hit | AnswerSource::Revalidating);
            self.tally
                .bounded_cache(Tier::Edge as usize, location)
                .count(bytes, is_hit);
        }
        self.tally.count_read(
            location,
            &CompletedRead {
                kind,
                invoked,
                began: since,
                verdict,
                edge,
                cause,
                latency,
                measured,
            },
        );
        verdict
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
        let cause = verdict
            .is_stale()
            .then(|| cause(source, snapshot, verdict.first_missed))?;
        let lacks = |it: &ReceivedChanges| !it.has_newer(key, snapshot.version, snapshot.read_at);
        let is_lost = |it: &Membership| it.lost_writes.follow(key, snapshot.version);
        Some(match cause {
            Cause::ReplicaBehind if self.received.as_ref().is_some_and(lacks) => {
                Cause::ChangeStream
            }
            Cause::ReplicaBehind if self.membership.as_ref().is_some_and(is_lost) => {
                Cause::LostWrite
            }
            _ => cause,
        })
    }

    /// How a read of `key` with this answer is counted.
    #[inline]
    pub(crate) fn answer_kind(&self, key: KeyId, snapshot: Snapshot) -> AnswerKind {
        AnswerKind {
            is_absent: snapshot.version.is_absent(),
            is_hot: key.0 < self.hot_keys,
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
    ) {
        if answer.failure.is_none() && !answer.version.is_absent() {
            let bytes = self.size(key).as_u64();
            self.tally.location(location).origin_bytes += u128::from(bytes);
            if let Some(price) = &self.spec.price {
                self.tally.further_units.origin_requests +=
                    u128::from(price.further_units(CostItem::OriginRequests, bytes));
            }
        }
    }

    /// Counts the size of a billed write or delete.
    pub(crate) fn count_written_value(&mut self, key: KeyId, is_delete: bool) {
        let Some(price) = &self.spec.price else {
            return;
        };
        let bytes = self.size(key).as_u64();
        if is_delete {
            self.tally.further_units.deletes +=
                u128::from(price.further_units(CostItem::Deletes, bytes));
        } else {
            self.tally.further_units.writes +=
                u128::from(price.further_units(CostItem::Writes, bytes));
            self.tally.written_bytes += u128::from(bytes);
        }
    }
}
