//! Successive hits of one edge cache, counted together.

use crate::base::{LocationIx, Time};
use crate::model::workload::OpKind;
use crate::truth::{Cause, Verdict};

use super::{AnswerKind, Fraction, Judged, NamespaceTally};

/// Counts reads at one location that its edge cache answers immediately, in order of time.
pub struct HitTally<'a> {
    tally: &'a mut NamespaceTally,
    location: LocationIx,
    /// Operations that begin earlier are excluded from measurement.
    warmup: Time,
    /// The current slice of the timeline, its end, and the reads counted in it.
    slice: usize,
    slice_ends: Time,
    reads: Fraction,
    /// Measured reads over all slices.
    judged: Judged,
    /// What the reads have in common.
    kind: AnswerKind,
    /// Bytes per answer; 0 if bytes are not counted.
    bytes: u64,
}

impl<'a> HitTally<'a> {
    /// Starts without counts.
    #[inline]
    pub fn new(
        tally: &'a mut NamespaceTally,
        location: LocationIx,
        warmup: Time,
        (kind, bytes): (AnswerKind, u64),
    ) -> HitTally<'a> {
        let (slice, slice_ends, judged) = (0, Time::ZERO, Judged::default());
        let reads = Fraction::default();
        HitTally {
            tally,
            location,
            warmup,
            slice,
            slice_ends,
            reads,
            judged,
            kind,
            bytes,
        }
    }

    /// Counts a read that began at `invoked`, with its cause if it was stale.
    #[inline]
    pub fn count(&mut self, invoked: Time, verdict: Verdict, cause: Option<Cause>) {
        if invoked < Time::ZERO {
            return;
        }
        if invoked >= self.slice_ends {
            self.flush();
            (self.slice, self.slice_ends) = self.tally.timeline.slice_and_end(invoked);
        }
        self.reads.count(cause.is_some());
        if invoked < self.warmup {
            return;
        }
        self.judged.count(verdict, invoked);
        if verdict.last_commit != Time::NEVER {
            let age = invoked.since(verdict.last_commit);
            self.tally
                .location(self.location)
                .by_age
                .count(age, cause.is_none());
        }
        if let Some(cause) = cause {
            self.tally
                .location(self.location)
                .stale(verdict, cause, invoked);
            self.tally
                .overdue
                .record(verdict.overdue(invoked).as_nanos());
        }
    }

    fn flush(&mut self) {
        if self.reads.of > 0 {
            let reads = std::mem::take(&mut self.reads);
            self.tally.location(self.location).timeline[self.slice].hits(reads);
        }
    }

    /// Adds the counts to those of the namespace.
    #[inline]
    pub fn finish(mut self) {
        self.flush();
        self.tally.answered_bytes += self.judged.reads * self.bytes;
        let reads = Fraction {
            hits: self.judged.stale,
            of: self.judged.reads,
        };
        self.tally.answers.count(self.kind, reads);
        let tally = self.tally.location(self.location);
        tally.answered_immediately(OpKind::Read, self.judged.reads);
        tally.hits(OpKind::Read, self.judged);
    }
}
