//! Measurements of one namespace.

use std::cmp::Ordering;

use serde::{Deserialize, Serialize};

use crate::base::{Failure, LocationIx, Span, Time};
use crate::model::workload::OpKind;
use crate::stats::{Histogram, Resolution};
use crate::truth::{AnswerSource, Cause, UpdateConflict, Verdict};

use super::visibility::{Propagation, Thresholds};
use super::{
    AnswerTally, BoundedCacheTally, FineTimeline, Fraction, LocationTally, SessionTimes,
    SiblingTally, SpreadSample, SpreadWrite, Timeline, merge_fields,
};

/// All measurements of one namespace in one trial.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct NamespaceTally {
    /// Totals over all locations. Latencies have a finer resolution here than per location.
    pub all: LocationTally,
    /// Per location of the case; `None` if it has neither clients nor probes.
    pub locations: Vec<Option<Box<LocationTally>>>,
    /// Time by which stale reads were overdue, in nanoseconds.
    pub overdue: Histogram,
    /// Measured reads by their key and their answer.
    pub answers: AnswerTally,
    /// Times in sessions.
    pub session_times: SessionTimes,
    /// For sampled or isolated writes: the time after the commit from which a random read is fresh.
    pub thresholds: Thresholds,
    /// Propagation of sampled writes.
    pub propagation: Propagation,
    /// A few of the sampled writes.
    pub spread: SpreadSample,
    /// Reads and writes over time, including the warm-up.
    pub timeline: Timeline,
    /// Writes committed after the warm-up.
    pub commits: u64,
    /// Writes with an older timestamp than a version that had already committed.
    pub outranked: Fraction,
    /// Those of the committed writes that were lost with a disk before any other replica had them.
    pub lost_writes: u64,
    /// Concurrent versions returned by reads and by the gets of updates.
    pub siblings: [SiblingTally; 2],
    /// Updates included in the newest values, and all committed updates, including the warm-up.
    pub updates_kept: (u64, u64),
    /// Purges sent after the warm-up, including lost ones: to the edge caches and to the upper
    /// caches.
    pub purges: [u64; 2],
    /// Counts of caches with limited capacity, for the edge and the upper tier, by location; empty
    /// if there are none.
    pub bounded_caches: [Vec<BoundedCacheTally>; 2],
    /// Bytes of values in answers to reads and gets of updates after the warm-up. Counted only if
    /// they have a price.
    pub answered_bytes: u64,
    /// Bytes of values in answered writes. Counted only if there are prices.
    pub written_bytes: u64,
    /// Billed units beyond one for each request, because of large values: of origin requests,
    /// writes and deletes.
    pub further_units: [u64; 3],
    /// Bytes of all values at the start of the trial. Counted only if they have a price.
    pub stored_bytes: u64,
    /// Counts in short slices of time; present if the case has faults.
    pub fine_timeline: Option<Box<FineTimeline>>,
}
merge_fields! {
    NamespaceTally {
        all, locations, overdue, answers, session_times, thresholds, propagation, spread, timeline, commits,
        outranked, lost_writes, siblings, updates_kept, purges, bounded_caches, answered_bytes, written_bytes,
        further_units, stored_bytes, fine_timeline
    }
}

/// The result of a completed read.
#[derive(Clone, Copy, Debug)]
pub struct ReadOutcome {
    /// Read or update.
    pub kind: OpKind,
    /// Start time.
    pub invoked: Time,
    /// Comparison with the actual commits.
    pub verdict: Verdict,
    /// How the edge cache answered it; `None` if it did not reach an edge cache.
    pub edge: Option<AnswerSource>,
    /// The cause, if it was stale.
    pub cause: Option<Cause>,
    /// Latency; `None` for the get of an update, which is still in progress.
    pub latency: Option<Span>,
    /// Whether it began after the warm-up.
    pub measured: bool,
}

impl NamespaceTally {
    /// Creates empty counts for a trial up to `horizon`, with an entry for each of the locations
    /// `used`.
    pub fn new(
        locations: usize,
        used: impl Iterator<Item = LocationIx>,
        horizon: Time,
    ) -> NamespaceTally {
        let mut locations = vec![None; locations];
        used.for_each(|location| {
            locations[location] = Some(Box::new(LocationTally::new(Resolution::Coarse)));
        });
        NamespaceTally {
            locations,
            timeline: Timeline::new(horizon),
            ..NamespaceTally::default()
        }
    }

    /// Also counts in short slices of time.
    pub fn enable_fine_timeline(&mut self) {
        self.fine_timeline = Some(Box::new(FineTimeline::new(self.timeline.width())));
    }

    /// Counts a read that is forwarded to the replicas.
    #[inline]
    pub fn count_origin_request(&mut self, now: Time) {
        if now < Time::ZERO {
            return;
        }
        // Retries and late operations continue after the horizon, which the last slice must not
        // contain.
        if now < self.timeline.ends() {
            self.timeline.at(now).origin += 1;
        }
        if let Some(fine_timeline) = &mut self.fine_timeline {
            fine_timeline.at(now).origin += 1;
        }
    }

    /// The counts of a location with clients.
    #[inline]
    pub fn location(&mut self, location: LocationIx) -> &mut LocationTally {
        location_tally(&mut self.locations, location)
    }

    /// The counts of the bounded caches of a tier at a location.
    #[inline]
    pub fn bounded_cache(&mut self, tier: usize, location: LocationIx) -> &mut BoundedCacheTally {
        let caches = &mut self.bounded_caches[tier];
        if caches.len() < self.locations.len() {
            caches.resize(self.locations.len(), BoundedCacheTally::default());
        }
        &mut caches[location]
    }

    /// Counts a completed read or the completed get of an update.
    #[inline]
    pub fn read(&mut self, location: LocationIx, outcome: &ReadOutcome) {
        let &ReadOutcome {
            kind,
            invoked,
            verdict,
            edge,
            cause,
            latency,
            measured,
        } = outcome;
        if invoked < Time::ZERO {
            return;
        }
        let is_hit = matches!(edge, Some(AnswerSource::Hit | AnswerSource::Revalidating));
        let later = latency.filter(|&latency| latency != Span::ZERO);
        let index = self.timeline.index(invoked);
        if let Some(latency) = later {
            self.timeline
                .slice_mut(index)
                .latency
                .record(latency.as_nanos());
        }
        if let Some(fine_timeline) = &mut self.fine_timeline {
            let bucket = fine_timeline.at(invoked);
            let is_read = u64::from(kind == OpKind::Read);
            bucket.answered += is_read;
            bucket.answered_reads += is_read;
            bucket.reads += 1;
            bucket.stale += u64::from(verdict.is_stale());
            bucket.waited += latency.map_or(0, Span::as_nanos);
        }
        let tally = location_tally(&mut self.locations, location);
        let slice = &mut tally.timeline[index];
        slice.waited += u128::from(latency.map_or(0, Span::as_nanos));
        if edge.is_some() {
            slice.edge.count(is_hit);
        }
        if kind == OpKind::Read {
            slice.stale.count(verdict.is_stale());
        }
        if !measured {
            return;
        }
        if let Some(latency) = latency {
            tally.answered(kind, latency);
        }
        if let Some(latency) = later {
            self.all.answered(kind, latency);
        }
        if edge.is_some() {
            tally
                .edge
                .count(is_hit, edge == Some(AnswerSource::Coalesced));
        }
        tally.judged(kind, verdict, invoked);
        if kind != OpKind::Read {
            return;
        }
        if verdict.last_commit != Time::NEVER {
            tally
                .by_age
                .count(invoked.since(verdict.last_commit), !verdict.is_stale());
        }
        if let Some(cause) = cause {
            tally.stale(verdict, cause, invoked);
            self.overdue.record(verdict.overdue(invoked).as_nanos());
        }
    }

    /// Counts the versions returned by a measured read or by the get of an update.
    pub fn siblings(&mut self, kind: OpKind, returned: u32) {
        self.siblings[usize::from(kind != OpKind::Read)].count(returned);
    }

    /// Counts a key of a measured list. `read` compares the version that a read would have returned
    /// with the listed version.
    pub fn listed_key(
        &mut self,
        location: LocationIx,
        (verdict, invoked): (Verdict, Time),
        read: Ordering,
    ) {
        let tally = self.location(location);
        tally.judged(OpKind::List, verdict, invoked);
        tally.lists.newer += u64::from(read == Ordering::Less);
        tally.lists.older += u64::from(read == Ordering::Greater);
    }

    /// Counts a completed list.
    pub fn listed(&mut self, location: LocationIx, invoked: Time, now: Time, measured: bool) {
        if let (Some(fine_timeline), true) = (&mut self.fine_timeline, invoked >= Time::ZERO) {
            fine_timeline.at(invoked).answered += 1;
        }
        if measured {
            self.answered(location, OpKind::List, now.since(invoked));
        }
    }

    /// Counts a completed write or update.
    pub fn written(
        &mut self,
        location: LocationIx,
        kind: OpKind,
        invoked: Time,
        now: Time,
        measured: bool,
    ) {
        if invoked < Time::ZERO {
            return;
        }
        self.timeline.at(invoked).writes += 1;
        if let Some(fine_timeline) = &mut self.fine_timeline {
            let bucket = fine_timeline.at(invoked);
            bucket.answered += 1;
            bucket.written += 1;
        }
        if measured {
            self.answered(location, kind, now.since(invoked));
        }
    }

    /// Counts the latency of a measured operation.
    fn answered(&mut self, location: LocationIx, kind: OpKind, latency: Span) {
        self.location(location).answered(kind, latency);
        if latency != Span::ZERO {
            self.all.answered(kind, latency);
        }
    }

    /// Counts the effect of a commit on updates.
    pub fn count_update_conflict(&mut self, location: LocationIx, conflict: &UpdateConflict) {
        let updates = &mut self.location(location).updates;
        updates.committed += u64::from(conflict.is_update);
        updates.blind += u64::from(conflict.is_update && conflict.has_outdated_base);
        for &location in &conflict.lost {
            self.location(location).updates.overwritten += 1;
        }
    }

    /// Counts a write that all `readers` serve. `write.since` has the same order as `readers`.
    pub fn spread(&mut self, readers: &[LocationIx], write: SpreadWrite) {
        let delays: Vec<Span> = write
            .since
            .iter()
            .map(|since| since.since(write.committed))
            .collect();
        for (&reader, &delay) in readers.iter().zip(&delays) {
            self.location(reader).propagation.record_times(delay, 1);
        }
        self.propagation.spread(delays);
        self.spread.insert(write);
    }

    /// Counts a retry.
    pub fn retried(&mut self, location: LocationIx, kind: OpKind) {
        self.location(location).op_mut(kind).retries += 1;
    }

    /// Counts a hedged request.
    pub fn hedged(&mut self, location: LocationIx, kind: OpKind) {
        self.location(location).op_mut(kind).hedges += 1;
    }

    /// Counts a failed operation.
    pub fn failed(
        &mut self,
        location: LocationIx,
        kind: OpKind,
        invoked: Time,
        failure: Failure,
        measured: bool,
    ) {
        if invoked < Time::ZERO {
            return;
        }
        self.timeline.at(invoked).failed += 1;
        if let Some(fine_timeline) = &mut self.fine_timeline {
            let bucket = fine_timeline.at(invoked);
            bucket.failed += 1;
            bucket.failed_reads += u64::from(kind == OpKind::Read);
            bucket.failed_writes += u64::from(!matches!(kind, OpKind::Read | OpKind::List));
        }
        if measured {
            self.location(location).failed(kind, failure);
        }
    }

    /// Ends the trial or a part of it: computes the totals over all locations.
    pub fn finish(&mut self) {
        for tally in self.locations.iter_mut().flatten() {
            tally.finish(&mut self.all);
            self.all.add_counts(tally);
        }
        self.timeline.finish(&self.all.timeline);
    }

    /// Whether the dimensions match those of another trial, so that both can be combined.
    pub(super) fn fits(&self, other: &NamespaceTally) -> bool {
        let locations = other.locations.len();
        let Propagation {
            locations: location_times,
            shares,
            ..
        } = &self.propagation;
        let mut fine = [&self.overdue, &self.thresholds.later, location_times]
            .into_iter()
            .chain(shares);
        let fine_timelines_fit = match (&self.fine_timeline, &other.fine_timeline) {
            (Some(own), Some(other)) => own.fits(other),
            (own, other) => own.is_none() && other.is_none(),
        };
        self.all.fits(Resolution::Fine)
            && self.locations.len() == locations
            && self
                .locations
                .iter()
                .flatten()
                .all(|tally| tally.fits(Resolution::Coarse))
            && fine.all(|distribution| distribution.fits(Resolution::Fine))
            && self.session_times.fits()
            && self.spread.fits(locations)
            && self.timeline.fits(&other.timeline)
            && self
                .bounded_caches
                .iter()
                .all(|caches| caches.len() <= locations)
            && fine_timelines_fit
    }
}

#[inline]
fn location_tally(
    locations: &mut [Option<Box<LocationTally>>],
    location: LocationIx,
) -> &mut LocationTally {
    locations[location].get_or_insert_with(new_location_tally)
}

/// Creates the counts of a location that has no clients. (A separate function, because the counts
/// pass through the stack, which frequent functions would otherwise reserve for them.)
#[cold]
#[inline(never)]
fn new_location_tally() -> Box<LocationTally> {
    Box::new(LocationTally::new(Resolution::Coarse))
}
