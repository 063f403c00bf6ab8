//! What each built-in replication policy implements.

use edgelag_base::{KeyId, LocationIx, ReplicaIx};

use super::asker::Destination;
use super::capabilities::Capabilities;
use super::context::PolicyContext;
use super::effect::{Message, Participant};
use super::exchange::{Exchange, ExchangeKind};
use super::placement::Placement;

/// The behaviour of a replication policy. [`Policy`](super::Policy) calls it with static dispatch,
/// and offers the same methods to the simulation.
///
/// All trials share one value, so a policy keeps the state of an operation in its [`Exchange`].
pub(super) trait Protocol {
    /// What the rest of the program may assume. Start from [`Capabilities::DEFAULT`].
    fn capabilities(&self) -> Capabilities;

    /// Where a request for a key can go from a location: one destination, or several that are
    /// equally likely. The route draws one. All other methods find it in the exchange, and do not
    /// choose again.
    fn destinations(
        &self,
        kind: ExchangeKind,
        key: KeyId,
        from: LocationIx,
        placement: &Placement,
    ) -> impl Iterator<Item = Destination> + Clone;

    /// Calls `ask` for each replica that a read contacts. Returns the number of responses that the
    /// read waits for, 1 or more. By default, this is the serving replica alone.
    ///
    /// The replicas must be the same that [`Protocol::begin`] sends the read to. The direct
    /// execution and the observers call this method to compute a read without messages.
    #[inline]
    fn for_each_read_target(
        &self,
        read: &Exchange,
        _: &Placement,
        mut ask: impl FnMut(ReplicaIx),
    ) -> u16 {
        ask(read.serving_replica());
        1
    }

    /// Starts an exchange at its coordinator.
    fn begin(&self, exchange: &mut Exchange, context: &mut PolicyContext);

    /// Handles a message that arrives at the participant `at`, or a timer that expires there.
    fn receive(
        &self,
        at: Participant,
        message: Message,
        exchange: &mut Exchange,
        context: &mut PolicyContext,
    );
}
