//! Answers what reads of one key would return at several locations at the same instant.

use edgelag_base::{KeyId, LocationIx, NamespaceIx, Time, Version};

use super::{Observers, View};
use crate::event::ObserverEvent;
use crate::group::commits::Oracle;
use crate::oracle::{CommitReader, Verdict};
use crate::requests::{Probe, ProbeKind};
use crate::trace::ReadResult;
use crate::trial::streams::Purpose;

/// Asks what a read of a key would return at each of several locations.
#[derive(Clone, Debug)]
pub struct Question {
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
    pub(crate) fn ask(&mut self, question: Question) {
        self.schedule(question.at, ObserverEvent::AskQuestion);
        self.question = Some(question);
    }

    /// The answers to the question that have arrived.
    pub(crate) fn responses(&self) -> &[HypotheticalRead] {
        &self.responses
    }

    /// Starts a read at each location of the question.
    pub(super) fn send_question(&mut self, view: &View) {
        let Some(question) = &self.question else {
            return;
        };

        let question_stream = Purpose::Probe.of(view.groups[question.namespace].stream);
        for &location in &question.from {
            let stream = question_stream.substream(view.context.trial.streams.location(location));
            self.new_probes.push(Probe {
                namespace: question.namespace,
                location,
                key: question.key,
                rng_stream: stream,
                kind: ProbeKind::Question,
            });
        }
    }

    /// Records the answer to one read of the question; `None` if the read failed.
    pub(super) fn question_answered(
        &mut self,
        view: &View,
        location: LocationIx,
        response: Option<Version>,
    ) {
        let Some(question) = &self.question else {
            return;
        };

        let result = response.map(|version| ReadResult {
            version,
            verdict: check(view, question, version),
        });
        self.responses.push(HypotheticalRead { location, result });
    }
}

/// Checks a read that returns `version` now, without counting it.
fn check(view: &View, question: &Question, version: Version) -> Verdict {
    let group = &view.groups[question.namespace];
    let now = view.context.now();

    match &group.commits.oracle {
        Oracle::Live(ledger) => ledger.check(question.key, version, question.at, now),
        Oracle::Merged(ledger) => {
            let included = group.probe_joins.included(&group.replicas, version);
            ledger.check(question.key, included, question.at, now)
        }

        Oracle::Past(commits) => {
            CommitReader::new(commits.clone()).check(question.key, version, question.at, now)
        }
    }
}
