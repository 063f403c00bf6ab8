//! Counts successive hits of one edge cache together. The result is the same as from calling
//! [`NamespaceTally::count_read`] for each hit, but this is faster.

use edgelag_base::{LocationIx, Time};

use super::{Fraction, NamespaceTally, VerdictTally};
use crate::oracle::{Cause, Verdict};

/// Counts reads at one location that one entry of its edge cache answers immediately.
///
/// The reads must come in order of time, and each has the weight 1. Their counts are complete after
/// [`HitTally::finish`].
pub(crate) struct HitTally<'a> {
    tally: &'a mut NamespaceTally,
    location: LocationIx,
    /// Operations that begin earlier are excluded from measurement.
    warmup: Time,
    /// The index of the current slice of the timeline.
    slice: usize,
    slice_ends: Time,
    /// The stale reads among the reads in the current slice.
    stale_in_slice: Fraction,
    /// Measured reads over all slices.
    verdicts: VerdictTally,
    /// Whether the entry holds "not found".
    is_absent: bool,
    bytes_per_answer: u64,
}

impl<'a> HitTally<'a> {
    /// Prepares to count reads that get the same response. `bytes_per_answer` is 0 if bytes are not
    /// counted.
    #[inline]
    pub(crate) fn new(
        tally: &'a mut NamespaceTally,
        location: LocationIx,
        warmup: Time,
        is_absent: bool,
        bytes_per_answer: u64,
    ) -> HitTally<'a> {
        HitTally {
            tally,
            location,
            warmup,
            // Pretend that the current slice has ended, so that the first read looks up its slice.
            slice: 0,
            slice_ends: Time::ZERO,
            stale_in_slice: Fraction::default(),
            verdicts: VerdictTally::default(),
            is_absent,
            bytes_per_answer,
        }
    }

    /// Counts a read that began at `invoked`, with its cause if it was stale.
    #[inline]
    pub(crate) fn count(&mut self, invoked: Time, verdict: Verdict, cause: Option<Cause>) {
        if invoked < Time::ZERO {
            return;
        }

        if invoked >= self.slice_ends {
            self.flush_slice();
            (self.slice, self.slice_ends) = self.tally.timeline.index_and_end(invoked);
        }
        self.stale_in_slice.count(cause.is_some());

        if invoked >= self.warmup {
            self.count_measured(invoked, verdict, cause);
        }
    }

    #[inline]
    fn count_measured(&mut self, invoked: Time, verdict: Verdict, cause: Option<Cause>) {
        self.verdicts.count(verdict, invoked, 1);
        if let Some(incidents) = &mut self.tally.incidents {
            incidents.count_hit(self.location, invoked, verdict.is_stale());
        }

        if let Some(age) = verdict.time_since_last_commit(invoked) {
            let at_location = self.tally.location(self.location);
            at_location.by_age.count(age, cause.is_none(), 1);
        }

        if let Some(cause) = cause {
            let at_location = self.tally.location(self.location);
            at_location.count_stale_read(verdict, cause, invoked, 1);

            let overdue = verdict.overdue(invoked);
            self.tally.overdue.record(overdue.as_nanos());
        }
    }

    fn flush_slice(&mut self) {
        if self.stale_in_slice.of > 0 {
            let stale = std::mem::take(&mut self.stale_in_slice);
            self.tally.location(self.location).timeline[self.slice].count_hits(stale);
        }
    }

    /// Adds the counts to the tally of the namespace.
    #[inline]
    pub(crate) fn finish(mut self) {
        self.flush_slice();

        if self.is_absent {
            self.tally.not_found += self.verdicts.reads;
        }
        self.tally.answered_bytes +=
            u128::from(self.verdicts.reads) * u128::from(self.bytes_per_answer);

        let at_location = self.tally.location(self.location);
        at_location.count_immediate_hits(self.verdicts);
    }
}
