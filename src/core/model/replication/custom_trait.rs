//! What a program implements to add a replication policy.

use std::fmt::Debug;
use std::time::Duration;

use super::exchange::Exchange;
use super::replicas::Placement;
use crate::base::{LocationIx, ReplicaIx};

/// A replication policy of your own: whom a read asks, on which way a write travels, and when it
/// commits.
///
/// Replicas are numbered from 0, in the order of `replicas` in the scenario. Caches, networks,
/// servers, faults and timeouts work as with the built-in policies. A replica that was down fetches
/// the writes that it has missed.
///
/// Each answer must depend only on the arguments and on constants of the policy: edgelag asks
/// repeatedly, from several threads, and not in order of time. For random choices, use
/// [`Operation::random`]. A run panics if an answer contains a replica that does not exist, or if
/// senders form a circle.
pub trait ReplicationPolicy: Debug + Send + Sync {
    /// The replicas that a read asks, and the number of answers that it waits for, from 1 to all.
    /// It returns the newest version in these answers.
    fn read(&self, read: &Operation) -> (Vec<u16>, u16);

    /// The replica that forwards a write to `replica` after it has stored it. `None`, the default,
    /// is the location of the client. Each replica sends its acknowledgement to that location. Each
    /// sender asks when it has the write, so a replica can get it twice or never if the answer
    /// changes meanwhile ([`Operation::is_down`]).
    fn sender(&self, _write: &Operation, _replica: u16) -> Option<u16> {
        None
    }

    /// How long the sender waits before it sends a write to `replica`; by default not at all. If
    /// this is more than a second, the scenario needs a `warmup` that is as long.
    fn lag(&self, _write: &Operation, _replica: u16) -> Duration {
        Duration::ZERO
    }

    /// Whether a write commits, and its client gets the answer, once these replicas have
    /// acknowledged it. They are in ascending order, and at least one.
    fn commits(&self, write: &Operation, acknowledged: &[u16]) -> bool;
}

/// What a [`ReplicationPolicy`] knows about a read or write.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Operation<'a> {
    /// The number of the key.
    pub key: u32,
    /// All replicas, the nearest to the client's location first.
    pub nearest: &'a [u16],
    /// 64 random bits that follow from the seed and belong to this operation.
    pub random: u64,
    location: LocationIx,
    placement: &'a Placement,
}

impl<'a> Operation<'a> {
    pub(super) fn of(
        exchange: &Exchange,
        placement: &'a Placement,
        nearest: &'a [u16],
    ) -> Operation<'a> {
        let Exchange {
            key,
            coordinator: location,
            rng_stream,
            ..
        } = *exchange;
        let nearest = &nearest[..placement.at.len()];
        Operation {
            key: key.0,
            nearest,
            random: rng_stream.bits(),
            location,
            placement,
        }
    }

    /// Whether the client's location has noticed that a replica is down or unreachable.
    pub fn is_down(&self, replica: u16) -> bool {
        self.placement
            .is_known_down(self.location, ReplicaIx(replica))
    }
}
