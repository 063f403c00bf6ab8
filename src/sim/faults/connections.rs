//! Connections between locations. Like TCP, they send a lost message again after a timeout that
//! doubles each time. So a connection that survives a link failure stays silent until its first
//! retry after the end of the failure.

use edgelag_base::{Duration, LocationIx, Time};
use edgelag_model::case::Namespace;
use edgelag_model::faults::{LinkEnds, Occurrence};
use edgelag_model::retransmission::resumes_after;

use super::{Faults, failed_links};
use crate::message::Endpoints;

/// How long a connection between replicas resends a message over a lossy link.
pub(crate) const STREAM_RETRANSMIT_LIMIT: Duration = Duration::from_secs(3_600);

/// Connections over a link that works again after a failure.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StalledConnections<'a> {
    ends: &'a LinkEnds,
    /// The time of their first retry after the failure.
    until: Time,
}

/// How long a request or a response is resent: until its requester gives up.
pub(crate) fn retransmit_limit(namespace: &Namespace) -> Duration {
    namespace.timeout.unwrap_or(STREAM_RETRANSMIT_LIMIT)
}

impl<'a> Faults<'a> {
    /// Keeps connections silent after a link failure that ends now. Returns the time at which they
    /// resume, at most the duration.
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

    /// Whether no fault is active, and all connections have resumed.
    pub(crate) fn is_healthy(&self, now: Time) -> bool {
        self.active.is_empty() && self.stalls.iter().all(|stall| stall.until <= now)
    }

    /// When a message that is due at `due` can leave, if link failures that have not begun at `now`
    /// hold it up. `keeps_connection`: its connection outlasts a failure, and so resumes only at a
    /// retry.
    pub(crate) fn departure_after_failures(
        &self,
        ends: Endpoints,
        now: Time,
        due: Time,
        keeps_connection: bool,
    ) -> Time {
        let mut departs_at = due;
        // One failure can end within the next.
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

    /// Of each fault that takes a link down, the last occurrence that begins by `at`.
    fn last_link_failures(&self, ends: Endpoints, at: Time) -> impl Iterator<Item = Occurrence> {
        (0..).zip(self.specs).filter_map(move |(index, fault)| {
            if !failed_links(fault)?.affects(ends.from, ends.to) {
                return None;
            }

            let end = self
                .occurrences
                .partition_point(|occurrence| (occurrence.fault, occurrence.from) <= (index, at));
            let last = *self.occurrences[..end].last()?;
            (last.fault == index).then_some(last)
        })
    }

    /// The time until connections from one location to another resume, during or after a link
    /// failure.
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
