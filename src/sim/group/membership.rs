//! What faults have done to the replicas of a namespace: which are down or behind, who knows it,
//! and what waits for them. This file only keeps the record; `availability` acts on it.

use std::ops::{Index, IndexMut};

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, LocationIx, ReplicaIx, Time, Version};
use edgelag_model::replication::Message;

use crate::group::terms::Term;
use crate::group::unapplied_writes::ReceivedWrite;
use crate::hold::Hold;

/// The state of a namespace's replicas. Without faults, it never changes.
#[derive(Debug)]
pub(crate) struct Membership {
    replicas: Vec<ReplicaStatus>,
    pub(crate) leadership: Leadership,
    /// Locations that are down; one entry for each active fault.
    locations_down: Vec<LocationIx>,
    /// For each location and each replica, whether the location knows that it cannot reach the
    /// replica. Empty if no failed link is known.
    unreachable: Vec<Vec<bool>>,
    /// Requests that wait at a coordinator that is down or whose lease has expired.
    parked: Vec<Hold>,
    /// In the order of their arrival.
    held_back: Vec<HeldBackWrite>,
    /// When each location last lost a disk.
    disk_lost_at: FxHashMap<LocationIx, Time>,
    /// Writes that only replicas with lost disks had applied, but that voters have in their logs.
    pub(crate) only_in_logs: Vec<MissedWrite>,
}

/// A new write that has reached a replica, and waits until the replica has caught up.
#[derive(Debug)]
pub(crate) struct HeldBackWrite {
    pub(crate) replica: ReplicaIx,
    pub(crate) replica_op: Hold,
    pub(crate) message: Message,
}

impl Membership {
    /// All replicas are up.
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

    /// Whether a location knows that a replica is down or unreachable.
    pub(crate) fn is_known_down(&self, location: LocationIx, replica: ReplicaIx) -> bool {
        let is_unreachable = !self.unreachable.is_empty() && self.unreachable[location][replica];
        self[replica].is_outage_detected || is_unreachable
    }

    /// Replaces what locations know about failed links: for each location and each replica, whether
    /// the replica is unreachable from there. Empty if all are reachable.
    pub(crate) fn set_unreachable(&mut self, unreachable: Vec<Vec<bool>>) {
        self.unreachable = unreachable;
    }

    pub(crate) fn is_location_down(&self, location: LocationIx) -> bool {
        self.locations_down.contains(&location)
    }

    /// Adds a fault that takes locations down. Faults of a location can overlap.
    pub(crate) fn start_location_outage(&mut self, locations: &[LocationIx]) {
        self.locations_down.extend_from_slice(locations);
    }

    /// Removes a fault that took locations down.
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

    /// Keeps a request until the coordinators change.
    pub(crate) fn park(&mut self, request: Hold) {
        self.parked.push(request);
    }

    /// Removes all parked requests, and returns them in the order of their arrival.
    pub(crate) fn take_parked(&mut self) -> Vec<Hold> {
        std::mem::take(&mut self.parked)
    }

    /// Keeps a write as long as its replica [is behind](ReplicaStatus::is_behind).
    pub(crate) fn hold_back(&mut self, write: HeldBackWrite) {
        self.held_back.push(write);
    }

    /// Removes and returns the held writes whose replica has caught up, or is down again.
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

/// The state of one replica.
///
/// An outage takes it down. When the last outage ends, it first rebuilds, if it has lost its disk.
/// Then it is up, and catches up on the writes that it has missed.
#[derive(Clone, Debug)]
pub(crate) struct ReplicaStatus {
    /// The number of active faults that take it down.
    outages: u16,
    /// The times at which a restart will cut one of those faults short.
    restarts: Vec<Time>,
    /// Whether the other nodes know that it is down.
    is_outage_detected: bool,
    /// False from the loss of its disk until it has copied the data of others.
    has_disk: bool,
    /// How often it has lost its disk; wraps. Events of a rebuild carry this number, so that a
    /// further loss cancels them.
    disk_generation: u16,
    /// Whether it has returned from an outage, and still lacks the writes that it has missed.
    is_catching_up: bool,
    /// When a fault that made it miss writes last ended.
    reconnected_at: Time,
    /// The number of its requests for missed writes that have neither failed nor taken effect.
    open_requests: u32,
    /// The responses to these requests that are on their way.
    responses: Vec<CatchUpResponse>,
    /// The responses that have arrived, while its servers store them.
    pub(crate) transfer: Transfer,
    /// When it last began to catch up. It may have missed any write that was sent until then.
    pub(crate) missed_until: Time,
    /// When it gets more of those writes, whose lag was not over; [`Time::NEVER`] if none are left.
    pub(crate) next_batch: Time,
    /// Since when failed links have cut it off. Known only if that matters to the policy.
    cut_off_since: Option<Time>,
}

/// The response to a request for missed writes.
#[derive(Clone, Debug)]
pub(crate) struct CatchUpResponse {
    pub(crate) arrives_at: Time,
    /// The term of its source.
    pub(crate) term: Term,
    /// `None` if the source goes down before it has sent all of them.
    pub(crate) missed: Option<Vec<MissedWrite>>,
}

/// The newest version of a key that a replica lacks.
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

/// Missed writes that have reached a replica, but are not all stored yet.
#[derive(Clone, Debug)]
pub(crate) struct Transfer {
    pub(crate) responses: Vec<CatchUpResponse>,
    /// The number of writes that wait for a server or occupy one.
    pub(crate) unstored: usize,
}

impl Transfer {
    pub(crate) fn writes(&self) -> impl Iterator<Item = &MissedWrite> {
        self.responses
            .iter()
            .flat_map(|response| response.missed.iter().flatten())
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
        reconnected_at: Time::MIN,
        open_requests: 0,
        responses: Vec::new(),
        transfer: Transfer {
            responses: Vec::new(),
            unstored: 0,
        },
        missed_until: Time::MIN,
        next_batch: Time::NEVER,
        cut_off_since: None,
    };

    /// Whether it handles messages: no fault takes it down, and it has its data.
    #[inline]
    pub(crate) fn is_up(&self) -> bool {
        self.outages == 0 && self.has_disk
    }

    /// Adds a fault that takes it down. Returns whether this is the only one.
    pub(crate) fn start_outage(&mut self) -> bool {
        self.outages += 1;
        self.outages == 1
    }

    /// Removes a fault that took it down. Returns whether this was the last one.
    pub(crate) fn end_outage(&mut self) -> bool {
        self.outages -= 1;
        self.outages == 0
    }

    pub(crate) fn plan_restart(&mut self, at: Time) {
        self.restarts.push(at);
    }

    /// Removes a restart that is planned for this time. Returns false if there's none left.
    pub(crate) fn take_restart(&mut self, at: Time) -> bool {
        self.restarts
            .extract_if(.., |restart_at| *restart_at == at)
            .next()
            .is_some()
    }

    /// Lets the other nodes learn whether it is down now.
    pub(crate) fn detect(&mut self) {
        self.is_outage_detected = !self.is_up();
    }

    pub(crate) fn cut_off_since(&self) -> Option<Time> {
        self.cut_off_since
    }

    /// Records whether it is cut off now. An earlier beginning is kept.
    pub(crate) fn set_cut_off(&mut self, is_cut_off: bool, now: Time) {
        self.cut_off_since = is_cut_off.then(|| self.cut_off_since.unwrap_or(now));
    }

    /// Whether it has its data: it has not lost its disk, or has copied the data of others.
    pub(crate) fn has_disk(&self) -> bool {
        self.has_disk
    }

    pub(crate) fn lose_disk(&mut self) {
        self.has_disk = false;
        self.disk_generation = self.disk_generation.wrapping_add(1);
    }

    /// The number of the latest loss of its disk.
    pub(crate) fn disk_generation(&self) -> u16 {
        self.disk_generation
    }

    /// Whether it runs, and still has to copy the data that went with the disk loss of this number.
    pub(crate) fn is_rebuilding(&self, generation: u16) -> bool {
        self.outages == 0 && !self.has_disk && self.disk_generation == generation
    }

    pub(crate) fn end_rebuild(&mut self) {
        self.has_disk = true;
    }

    /// Whether it has not caught up since its last outage. It may be down again.
    pub(crate) fn is_catching_up(&self) -> bool {
        self.is_catching_up
    }

    /// Whether it is up but has not caught up yet.
    #[inline]
    pub(crate) fn is_behind(&self) -> bool {
        self.is_catching_up && self.is_up()
    }

    /// Whether it has not caught up, and all its requests for missed writes have failed.
    pub(crate) fn is_catch_up_stalled(&self) -> bool {
        self.is_catching_up && self.open_requests == 0
    }

    pub(crate) fn start_catch_up(&mut self) {
        self.is_catching_up = true;
    }

    pub(crate) fn end_catch_up(&mut self) {
        self.is_catching_up = false;
    }

    /// When a fault that made it miss writes last ended; [`Time::MIN`] if there was none.
    pub(crate) fn reconnected_at(&self) -> Time {
        self.reconnected_at
    }

    /// Records the end of a fault that may have made it miss writes.
    pub(crate) fn reconnect(&mut self, now: Time) {
        self.reconnected_at = now;
    }

    /// Records that it sends a request for missed writes.
    pub(crate) fn open_request(&mut self) {
        self.open_requests += 1;
    }

    /// Records that one of its requests for missed writes has failed or has taken effect.
    pub(crate) fn close_request(&mut self) {
        self.open_requests -= 1;
    }

    /// Records that the response to one of its requests for missed writes is on its way.
    pub(crate) fn expect_response(&mut self, response: CatchUpResponse) {
        self.responses.push(response);
    }

    /// Returns a response that arrives now.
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

/// Whether the leader is in doubt. Who leads is part of the placement, which policies read.
#[derive(Debug, Default)]
pub(crate) struct Leadership {
    /// `None` while the leader can reach a majority.
    without_majority_since: Option<Time>,
    /// Since when the leader has been unable to lead, for any reason; `None` while it can.
    failed_since: Option<Time>,
    /// The number of the last election that began; wraps.
    last_election: u16,
    /// Whether that election is still in progress.
    is_electing: bool,
    pub(crate) failback: Failback,
}

/// The progress of a handoff to the preferred location.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Failback {
    #[default]
    Idle,
    /// The preferred location is healthy, but must stay that way for a while.
    Waiting { until: Time },
    /// New requests are parked while the leader finishes those in flight.
    Draining { deadline: Time },
}

impl Leadership {
    /// Since when the leader has been unable to reach a majority; `None` if it can.
    #[inline]
    pub(crate) fn without_majority_since(&self) -> Option<Time> {
        self.without_majority_since
    }

    /// Records that the leader cannot reach a majority now. An earlier such time is kept.
    pub(crate) fn lose_majority(&mut self, now: Time) {
        self.without_majority_since.get_or_insert(now);
    }

    pub(crate) fn regain_majority(&mut self) {
        self.without_majority_since = None;
    }

    /// Records that the leader cannot lead now. Returns since when that has been so.
    pub(crate) fn fail(&mut self, now: Time) -> Time {
        *self.failed_since.get_or_insert(now)
    }

    /// Records that the leader can lead again, or has been replaced.
    pub(crate) fn recover(&mut self) {
        self.failed_since = None;
    }

    pub(crate) fn is_electing(&self) -> bool {
        self.is_electing
    }

    /// Returns the number of the new election.
    pub(crate) fn start_election(&mut self) -> u16 {
        self.last_election = self.last_election.wrapping_add(1);
        self.is_electing = true;
        self.last_election
    }

    /// Whether the election of this number has neither ended nor been canceled.
    pub(crate) fn is_in_progress(&self, election: u16) -> bool {
        self.is_electing && self.last_election == election
    }

    /// Ends or cancels the election in progress, if any.
    pub(crate) fn end_election(&mut self) {
        self.is_electing = false;
    }
}
