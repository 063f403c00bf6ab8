//! Quorum reads, which query several replicas and wait for the first R responses. Hedging and read
//! repair are optional.

use edgelag_base::{ReplicaIx, Time, Version};

use super::candidates::Candidates;
use super::context::PolicyContext;
use super::custom::CustomProtocol;
use super::effect::{Message, Participant, Timer};
use super::placement::Placement;
use super::pool::{ReplicaChoice, ReplicaPool};
use super::quorum::spec::ReadRepair;
use super::replica_op::ReplicaOp;
use crate::hedge_delay::HedgeAfter;

/// A read plan that returns the newest (or merged) version from the first R responses.
#[derive(Clone, Debug)]
pub(super) struct FirstResponses {
    pub(super) targets: ReadTargets,
    pub(super) repair: ReadRepair,
}

/// The rule for choosing a read's replicas and quorum size.
#[derive(Clone, Debug)]
pub(super) enum ReadTargets {
    /// The read selects replicas from a pool and queries one extra replica if it's still waiting
    /// after the `hedge` delay.
    Pool {
        pool: ReplicaPool,
        selection: ReplicaChoice,
        hedge: Option<HedgeAfter>,
        /// The minimum number of replicas that store a committed write.
        write_quorum: u16,
    },
    /// A custom policy picks the quorum for each read.
    Custom(CustomProtocol),
}

/// Read properties that can be computed without sending messages.
impl FirstResponses {
    /// Returns whether a read may need more than one round trip to its selected replicas, due to a
    /// sloppy quorum, hedging, or blocking repair.
    #[inline]
    pub(super) fn may_need_extra_steps(&self) -> bool {
        let may_query_others = match &self.targets {
            ReadTargets::Pool { pool, hedge, .. } => pool.sloppy || hedge.is_some(),
            ReadTargets::Custom(_) => false,
        };

        may_query_others || self.repair == ReadRepair::Blocking
    }

    #[inline]
    pub(super) fn repairs(&self) -> bool {
        self.repair != ReadRepair::None
    }

    /// Returns the quorum size, or `None` if a custom policy picks it per read.
    pub(super) fn quorum(&self) -> Option<u16> {
        match self.targets {
            ReadTargets::Pool { selection, .. } => Some(selection.needed),
            ReadTargets::Custom(_) => None,
        }
    }

    #[inline]
    pub(super) fn hedge(&self) -> Option<HedgeAfter> {
        match self.targets {
            ReadTargets::Pool { hedge, .. } => hedge,
            ReadTargets::Custom(_) => None,
        }
    }

    /// Calls `visit` on each replica selected for `read` and returns the quorum size. Hedge targets
    /// and sloppy quorum stand-ins aren't visited.
    #[inline]
    pub(super) fn for_each_queried(
        &self,
        read: &ReplicaOp,
        placement: &Placement,
        visit: impl FnMut(ReplicaIx),
    ) -> u16 {
        match &self.targets {
            ReadTargets::Pool {
                pool, selection, ..
            } => {
                pool.select(*selection, read, placement, visit);
                pool.quorum_size(*selection, read)
            }
            ReadTargets::Custom(custom) => custom.read_quorum(read, placement).for_each(visit),
        }
    }

    /// Returns the replica sets that could serve `read`. See
    /// [`Route::candidates`](super::Route::candidates).
    pub(super) fn candidates(&self, read: &ReplicaOp, placement: &Placement) -> Vec<Candidates> {
        match &self.targets {
            ReadTargets::Pool {
                pool,
                selection,
                hedge,
                ..
            } => pool.candidates(*selection, hedge.is_some(), read, placement),
            ReadTargets::Custom(custom) => custom.candidates(read, placement),
        }
    }
}

/// Message handling.
impl FirstResponses {
    pub(super) fn start(&self, read: &mut ReplicaOp, context: &mut PolicyContext) {
        let placement = context.placement;
        let needed = self.for_each_queried(read, placement, |home| {
            let replica = match &self.targets {
                ReadTargets::Pool { pool, .. } => pool.home_or_stand_in(home, read, placement),
                ReadTargets::Custom(_) => home,
            };
            context.send_to(replica, Message::Read);
        });
        read.set_needed_responses(needed);

        if let Some(hedge) = self.hedge()
            && let Some(delay) = context.read_latencies.hedge_delay(read.coordinator, hedge)
        {
            context.start_timer(Timer::Hedge, delay);
        }
    }

    pub(super) fn receive(
        &self,
        at: Participant,
        message: Message,
        read: &mut ReplicaOp,
        context: &mut PolicyContext,
    ) {
        if let Participant::Replica(replica) = at {
            context.serve(replica, message, read);
            return;
        }

        match message {
            Message::ReadReply {
                by,
                version,
                read_at,
            } => self.receive_read_reply(by, version, read_at, read, context),
            Message::Stored { by } => self.receive_repair_ack(by, read, context),
            Message::Timer(Timer::Hedge) => self.send_hedged_read(read, context),
            // Reads generate no other messages.
            _ => {}
        }
    }

    /// Queries one extra replica if the read is still short of its quorum.
    fn send_hedged_read(&self, read: &ReplicaOp, context: &mut PolicyContext) {
        if read.responses < read.needed_responses()
            && let ReadTargets::Pool {
                pool, selection, ..
            } = &self.targets
            && let Some(replica) = pool.hedge_target(*selection, read, context.placement)
        {
            context.send_to(replica, Message::Read);
        }
    }

    /// Handles a read response. Once the quorum is reached, the coordinator replies to the client,
    /// unless blocking read repair has to finish first.
    fn receive_read_reply(
        &self,
        by: ReplicaIx,
        version: Version,
        read_at: Time,
        read: &mut ReplicaOp,
        context: &mut PolicyContext,
    ) {
        // Hedging can query the same replica twice, so drop duplicate responses.
        if read.responded.contains(by) {
            return;
        }

        let quorum = read.needed_responses();

        // Responses beyond the quorum matter only for asynchronous read repair.
        let is_late = read.responses >= quorum;
        if is_late && self.repair != ReadRepair::Asynchronous {
            return;
        }

        read.add_response(by, version, read_at, &mut context.replicas);
        if read.responses < quorum {
            return;
        }

        match self.repair {
            ReadRepair::None => context.reply_collected(read),
            ReadRepair::Asynchronous => {
                context.repair_outdated(read);
                read.mark_repaired();
                if !is_late {
                    context.reply_collected(read);
                }
            }
            ReadRepair::Blocking if read.outdated_replicas().is_empty() => {
                context.reply_collected(read);
            }
            ReadRepair::Blocking => context.repair_outdated(read),
        }
    }

    /// Handles a read repair ack. With blocking repair, the final ack releases the client reply.
    fn receive_repair_ack(&self, by: ReplicaIx, read: &mut ReplicaOp, context: &mut PolicyContext) {
        read.needs_no_store.insert(by);

        if self.repair == ReadRepair::Blocking && read.outdated_replicas().is_empty() {
            context.reply_collected(read);
        }
    }
}
