//! Traces a read's value back through the cache tiers to the replicas.
//!
//! On a cache hit, the value came from an earlier request, which may itself have hit another cache.
//! Each entry records the fetch that filled it, so we can follow the chain.

use edgelag_base::{Duration, LocationIx, ReplicaIx, Time, Version};
use edgelag_model::cache::ReadResponse;
use edgelag_model::case::Namespace;
use edgelag_model::replication::Message;
use edgelag_sim::oracle::ResponseSource;
use edgelag_sim::{Payload, StepKind, Tier, TraceId, TraceStep};

use super::routing::ServingLocation;
use super::timeline::{HeldVersion, KeyTimeline, NodeId};

/// The caches and replicas that a value passed through on its way to a reader.
#[derive(Clone, Debug, Default)]
pub struct ValuePath {
    /// The local cache entry that served the read, if any.
    pub(crate) local: Option<CacheEntry>,
    /// The edge cache entry that served the read or a local cache's fetch, if any.
    pub edge: Option<CacheEntry>,
    /// The upper-tier entry that served a downstream cache's fetch, if any.
    pub(crate) upper: Option<CacheEntry>,
    /// The request that fetched the value from the replicas, or `None` for a write-through value.
    pub(crate) origin: Option<TraceId>,
    /// The coordinator's reply to the `origin` request.
    pub reply: Option<Reply>,
    /// The replica responses the coordinator received before replying, in arrival order. Empty if
    /// the coordinator read the value locally.
    pub responses: Vec<ReplicaResponse>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CacheEntry {
    pub(crate) cache: NodeId,
    pub held: HeldVersion,
}

/// A replica's response to the read coordinator.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReplicaResponse {
    pub(crate) replica: ReplicaIx,
    /// The replica's location.
    pub at: LocationIx,
    pub(crate) version: Version,
    /// When the replica read the value.
    pub read_at: Time,
    /// When the response reached the coordinator.
    pub(crate) arrived: Time,
}

/// A coordinator's response to a cache or client.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Reply {
    /// The coordinator's location.
    pub at: LocationIx,
    /// When the coordinator sent the response.
    pub sent: Time,
}

/// The value that the serving location returned, and where it came from.
#[derive(Clone, Copy)]
pub(super) struct ServedValue {
    pub(super) request: TraceId,
    /// The index of the sub-cache that handled the request.
    pub(super) sub_cache: u16,
    pub(super) source: ResponseSource,
    pub(super) response: ReadResponse,
}

impl ValuePath {
    pub(super) fn new(
        namespace: &Namespace,
        served: &ServingLocation,
        mut value: ServedValue,
        steps: &[TraceStep],
        timeline: &KeyTimeline,
    ) -> ValuePath {
        value.request = served.trace_id;

        let mut path = ValuePath::default();
        let mut tier = namespace.first_tier();
        path.start_at(tier, served, value, steps, timeline);
        while let Some(upstream) = namespace.upstream_tier(tier) {
            path.extend_upstream(namespace, upstream, served, value.response, steps, timeline);
            tier = upstream;
        }

        if let Some(origin) = path.origin {
            path.reply = find_reply(steps, origin, value.response);
            let until = path.reply.map_or(served.left, |reply| reply.sent);
            path.responses = find_responses(steps, origin, until);

            // If neither the coordinator nor a replica returned this version, an intermediate cache
            // served it from a different fetch.
            let version = value.response.version.number();
            let has_value = |response: &ReplicaResponse| response.version.number() == version;
            if path.reply.is_none() && !path.responses.iter().any(has_value) {
                path.responses.clear();
            }
        }
        path
    }

    /// Returns the entry that served the value at `tier`, if any.
    pub(crate) fn entry(&self, tier: Tier) -> Option<CacheEntry> {
        match tier {
            Tier::Local => self.local,
            Tier::Edge => self.edge,
            Tier::Upper => self.upper,
        }
    }

    /// Yields the cache entries on the path, starting with the one closest to the replicas.
    pub(crate) fn entries(&self) -> impl Iterator<Item = (Tier, CacheEntry)> {
        Tier::ALL
            .into_iter()
            .rev()
            .filter_map(|tier| Some((tier, self.entry(tier)?)))
    }

    fn set_entry(&mut self, tier: Tier, entry: Option<CacheEntry>) {
        match tier {
            Tier::Local => self.local = entry,
            Tier::Edge => self.edge = entry,
            Tier::Upper => self.upper = entry,
        }
    }

    /// Starts the path at the tier that responded to the client.
    fn start_at(
        &mut self,
        first: Tier,
        served: &ServingLocation,
        value: ServedValue,
        steps: &[TraceStep],
        timeline: &KeyTimeline,
    ) {
        match value.source {
            ResponseSource::Hit | ResponseSource::Revalidating | ResponseSource::StaleIfError => {
                let is_this_cache =
                    |cache| cache == NodeId::cache(first, served.at, value.sub_cache);
                let mut entry = find_entry(timeline, value.response, served.left, is_this_cache);

                // Prefer an entry stored before the read started. Revalidation may have stored the
                // same value again while the response was in flight.
                if value.source == ResponseSource::Revalidating
                    && let Some(started_at) = find_start(steps, value.request)
                {
                    let before = started_at.earlier_by(Duration::from_nanos(1));
                    entry = find_entry(timeline, value.response, before, is_this_cache).or(entry);
                }
                self.set_entry(first, entry);
                self.origin = entry.and_then(|entry| entry.held.fetch);
            }
            ResponseSource::Coalesced => {
                let joined = find_joined_fetch(steps, value.request, first);
                self.origin = joined.or(Some(value.request));
            }
            ResponseSource::Fetched => self.origin = Some(value.request),
        }
    }

    /// Extends the path upstream to `tier`, which handled the fetch in `self.origin`.
    fn extend_upstream(
        &mut self,
        namespace: &Namespace,
        tier: Tier,
        served: &ServingLocation,
        response: ReadResponse,
        steps: &[TraceStep],
        timeline: &KeyTimeline,
    ) {
        let Some(fetch) = self.origin else { return };
        let location = match (tier, &namespace.upper) {
            (Tier::Upper, Some(upper)) => upper.location_for(served.at),
            _ => served.at,
        };

        let joined = find_joined_fetch(steps, fetch, tier);
        let upstream_fetch = joined.unwrap_or(fetch);

        // Ignore an entry that this same fetch filled, since that was a cache miss.
        let was_cached = response.relayed_at > response.read_at;
        let is_this_cache = |cache: NodeId| (cache.tier, cache.location) == (Some(tier), location);
        let entry = find_entry(timeline, response, response.relayed_at, is_this_cache)
            .filter(|entry| was_cached && entry.held.fetch != Some(upstream_fetch));

        self.set_entry(tier, entry);
        self.origin = match entry {
            Some(entry) => entry.held.fetch,
            None => Some(upstream_fetch),
        };
    }
}

/// Finds the latest cache entry that holds `response`'s value and was stored at or before `until`.
/// Searches only the caches that satisfy `is_this_cache`.
fn find_entry(
    timeline: &KeyTimeline,
    response: ReadResponse,
    until: Time,
    is_this_cache: impl Fn(NodeId) -> bool,
) -> Option<CacheEntry> {
    let has_value = |held: &&HeldVersion| {
        held.since <= until
            && (held.version.number(), held.read_at)
                == (response.version.number(), response.read_at)
    };
    timeline
        .nodes
        .iter()
        .filter(|&(&cache, _)| is_this_cache(cache))
        .filter_map(|(&cache, node)| {
            Some(CacheEntry {
                cache,
                held: *node.versions.iter().rfind(has_value)?,
            })
        })
        .max_by_key(|entry| entry.held.since)
}

/// Returns a completed read's start time.
fn find_start(steps: &[TraceStep], read: TraceId) -> Option<Time> {
    steps.iter().find_map(|step| match step.kind {
        StepKind::ReadCompleted {
            trace_id,
            started_at,
            ..
        } if trace_id == read => Some(started_at),
        _ => None,
    })
}

fn find_joined_fetch(steps: &[TraceStep], request: TraceId, cache: Tier) -> Option<TraceId> {
    steps.iter().find_map(|step| match step.kind {
        StepKind::Joined {
            trace_id,
            fetch,
            tier,
        } if (trace_id, tier) == (request, cache) => Some(fetch),
        _ => None,
    })
}

/// Finds the reply that carried `response`. A request that was sent again can get several.
fn find_reply(steps: &[TraceStep], origin: TraceId, response: ReadResponse) -> Option<Reply> {
    steps.iter().find_map(|step| match step.kind {
        StepKind::Replied {
            trace_id,
            at,
            response: reply,
        } if trace_id == origin
            && (reply.version.number(), reply.read_at)
                == (response.version.number(), response.read_at) =>
        {
            Some(Reply { at, sent: step.at })
        }
        _ => None,
    })
}

/// Collects the replica responses to the `origin` request that arrived at or before `until`, in
/// arrival order.
fn find_responses(steps: &[TraceStep], origin: TraceId, until: Time) -> Vec<ReplicaResponse> {
    let mut responses: Vec<ReplicaResponse> = steps
        .iter()
        .filter_map(|step| match step.kind {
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
            } if trace_id == origin && arrived <= until => Some(ReplicaResponse {
                replica,
                at,
                version,
                read_at,
                arrived,
            }),
            _ => None,
        })
        .collect();

    responses.sort_by_key(|response| response.arrived);
    responses
}
