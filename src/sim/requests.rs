//! Types that subsystems exchange: operations of clients, their responses, and requests to
//! replicas.

use rand::RngExt;

use edgelag_base::{
    ClientGroupIx, Duration, Failure, KeyId, LocationIx, NamespaceIx, RngStream, Time, Version,
};
use edgelag_model::cache::{ReadResponse, Tier};
use edgelag_model::case::{CacheGroup, Namespace};
use edgelag_model::conflicts::UpdatesSpec;
use edgelag_model::workload::OpKind;

use crate::event::{CacheId, ProbedWriteId, RequestId};
use crate::event_queue::Priority;
use crate::oracle::{ReadCheck, ResponseSource};
use crate::priority;
use crate::trace::{StepKind, TraceId};
use crate::trial::sample::SampleWeightKey;
use crate::trial::streams::StreamLabel;

/// One RPC of a client, on its way to the response. All else about its
/// request is in the [`RequestRecord`](crate::request_record::RequestRecord).
#[derive(Clone, Copy, Debug)]

pub(crate) struct Operation {
    pub(crate) namespace: NamespaceIx,
    pub(crate) location: LocationIx,
    pub(crate) key: KeyId,
    /// The sub-cache of the first tier that it uses.
    pub(crate) sub_cache: u16,
    /// Whether it reads or writes. An update reads first, then writes.
    pub(crate) phase: Phase,
    pub(crate) client: Client,
    /// `None` as long as the request needs no record.
    pub(crate) request_id: Option<RequestId>,
    pub(crate) rng_stream: RngStream,
    /// The start of the current attempt.
    pub(crate) started_at: Time,
    /// For the put of an update, the version that its get returned.
    pub(crate) base: Option<Version>,
}

/// An operation with its result, on the way back to its client.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Response {
    pub(crate) operation: Operation,
    pub(crate) result: ReadResponse,
    pub(crate) source: ResponseSource,
}

impl Response {
    pub(crate) fn failed(operation: Operation, failure: Failure, now: Time) -> Response {
        Response {
            operation,
            result: ReadResponse::failed(failure, now),
            source: ResponseSource::Fetched,
        }
    }

    /// Returns the version that a read found, or that an update's put was based on.
    pub(crate) fn version_read(&self) -> Version {
        self.operation.base.unwrap_or(self.result.version)
    }

    /// The step that traces a successful read.
    pub(crate) fn trace_step(&self, check: ReadCheck) -> StepKind {
        let read = &self.operation;
        StepKind::ReadCompleted {
            trace_id: TraceId::new(read.rng_stream),
            location: read.location,
            sub_cache: read.sub_cache,
            started_at: read.started_at,
            source: self.source,
            response: self.result,
            check,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Phase {
    Reading,
    Writing,
}

/// The origin of an operation, and how it is counted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Client {
    pub(crate) group: ClientGroupIx,
    pub(crate) kind: OpKind,
    /// Whether the operation began after the warm-up.
    pub(crate) measured: bool,
}

impl Operation {
    /// The request to the replicas, if no cache sends it.
    pub(crate) fn request(&self) -> Request {
        Request::new(self.namespace, self.location, self.key, self.rng_stream)
    }

    /// The priority of its messages between client and location.
    pub(crate) fn priority(&self) -> Priority {
        match self.phase {
            Phase::Reading => priority::READ_REQUEST,
            Phase::Writing => priority::WRITE,
        }
    }
}

/// Draws the sub-cache of a tier that is not the first, for a request with this random stream.
#[inline]
pub(crate) fn upstream_sub_cache(namespace: &Namespace, tier: Tier, rng_stream: RngStream) -> u16 {
    let label = match tier {
        Tier::Upper => StreamLabel::UpperSub,
        Tier::Local | Tier::Edge => StreamLabel::EdgeSub,
    };

    // Most tiers have only one, which needs no generator.
    match namespace.tier(tier) {
        Some(rules) if rules.sub_caches > 1 => {
            let mut rng = label.stream(rng_stream).rng();
            rng.random_range(0..rules.sub_caches)
        }
        _ => 0,
    }
}

/// The phase in which each attempt begins. An update reads first, unless the owner applies it.
pub(crate) fn first_phase(kind: OpKind, updates: &UpdatesSpec) -> Phase {
    match kind {
        OpKind::Read => Phase::Reading,
        OpKind::Update if !matches!(updates, UpdatesSpec::AtOwner) => Phase::Reading,
        OpKind::Update | OpKind::Write | OpKind::Delete => Phase::Writing,
    }
}

/// A request to the replicas.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Request {
    pub(crate) namespace: NamespaceIx,
    /// The location that sends it.
    pub(crate) from: LocationIx,
    pub(crate) key: KeyId,
    pub(crate) rng_stream: RngStream,
    /// For how many reads of its key it stands; 1 unless it is a thinned read of a hot key.
    pub(crate) thinning: u32,
    /// Whether it belongs to a [`Probe`].
    pub(crate) is_probe: bool,
}

impl Request {
    /// A request whose route depends on nothing that its user has done before.
    #[inline]
    pub(crate) fn new(
        namespace: NamespaceIx,
        from: LocationIx,
        key: KeyId,
        rng_stream: RngStream,
    ) -> Request {
        Request {
            namespace,
            from,
            key,
            rng_stream,
            thinning: 1,
            is_probe: false,
        }
    }

    /// The same request, standing for this many reads.
    #[inline]
    pub(crate) fn with_thinning(self, thinning: u64) -> Request {
        Request {
            thinning: u32::try_from(thinning).unwrap_or(u32::MAX),
            ..self
        }
    }

    #[inline]
    pub(crate) fn weight_key(&self) -> SampleWeightKey {
        SampleWeightKey {
            namespace: self.namespace,
            key: self.key,
            thinning: self.thinning.into(),
        }
    }
}

/// An answered read, or the answered read of an update.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CheckedRead {
    pub(crate) kind: OpKind,
    pub(crate) started_at: Time,
    /// Start of the first attempt, from which the latency counts.
    pub(crate) latency_start: Time,
    /// Whether the read began after the warm-up.
    pub(crate) measured: bool,
    /// How many reads it stands for.
    pub(crate) weight: u64,
    pub(crate) read_response: ReadResponse,
    /// How the response was obtained.
    pub(crate) source: ResponseSource,
    /// When the response was received.
    pub(crate) at: Time,
}

/// A committed write, with the data that determines its purges.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CommittedWrite {
    pub(crate) at: Time,
    pub(crate) key: KeyId,
    /// The location that sends the purges.
    pub(crate) coordinator: LocationIx,
    pub(crate) rng_stream: RngStream,
}

const _: () = assert!(size_of::<CommittedWrite>() == 24);

/// A purge that is sent later than its write commits.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WaitingPurge {
    pub(crate) caches: CacheGroup,
    pub(crate) write: CommittedWrite,
    /// The parent of the random streams of its message.
    pub(crate) rng_stream: RngStream,
}

/// A value that is sent over the link of a location.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SentValue {
    pub(crate) namespace: NamespaceIx,
    pub(crate) key: KeyId,
    /// Whether the message is a deletion or "not found". It then has no size.
    pub(crate) is_absent: bool,
    /// See [`Request::thinning`].
    pub(crate) thinning: u32,
}

impl SentValue {
    pub(crate) fn new(namespace: NamespaceIx, key: KeyId, version: Version) -> SentValue {
        SentValue {
            namespace,
            key,
            is_absent: version.is_absent(),
            thinning: 1,
        }
    }
}

/// A write-through: an acknowledged write stores its value in a cache of the writer.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WriteThrough {
    pub(crate) at: Time,
    pub(crate) cache: CacheId,
    pub(crate) key: KeyId,
    pub(crate) read_response: ReadResponse,
}

/// The times to live that the row of a trace, or a client outside the simulation, sets for its
/// operation.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct RowTtls {
    /// For caches.
    pub(crate) cache: Option<Duration>,
    /// For the written value.
    pub(crate) value: Option<Duration>,
}

/// The value that a client writes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NewValue {
    /// The population of the writer.
    pub(crate) writer: ClientGroupIx,
    /// Whether the write deletes the value.
    pub(crate) is_delete: bool,
    pub(crate) is_update: bool,
    /// The version that an update has read; `None` if the owner applies it.
    pub(crate) base: Option<Version>,
}

/// A write that its coordinator has started.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StartedWrite {
    pub(crate) key: KeyId,
    pub(crate) version: Version,
    pub(crate) stream: RngStream,
    /// The location that sent the write to the coordinator.
    pub(crate) from: LocationIx,
    /// Start of the client's operation. If the client had already timed out, the time at which the
    /// coordinator started the write.
    pub(crate) started_at: Time,
}

/// An observer's read. It takes the same path as a client's read, but leaves no mark: it changes no
/// cache or replica, uses no server, link or quota, and is neither counted nor traced. Its events
/// come after all others of their instant.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Probe {
    pub(crate) namespace: NamespaceIx,
    pub(crate) location: LocationIx,
    pub(crate) key: KeyId,
    pub(crate) rng_stream: RngStream,
    pub(crate) kind: ProbeKind,
}

/// What an observer wants to know from a probe.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ProbeKind {
    /// Whether a write is visible. `delay` is an index into the delays after its commit.
    Visibility { write: ProbedWriteId, delay: u16 },
    /// The answer to the [`WhatIf`](crate::WhatIf).
    WhatIf,
}
