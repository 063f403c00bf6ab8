//! Adapts custom policies to the `Protocol` trait that built-in policies implement.

use edgelag_base::{KeyId, LocationIx};

use super::capabilities::{Capabilities, Propagation, Recovery, ReplicationScope, Writer};
use super::context::PolicyContext;
use super::custom::CustomProtocol;
use super::effect::{Message, Participant};
use super::first_responses::{FirstResponses, ReadTargets};
use super::placement::Placement;
use super::protocol::Protocol;
use super::quorum::ReadRepair;
use super::read_plan::ReadPlan;
use super::replica_op::{ReplicaOp, ReplicaOpKind};
use super::requester::Destination;

impl Protocol for CustomProtocol {
    fn capabilities(&self) -> Capabilities {
        Capabilities {
            copies: ReplicationScope::Everywhere,
            writer: Writer::Coordinator { merges: false },
            propagation: Propagation::Opaque,
            recovery: Recovery::CatchUp,
            reads: ReadPlan::FirstOf(FirstResponses {
                targets: ReadTargets::Custom(self.clone()),
                repair: ReadRepair::None,
            }),
            reads_are_fresh: false,
        }
    }

    #[inline]
    fn destinations(
        &self,
        _: ReplicaOpKind,
        _: KeyId,
        from: LocationIx,
        _: &Placement,
    ) -> impl Iterator<Item = Destination> + Clone {
        std::iter::once(Destination::coordinator(from))
    }

    fn begin(&self, write: &mut ReplicaOp, context: &mut PolicyContext) {
        self.forward_write(Participant::Coordinator, write, context);
    }

    fn receive(
        &self,
        at: Participant,
        message: Message,
        replica_op: &mut ReplicaOp,
        context: &mut PolicyContext,
    ) {
        if let Participant::Replica(replica) = at {
            context.serve(replica, message, replica_op);
            if message == Message::Store {
                self.forward_write(at, replica_op, context);
            }
            return;
        }

        // The message is for the coordinator, which ignores late acks once it has replied to the
        // client.
        if replica_op.has_quorum {
            return;
        }

        if let Message::Stored { by } = message {
            replica_op.responded.insert(by);
            if self.commits(replica_op, context.placement) {
                context.commit_once(replica_op);
            }
        }
    }
}
