//! Models how connections stay stalled after a failed link recovers.
//!
//! Like TCP, a connection retransmits with exponential backoff, doubling its timeout after each
//! loss. If it survives a link failure, it delivers nothing until its first retry after the link
//! comes back.

use edgelag_base::{Duration, LocationIx, Time};
use edgelag_model::case::Namespace;
use edgelag_model::faults::{LinkEnds, Occurrence};
use edgelag_model::retransmission::resumes_after;

use super::{Faults, failed_links};
use crate::request::message::Endpoints;

/// How long a replica-to-replica connection keeps retransmitting a message over a lossy link (one
/// hour).
pub(crate) const STREAM_RETRANSMIT_LIMIT: Duration = Duration::from_secs(3_600);

/// Connections that are still backing off even though their link has recovered.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StalledConnections<'a> {
    ends: &'a LinkEnds,
    /// Time of the first retry after the link recovers.
    until: Time,
}

/// Returns how long to keep retransmitting a request or response: the requester's timeout, or one
/// hour if it has none.
pub(crate) fn retransmit_limit(namespace: &Namespace) -> Duration {
    namespace.timeout.unwrap_or(STREAM_RETRANSMIT_LIMIT)
}

impl<'a> Faults<'a> {
    /// Stalls the connections hit by `failure`, which has just ended, until their next retry.
    /// Returns the resume time, capped at `deadline`.
    pub(crate) fn stall_connections(
        &mut self,
        ends: &'a LinkEnds,
        failure: Occurrence,
        deadline: Time,
    ) -> Time {
        let until = resumes_after(failure.from..failure.until).min(deadline);
        self.stalls.retain(|stall| stall.until > failure.until);
        self.stalls.push(StalledConnections { ends, until });
        until
    }

    /// Iterates over the links that have recovered, but whose connections haven't resumed by `now`.
    pub(crate) fn stalled_links(&self, now: Time) -> impl Iterator<Item = &'a LinkEnds> {
        let stalls = self.stalls.iter().filter(move |stall| stall.until > now);
        stalls.map(|stall| stall.ends)
    }

    /// Returns whether no fault is active and every connection has resumed.
    pub(crate) fn is_healthy(&self, now: Time) -> bool {
        self.active.is_empty() && self.stalls.iter().all(|stall| stall.until <= now)
    }

    /// Returns the departure time for a message scheduled at `due`, after waiting out any link
    /// failures that start later than `now`.
    ///
    /// If `keeps_connection` is set, the connection survives the failure, so the message also waits
    /// for the next retry.
    pub(crate) fn departure_after_failures(
        &self,
        ends: Endpoints,
        now: Time,
        due: Time,
        keeps_connection: bool,
    ) -> Time {
        let mut departs_at = due;
        // Failures can overlap, so iterate to a fixed point.
        loop {
            let mut resumes_at = departs_at;
            for failure in self.last_link_failures(ends, departs_at) {
                if failure.from <= now {
                    continue;
                }
                let end = if keeps_connection {
                    resumes_after(failure.from..failure.until)
                } else {
                    failure.until
                };
                resumes_at = resumes_at.max(end);
            }

            if resumes_at == departs_at {
                return departs_at;
            }
            departs_at = resumes_at;
        }
    }

    /// For each fault that cuts the link between `ends`, yields its latest occurrence as of time
    /// `at`, if any.
    fn last_link_failures(&self, ends: Endpoints, at: Time) -> impl Iterator<Item = Occurrence> {
        (0..).zip(self.specs).filter_map(move |(index, fault)| {
            if !failed_links(&fault.effect)?.affects(ends.from, ends.to) {
                return None;
            }

            let end = self
                .occurrences
                .partition_point(|occurrence| (occurrence.fault, occurrence.from) <= (index, at));
            let last = *self.occurrences[..end].last()?;
            (last.fault == index).then_some(last)
        })
    }

    /// Returns how much longer an ongoing or recent link failure will stall connections on the link
    /// `from` → `to`.
    pub(crate) fn remaining_stall(&self, from: LocationIx, to: LocationIx, now: Time) -> Duration {
        let mut resumes_at = now;
        for stall in &self.stalls {
            if stall.ends.affects(from, to) {
                resumes_at = resumes_at.max(stall.until);
            }
        }
        for active in &self.active {
            if active.cuts(from, to) {
                let failure = self.occurrences[active.occurrence as usize];
                resumes_at = resumes_at.max(resumes_after(failure.from..failure.until));
            }
        }
        resumes_at.since(now)
    }
}
