//! Messages passed between subsystems: client operations, responses, and replica requests.

pub(crate) mod message;
pub(crate) mod record;

use rand::RngExt;

use edgelag_base::{
    ClientGroupIx, Duration, Failure, KeyId, LocationIx, NamespaceIx, RngStream, Time, Version,
};
use edgelag_model::cache::{ReadResponse, Tier};
use edgelag_model::case::{CacheGroup, Namespace};
use edgelag_model::conflicts::UpdatesSpec;
use edgelag_model::workload::OpKind;

use crate::event::priority;
use crate::event::{CacheId, ProbedWriteId, RequestId};
use crate::event_queue::Priority;
use crate::oracle::{ReadCheck, ResponseSource};
use crate::trace::{StepKind, TraceId};
use crate::trial::sample::SampleWeightKey;
use crate::trial::streams::StreamLabel;

/// A single in-flight client RPC. State that spans RPCs lives in the
/// [`RequestRecord`](crate::request::record::RequestRecord).
#[derive(Clone, Copy, Debug)]

pub(crate) struct Operation {
    pub(crate) namespace: NamespaceIx,
    pub(crate) location: LocationIx,
    pub(crate) key: KeyId,
    /// The sub-cache to use in the first tier.
    pub(crate) sub_cache: u16,
    /// The current phase. An update reads first, then writes.
    pub(crate) phase: Phase,
    pub(crate) client: Client,
    /// The ID of the request's record, which is allocated on demand.
    pub(crate) request_id: Option<RequestId>,
    pub(crate) rng_stream: RngStream,
    /// When the current attempt started.
    pub(crate) started_at: Time,
    /// For an update's put, the version returned by the preceding get.
    pub(crate) base: Option<Version>,
}

/// An operation and its result, in transit back to the client.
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

    /// Returns the version that was read. An update's put reports the version that its get
    /// returned.
    pub(crate) fn version_read(&self) -> Version {
        self.operation.base.unwrap_or(self.result.version)
    }

    /// Builds the trace step for a successful read.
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

/// Identifies who issued an operation and how to count it in the metrics.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Client {
    pub(crate) group: ClientGroupIx,
    pub(crate) kind: OpKind,
    /// Whether the operation started after warmup.
    pub(crate) measured: bool,
}

impl Operation {
    /// Builds a request that goes straight to the replicas, bypassing the caches.
    pub(crate) fn request(&self) -> Request {
        Request::new(self.namespace, self.location, self.key, self.rng_stream)
    }

    /// Returns the event priority for messages between the client and its location.
    pub(crate) fn priority(&self) -> Priority {
        match self.phase {
            Phase::Reading => priority::READ_REQUEST,
            Phase::Writing => priority::WRITE,
        }
    }
}

/// Picks a random sub-cache in `tier` for a request. `tier` must not be the first tier.
#[inline]
pub(crate) fn upstream_sub_cache(namespace: &Namespace, tier: Tier, rng_stream: RngStream) -> u16 {
    let label = match tier {
        Tier::Upper => StreamLabel::UpperSub,
        Tier::Local | Tier::Edge => StreamLabel::EdgeSub,
    };

    // Skip creating an RNG in the common case of a single sub-cache.
    match namespace.tier(tier) {
        Some(rules) if rules.sub_caches > 1 => {
            let mut rng = label.stream(rng_stream).rng();
            rng.random_range(0..rules.sub_caches)
        }
        _ => 0,
    }
}

/// Returns the phase that each attempt starts in. Updates start with a read unless they run at the
/// key's owner.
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
    /// The sender's location.
    pub(crate) from: LocationIx,
    pub(crate) key: KeyId,
    pub(crate) rng_stream: RngStream,
    /// The number of same-key reads this request represents. Always 1 except for thinned hot-key
    /// reads.
    pub(crate) thinning: u32,
    /// Whether a [`Probe`] sent this request.
    pub(crate) is_probe: bool,
}

impl Request {
    /// Creates an unthinned, non-probe request. Its routing doesn't depend on the user's earlier
    /// operations.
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

    /// Sets how many reads this request represents, saturating at `u32::MAX`.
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

/// A completed read (or an update's read phase), ready to be checked and counted.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CheckedRead {
    pub(crate) kind: OpKind,
    pub(crate) started_at: Time,
    /// The time that latency is measured from: the first attempt's start, shifted forward to
    /// exclude an update's think time.
    pub(crate) latency_start: Time,
    /// Whether the read started after warmup.
    pub(crate) measured: bool,
    /// The number of real reads this one represents.
    pub(crate) weight: u64,
    pub(crate) read_response: ReadResponse,
    /// How the read was served, such as by a cache hit or a fetch.
    pub(crate) source: ResponseSource,
    /// When the response arrived.
    pub(crate) at: Time,
}

/// The details of a committed write needed to generate its purges.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CommittedWrite {
    pub(crate) at: Time,
    pub(crate) key: KeyId,
    /// The location that sends the purges.
    pub(crate) coordinator: LocationIx,
    pub(crate) rng_stream: RngStream,
}

const _: () = assert!(size_of::<CommittedWrite>() == 24);

/// A purge deferred until some time after its write commits.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WaitingPurge {
    pub(crate) caches: CacheGroup,
    pub(crate) write: CommittedWrite,
    /// The parent RNG stream for the purge message's random draws.
    pub(crate) rng_stream: RngStream,
}

/// A payload sent over a location's network link.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SentValue {
    pub(crate) namespace: NamespaceIx,
    pub(crate) key: KeyId,
    /// Whether the payload is a tombstone or "not found" response, both of which count as zero
    /// bytes.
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

/// An acknowledged write's value, to be stored in one of the writer's caches.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WriteThrough {
    pub(crate) at: Time,
    pub(crate) cache: CacheId,
    pub(crate) key: KeyId,
    pub(crate) read_response: ReadResponse,
}

/// Per-operation TTLs set by a trace row or an external client.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct RowTtls {
    /// How long caches may keep the value.
    pub(crate) cache: Option<Duration>,
    /// How long until the written value expires.
    pub(crate) value: Option<Duration>,
}

/// The value that a client writes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NewValue {
    /// The writer's client group.
    pub(crate) writer: ClientGroupIx,
    pub(crate) is_delete: bool,
    pub(crate) is_update: bool,
    /// The version that an update read, or `None` if the update runs at the key's owner.
    pub(crate) base: Option<Version>,
}

/// A write in progress at its coordinator.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StartedWrite {
    pub(crate) key: KeyId,
    pub(crate) version: Version,
    pub(crate) stream: RngStream,
    /// The location that sent the write to the coordinator.
    pub(crate) from: LocationIx,
    /// When the client started the operation. If the client had already timed out, this is when the
    /// coordinator started the write.
    pub(crate) started_at: Time,
}

/// A side-effect-free read issued by an observer.
///
/// A probe follows the same path as a client read, but never modifies a cache or replica, consumes
/// server, link, or quota capacity, or appears in counters or traces. Probe events run last at each
/// instant.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Probe {
    pub(crate) namespace: NamespaceIx,
    pub(crate) location: LocationIx,
    pub(crate) key: KeyId,
    pub(crate) rng_stream: RngStream,
    pub(crate) kind: ProbeKind,
}

/// The reason an observer sent a probe.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ProbeKind {
    /// Checks whether a write is visible. `delay` indexes the list of post-commit probe delays.
    Visibility { write: ProbedWriteId, delay: u16 },
    /// Evaluates a [`WhatIfQuery`](crate::WhatIfQuery).
    WhatIf,
}
