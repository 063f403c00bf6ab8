//! Answers what reads of one key would return at several locations at the same instant.

use edgelag_base::{KeyId, LocationIx, NamespaceIx, Time, Version};

use super::{Observers, TrialView};
use crate::event::ObserverEvent;
use crate::group::commits::Oracle;
use crate::oracle::{CommitReader, ReadCheck};
use crate::requests::{Probe, ProbeKind};
use crate::trace::ReadResult;
use crate::trial::streams::StreamLabel;

/// Asks what a read of a key would return at each of several locations.
#[derive(Clone, Debug)]
pub struct WhatIfQuery {
    /// The namespace of the key.
    pub namespace: NamespaceIx,
    /// The key that is read.
    pub key: KeyId,
    /// When the reads begin, after all other events of this instant.
    pub at: Time,
    /// The locations, each of which reads once.
    pub from: Vec<LocationIx>,
}

/// The answer for one location.
#[derive(Clone, Copy, Debug)]
pub struct HypotheticalRead {
    /// Where the read entered.
    pub location: LocationIx,
    /// The result of the read; `None` if it would have failed.
    pub result: Option<ReadResult>,
}

impl Observers {
    /// Sends probes for a question when its time has come.
    pub(crate) fn schedule_what_if(&mut self, query: WhatIfQuery) {
        self.schedule(query.at, ObserverEvent::StartWhatIf);
        self.query = Some(query);
    }

    /// The answers to the question that have arrived.
    pub(crate) fn responses(&self) -> &[HypotheticalRead] {
        &self.responses
    }

    /// Starts a read at each location of the question.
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

    /// Records the answer to one read of the question; `None` if the read failed.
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

/// Checks a read that returns `version` now, without counting it.
fn check(view: &TrialView, query: &WhatIfQuery, version: Version) -> ReadCheck {
    let group = &view.groups[query.namespace];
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
