//! What each built-in replication policy implements.

use edgelag_base::{KeyId, LocationIx};

use super::capabilities::Capabilities;
use super::context::PolicyContext;
use super::effect::{Message, Participant};
use super::placement::Placement;
use super::replica_op::{ReplicaOp, ReplicaOpKind};
use super::requester::Destination;

/// The behavior of a replication policy. [`Policy`](super::Policy) calls it with static dispatch,
/// and offers the same methods to the simulation.
///
/// All trials share one value, so a policy keeps the state of an operation in its [`ReplicaOp`].
pub(super) trait Protocol {
    /// What the rest of the program may assume. Called once, when the policy is resolved.
    fn capabilities(&self) -> Capabilities;

    /// Where a request for a key can go from a location: one destination, or several that are
    /// equally likely. The route draws one. All other methods find it in the exchange, and do not
    /// choose again.
    fn destinations(
        &self,
        kind: ReplicaOpKind,
        key: KeyId,
        from: LocationIx,
        placement: &Placement,
    ) -> impl Iterator<Item = Destination> + Clone;

    /// Starts a write at its coordinator. Reads get here, and to [`Protocol::receive`], only if
    /// their plan is [`ReadPlan::Steps`](super::read_plan::ReadPlan::Steps).
    fn begin(&self, replica_op: &mut ReplicaOp, context: &mut PolicyContext);

    /// Handles a message that arrives at the participant `at`, or a timer that expires there.
    fn receive(
        &self,
        at: Participant,
        message: Message,
        replica_op: &mut ReplicaOp,
        context: &mut PolicyContext,
    );
}
