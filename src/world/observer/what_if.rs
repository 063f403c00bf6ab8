//! Answers what reads of one key would return at several locations at the same instant.

use super::Observers;
use super::reads::ReadKind;
use crate::event::{Event, ObserverEvent};
use crate::namespace::{NamespaceState, Truth};
use crate::trace::ReadResult;
use crate::trial::Trial;
use crate::trial::streams::Purpose;
use crate::{World, priority};
use edgelag_core::base::{KeyId, LocationIx, NamespaceIx, Time, Version};
use edgelag_core::case::Case;
use edgelag_core::model::replication::ReadJoins;
use edgelag_core::truth::Verdict;

/// Asks what a read of a key would return at each of several locations.
#[derive(Clone, Debug)]
pub struct Question {
    /// The namespace of the key.
    pub namespace: NamespaceIx,
    /// The key.
    pub key: KeyId,
    /// When the reads begin, after all other events of this instant.
    pub at: Time,
    /// The locations.
    pub from: Vec<LocationIx>,
}

/// The answer for one location.
#[derive(Clone, Copy, Debug)]
pub struct HypotheticalRead {
    /// The location.
    pub location: LocationIx,
    /// The result of the read; `None` if it would have failed.
    pub result: Option<ReadResult>,
}

/// Runs one trial of a case until a question is answered. Like probes, the reads fill no cache and
/// start no fetch that others could join, but they can join a fetch in progress.
pub fn ask(case: &Case, trial: u32, question: Question) -> Vec<HypotheticalRead> {
    let trial = Trial::new(case, trial, &|_| true);
    let mut world = World::of_key(&trial, question.namespace, question.key);
    let (at, wanted) = (question.at, question.from.len());
    // Replaces the observers of the case, which have no influence on the answer.
    world.observers = Some(Box::new(Observers {
        question: Some(question),
        ..Observers::idle(case)
    }));
    world.context.pending.schedule_at(
        at,
        priority::OBSERVER,
        Event::Observer(ObserverEvent::AskQuestion),
    );
    let answers = |world: &mut World| {
        world
            .observers
            .as_mut()
            .map_or(0, |observers| observers.answers.len())
    };
    while answers(&mut world) < wanted && world.step() {}
    world
        .observers
        .map_or_else(Vec::new, |observers| observers.answers)
}

impl Observers {
    /// Starts a read at each location of the question.
    pub(super) fn send_question(&mut self, world: &World) {
        let Some(Question {
            namespace,
            key,
            from,
            ..
        }) = self.question.clone()
        else {
            return;
        };
        let stream = Purpose::Probe.of(world.namespaces[namespace].stream);
        for location in from {
            let stream = stream.substream(world.context.trial.streams.location(location));
            self.begin(
                world,
                ReadKind::Question,
                (namespace, location, key),
                stream,
            );
        }
    }

    /// Records the answer of one location to a read that began at `begun`; `None` if the read
    /// failed.
    pub(super) fn question_answered(
        &mut self,
        world: &World,
        (namespace, location, key): (NamespaceIx, LocationIx, KeyId),
        begun: Time,
        answer: Option<(Version, &ReadJoins)>,
    ) {
        let state = &world.namespaces[namespace];
        let result = answer.map(|(version, joins)| {
            let verdict = verdict(state, key, (version, joins), (begun, world.context.now()));
            ReadResult {
                version,
                verdict,
                begun,
            }
        });
        self.answers.push(HypotheticalRead { location, result });
    }
}

fn verdict(
    state: &NamespaceState,
    key: KeyId,
    (version, joins): (Version, &ReadJoins),
    (begun, now): (Time, Time),
) -> Verdict {
    match &state.truth {
        Truth::Live(ledger) => ledger.judge(key, version, begun, now),
        Truth::Merged(ledger) => {
            ledger.judge(key, joins.included(&state.replicas, version), begun, now)
        }
        // Judging moves the search hints, which belong to the clients' reads. So it uses a copy.
        Truth::Past(commit_reader) => commit_reader.clone().judge(key, version, begun, now),
    }
}
