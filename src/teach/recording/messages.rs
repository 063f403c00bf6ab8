//! Reconstructs network messages from a trace so that the map can animate them.
//!
//! Most messages correspond to a single trace step. Redirected and hedged requests, and their
//! responses, have to be pieced together from separate departure and arrival events.

use std::collections::BTreeMap;

use serde::Serialize;

use edgelag_base::{LocationIx, Time, Version};
use edgelag_model::replication::Message;
use edgelag_sim::{History, Payload, StepKind, TraceId, TraceStep};

/// A message from one location to another.
#[derive(Clone, Debug, Serialize)]
pub struct RecordedMessage {
    /// The message's purpose, which determines how the map draws it.
    pub kind: MessageKind,
    /// The sender's location index.
    pub from: u16,
    /// The receiver's location index.
    pub to: u16,
    /// The send time.
    pub sent_ns: i64,
    /// The arrival time, or `None` if the message was lost or its arrival is still unknown when the
    /// recording ends.
    pub arrives_ns: Option<i64>,
    /// Whether the message was dropped by a fault or random packet loss.
    pub(crate) is_lost: bool,
    /// The version that the message carries or purges, if any.
    pub version: Option<u32>,
    /// The originating request's number, which matches `RecordedOperation::request`.
    pub(crate) request: u32,
}

/// The purpose of a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum MessageKind {
    /// Requests a value.
    Request,
    /// Returns a value to a client or cache.
    Answer,
    /// Carries a new value to a coordinator or replica.
    Write,
    /// Propagates a value between replicas.
    Gossip,
    /// Acknowledges a write or confirms a replica's leadership.
    Confirmation,
    /// Invalidates cache entries.
    Purge,
    /// A lost message whose payload isn't in the trace.
    Unknown,
}

/// Maps trace IDs to sequential request numbers, assigned on each request's first message.
#[derive(Debug, Default)]
pub(super) struct RequestNumbers(BTreeMap<TraceId, u32>);

impl RequestNumbers {
    fn number(&mut self, request: TraceId) -> u32 {
        let next = self.0.len() as u32;
        *self.0.entry(request).or_insert(next)
    }

    /// Returns the number assigned to `request`, or `None` if it sent no messages.
    pub(super) fn get(&self, request: TraceId) -> Option<u32> {
        self.0.get(&request).copied()
    }
}

/// Extracts the cross-location messages that are in flight at or after `from`, sorted by send time.
/// Also returns the request numbering for the whole trace.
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

/// The location and time of a send or receive event.
#[derive(Clone, Copy)]
struct Endpoint {
    location: LocationIx,
    time: Time,
}

/// A message's delivery status.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Delivery {
    At(Time),
    /// The message is in flight. A later trace step may supply its arrival time.
    Pending,
    Lost,
}

/// A message's route and timing.
#[derive(Clone, Copy)]
struct Transit {
    from: LocationIx,
    to: LocationIx,
    sent: Time,
    delivery: Delivery,
}

/// A message payload, reduced to the parts that the animation needs.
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

/// Accumulates messages while scanning a trace.
#[derive(Default)]
struct MessageReader {
    messages: Vec<RecordedMessage>,
    requests: RequestNumbers,
    /// The coordinator-assigned version for each write.
    write_versions: BTreeMap<TraceId, Version>,
    /// The index in `messages` of each redirected or hedged request that hasn't arrived yet.
    pending_redirects: BTreeMap<TraceId, usize>,
    /// The location and time at which each operation was served.
    served_at: BTreeMap<TraceId, Endpoint>,
    /// Maps a read to its hedged copy, if the copy won the race.
    hedge_winners: BTreeMap<TraceId, TraceId>,
    /// The request that a coordinator just rejected, if any. Every coordinator reply overwrites
    /// this field.
    rejected_request: Option<TraceId>,
}

impl MessageReader {
    fn new(steps: &[TraceStep]) -> MessageReader {
        // Collect versions up front. A write's message to the coordinator appears in the trace
        // before the step that assigns its version.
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

    /// Classifies a forwarded operation as a write if it was assigned a version, and as a plain
    /// request otherwise.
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
            Message::Store | Message::Relay | Message::Hint => {
                MessageKind::Write.with_version(write_version)
            }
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

    /// Records the response to `client` if `request` was served at a different location.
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

    /// Records acknowledgments for remotely served writes. Their arrival times come from `history`,
    /// because the trace only has read responses.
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
