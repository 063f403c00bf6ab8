//! Reads that ask several replicas and wait for the first R responses, with optional hedging and
//! read repair.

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

/// A read that returns the newest version among the first responses.
#[derive(Clone, Debug)]
pub(super) struct FirstResponses {
    pub(super) targets: ReadTargets,
    pub(super) repair: ReadRepair,
}

/// Which replicas a read asks, and how many of them must respond.
#[derive(Clone, Debug)]
pub(super) enum ReadTargets {
    /// A selection from a pool, plus one more replica if the read takes longer than `hedge`.
    Pool {
        pool: ReplicaPool,
        selection: ReplicaChoice,
        hedge: Option<HedgeAfter>,
        /// At least this many replicas have a committed write.
        write_quorum: u16,
    },
    /// A custom policy decides for each read.
    Custom(CustomProtocol),
}

/// What follows from the plan without sending messages.
impl FirstResponses {
    /// Whether a read may take more than one round of requests to the replicas that it selects.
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

    /// Returns how many responses a read waits for, unless that varies.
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

    /// See [`Route::for_each_queried`](super::Route::for_each_queried).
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

    /// See [`Route::candidates`](super::Route::candidates).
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

/// The messages of a read.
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
            // A read causes no other messages.
            _ => {}
        }
    }

    /// Asks one more replica, unless the read already has its R responses.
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

    /// Handles a replica's response to a read. The R-th response answers the client, unless a
    /// blocking repair must come first.
    fn receive_read_reply(
        &self,
        by: ReplicaIx,
        version: Version,
        read_at: Time,
        read: &mut ReplicaOp,
        context: &mut PolicyContext,
    ) {
        // A replica that a hedged read has asked twice counts once.
        if read.responded.contains(by) {
            return;
        }

        let quorum = read.needed_responses();

        // After the first R responses, only asynchronous repair has a use for more.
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

    /// Handles the acknowledgment of a read repair. With blocking repair, the last acknowledgment
    /// triggers the reply to the client.
    fn receive_repair_ack(&self, by: ReplicaIx, read: &mut ReplicaOp, context: &mut PolicyContext) {
        read.needs_no_store.insert(by);

        if self.repair == ReadRepair::Blocking && read.outdated_replicas().is_empty() {
            context.reply_collected(read);
        }
    }
}
