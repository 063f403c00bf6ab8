//! The interface between policies and the simulator. A policy receives messages and timer events,
//! and emits effects for the simulator to run.

use edgelag_base::{Duration, KeyId, ReplicaIx, Time, Version};

use super::log::{LogPosition, LogTarget};

/// A node involved in a `ReplicaOp` (one read or write against the replicas).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Participant {
    /// The node that drives the op on the client's behalf.
    Coordinator,
    /// A replica, identified by its index within the namespace.
    Replica(ReplicaIx),
}

/// A protocol message or local event within a replica op.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Message {
    /// Tells a replica to store the write's version.
    Store,
    /// Tells a stale replica to store the newest version that the read has seen (read repair).
    Repair(Version),
    /// Tells a replica to store the op's version and forward it to its peers in the same region.
    Relay,
    /// Replays a write that the replica missed (hinted handoff). Real systems throttle hints, so
    /// the replica stores them with spare capacity only.
    Hint,
    /// Acknowledges [`Message::Store`] or [`Message::Repair`].
    Stored {
        /// The acknowledging replica.
        by: ReplicaIx,
    },
    /// Gossips the op's version to a peer, which stores it without sending an ack.
    Spread,
    /// Resurrects a deleted version after the op's tombstone has expired. The receiver ignores this
    /// message unless that tombstone is still its latest version.
    Revive(Version),
    /// Requests the replica's version of the key.
    Read,
    /// Announces the commit, so the replica can expose the version logged by [`Message::Store`] to
    /// reads.
    Apply,
    /// Requests the leader's log position (the read index).
    ReadIndex,
    /// Replies to [`Message::ReadIndex`] with the position that the replica must reach before
    /// serving the read.
    ReadIndexReply(LogPosition),
    /// Requests a voter's confirmation that the sender is still the leader.
    ConfirmLeader,
    /// Confirms that the voter still recognizes the leader.
    LeaderConfirmed,
    /// Requests the op's version from a gossip peer, which replies only if it has that version.
    Pull {
        /// The requesting replica.
        by: ReplicaIx,
    },
    /// Signals locally that the replica has caught up far enough for the op to resume.
    CaughtUp,
    /// Signals locally that a timer fired.
    Timer(Timer),
    /// Responds to [`Message::Read`] with the stored version.
    ReadReply {
        /// The responding replica.
        by: ReplicaIx,
        /// The stored version, or "not found" if the value has expired.
        version: Version,
        /// The time at which the replica served the read.
        read_at: Time,
    },
}

/// Identifies which of a replica op's timers fired.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Timer {
    /// Triggers the next scheduled sync between gossip peers.
    Contact,
    /// Marks the ack deadline. Replicas that miss it are considered unresponsive.
    AckTimeout,
    /// Triggers the next hinted handoff attempt for this replica.
    HandOff(ReplicaIx),
    /// Triggers a hedged read to one extra replica.
    Hedge,
    /// Ends a fixed delay, such as a commit wait.
    WaitOver,
    /// Signals that a follower has replayed the write and may apply it. See
    /// [`Effect::AwaitReplay`].
    Replayed,
}

/// The ordering guarantee for messages between a pair of nodes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Delivery {
    /// The message gets its own random delay and may be reordered.
    Independent,
    /// Messages arrive in FIFO order, as on a single connection. For a receiving replica, this
    /// models log shipping, so the simulator adds the replica's current lag.
    InOrder,
    /// Messages with the same batch ID travel together and share one delay.
    Batched(u32),
}

/// An action that a policy requests from the simulator.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Effect {
    /// Sends a message to another participant.
    Send {
        /// The sender.
        from: Participant,
        /// The recipient. A fault may drop the message in transit.
        to: Participant,
        /// The payload. The key and version come from the replica op.
        message: Message,
        /// Delay before sending, in addition to the network delay.
        extra_delay: Duration,
        /// The message's ordering guarantee.
        delivery: Delivery,
    },
    /// Starts a timer. Timers can't be canceled, so policies must ignore obsolete ones.
    StartTimer {
        /// The participant that receives [`Message::Timer`].
        at: Participant,
        /// The delay until the timer fires.
        after: Duration,
        /// The tag that identifies this timer within the op.
        timer: Timer,
    },
    /// Fires `timer` once `replica` has stored the write that waits for its servers, or has lost it.
    AwaitStore {
        /// A replica that [is storing](super::PolicyContext::is_storing) the write.
        replica: ReplicaIx,
        /// The participant that receives [`Message::Timer`].
        at: Participant,
        /// The tag that identifies this timer within the op.
        timer: Timer,
    },
    /// Delivers [`Message::CaughtUp`] to `replica` once it reaches `target` in the log.
    AwaitLog {
        /// The lagging replica.
        replica: ReplicaIx,
        /// The replication progress to wait for.
        target: LogTarget,
    },
    /// Starts the replay lag timer for a write that a follower has received but can't apply yet.
    StartReplay {
        /// The follower that received the write.
        replica: ReplicaIx,
    },
    /// Delivers [`Timer::Replayed`] to a follower once its replay lag has elapsed and all
    /// previously queued writes have replayed. The lag starts now, unless [`Effect::StartReplay`]
    /// started it earlier.
    AwaitReplay {
        /// The follower that received the write.
        replica: ReplicaIx,
    },
    /// Bounces a read back to the requester, which retries at another replica.
    Redirect {
        /// The replica to query instead.
        to: ReplicaIx,
    },
    /// Reports that a replica applied the op's version or already had a newer one.
    Applied {
        /// The replica that applied the version.
        replica: ReplicaIx,
        /// The affected key.
        key: KeyId,
        /// The replica's resulting version.
        held: Version,
    },
    /// Marks the write's commit point, as defined by the policy.
    Commit,
    /// Sends the op's result to the client.
    Reply {
        /// The version written or read. A quorum read reconciles its responses into one version.
        version: Version,
        /// The time at which the version was read. Writes use the current time.
        read_at: Time,
    },
}

impl Effect {
    /// Creates a `Send` effect with no extra delay and no ordering guarantee.
    pub(super) const fn send(from: Participant, to: Participant, message: Message) -> Effect {
        Effect::Send {
            from,
            to,
            message,
            extra_delay: Duration::ZERO,
            delivery: Delivery::Independent,
        }
    }
}

/// The effects emitted by one policy step, in execution order. The buffer is reused to avoid
/// per-step allocations.
pub type Effects = Vec<Effect>;
