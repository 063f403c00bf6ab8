//! The random streams of a trial. Each draw has its own stream, so that it does not depend on other
//! draws.

use edgelag_base::{LocationIx, RngStream};
use edgelag_model::case::Case;

/// The purpose of a draw, as a label below the stream of an operation. Do not renumber: this would
/// change all results.
#[derive(Clone, Copy, Debug)]
pub(crate) enum StreamLabel {
    /// Kind, key and sub-cache of the operation.
    OpParams = 1,
    /// Delay from the client to its location.
    AccessUp = 2,
    /// Delay from the location to the client.
    AccessDown = 3,
    /// Delay from the edge cache to the upper cache.
    UpperUp = 4,
    /// Delay from the upper cache to the edge cache.
    UpperDown = 5,
    /// Delay from the requester to the coordinator.
    CoordinatorUp = 6,
    /// Delay from the coordinator to the requester.
    CoordinatorDown = 7,
    /// Random choices of the replication policy.
    Policy = 8,
    /// The sub-cache of the upper tier.
    UpperSub = 9,
    /// A background refresh that the operation starts.
    Refresh = 10,
    /// The write of an update.
    Put = 11,
    /// Whether a write stores its value in a cache of the writer.
    WriteThrough = 12,
    /// Whether a write is probed, and whether it is followed.
    Sample = 13,
    /// The probes of a write.
    Probe = 14,
    /// The read whose visibility threshold is computed.
    TimeToVisibility = 15,
    /// Delay from the coordinator to a replica, by replica.
    ToReplica = 16,
    /// Delay from a replica to the coordinator, by replica.
    FromReplica = 17,

    /// The user of an operation, and the location where it enters.
    User = 19,
    /// The next step of a flow.
    NextStep = 20,
    /// The time between the get and the put of an update.
    Think = 21,
    /// Another attempt at the step of a flow.
    RepeatedStep = 22,
    /// Delay between two replicas, by sender and receiver.
    BetweenReplicas = 30,
    /// The notice that a write has committed and can be applied.
    Applied = 31,
    /// The confirmation that a leader still leads.
    Confirmed = 32,
    /// Messages that travel in one batch.
    MessageBatch = 33,
    /// A retry of the operation.
    Retry = 34,
    /// The wait before a retry.
    Backoff = 35,
    /// A request that is forwarded to another coordinator or replica.
    Rerouted = 37,
    /// Whether a purge is lost, by tier and location.
    PurgeLoss = 40,
    /// Network delay of a purge.
    PurgeTransit = 41,
    /// Additional delay of a purge.
    PurgeDelay = 42,
    /// Whether a fault loses a message.
    Loss = 43,
    /// Delay from the client's location, which is down, to the location that serves the operation
    /// instead.
    ToFailover = 44,
    /// Delay from that location to the client's location.
    FromFailover = 45,
    /// A purge that is sent again.
    RepeatedPurge = 47,
    /// When collected purges are sent, and the draws of their batches.
    PurgeBatch = 48,
    /// Whether a fault makes the store answer a request with an error.
    StoreError = 49,
    /// Service time at a server.
    Service = 50,
    /// A hedged read.
    Hedge = 51,
    /// The location of an operation, if its trace row has none or its step has several.
    Location = 60,
    /// Expiry of the entries that caches hold when the trial begins, by tier.
    InitialExpiry = 71,
    /// The sub-cache of an edge tier behind local caches.
    EdgeSub = 72,
    /// The time to live of a written value.
    Expiry = 73,
    /// A further key of a request for several keys.
    ExtraKey = 74,
    /// Delay of a change on its way to another namespace.
    ChangeLag = 75,
    /// When a stream of changes sends those that it has collected.
    ChangeBatch = 76,
    /// The times to live of the entries of a cache, by tier.
    Ttl = 77,
    /// The phase of the timer of a cache, and the fetches that it starts, by tier.
    Poll = 90,
}

impl StreamLabel {
    /// The stream for this purpose below another stream.
    pub(crate) const fn stream(self, parent: RngStream) -> RngStream {
        parent.substream(self as u64)
    }

    /// One of several streams for this purpose below another stream.
    pub(crate) const fn nth(self, parent: RngStream, index: u16) -> RngStream {
        parent.substream(self as u64 | (index as u64 + 1) << 8)
    }
}

/// The random streams of populations, and the labels of locations.
pub(crate) struct Streams {
    locations: Vec<u64>,
    client_groups: Vec<RngStream>,
}

impl Streams {
    pub(crate) fn new(case: &Case, trial: RngStream) -> Streams {
        // The labels are the same in all trials.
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

    /// The label of a location for substreams. It depends only on the name of the location.
    pub(crate) fn location(&self, location: LocationIx) -> u64 {
        self.locations[location]
    }

    /// The stream for the trace that a population replays.
    pub(crate) fn trace_replay(&self, client_group: usize) -> RngStream {
        self.client_groups[client_group].named("trace")
    }

    /// The stream for the clients of a population at a location.
    pub(crate) fn clients(&self, client_group: usize, location: LocationIx) -> RngStream {
        self.client_groups[client_group].substream(self.location(location))
    }
}
