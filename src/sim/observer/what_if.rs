//! What-if queries, which show how one key looks from several locations at the same instant.

use edgelag_base::{KeyId, LocationIx, NamespaceIx, Time, Version};

use super::{Observers, TrialView};
use crate::event::ObserverEvent;
use crate::group::commits::Oracle;
use crate::oracle::{CommitReader, ReadCheck};
use crate::request::{Probe, ProbeKind};
use crate::trace::ReadResult;
use crate::trial::streams::StreamLabel;

/// A query for what simultaneous reads of one key would return at several locations.
#[derive(Clone, Debug)]
pub struct WhatIfQuery {
    /// The namespace containing the key.
    pub namespace: NamespaceIx,
    /// The key to read.
    pub key: KeyId,
    /// When the reads start. They run after all other events at this instant.
    pub at: Time,
    /// The locations to read from, once each.
    pub from: Vec<LocationIx>,
}

/// The result of a what-if query at one location.
#[derive(Clone, Copy, Debug)]
pub struct HypotheticalRead {
    /// The location that issued the read.
    pub location: LocationIx,
    /// The read result, or `None` if the read would have failed.
    pub result: Option<ReadResult>,
}

impl Observers {
    /// Schedules the query's probes for `query.at`.
    pub(crate) fn schedule_what_if(&mut self, query: WhatIfQuery) {
        self.schedule(query.at, ObserverEvent::StartWhatIf);
        self.query = Some(query);
    }

    /// Returns the what-if responses received so far.
    pub(crate) fn responses(&self) -> &[HypotheticalRead] {
        &self.responses
    }

    /// Sends one probe from each location in the what-if query.
    pub(super) fn send_what_if_probes(&mut self, view: &TrialView) {
        let Some(query) = &self.query else {
            return;
        };

        let query_stream = StreamLabel::Probe.stream(view.groups[query.namespace].stream);
        for &location in &query.from {
            let stream = query_stream.substream(view.context.trial.streams.location(location));
            self.pending_probes.push(Probe {
                namespace: query.namespace,
                location,
                key: query.key,
                rng_stream: stream,
                kind: ProbeKind::WhatIf,
            });
        }
    }

    /// Records the result of one what-if probe. `response` is `None` if the read failed.
    pub(super) fn on_what_if_response(
        &mut self,
        view: &TrialView,
        location: LocationIx,
        response: Option<Version>,
    ) {
        let Some(query) = &self.query else {
            return;
        };

        let result = response.map(|version| ReadResult {
            version,
            check: check(view, query, version),
        });
        self.responses.push(HypotheticalRead { location, result });
    }
}

/// Checks a what-if read that just returned `version` against the oracle, without affecting
/// metrics.
fn check(view: &TrialView, query: &WhatIfQuery, version: Version) -> ReadCheck {
    let group = view.groups[query.namespace].for_key(query.key);
    let now = view.context.now();

    match &group.commits.oracle {
        Oracle::Live(ledger) => ledger.check(query.key, version, query.at, now),
        Oracle::Merged(ledger) => {
            let included = group.probe_joins.included(&group.replicas, version);
            ledger.check(query.key, included, query.at, now)
        }

        Oracle::Past(commits) => {
            CommitReader::new(commits.clone()).check(query.key, version, query.at, now)
        }
    }
}
