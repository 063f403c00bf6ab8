//! Answers what reads of one key would return at several locations at the same instant.

use edgelag_base::{KeyId, LocationIx, NamespaceIx, Time, Version};

use super::Observers;
use super::reads_in_progress::{ObserverRead, ReadKind};
use crate::event::{Event, ObserverEvent};
use crate::group::Truth;
use crate::message::Subject;
use crate::oracle::Verdict;
use crate::trace::ReadResult;
use crate::trial::Trial;
use crate::trial::streams::Purpose;
use crate::{World, priority};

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

/// Runs a trial until a question is answered; see [`ask`](crate::ask).
pub(crate) fn answer_question(trial: &Trial, question: Question) -> Vec<HypotheticalRead> {
    let mut world = World::of_key(trial, question.namespace, question.key);
    let reader_count = question.from.len();

    let event = Event::Observer(ObserverEvent::AskQuestion);
    world
        .context
        .pending
        .schedule_at(question.at, priority::OBSERVER, event);

    // Replaces the observers of the case, which have no influence on the answer.
    world.observers = Some(Box::new(Observers {
        question: Some(question),
        ..Observers::idle(trial.case)
    }));

    while answers_so_far(&world).len() < reader_count {
        if !world.step() {
            break;
        }
    }
    answers_so_far(&world).to_vec()
}

fn answers_so_far<'w>(world: &'w World) -> &'w [HypotheticalRead] {
    match &world.observers {
        Some(observers) => &observers.answers,
        None => &[],
    }
}

impl Observers {
    /// Starts a read at each location of the question.
    pub(super) fn send_question(&mut self, world: &World) {
        let Some(question) = self.question.take() else {
            return;
        };

        let question_stream = Purpose::Probe.of(world.namespaces[question.namespace].stream);
        for location in question.from {
            let stream = question_stream.substream(world.context.trial.streams.location(location));
            let subject = Subject::new(question.namespace, question.key, stream);
            self.begin_read(world, ReadKind::Question, subject, location);
        }
    }

    /// Records the answer to one read of the question; `None` if the read failed.
    pub(super) fn question_answered(
        &mut self,
        world: &World,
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
fn judge(world: &World, read: &ObserverRead, version: Version) -> Verdict {
    let state = &world.namespaces[read.namespace];
    let now = world.context.now();

    match &state.truth {
        Truth::Live(ledger) => ledger.judge(read.key, version, read.begun, now),
        Truth::Merged(ledger) => {
            let included = read.joins.included(&state.replicas, version);
            ledger.judge(read.key, included, read.begun, now)
        }
        // Judging moves the search hints, which belong to the clients' reads. So it uses a copy.
        Truth::Past(commits) => commits.clone().judge(read.key, version, read.begun, now),
    }
}
