//! The interface that every built-in replication policy implements.

use edgelag_base::{KeyId, LocationIx};

use super::capabilities::Capabilities;
use super::context::PolicyContext;
use super::effect::{Message, Participant};
use super::placement::Placement;
use super::replica_op::{ReplicaOp, ReplicaOpKind};
use super::requester::Destination;

/// A replication policy's routing and message handling. The simulation calls these methods through
/// [`Policy`](super::Policy), which dispatches statically.
///
/// All trials share one instance, so per-operation state must live in the [`ReplicaOp`].
pub(super) trait Protocol {
    /// Declares the properties that the rest of the simulator may rely on. Called once, when the
    /// policy is resolved.
    fn capabilities(&self) -> Capabilities;

    /// Returns one or more equally likely destinations for a request sent from `from`.
    ///
    /// Routing picks one and records it in the replica op. Other methods must use that destination
    /// rather than pick again.
    fn destinations(
        &self,
        kind: ReplicaOpKind,
        key: KeyId,
        from: LocationIx,
        placement: &Placement,
    ) -> impl Iterator<Item = Destination> + Clone;

    /// Starts `replica_op` at its coordinator. Reads bypass this method and [`Protocol::receive`]
    /// unless their plan is [`ReadPlan::Steps`](super::read_plan::ReadPlan::Steps).
    fn begin(&self, replica_op: &mut ReplicaOp, context: &mut PolicyContext);

    /// Handles an incoming message or expired timer for participant `at`.
    fn receive(
        &self,
        at: Participant,
        message: Message,
        replica_op: &mut ReplicaOp,
        context: &mut PolicyContext,
    );
}
