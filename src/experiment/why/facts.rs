//! Reconstructs what happened to a stale read, from the trace of its key and the history of its
//! trial.

use super::local::read_at_edge;
use super::missed_write::{MissedWrite, RequiredReplies, committed, find_missed_write, keep_first};
use super::routing::ServingLocation;
use super::selection::overdue;
use edgelag_core::base::{LocationIx, ReplicaIx, Span, Time, Version};
use edgelag_core::case::{Case, Namespace};
use edgelag_core::model::cache::Snapshot;
use edgelag_core::model::replication::Message;
use edgelag_core::truth::{AnswerSource, Cause};
use edgelag_world::{
    History, KeyTrace, Outcome, Payload, Record, RequestTrace, Step, StepKind, Tier,
};

/// The reconstructed events.
#[derive(Clone, Debug)]
pub struct ReadHistory {
    /// The read, or the get of an update.
    pub read: Record,
    /// The name of its key.
    pub key_name: String,
    /// The trace id of the read.
    pub trace_id: RequestTrace,
    /// The serving location.
    pub served: ServingLocation,
    /// The source of the answer: cache, fetch or coalesced fetch.
    pub source: AnswerSource,
    /// The returned value.
    pub snapshot: Snapshot,
    /// The cause of staleness.
    pub cause: Cause,
    /// The number of versions behind.
    pub behind: u32,
    /// The time between the commit of the first missed write and the start of the read.
    pub overdue: Span,
    /// The first missed write.
    pub missed: MissedWrite,
    /// The newest version that was committed when the read started.
    pub newest: Version,
    /// For each replica, when it received the missed write or a newer one.
    pub holders: Vec<ReplicaReceipt>,
    /// The path of the value from the replicas to the read.
    pub value_path: ValuePath,
    /// The first later read of the key at the same location that returned the missed write or a
    /// newer one.
    pub later_read: Option<Record>,
    /// The trace of the key.
    pub steps: Vec<Step>,
    /// If clocks order the writes: the time stamps of all writes of the key, in ascending order.
    pub stamps: Vec<u32>,
}

/// A replica and the time at which it received a write.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReplicaReceipt {
    /// The number of the replica.
    pub replica: ReplicaIx,
    /// The location of the replica.
    pub at: LocationIx,
    /// The time; `None` if it never received the write.
    pub since: Option<Time>,
}

/// The path of a value from the replicas to a read.
#[derive(Clone, Debug, Default)]
pub struct ValuePath {
    /// The entry of the edge cache, for a cache hit.
    pub edge: Option<CacheEntry>,
    /// The fetch of another operation that the read joined at the edge (request coalescing).
    pub joined: Option<RequestTrace>,
    /// The entry of the upper-tier cache, if that answered the read or the fetch of the edge cache.
    pub upper: Option<CacheEntry>,
    /// The request that read the value from the replicas; `None` if a write left it in the edge
    /// cache.
    pub origin: Option<RequestTrace>,
    /// The coordinator of this request and the time of its answer.
    pub replied: Option<(LocationIx, Time)>,
    /// The upper tier served an expired entry after a failed fetch (stale-if-error).
    pub upper_failed: bool,
    /// The replica answers that the coordinator had received, in order; empty if it holds the value
    /// itself.
    pub answers: Vec<ReplicaAnswer>,
}

/// An entry of a cache.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CacheEntry {
    /// The location of the cache.
    pub at: LocationIx,
    /// The number of the sub-cache.
    pub sub: u16,
    /// The version.
    pub version: Version,
    /// When it was stored.
    pub since: Time,
    /// When it expires.
    pub expires: Time,
    /// The fetch that stored it; `None` if a write did (write-through).
    pub by: Option<RequestTrace>,
}

/// The answer of a replica to a coordinator.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReplicaAnswer {
    /// The number of the replica.
    pub replica: ReplicaIx,
    /// The location of the replica.
    pub at: LocationIx,
    /// The version that it held.
    pub version: Version,
    /// When the replica read it.
    pub read_at: Time,
    /// When the answer arrived.
    pub arrived: Time,
}

impl ReadHistory {
    pub(super) fn of(
        (case, needed): (&Case, RequiredReplies),
        history: &History,
        read: &Record,
        trace: &KeyTrace,
    ) -> ReadHistory {
        let steps = &trace.steps;
        let (trace_id, sub, source, snapshot) = find_answer(read, steps);
        let (behind, first_missed) = match read.outcome {
            Outcome::Read {
                behind,
                first_missed,
            } => (behind, first_missed),
            Outcome::Write { .. } => (0, Time::NEVER),
        };
        let namespace = &case.namespaces[read.namespace];
        let served = ServingLocation::of(read, trace_id, steps);
        let (at_edge, (sub, edge_source)) = read_at_edge(&served, (sub, source), steps);
        let mut value_path =
            find_value_path((namespace, &at_edge), (sub, edge_source, snapshot), steps);
        keep_first(
            &mut value_path.answers,
            |answer| answer.replica,
            needed.answers,
        );
        let caches = [
            (Tier::Edge, value_path.edge),
            (Tier::Upper, value_path.upper),
        ];
        let caches = caches.map(|(tier, entry)| (tier, entry.map(|entry| entry.at)));
        let missed = find_missed_write(history, read, first_missed, (steps, caches), needed);
        let is_same_key =
            |record: &&Record| (record.namespace, record.key) == (read.namespace, read.key);
        let key_records = history.records.iter().filter(is_same_key);
        let had_committed = |record: &&Record| committed(record).is_some_and(|at| at <= read.begun);
        let newest = key_records
            .clone()
            .filter(had_committed)
            .map(|record| record.version)
            .max();
        let returns_missed = |record: &&Record| {
            !record.writes()
                && record.failure.is_none()
                && record.location == read.location
                && record.begun > read.begun
                && record.version >= missed.record.version
        };
        let mut stamps: Vec<u32> = if namespace.conflicts.uses_clocks() {
            key_records
                .clone()
                .filter(|record| record.writes())
                .map(|it| it.version.number())
                .collect()
        } else {
            Vec::new()
        };
        // Writes that failed before a replica accepted them have no version.
        stamps.retain(|&stamp| stamp > 0);
        stamps.sort_unstable();
        stamps.dedup();
        let later_read = key_records
            .filter(returns_missed)
            .min_by_key(|record| record.begun)
            .copied();
        let placement = &namespace.placement;
        let stores_key =
            |&replica: &ReplicaIx| namespace.policy.may_store(replica, read.key, placement);
        let holders = placement
            .replicas()
            .filter(stores_key)
            .map(|replica| ReplicaReceipt {
                replica,
                at: namespace.placement.at[replica],
                since: held_since(steps, replica, missed.record.version),
            });
        ReadHistory {
            key_name: case.key_name(read.namespace, read.key),
            trace_id,
            served,
            source,
            snapshot,
            cause: read.cause.expect("the read is stale"),
            behind,
            overdue: overdue(read).expect("the read is stale"),
            newest: newest.map_or(missed.record.version, |newest| {
                newest.max(missed.record.version)
            }),
            holders: holders.collect(),
            value_path,
            later_read,
            steps: steps.clone(),
            stamps,
            missed,
            read: *read,
        }
    }
}

/// Finds the answer of a read in its trace.
fn find_answer(read: &Record, steps: &[Step]) -> (RequestTrace, u16, AnswerSource, Snapshot) {
    let end = steps.iter().find_map(|step| match step.what {
        StepKind::Answered {
            trace_id,
            location,
            sub,
            begun,
            source,
            snapshot,
            ..
        } if (step.at, begun, location) == (read.ended, read.begun, read.location)
            && snapshot.version == read.version =>
        {
            Some((trace_id, sub, source, snapshot))
        }
        _ => None,
    });
    end.expect("tracing does not change a trial")
}

fn held_since(steps: &[Step], index: ReplicaIx, version: Version) -> Option<Time> {
    steps.iter().find_map(|step| match step.what {
        StepKind::Applied { replica, held }
            if replica == index && held.number() >= version.number() =>
        {
            Some(step.at)
        }
        _ => None,
    })
}

/// Follows a value from the read back to the replicas.
fn find_value_path(
    (namespace, served): (&Namespace, &ServingLocation),
    (sub, source, snapshot): (u16, AnswerSource, Snapshot),
    steps: &[Step],
) -> ValuePath {
    let mut path = ValuePath {
        origin: Some(served.trace_id),
        ..ValuePath::default()
    };
    match source {
        AnswerSource::Hit | AnswerSource::Revalidating | AnswerSource::StaleIfError => {
            let is_this_cache =
                |tier, at, of: u16| (tier, at) == (Tier::Edge, served.at) && of == sub;
            path.edge = find_entry(steps, snapshot, served.left, is_this_cache);
            path.origin = path.edge.and_then(|entry| entry.by);
        }
        AnswerSource::Coalesced => {
            path.joined = find_joined_fetch(steps, served.trace_id, Tier::Edge);
            path.origin = path.joined.or(path.origin);
        }
        AnswerSource::Fetched | AnswerSource::Local(_) => {}
    }
    let Some(fetch) = path.origin else {
        return path;
    };
    if let Some(upper) = namespace
        .upper
        .as_ref()
        .filter(|_| namespace.edge.is_some())
    {
        let at = upper.at[usize::from(upper.serving[served.at])];
        if snapshot.relayed_at > snapshot.read_at {
            let is_this_cache = |tier, place, _| (tier, place) == (Tier::Upper, at);
            path.upper = find_entry(steps, snapshot, snapshot.relayed_at, is_this_cache);
        }
        let joined = find_joined_fetch(steps, fetch, Tier::Upper);
        let served_on_error = |step: &Step| match step.what {
            StepKind::StaleIfError {
                trace_id,
                tier: Tier::Upper,
            } => [Some(fetch), joined].contains(&Some(trace_id)),
            _ => false,
        };
        path.upper_failed = steps.iter().any(served_on_error);
        path.origin = path.upper.map_or(joined.or(Some(fetch)), |entry| entry.by);
    }
    if let Some(origin) = path.origin {
        path.replied = find_reply(steps, origin, snapshot);
        path.answers = find_answers(
            steps,
            origin,
            path.replied.map_or(served.left, |(_, at)| at),
        );
    }
    path
}

/// The last matching cache entry with the returned value that was stored by `until`.
fn find_entry(
    steps: &[Step],
    snapshot: Snapshot,
    until: Time,
    is_this_cache: impl Fn(Tier, LocationIx, u16) -> bool,
) -> Option<CacheEntry> {
    steps
        .iter()
        .rev()
        .filter(|step| step.at <= until)
        .find_map(|step| match step.what {
            StepKind::Filled {
                trace_id: by,
                tier,
                at,
                sub,
                snapshot: stored,
                expires: Some(expires),
            } if is_this_cache(tier, at, sub)
                && (stored.version.number(), stored.read_at)
                    == (snapshot.version.number(), snapshot.read_at) =>
            {
                Some(CacheEntry {
                    at,
                    sub,
                    version: stored.version,
                    since: step.at,
                    expires,
                    by,
                })
            }
            _ => None,
        })
}

fn find_joined_fetch(steps: &[Step], request: RequestTrace, cache: Tier) -> Option<RequestTrace> {
    steps.iter().find_map(|step| match step.what {
        StepKind::Joined {
            trace_id,
            fetch,
            tier,
        } if (trace_id, tier) == (request, cache) => Some(fetch),
        _ => None,
    })
}

fn find_reply(
    steps: &[Step],
    origin: RequestTrace,
    snapshot: Snapshot,
) -> Option<(LocationIx, Time)> {
    steps.iter().find_map(|step| match step.what {
        StepKind::Replied {
            trace_id,
            at,
            snapshot: reply,
        } if trace_id == origin && reply.version.number() == snapshot.version.number() => {
            Some((at, step.at))
        }
        _ => None,
    })
}

/// The answers of replicas to a request that had arrived at time `by`.
fn find_answers(steps: &[Step], origin: RequestTrace, by: Time) -> Vec<ReplicaAnswer> {
    let mut answers: Vec<ReplicaAnswer> = steps
        .iter()
        .filter_map(|step| match step.what {
            StepKind::Sent {
                trace_id,
                from: at,
                arrives: Some(arrived),
                payload:
                    Payload::Member(Message::ReadReply {
                        by: replica,
                        version,
                        read_at,
                    }),
                ..
            } if trace_id == origin && arrived <= by => Some(ReplicaAnswer {
                replica,
                at,
                version,
                read_at,
                arrived,
            }),
            _ => None,
        })
        .collect();
    answers.sort_by_key(|answer| answer.arrived);
    answers
}
