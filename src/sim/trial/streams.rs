//! Gives every random decision its own RNG stream, so that adding or reordering draws doesn't
//! disturb any others.

use edgelag_base::{LocationIx, RngStream};
use edgelag_model::case::Case;

/// Selects the substream for one random decision, typically within an operation's stream.
///
/// Don't renumber the variants. The discriminants seed the streams, so all results would change.
#[derive(Clone, Copy, Debug)]
pub(crate) enum StreamLabel {
    /// The operation's kind, key, and sub-cache.
    OpParams = 1,
    /// Client-to-location delay.
    AccessUp = 2,
    /// Location-to-client delay.
    AccessDown = 3,
    /// Delay from the edge cache to the upper cache.
    UpperUp = 4,
    /// Delay from the upper cache to the edge cache.
    UpperDown = 5,
    /// Requester-to-coordinator delay.
    CoordinatorUp = 6,
    /// Coordinator-to-requester delay.
    CoordinatorDown = 7,
    /// Random choices made by the replication policy.
    Policy = 8,
    /// Sub-cache selection in the upper tier.
    UpperSub = 9,
    /// A background refresh triggered by the operation.
    Refresh = 10,
    /// The write half of a read-modify-write update.
    Put = 11,
    /// Whether a write also populates the writer's cache.
    WriteThrough = 12,
    /// Whether a write is selected for probing or tracking.
    Sample = 13,
    /// A write's visibility probes.
    Probe = 14,
    /// The read used to compute time to visibility.
    TimeToVisibility = 15,
    /// Coordinator-to-replica delay, per replica.
    ToReplica = 16,
    /// Replica-to-coordinator delay, per replica.
    FromReplica = 17,

    /// The operation's user and entry location.
    User = 19,
    /// A flow's next step.
    NextStep = 20,
    /// Think time between an update's get and put.
    Think = 21,
    /// A flow step retry.
    RepeatedStep = 22,
    /// Replica-to-replica delay, per sender and receiver.
    BetweenReplicas = 30,
    /// Delay of the commit notification that lets a replica apply a write.
    Applied = 31,
    /// Delay of leadership confirmation messages.
    Confirmed = 32,
    /// The delay shared by all messages in a batch.
    MessageBatch = 33,
    /// Random draws for a retry.
    Retry = 34,
    /// Backoff time before a retry.
    Backoff = 35,
    /// A request forwarded to another coordinator or replica.
    Rerouted = 37,
    /// Whether a purge is lost, per tier and location.
    PurgeLoss = 40,
    /// A purge's network delay.
    PurgeTransit = 41,
    /// Extra purge delay on top of the network delay.
    PurgeDelay = 42,
    /// Whether a fault drops a message.
    Loss = 43,
    /// Delay from the client's failed location to the failover location.
    ToFailover = 44,
    /// Delay from the failover location back to the client's location.
    FromFailover = 45,
    /// A resent purge.
    RepeatedPurge = 47,
    /// Flush timing and per-batch draws for batched purges.
    PurgeBatch = 48,
    /// The draw that decides whether a fault causes a store error.
    StoreError = 49,
    /// Service time at a server.
    Service = 50,
    /// A hedged read.
    Hedge = 51,
    /// Location selection, when a trace row has no location or a flow step lists several.
    Location = 60,
    /// Expiration times for prewarmed cache entries, per tier.
    InitialExpiry = 71,
    /// Sub-cache selection in an edge tier that sits behind local caches.
    EdgeSub = 72,
    /// A written value's TTL.
    Expiry = 73,
    /// An additional key in a multi-key request.
    ExtraKey = 74,
    /// Change stream lag between namespaces.
    ChangeLag = 75,
    /// Flush timing for change stream batches.
    ChangeBatch = 76,
    /// Cache entry TTLs, per tier.
    Ttl = 77,
    /// Poll timer offsets and the fetches that polls trigger, per tier.
    Poll = 90,
}

impl StreamLabel {
    /// Derives this label's substream from `parent`.
    pub(crate) const fn stream(self, parent: RngStream) -> RngStream {
        parent.substream(self as u64)
    }

    /// Derives an indexed substream from `parent`, for labels that need several (such as one per
    /// replica).
    pub(crate) const fn nth(self, parent: RngStream, index: u16) -> RngStream {
        parent.substream(self as u64 | (index as u64 + 1) << 8)
    }
}

/// Precomputed RNG streams for client groups and substream labels for locations.
pub(crate) struct Streams {
    locations: Vec<u64>,
    client_groups: Vec<RngStream>,
}

impl Streams {
    pub(crate) fn new(case: &Case, trial: RngStream) -> Streams {
        // Use a fixed seed so that labels are stable across trials.
        let labels = RngStream::for_trial(0, 0);
        let locations = case
            .locations
            .iter()
            .map(|location| labels.named(&location.name).bits())
            .collect();

        let clients = trial.named("clients");
        let client_groups = case
            .client_groups
            .iter()
            .map(|client_group| clients.named(&client_group.name))
            .collect();

        Streams {
            locations,
            client_groups,
        }
    }

    /// Returns the location's substream label, which depends only on its name.
    pub(crate) fn location(&self, location: LocationIx) -> u64 {
        self.locations[location]
    }

    /// Returns the RNG stream for a client group's trace replay.
    pub(crate) fn trace_replay(&self, client_group: usize) -> RngStream {
        self.client_groups[client_group].named("trace")
    }

    /// Returns the RNG stream for a client group's traffic at `location`.
    pub(crate) fn clients(&self, client_group: usize, location: LocationIx) -> RngStream {
        self.client_groups[client_group].substream(self.location(location))
    }
}
