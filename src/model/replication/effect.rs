//! What a policy receives and what it can cause: messages between the participants of an exchange,
//! timers, and the effects that the simulation carries out.

use edgelag_base::{Duration, KeyId, ReplicaIx, Time, Version};

use super::log::{LogPosition, LogTarget};

/// A participant of an exchange.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Participant {
    /// The node that runs the exchange for the client.
    Coordinator,
    /// A replica, by its position in the namespace's list.
    Replica(ReplicaIx),
}

/// A message between participants of an exchange.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Message {
    /// Store the written version.
    Store,
    /// Read repair: store this version, the newest that the read has found so far.
    Repair(Version),
    /// Store the version of the exchange, and forward it to the other replicas of the region.
    Relay,
    /// Acknowledges [`Message::Store`] or [`Message::Repair`].
    Stored {
        /// The replica that stored it.
        by: ReplicaIx,
    },
    /// Store this version, which spreads between replicas. No acknowledgment is expected.
    Spread,
    /// Store this older version again if the receiver has the delete of the exchange, whose
    /// tombstone has expired.
    Revive(Version),
    /// Requests the stored version of the key.
    Read,
    /// The write has committed: make the version that [`Message::Store`] put into the log visible
    /// to reads.
    Apply,
    /// Requests the leader's position in the log (read index).
    ReadIndex,
    /// Responds to [`Message::ReadIndex`]: the read must wait until its replica has reached it.
    ReadIndexReply(LogPosition),
    /// Asks a voter to confirm the leadership of the sender.
    ConfirmLeader,
    /// Confirms the leadership.
    LeaderConfirmed,
    /// Requests the version if the receiver has it and the sender does not.
    Pull {
        /// The requesting replica.
        by: ReplicaIx,
    },
    /// Local notification: the replica has what the exchange has waited for.
    CaughtUp,
    /// Local notification: a timer has expired.
    Timer(Timer),
    /// Responds to [`Message::Read`] with the stored version.
    ReadReply {
        /// The replica that answers.
        by: ReplicaIx,
        /// What the replica had; "not found" if the value had expired.
        version: Version,
        /// When the replica read it.
        read_at: Time,
    },
}

/// The purpose of a timer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Timer {
    /// The next contact between replicas, which may spread the version.
    Contact,
    /// Replicas that have not responded by now count as silent.
    AckTimeout,
    /// The next delivery attempt of a hint to this replica.
    HandOff(ReplicaIx),
    /// A hedged read to one more replica.
    Hedge,
    /// The end of a fixed waiting time.
    WaitOver,
    /// A follower has replayed the write, and may apply it. See [`Effect::AwaitReplay`].
    Replayed,
}

/// The order of a message relative to others between the same two nodes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Delivery {
    /// Independent: draws its own delay and may overtake others.
    Independent,
    /// Arrives after all earlier messages, as over one connection. To a replica, this is its log:
    /// the simulation adds the lag that the replica has at the moment.
    InOrder,
    /// Travels in one batch with all messages of this label, and shares their delay.
    Batched(u32),
}

/// An action that the simulation carries out for a policy.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Effect {
    /// Sends a message to another participant.
    Send {
        /// Where the message leaves.
        from: Participant,
        /// Where the policy receives it, unless a fault drops it.
        to: Participant,
        /// What the receiver is to do. The exchange supplies the key and the version.
        message: Message,
        /// Delay before sending, in addition to the network delay.
        extra_delay: Duration,
        /// The order relative to other messages.
        delivery: Delivery,
    },
    /// Starts a timer. It cannot be canceled: the policy ignores a timer that has nothing to do.
    StartTimer {
        /// The participant that receives [`Message::Timer`].
        at: Participant,
        /// The time from now until it expires.
        after: Duration,
        /// Distinguishes it from other timers of the exchange.
        timer: Timer,
    },
    /// Delivers [`Message::CaughtUp`] to a replica as soon as it has followed the log far enough.
    AwaitLog {
        /// The replica that is behind.
        replica: ReplicaIx,
        /// What ends the wait.
        target: LogTarget,
    },
    /// Lets the replay lag of the exchange's write begin at a follower that may not apply it yet.
    StartReplay {
        /// The follower that has received the write.
        replica: ReplicaIx,
    },
    /// Delivers [`Timer::Replayed`] to a follower after its replay lag, and after all writes that
    /// it awaits already. The lag begins now, unless [`Effect::StartReplay`] has begun it.
    AwaitReplay {
        /// The follower that has received the write.
        replica: ReplicaIx,
    },
    /// Sends a read back to its requester, who asks another replica.
    Redirect {
        /// The replica to ask instead.
        to: ReplicaIx,
    },
    /// Reports that a replica has applied the exchange's version of the key, or already had a
    /// newer one.
    Applied {
        /// The replica that applied the version.
        replica: ReplicaIx,
        /// The key of the exchange.
        key: KeyId,
        /// The version that the replica now has.
        held: Version,
    },
    /// The write commits now, as the policy defines it.
    Commit,
    /// Responds to the client with the version that was written or read.
    Reply {
        /// What the client receives: the version written, or the join of the versions read.
        version: Version,
        /// When it was read; for a write, the current time.
        read_at: Time,
    },
}

impl Effect {
    /// A message that is sent immediately and independently of others.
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

/// The effects of one step of a policy, in the order in which the simulation carries them out. The
/// buffer is reused, so that a step allocates nothing.
pub type Effects = Vec<Effect>;
