//! Measurements of a location's servers and link.

use serde::{Deserialize, Serialize};

use super::merge_fields;
use super::timeline::SLICES;
use crate::base::Time;
use crate::stats::{Histogram, Resolution};

/// All measurements of the servers and the link of one location, over all namespaces.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SiteTally {
    /// Busy time between warm-up and horizon in nanoseconds, summed over the servers.
    pub busy: u128,
    /// Queue length integrated over time between warm-up and horizon, in requests times
    /// nanoseconds.
    pub queued: u128,
    /// Maximum queue length between warm-up and horizon.
    pub most_queued: u64,
    /// Waiting times in nanoseconds of requests that arrived between warm-up and horizon; 0 for
    /// requests served immediately.
    pub waits: Histogram,
    /// Requests rejected in that time because the queue was full.
    pub refused: u64,
    /// Bytes of values sent in that time to other locations and to clients.
    pub egress: u64,
    /// Slices over time, including the warm-up.
    slices: Vec<SiteSlice>,
    /// The width of a slice in nanoseconds.
    slice: u64,
    measured: (Time, Time),
}
// Only trials without queues have several parts.
merge_fields! { SiteTally { busy, waits, egress, slices, .. } }

/// One slice of time.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct SiteSlice {
    /// See [`SiteTally::busy`].
    pub busy: u128,
    /// See [`SiteTally::queued`].
    pub queued: u128,
}
merge_fields! { SiteSlice { busy, queued } }

impl SiteTally {
    /// Creates empty counts.
    pub fn new(warmup: Time, horizon: Time) -> SiteTally {
        SiteTally {
            busy: 0,
            queued: 0,
            most_queued: 0,
            waits: Histogram::new(Resolution::Fine),
            refused: 0,
            egress: 0,
            slices: vec![SiteSlice::default(); SLICES],
            slice: horizon.as_nanos().div_ceil(SLICES as u64).max(1),
            measured: (warmup, horizon),
        }
    }

    /// Whether the slices match those of another trial.
    pub(super) fn fits(&self, other: &SiteTally) -> bool {
        (self.slice, self.slices.len(), self.measured)
            == (other.slice, other.slices.len(), other.measured)
            && self.waits.fits(Resolution::Fine)
    }

    /// The slices in order, each with its start and end in seconds.
    pub fn timeline(&self) -> impl Iterator<Item = (f64, f64, SiteSlice)> + '_ {
        let width = self.slice as f64 / 1e9;
        let slices = self.slices.iter().enumerate();
        slices.map(move |(at, &slice)| (at as f64 * width, (at + 1) as f64 * width, slice))
    }

    fn measures(&self, at: Time) -> bool {
        self.measured.0 <= at && at < self.measured.1
    }

    /// The measured part of an interval in nanoseconds.
    fn measured_part(&self, from: Time, to: Time) -> u128 {
        u128::from(
            to.min(self.measured.1)
                .since(from.max(self.measured.0))
                .as_nanos(),
        )
    }

    /// Calls `add` for each slice that overlaps the interval, with the length of the overlap in
    /// nanoseconds.
    fn each_slice(&mut self, from: Time, to: Time, mut add: impl FnMut(&mut SiteSlice, u128)) {
        let width = self.slice;
        let to = to.min(self.measured.1).as_nanos();
        let mut from = from.as_nanos();
        while from < to {
            let index = from / width;
            let end = to.min((index + 1) * width);
            if let Some(slice) = self.slices.get_mut(index as usize) {
                add(slice, u128::from(end - from));
            }
            from = end;
        }
    }

    /// Counts the busy time of a server.
    pub fn busy(&mut self, from: Time, to: Time) {
        self.busy += self.measured_part(from, to);
        self.each_slice(from, to, |slice, time| slice.busy += time);
    }

    /// Counts the time during which this number of requests waited.
    pub fn queued(&mut self, requests: u64, from: Time, to: Time) {
        if requests == 0 || from == to {
            return;
        }
        let measured = self.measured_part(from, to);
        self.queued += u128::from(requests) * measured;
        if measured > 0 {
            self.most_queued = self.most_queued.max(requests);
        }
        self.each_slice(from, to, |slice, time| {
            slice.queued += u128::from(requests) * time;
        });
    }

    /// Counts the waiting time of a request when its service starts.
    pub fn served(&mut self, arrived: Time, now: Time) {
        if self.measures(arrived) {
            self.waits.record(now.since(arrived).as_nanos());
        }
    }

    /// Counts a rejected request.
    pub fn refused(&mut self, now: Time) {
        self.refused += u64::from(self.measures(now));
    }

    /// Removes the bytes of a value that was counted as sent.
    pub fn retract(&mut self, bytes: u64, now: Time) {
        if self.measures(now) {
            self.egress -= bytes;
        }
    }

    /// Counts the bytes of a sent value.
    pub fn sent(&mut self, bytes: u64, now: Time) {
        if self.measures(now) {
            self.egress += bytes;
        }
    }
}
