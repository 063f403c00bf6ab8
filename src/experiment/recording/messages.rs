//! The messages of a recording.

use std::collections::BTreeMap;

use serde::Serialize;

use edgelag_core::base::{LocationIx, Time, Version};
use edgelag_core::model::replication::Message;
use edgelag_world::{History, Payload, RequestTrace, Step, StepKind};

/// A message from one location to another.
#[derive(Clone, Debug, Serialize)]
pub struct RecordedMessage {
    /// Its purpose.
    pub kind: MessageKind,
    /// The location of the sender.
    pub from: u16,
    /// The location of the receiver.
    pub to: u16,
    /// When it is sent.
    pub sent_ns: i64,
    /// When it arrives; `None` if it is lost, or still under way at the end of the recording.
    pub arrives_ns: Option<i64>,
    /// Whether a fault or chance drops it.
    pub is_lost: bool,
    /// The version that it carries or purges, if any.
    pub version: Option<u32>,
    /// The number of the request that caused it, which is also that of the operation.
    pub request: u32,
}

/// The purpose of a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum MessageKind {
    /// Requests a value.
    Request,
    /// Returns a value to a reader or to a cache.
    Answer,
    /// Brings a new value to a coordinator or replica.
    Write,
    /// Spreads a value between replicas.
    Gossip,
    /// Confirms a write or the leadership of a replica.
    Confirmation,
    /// Invalidates cache entries.
    Purge,
    /// Lost before its content was known.
    Unknown,
}

/// Numbers for requests, in the order of their first message.
#[derive(Debug, Default)]
pub(super) struct RequestNumbers(BTreeMap<RequestTrace, u32>);

impl RequestNumbers {
    fn number(&mut self, request: RequestTrace) -> u32 {
        let next = self.0.len() as u32;
        *self.0.entry(request).or_insert(next)
    }

    /// `None` if the request caused no message.
    pub(super) fn get(&self, request: RequestTrace) -> Option<u32> {
        self.0.get(&request).copied()
    }
}

/// The messages between different locations that arrive at `from` or later, and the numbers of all
/// requests.
pub(super) fn messages(
    steps: &[Step],
    history: &History,
    from: Time,
) -> (Vec<RecordedMessage>, RequestNumbers) {
    let mut reader = MessageReader::of(steps);
    for step in steps {
        reader.read(step);
    }
    reader.return_writes(history);
    let MessageReader {
        mut messages,
        requests,
        ..
    } = reader;
    let last_seen = |message: &RecordedMessage| message.arrives_ns.unwrap_or(message.sent_ns);
    messages
        .retain(|message| message.from != message.to && last_seen(message) >= from.signed_nanos());
    messages.sort_by_key(|message| message.sent_ns);
    (messages, requests)
}

/// Reads messages from the steps of a trace.
#[derive(Default)]
struct MessageReader {
    messages: Vec<RecordedMessage>,
    requests: RequestNumbers,
    /// The versions that writes received from their coordinators.
    issued: BTreeMap<RequestTrace, Version>,
    /// The newest version that each read has found at replicas.
    found: BTreeMap<RequestTrace, Version>,
    /// Operations on their way to another location than that of their client: the positions of
    /// their messages.
    redirected: BTreeMap<RequestTrace, usize>,
    /// Where and when operations were served.
    served: BTreeMap<RequestTrace, (LocationIx, Time)>,
    /// The hedged copies that were answered first, by the original read.
    winners: BTreeMap<RequestTrace, RequestTrace>,
    /// The last request that a coordinator refused.
    refused: Option<RequestTrace>,
}

impl MessageReader {
    fn of(steps: &[Step]) -> MessageReader {
        let issued = steps.iter().filter_map(|step| match step.what {
            StepKind::Issued {
                trace_id, version, ..
            } => Some((trace_id, version)),
            _ => None,
        });
        MessageReader {
            issued: issued.collect(),
            ..MessageReader::default()
        }
    }

    fn read(&mut self, step: &Step) {
        let sent = step.at;
        match step.what {
            StepKind::Sent {
                trace_id,
                from,
                to,
                arrives,
                payload,
            } => {
                if let Payload::Member(Message::ReadReply { version, .. }) = payload {
                    let found = self.found.entry(trace_id).or_insert(version);
                    *found = version.max(*found);
                }
                let content = self.content(trace_id, payload);
                self.add(trace_id, (from, to), (sent, arrives), content);
                self.messages
                    .last_mut()
                    .into_iter()
                    .for_each(|message| message.is_lost = arrives.is_none());
            }
            StepKind::Lost { trace_id, from, to } => {
                self.add(
                    trace_id,
                    (from, to),
                    (sent, None),
                    (MessageKind::Unknown, None),
                );
                self.messages
                    .last_mut()
                    .into_iter()
                    .for_each(|message| message.is_lost = true);
            }
            StepKind::Replied {
                trace_id, snapshot, ..
            } => {
                self.refused = snapshot.failure.map(|_| trace_id);
            }
            StepKind::Redirected {
                trace_id, from, to, ..
            }
            | StepKind::Hedged {
                copy: trace_id,
                from,
                to,
                ..
            } => {
                let content = self.forwarded(trace_id);
                self.redirected.insert(trace_id, self.messages.len());
                self.add(trace_id, (from, to), (sent, None), content);
            }
            StepKind::Entered { trace_id, .. } => {
                if let Some(message) = self.redirected.remove(&trace_id) {
                    self.messages[message].arrives_ns = Some(sent.signed_nanos());
                }
            }
            StepKind::Served { trace_id, at } => _ = self.served.insert(trace_id, (at, sent)),
            StepKind::HedgeWon { trace_id, copy } => _ = self.winners.insert(trace_id, copy),
            StepKind::Answered {
                trace_id,
                location,
                snapshot,
                ..
            } => {
                let request = self.winners.get(&trace_id).copied().unwrap_or(trace_id);
                let content = (MessageKind::Answer, Some(snapshot.version));
                self.return_answer(request, (location, step.at), content);
            }
            _ => {}
        }
    }

    fn add(
        &mut self,
        request: RequestTrace,
        (from, to): (LocationIx, LocationIx),
        (sent, arrives): (Time, Option<Time>),
        (kind, version): (MessageKind, Option<Version>),
    ) {
        let request = self.requests.number(request);
        self.messages.push(RecordedMessage {
            kind,
            from: from.0,
            to: to.0,
            sent_ns: sent.signed_nanos(),
            arrives_ns: arrives.map(Time::signed_nanos),
            is_lost: false,
            version: version.map(Version::number),
            request,
        });
    }

    /// The content of an operation that goes to another location.
    fn forwarded(&self, request: RequestTrace) -> (MessageKind, Option<Version>) {
        match self.issued.get(&request) {
            Some(version) => (MessageKind::Write, Some(*version)),
            None => (MessageKind::Request, None),
        }
    }

    fn content(&self, request: RequestTrace, payload: Payload) -> (MessageKind, Option<Version>) {
        let issued = self.issued.get(&request).copied();
        match payload {
            Payload::ToUpper => (MessageKind::Request, None),
            Payload::ToCoordinator => self.forwarded(request),
            Payload::FromCoordinator(_) if self.refused == Some(request) => {
                (MessageKind::Answer, None)
            }
            Payload::FromCoordinator(version) if issued.is_some() => {
                (MessageKind::Confirmation, Some(version))
            }
            Payload::FromUpper(version) | Payload::FromCoordinator(version) => {
                (MessageKind::Answer, Some(version))
            }
            Payload::Purge(_) => (MessageKind::Purge, issued),
            Payload::Member(message) => match message {
                Message::ReadReply { version, .. } => (MessageKind::Answer, Some(version)),
                // A read can also store the newest version that it has found (read repair).
                Message::Store | Message::Relay => (
                    MessageKind::Write,
                    issued.or(self.found.get(&request).copied()),
                ),
                Message::Spread => (MessageKind::Gossip, issued),
                Message::Revive(old) => (MessageKind::Gossip, Some(old)),
                Message::Read
                | Message::ReadIndex
                | Message::ConfirmLeader
                | Message::Pull { .. } => (MessageKind::Request, None),
                Message::Stored { .. }
                | Message::Apply
                | Message::ReadIndexReply(_)
                | Message::LeaderConfirmed
                | Message::CaughtUp
                | Message::Timer(_) => (MessageKind::Confirmation, None),
            },
        }
    }

    /// Adds the answer to an operation that was served at another location than that of its client.
    fn return_answer(
        &mut self,
        request: RequestTrace,
        (to, arrives): (LocationIx, Time),
        content: (MessageKind, Option<Version>),
    ) {
        if let Some((from, sent)) = self.served.remove(&request)
            && from != to
        {
            self.add(request, (from, to), (sent, Some(arrives)), content);
        }
    }

    /// Adds the answers to writes that were served at another location. The trace has only those to
    /// reads.
    fn return_writes(&mut self, history: &History) {
        let ended = history
            .records
            .iter()
            .filter(|record| record.writes() && record.failure.is_none());
        let ended: BTreeMap<Version, (LocationIx, Time)> = ended
            .map(|record| (record.version, (record.location, record.ended)))
            .collect();
        let writes: Vec<(RequestTrace, Version)> = self
            .issued
            .iter()
            .map(|(&id, &version)| (id, version))
            .collect();
        for (request, version) in writes {
            if let Some(&(to, arrives)) = ended
                .get(&version)
                .filter(|(_, arrives)| *arrives != Time::NEVER)
            {
                self.return_answer(
                    request,
                    (to, arrives),
                    (MessageKind::Confirmation, Some(version)),
                );
            }
        }
    }
}
