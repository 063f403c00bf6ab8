//! Answers what reads of one key would return at several locations at the same instant.

use edgelag_base::{KeyId, LocationIx, NamespaceIx, Time, Version};
use edgelag_model::case::Case;

use super::reads_in_progress::{ObserverRead, ReadKind};
use super::{Observers, View};
use crate::event::ObserverEvent;
use crate::group::commits::Truth;
use crate::message::Subject;
use crate::oracle::{CommitReader, Verdict};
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
    /// Observers that only answer a question.
    pub(crate) fn with_question(case: &Case, question: Question) -> Observers {
        let mut observers = Observers::idle(case);
        observers.schedule(question.at, ObserverEvent::AskQuestion);
        observers.question = Some(question);
        observers
    }

    /// The answers to the question that have arrived.
    pub(crate) fn answers(&self) -> &[HypotheticalRead] {
        &self.answers
    }

    /// Starts a read at each location of the question.
    pub(super) fn send_question(&mut self, world: &View) {
        let Some(question) = self.question.take() else {
            return;
        };

        let question_stream = Purpose::Probe.of(world.groups[question.namespace].stream);
        for location in question.from {
            let stream = question_stream.substream(world.context.trial.streams.location(location));
            let subject = Subject::new(question.namespace, question.key, stream);
            self.begin_read(world, ReadKind::Question, subject, location);
        }
    }

    /// Records the answer to one read of the question; `None` if the read failed.
    pub(super) fn question_answered(
        &mut self,
        world: &View,
        read: &ObserverRead,
        answer: Option<Version>,
    ) {
        let result = answer.map(|version| ReadResult {
            version,
            verdict: judge(world, read, version),
        });
        self.answers.push(HypotheticalRead {
            location: read.location,
            result,
        });
    }
}

/// Judges a read that returns `version` now, without counting it.
fn judge(world: &View, read: &ObserverRead, version: Version) -> Verdict {
    let state = &world.groups[read.namespace];
    let now = world.context.now();

    match &state.commits.truth {
        Truth::Live(ledger) => ledger.judge(read.key, version, read.begun, now),
        Truth::Merged(ledger) => {
            let included = read.joins.included(&state.replicas, version);
            ledger.judge(read.key, included, read.begun, now)
        }

        Truth::Past(commits) => {
            CommitReader::new(commits.clone()).judge(read.key, version, read.begun, now)
        }
    }
}
