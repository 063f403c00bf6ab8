//! The messages of a recording.

use std::collections::BTreeMap;

use serde::Serialize;

use edgelag_base::{LocationIx, Time, Version};
use edgelag_model::replication::Message;
use edgelag_sim::{History, Payload, StepKind, TraceId, TraceStep};

/// A message from one location to another.
#[derive(Clone, Debug, Serialize)]
pub struct RecordedMessage {
    /// What the sender wants with it, which decides how it is drawn.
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
    pub(crate) is_lost: bool,
    /// The version that it carries or purges, if any.
    pub version: Option<u32>,
    /// The number of the request that caused it, which is also that of the operation.
    pub(crate) request: u32,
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
pub(super) struct RequestNumbers(BTreeMap<TraceId, u32>);

impl RequestNumbers {
    fn number(&mut self, request: TraceId) -> u32 {
        let next = self.0.len() as u32;
        *self.0.entry(request).or_insert(next)
    }

    /// `None` if the request caused no message.
    pub(super) fn get(&self, request: TraceId) -> Option<u32> {
        self.0.get(&request).copied()
    }
}

/// The messages between different locations that arrive at `from` or later, and the numbers of all
/// requests.
pub(super) fn messages(
    steps: &[TraceStep],
    history: &History,
    from: Time,
) -> (Vec<RecordedMessage>, RequestNumbers) {
    let mut reader = MessageReader::new(steps);
    for step in steps {
        reader.read(step);
    }
    reader.push_write_acks(history);

    let mut messages = reader.messages;
    messages.retain(|message| {
        let last_seen = message.arrives_ns.unwrap_or(message.sent_ns);
        message.from != message.to && last_seen >= from.signed_nanos()
    });
    messages.sort_by_key(|message| message.sent_ns);
    (messages, reader.requests)
}

/// Where and when a message is sent or received.
#[derive(Clone, Copy)]
struct Endpoint {
    location: LocationIx,
    time: Time,
}

/// What becomes of a message.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Delivery {
    At(Time),
    /// A later step may tell when it arrives.
    Pending,
    Lost,
}

/// The way of a message.
#[derive(Clone, Copy)]
struct Transit {
    from: LocationIx,
    to: LocationIx,
    sent: Time,
    delivery: Delivery,
}

/// What a message says.
#[derive(Clone, Copy)]
struct Content {
    kind: MessageKind,
    version: Option<Version>,
}

impl MessageKind {
    fn with_version(self, version: impl Into<Option<Version>>) -> Content {
        Content {
            kind: self,
            version: version.into(),
        }
    }

    fn without_version(self) -> Content {
        self.with_version(None)
    }
}

/// Reads messages from the steps of a trace.
#[derive(Default)]
struct MessageReader {
    messages: Vec<RecordedMessage>,
    requests: RequestNumbers,
    /// The versions that writes received from their coordinators.
    write_versions: BTreeMap<TraceId, Version>,
    /// Operations on their way to another location than that of their client: the positions of
    /// their messages.
    pending_redirects: BTreeMap<TraceId, usize>,
    /// Where and when operations were served.
    served_at: BTreeMap<TraceId, Endpoint>,
    /// The hedged copies that were answered first, by the original read.
    hedge_winners: BTreeMap<TraceId, TraceId>,
    /// The last request that a coordinator refused.
    rejected_request: Option<TraceId>,
}

impl MessageReader {
    fn new(steps: &[TraceStep]) -> MessageReader {
        // A write travels to its coordinator before it gets its version, so look ahead.
        let mut reader = MessageReader::default();
        for step in steps {
            if let StepKind::Issued {
                trace_id, version, ..
            } = step.kind
            {
                reader.write_versions.insert(trace_id, version);
            }
        }
        reader
    }

    fn read(&mut self, step: &TraceStep) {
        let now = step.at;
        match step.kind {
            StepKind::Sent {
                trace_id,
                from,
                to,
                arrives,
                payload,
            } => {
                let delivery = arrives.map_or(Delivery::Lost, Delivery::At);
                let transit = Transit {
                    from,
                    to,
                    sent: now,
                    delivery,
                };
                self.push(trace_id, transit, self.content(trace_id, payload));
            }
            StepKind::Lost { trace_id, from, to } => {
                let transit = Transit {
                    from,
                    to,
                    sent: now,
                    delivery: Delivery::Lost,
                };
                self.push(trace_id, transit, MessageKind::Unknown.without_version());
            }
            StepKind::Replied {
                trace_id,
                response: snapshot,
                ..
            } => {
                self.rejected_request = snapshot.failure.is_some().then_some(trace_id);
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
                self.pending_redirects.insert(trace_id, self.messages.len());
                let transit = Transit {
                    from,
                    to,
                    sent: now,
                    delivery: Delivery::Pending,
                };
                self.push(trace_id, transit, self.forwarded_content(trace_id));
            }
            StepKind::Entered { trace_id, .. } => {
                if let Some(index) = self.pending_redirects.remove(&trace_id) {
                    self.messages[index].arrives_ns = Some(now.signed_nanos());
                }
            }
            StepKind::Served { trace_id, at } => {
                self.served_at.insert(
                    trace_id,
                    Endpoint {
                        location: at,
                        time: now,
                    },
                );
            }
            StepKind::HedgeWon { trace_id, copy } => {
                self.hedge_winners.insert(trace_id, copy);
            }
            StepKind::ReadCompleted {
                trace_id,
                location,
                response: snapshot,
                ..
            } => {
                let request = self
                    .hedge_winners
                    .get(&trace_id)
                    .copied()
                    .unwrap_or(trace_id);
                let client = Endpoint {
                    location,
                    time: now,
                };
                self.push_response(
                    request,
                    client,
                    MessageKind::Answer.with_version(snapshot.version),
                );
            }
            _ => {}
        }
    }

    fn push(&mut self, request: TraceId, transit: Transit, content: Content) {
        let arrives_ns = match transit.delivery {
            Delivery::At(time) => Some(time.signed_nanos()),
            Delivery::Pending | Delivery::Lost => None,
        };
        self.messages.push(RecordedMessage {
            kind: content.kind,
            from: transit.from.0,
            to: transit.to.0,
            sent_ns: transit.sent.signed_nanos(),
            arrives_ns,
            is_lost: transit.delivery == Delivery::Lost,
            version: content.version.map(Version::number),
            request: self.requests.number(request),
        });
    }

    /// The content of an operation that goes to another location.
    fn forwarded_content(&self, request: TraceId) -> Content {
        match self.write_versions.get(&request) {
            Some(&version) => MessageKind::Write.with_version(version),
            None => MessageKind::Request.without_version(),
        }
    }

    fn content(&self, request: TraceId, payload: Payload) -> Content {
        let write_version = self.write_versions.get(&request).copied();
        match payload {
            Payload::ToUpper => MessageKind::Request.without_version(),
            Payload::ToCoordinator => self.forwarded_content(request),
            Payload::FromCoordinator(_) if self.rejected_request == Some(request) => {
                MessageKind::Answer.without_version()
            }
            Payload::FromCoordinator(version) if write_version.is_some() => {
                MessageKind::Confirmation.with_version(version)
            }
            Payload::FromUpper(version) | Payload::FromCoordinator(version) => {
                MessageKind::Answer.with_version(version)
            }
            Payload::Purge(_) => MessageKind::Purge.with_version(write_version),
            Payload::Member(message) => self.replica_content(request, message),
        }
    }

    fn replica_content(&self, request: TraceId, message: Message) -> Content {
        let write_version = self.write_versions.get(&request).copied();
        match message {
            Message::ReadReply { version, .. } => MessageKind::Answer.with_version(version),
            Message::Store | Message::Relay => MessageKind::Write.with_version(write_version),
            Message::Repair(version) => MessageKind::Write.with_version(version),
            Message::Spread => MessageKind::Gossip.with_version(write_version),
            Message::Revive(version) => MessageKind::Gossip.with_version(version),
            Message::Read | Message::ReadIndex | Message::ConfirmLeader | Message::Pull { .. } => {
                MessageKind::Request.without_version()
            }
            Message::Stored { .. }
            | Message::Apply
            | Message::ReadIndexReply(_)
            | Message::LeaderConfirmed
            | Message::CaughtUp
            | Message::Timer(_) => MessageKind::Confirmation.without_version(),
        }
    }

    /// Adds the response to an operation served away from its client's location.
    fn push_response(&mut self, request: TraceId, client: Endpoint, content: Content) {
        let Some(server) = self.served_at.remove(&request) else {
            return;
        };
        if server.location == client.location {
            return;
        }

        let transit = Transit {
            from: server.location,
            to: client.location,
            sent: server.time,
            delivery: Delivery::At(client.time),
        };
        self.push(request, transit, content);
    }

    /// Adds the responses to writes served at another location. The trace has only those to
    /// reads.
    fn push_write_acks(&mut self, history: &History) {
        let mut writers: BTreeMap<Version, Endpoint> = BTreeMap::new();
        for record in &history.records {
            if record.is_write() && record.failure().is_none() {
                let writer = Endpoint {
                    location: record.location,
                    time: record.ended_at(),
                };
                writers.insert(record.version(), writer);
            }
        }

        for (request, version) in self.write_versions.clone() {
            if let Some(&writer) = writers.get(&version)
                && writer.time != Time::NEVER
            {
                self.push_response(
                    request,
                    writer,
                    MessageKind::Confirmation.with_version(version),
                );
            }
        }
    }
}
