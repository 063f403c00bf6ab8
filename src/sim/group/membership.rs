//! Tracks replica health during faults: which replicas are down or behind, which locations know it,
//! and which requests are blocked as a result.
//!
//! This module only holds state. The logic lives in `availability`.

use std::ops::{Index, IndexMut};

use rustc_hash::{FxBuildHasher, FxHashMap};

use edgelag_base::{KeyId, LocationIx, ReplicaIx, Time, Version};
use edgelag_model::replication::Message;

use crate::event::hold::Hold;
use crate::group::terms::Term;
use crate::group::unapplied_writes::ReceivedWrite;

/// The health of a namespace's replicas. Only faults change it.
#[derive(Debug)]
pub(crate) struct Membership {
    replicas: Vec<ReplicaStatus>,
    pub(crate) leadership: Leadership,
    /// A location appears here once per active fault that takes it down.
    locations_down: Vec<LocationIx>,
    /// Detected link failures, indexed by location and then by replica. Empty if there are none.
    unreachable: Vec<Vec<bool>>,
    /// Requests blocked on a coordinator that is down or has an expired lease.
    parked: Vec<Hold>,
    /// Writes waiting for a replica to catch up, in arrival order.
    held_back: Vec<HeldBackWrite>,
    /// The time of each location's most recent disk loss.
    disk_lost_at: FxHashMap<LocationIx, Time>,
    /// Writes that survive only in voters' logs, because every replica that applied them lost its
    /// disk.
    pub(crate) only_in_logs: Vec<MissedWrite>,
}

/// An incoming write that a replica defers until it has caught up.
#[derive(Debug)]
pub(crate) struct HeldBackWrite {
    pub(crate) replica: ReplicaIx,
    pub(crate) replica_op: Hold,
    pub(crate) message: Message,
}

impl Membership {
    /// Creates a membership with every replica up.
    pub(crate) fn new(replicas: usize) -> Membership {
        Membership {
            replicas: vec![ReplicaStatus::UP; replicas],
            leadership: Leadership::default(),
            locations_down: Vec::new(),
            unreachable: Vec::new(),
            parked: Vec::new(),
            held_back: Vec::new(),
            disk_lost_at: FxHashMap::default(),
            only_in_logs: Vec::new(),
        }
    }

    /// Returns whether a running replica is rebuilding its disk or waiting for missed writes.
    pub(crate) fn is_any_recovering(&self) -> bool {
        let mut running = self.replicas.iter().filter(|status| status.outages == 0);
        running.any(|status| !status.has_disk || status.is_catching_up || status.awaits_missed)
    }

    /// Returns whether `location` has detected that `replica` is down or unreachable.
    pub(crate) fn is_known_down(&self, location: LocationIx, replica: ReplicaIx) -> bool {
        let is_unreachable = !self.unreachable.is_empty() && self.unreachable[location][replica];
        self[replica].is_outage_detected || is_unreachable
    }

    /// Replaces the detected link failures. `unreachable` is indexed by location and then by
    /// replica, or is empty if every replica is reachable.
    pub(crate) fn set_unreachable(&mut self, unreachable: Vec<Vec<bool>>) {
        self.unreachable = unreachable;
    }

    pub(crate) fn is_location_down(&self, location: LocationIx) -> bool {
        self.locations_down.contains(&location)
    }

    /// Marks `locations` as down. Outages at the same location may overlap.
    pub(crate) fn start_location_outage(&mut self, locations: &[LocationIx]) {
        self.locations_down.extend_from_slice(locations);
    }

    /// Ends an outage at each location. A location stays down until all its overlapping outages
    /// end.
    pub(crate) fn end_location_outage(&mut self, locations: &[LocationIx]) {
        for location in locations {
            if let Some(index) = self.locations_down.iter().position(|down| down == location) {
                self.locations_down.remove(index);
            }
        }
    }

    pub(crate) fn record_disk_loss(&mut self, location: LocationIx, now: Time) {
        self.disk_lost_at.insert(location, now);
    }

    pub(crate) fn has_lost_disk_since(&self, location: LocationIx, since: Time) -> bool {
        self.disk_lost_at
            .get(&location)
            .is_some_and(|&at| at >= since)
    }

    /// Parks a request until the coordinators change.
    pub(crate) fn park(&mut self, request: Hold) {
        self.parked.push(request);
    }

    /// Drains the parked requests in arrival order.
    pub(crate) fn take_parked(&mut self) -> Vec<Hold> {
        std::mem::take(&mut self.parked)
    }

    /// Defers a write while its replica [is behind](ReplicaStatus::is_behind).
    pub(crate) fn hold_back(&mut self, write: HeldBackWrite) {
        self.held_back.push(write);
    }

    /// Removes and returns the deferred writes whose replica has either caught up or gone down
    /// again.
    pub(crate) fn release_held_back(&mut self) -> Vec<HeldBackWrite> {
        self.held_back
            .extract_if(.., |write| !self.replicas[write.replica].is_behind())
            .collect()
    }
}

impl Index<ReplicaIx> for Membership {
    type Output = ReplicaStatus;

    #[inline]
    fn index(&self, replica: ReplicaIx) -> &ReplicaStatus {
        &self.replicas[replica]
    }
}

impl IndexMut<ReplicaIx> for Membership {
    #[inline]
    fn index_mut(&mut self, replica: ReplicaIx) -> &mut ReplicaStatus {
        &mut self.replicas[replica]
    }
}

/// One replica's failure and recovery state.
///
/// A replica stays down until all of its outages end. If it lost its disk, it must then rebuild.
/// After that, it comes back up and catches up on missed writes.
#[derive(Clone, Debug)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "the flags change independently"
)]
pub(crate) struct ReplicaStatus {
    /// The number of active faults keeping the replica down.
    outages: u16,
    /// Scheduled restarts, each of which ends one outage early.
    restarts: Vec<Time>,
    /// Whether other nodes have detected the outage.
    is_outage_detected: bool,
    /// Cleared by a disk loss, and set again once the replica has rebuilt from its peers.
    has_disk: bool,
    /// A wrapping generation counter, incremented on each disk loss. Rebuild events carry the
    /// generation, so another loss invalidates them.
    disk_generation: u16,
    /// Whether the replica has come back from an outage but is still missing writes.
    is_catching_up: bool,
    /// Whether the replica has asked for the writes that a fault made it miss, and is waiting for
    /// them. After a link failure, it does so without leaving service.
    awaits_missed: bool,
    /// Whether the primary has committed a write without waiting for this backup, which has not caught
    /// up since.
    pub(crate) is_out_of_sync: bool,
    /// The end of the most recent fault that made the replica miss writes.
    reconnected_at: Time,
    /// The number of outstanding catch-up requests. A request is outstanding until it fails or
    /// takes effect.
    open_requests: u32,
    /// Catch-up responses in flight.
    responses: Vec<CatchUpResponse>,
    /// Catch-up responses that have arrived and are being stored.
    pub(crate) transfer: Transfer,
    /// When the latest catch-up started. The replica may have missed any write sent up to this
    /// time.
    pub(crate) missed_until: Time,
    /// When catch-up next fetches missed writes delayed by replication lag, or [`Time::NEVER`] if
    /// none remain.
    pub(crate) next_batch: Time,
    /// The time at which link failures isolated the replica. Tracked only if the policy needs it.
    cut_off_since: Option<Time>,
}

/// A message in a peer's response to a catch-up request.
#[derive(Clone, Debug)]
pub(crate) struct CatchUpResponse {
    pub(crate) arrives_at: Time,
    /// The sender's term.
    pub(crate) term: Term,
    /// The newest missed version of each key that the message brings up to date.
    pub(crate) missed: Vec<MissedWrite>,
    pub(crate) progress: TransferProgress,
}

/// What follows a [`CatchUpResponse`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum TransferProgress {
    /// More writes are on their way.
    Partial,
    /// The transfer is over. The message lists every key, including those of the earlier ones.
    Complete,
    /// One of the two replicas, or the link between them, failed mid-transfer.
    Interrupted,
}

/// A version of a key that a replica is missing.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MissedWrite {
    pub(crate) key: KeyId,
    pub(crate) version: Version,
}

impl MissedWrite {
    pub(crate) fn at(self, replica: ReplicaIx) -> ReceivedWrite {
        ReceivedWrite {
            replica,
            key: self.key,
            version: self.version,
        }
    }
}

/// Catch-up data that a replica has received but hasn't finished storing.
#[derive(Clone, Debug)]
pub(crate) struct Transfer {
    responses: Vec<CatchUpResponse>,
    /// The newest version of each key in `responses`.
    newest: FxHashMap<KeyId, Version>,
    /// The number of writes that are queued or in service.
    pub(crate) unstored: usize,
}

impl Transfer {
    pub(crate) fn push(&mut self, response: CatchUpResponse) {
        for write in &response.missed {
            let newest = self.newest.entry(write.key).or_insert(write.version);
            *newest = write.version.max(*newest);
        }
        self.responses.push(response);
    }

    /// Removes and returns the responses, once all of their writes are stored.
    pub(crate) fn take_stored(&mut self) -> Vec<CatchUpResponse> {
        if self.unstored > 0 {
            return Vec::new();
        }

        self.newest.clear();
        std::mem::take(&mut self.responses)
    }

    /// Returns the newest version of `key` that is being stored, if any.
    pub(crate) fn newest(&self, key: KeyId) -> Option<Version> {
        self.newest.get(&key).copied()
    }
}

impl ReplicaStatus {
    const UP: ReplicaStatus = ReplicaStatus {
        outages: 0,
        restarts: Vec::new(),
        is_outage_detected: false,
        has_disk: true,
        disk_generation: 0,
        is_catching_up: false,
        awaits_missed: false,
        reconnected_at: Time::MIN,
        open_requests: 0,
        responses: Vec::new(),
        transfer: Transfer {
            responses: Vec::new(),
            newest: FxHashMap::with_hasher(FxBuildHasher),
            unstored: 0,
        },
        is_out_of_sync: false,
        missed_until: Time::MIN,
        next_batch: Time::NEVER,
        cut_off_since: None,
    };

    /// Returns whether the replica can handle messages, meaning that it has its data and no active
    /// outage.
    #[inline]
    pub(crate) fn is_up(&self) -> bool {
        self.outages == 0 && self.has_disk
    }

    /// Starts an outage. Returns `true` if no other outage is active.
    pub(crate) fn start_outage(&mut self) -> bool {
        self.outages += 1;
        self.outages == 1
    }

    /// Ends an outage. Returns `true` if none remain.
    pub(crate) fn end_outage(&mut self) -> bool {
        self.outages -= 1;
        self.outages == 0
    }

    pub(crate) fn plan_restart(&mut self, at: Time) {
        self.restarts.push(at);
    }

    /// Consumes one restart scheduled for `at`. Returns `false` if there is none.
    pub(crate) fn take_restart(&mut self, at: Time) -> bool {
        self.restarts
            .extract_if(.., |restart_at| *restart_at == at)
            .next()
            .is_some()
    }

    /// Updates the failure detector, so that other nodes see whether the replica is currently down.
    pub(crate) fn detect(&mut self) {
        self.is_outage_detected = !self.is_up();
    }

    pub(crate) fn cut_off_since(&self) -> Option<Time> {
        self.cut_off_since
    }

    /// Records whether the replica is isolated. Repeated calls keep the original start time.
    pub(crate) fn set_cut_off(&mut self, is_cut_off: bool, now: Time) {
        self.cut_off_since = is_cut_off.then(|| self.cut_off_since.unwrap_or(now));
    }

    /// Returns `false` between a disk loss and the end of the rebuild.
    pub(crate) fn has_disk(&self) -> bool {
        self.has_disk
    }

    pub(crate) fn lose_disk(&mut self) {
        self.has_disk = false;
        self.disk_generation = self.disk_generation.wrapping_add(1);
    }

    /// Returns the generation number that identifies the latest disk loss.
    pub(crate) fn disk_generation(&self) -> u16 {
        self.disk_generation
    }

    /// Returns whether the replica is running and still rebuilding from the disk loss identified by
    /// `generation`.
    pub(crate) fn is_rebuilding(&self, generation: u16) -> bool {
        self.outages == 0 && !self.has_disk && self.disk_generation == generation
    }

    pub(crate) fn end_rebuild(&mut self) {
        self.has_disk = true;
    }

    /// Returns whether the replica has an unfinished catch-up, even if it has since gone down
    /// again.
    pub(crate) fn is_catching_up(&self) -> bool {
        self.is_catching_up
    }

    /// Returns whether the replica is up but still catching up.
    #[inline]
    pub(crate) fn is_behind(&self) -> bool {
        self.is_catching_up && self.is_up()
    }

    /// Returns whether the replica still needs to catch up but all of its catch-up requests have
    /// failed.
    pub(crate) fn is_catch_up_stalled(&self) -> bool {
        self.is_catching_up && self.open_requests == 0
    }

    pub(crate) fn start_catch_up(&mut self) {
        self.is_catching_up = true;
    }

    pub(crate) fn end_catch_up(&mut self) {
        self.is_catching_up = false;
        self.is_out_of_sync = false;
    }

    /// Returns the end time of the last fault that made the replica miss writes, or [`Time::MIN`]
    /// if there hasn't been one.
    pub(crate) fn reconnected_at(&self) -> Time {
        self.reconnected_at
    }

    /// Records the end of a fault during which the replica may have missed writes.
    pub(crate) fn reconnect(&mut self, now: Time) {
        self.reconnected_at = now;
    }

    /// Records that the replica is asking for every write that it missed up to `now`.
    pub(crate) fn await_missed(&mut self, now: Time) {
        self.missed_until = now;
        self.awaits_missed = true;
    }

    /// Records an outgoing catch-up request.
    pub(crate) fn open_request(&mut self) {
        self.open_requests += 1;
    }

    /// Records that a catch-up request has failed or taken effect.
    pub(crate) fn close_request(&mut self) {
        self.open_requests -= 1;
        self.awaits_missed &= self.open_requests > 0;
    }

    /// Registers an in-flight catch-up response.
    pub(crate) fn expect_response(&mut self, response: CatchUpResponse) {
        self.responses.push(response);
    }

    /// Removes and returns a catch-up response that has arrived by `now`, if any.
    pub(crate) fn receive_response(&mut self, now: Time) -> Option<CatchUpResponse> {
        let position = self
            .responses
            .iter()
            .position(|response| response.arrives_at <= now)?;
        Some(self.responses.remove(position))
    }

    pub(crate) fn has_open_requests(&self) -> bool {
        self.open_requests > 0
    }
}

/// Leader health and election state. The leader's identity lives in the placement, where policies
/// can read it.
#[derive(Debug, Default)]
pub(crate) struct Leadership {
    /// When the leader lost its majority, or `None` while it has one.
    without_majority_since: Option<Time>,
    /// When the leader became unable to lead for any reason, or `None` while it's healthy.
    failed_since: Option<Time>,
    /// The ID of the most recently started election. Wraps on overflow.
    last_election: u16,
    /// Whether `last_election` is still running.
    is_electing: bool,
    pub(crate) failback: Failback,
    /// Whether the replicas had recovered by the last failback, and nothing has failed since. The
    /// catch-up after a handoff is routine, and no part of a recovery.
    pub(crate) has_handed_off: bool,
}

/// The state of a leadership handoff back to the preferred location.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Failback {
    #[default]
    Idle,
    /// The preferred location is healthy, but must stay healthy through a hold-down period.
    Waiting { until: Time },
    /// The leader is finishing in-flight requests and parking new ones.
    Draining { deadline: Time },
}

impl Leadership {
    /// Returns when the leader lost its majority, or `None` if it has one.
    #[inline]
    pub(crate) fn without_majority_since(&self) -> Option<Time> {
        self.without_majority_since
    }

    /// Records that the leader can't reach a majority. Repeated calls keep the original time.
    pub(crate) fn lose_majority(&mut self, now: Time) {
        self.without_majority_since.get_or_insert(now);
    }

    pub(crate) fn regain_majority(&mut self) {
        self.without_majority_since = None;
    }

    /// Marks the leader as failed and returns when the failure started.
    pub(crate) fn fail(&mut self, now: Time) -> Time {
        *self.failed_since.get_or_insert(now)
    }

    /// Clears the leader's failed state after it recovers or is replaced.
    pub(crate) fn recover(&mut self) {
        self.failed_since = None;
    }

    pub(crate) fn is_electing(&self) -> bool {
        self.is_electing
    }

    /// Starts an election and returns its ID.
    pub(crate) fn start_election(&mut self) -> u16 {
        self.last_election = self.last_election.wrapping_add(1);
        self.is_electing = true;
        self.last_election
    }

    /// Returns `true` until `election` finishes or is canceled.
    pub(crate) fn is_in_progress(&self, election: u16) -> bool {
        self.is_electing && self.last_election == election
    }

    /// Ends or cancels the election in progress, if any.
    pub(crate) fn end_election(&mut self) {
        self.is_electing = false;
    }
}
