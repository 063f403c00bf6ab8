//! Runs a custom policy like a built-in one.

use edgelag_base::{KeyId, LocationIx};

use super::context::PolicyContext;
use super::custom::Custom;
use super::effect::{Message, Participant};
use super::exchange::{Exchange, ExchangeKind};
use super::first_of::{Asked, FirstOf};
use super::placement::Placement;
use super::protocol::Protocol;
use super::quorum::ReadRepair;
use super::read_plan::ReadPlan;
use super::requester::Destination;
use super::traits::{Copies, Propagation, Recovery, Traits, Writer};

impl Protocol for Custom {
    fn traits(&self) -> Traits {
        Traits {
            copies: Copies::Everywhere,
            writer: Writer::Coordinator { merges: false },
            propagation: Propagation::Opaque,
            recovery: Recovery::CatchUp,
            reads: ReadPlan::FirstOf(FirstOf {
                asked: Asked::Custom(self.clone()),
                repair: ReadRepair::None,
            }),
            reads_are_fresh: false,
        }
    }

    #[inline]
    fn destinations(
        &self,
        _: ExchangeKind,
        _: KeyId,
        from: LocationIx,
        _: &Placement,
    ) -> impl Iterator<Item = Destination> + Clone {
        std::iter::once(Destination::coordinator(from))
    }

    fn begin(&self, write: &mut Exchange, context: &mut PolicyContext) {
        self.forward_write(Participant::Coordinator, write, context);
    }

    fn receive(
        &self,
        at: Participant,
        message: Message,
        exchange: &mut Exchange,
        context: &mut PolicyContext,
    ) {
        if let Participant::Replica(replica) = at {
            context.serve(replica, message, exchange);
            if message == Message::Store {
                self.forward_write(at, exchange, context);
            }
            return;
        }

        // From here on, the message has arrived at the coordinator.
        // It ignores responses that arrive after the client has its result.
        if exchange.has_enough {
            return;
        }

        if let Message::Stored { by } = message {
            exchange.responded.insert(by);
            if self.commits(exchange, context.placement) {
                context.commit_once(exchange);
            }
        }
    }
}
