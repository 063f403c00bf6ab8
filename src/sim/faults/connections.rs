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
pub(crate) const STREAM_PATIENCE: Duration = Duration::from_secs(3_600);

/// Connections over a link that works again after a failure.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SilentConnections<'a> {
    ends: &'a LinkEnds,
    /// The time of their first retry after the failure.
    until: Time,
}

/// How long a request or a response is resent: until its requester gives up.
pub(crate) fn patience(namespace: &Namespace) -> Duration {
    namespace.timeout.unwrap_or(STREAM_PATIENCE)
}

impl<'a> Faults<'a> {
    /// Keeps connections silent after a link failure that ends now. Returns the time at which they
    /// resume, at most the duration.
    pub(crate) fn silence_connections(
        &mut self,
        ends: &'a LinkEnds,
        failure: Occurrence,
        duration: Time,
    ) -> Time {
        let until = resumes_after(failure.from..failure.until).min(duration);
        self.silent.retain(|silent| silent.until > failure.until);
        self.silent.push(SilentConnections { ends, until });
        until
    }

    /// Whether no fault is active, and all connections have resumed.
    pub(crate) fn is_calm(&self, now: Time) -> bool {
        self.active.is_empty() && self.silent.iter().all(|silent| silent.until <= now)
    }

    /// When a message that is due at `due` can leave, if link failures that have not begun at `now`
    /// hold it up. `keeps_connection`: its connection outlasts a failure, and so resumes only at a
    /// retry.
    pub(crate) fn after_coming_failures(
        &self,
        ends: Endpoints,
        now: Time,
        due: Time,
        keeps_connection: bool,
    ) -> Time {
        let mut leaves = due;
        // One failure can end within the next.
        loop {
            let mut resumes = leaves;
            for failure in self.last_link_failures(ends, leaves) {
                if failure.from <= now {
                    continue;
                }
                let end = if keeps_connection {
                    resumes_after(failure.from..failure.until)
                } else {
                    failure.until
                };
                resumes = resumes.max(end);
            }

            if resumes == leaves {
                return leaves;
            }
            leaves = resumes;
        }
    }

    /// Of each fault that takes a link down, the last occurrence that begins by `at`.
    fn last_link_failures(&self, ends: Endpoints, at: Time) -> impl Iterator<Item = Occurrence> {
        (0..).zip(self.all).filter_map(move |(index, fault)| {
            if !failed_links(fault)?.affects(ends.from, ends.to) {
                return None;
            }

            let begun = self
                .occurrences
                .partition_point(|occurrence| (occurrence.fault, occurrence.from) <= (index, at));
            let last = *self.occurrences[..begun].last()?;
            (last.fault == index).then_some(last)
        })
    }

    /// The time until connections from one location to another resume, during or after a link
    /// failure.
    pub(crate) fn remaining_silence(
        &self,
        from: LocationIx,
        to: LocationIx,
        now: Time,
    ) -> Duration {
        let mut resumes = now;
        for silent in &self.silent {
            if silent.ends.affects(from, to) {
                resumes = resumes.max(silent.until);
            }
        }
        for active in &self.active {
            if active.cuts(from, to) {
                let failure = self.occurrences[active.occurrence as usize];
                resumes = resumes.max(resumes_after(failure.from..failure.until));
            }
        }
        resumes.since(now)
    }
}
