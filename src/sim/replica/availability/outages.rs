//! Updates a replica group when a fault starts, is detected, or ends.

use edgelag_base::{LocationIx, ReplicaIx, Time};
use edgelag_model::conflicts::ClockFault;
use edgelag_model::faults::{Fault, FaultEffect, FaultSchedule, LinkEnds, LinkImpairment};

use crate::context::Context;
use crate::event::{FaultPhase, MembershipChange};
use crate::group::ReplicaGroup;
use crate::replica::ReplicaHandler;

impl ReplicaHandler<'_, '_> {
    /// Applies one phase of `fault` to the replica group.
    pub(crate) fn apply_fault(&mut self, fault: &Fault, started_at: Time, phase: FaultPhase) {
        self.group.membership.leadership.has_handed_off = false;

        let effect = &fault.effect;
        let loses_disk = effect.loses_disk() && self.group.spec.restart_after.is_none();
        match effect {
            FaultEffect::Link { ends, impairment } => {
                self.apply_link_fault(ends, *impairment, phase);
                if phase == FaultPhase::Ends && self.group.spec.policy.promotes() {
                    self.group.schedule_change(
                        self.context,
                        fault.detection_time,
                        MembershipChange::LinksHealed,
                    );
                }
            }
            FaultEffect::Site {
                at, caches_only, ..
            } => {
                if !caches_only {
                    self.apply_location_fault(at, phase, loses_disk);
                }
            }
            FaultEffect::Replicas { namespaces, at, .. } => {
                if namespaces.contains(&self.group.id.namespace) {
                    let is_hit = |&location: &LocationIx| {
                        self.group
                            .spec
                            .groups
                            .is_hit(self.group.id.group, effect, location)
                    };
                    let at: Vec<LocationIx> = at.iter().copied().filter(is_hit).collect();
                    match self.group.spec.restart_after {
                        // An always-on fault models a permanent condition, so no restart clears it.
                        Some(delay) if !matches!(fault.schedule, FaultSchedule::Always) => {
                            self.apply_managed_outage(&at, phase, started_at + delay);
                        }
                        _ => self.apply_outage_at(&at, phase, loses_disk),
                    }
                }
            }
            FaultEffect::Clock { at, ahead, drift } => {
                for &location in at {
                    let fault = ClockFault {
                        location,
                        starts_at: started_at,
                        offset_nanos: *ahead,
                        drift: *drift,
                    };
                    self.group.apply_clock_fault(fault, phase);
                }
            }
            // These faults are stateless: the affected code checks the active faults directly.
            FaultEffect::Slow { .. }
            | FaultEffect::StoreErrors { .. }
            | FaultEffect::ChangeStreams { .. } => {}
        }
    }

    /// Returns the replicas sorted by location name, the order in which faults apply. Order matters
    /// even within an instant, because the first replica to recover gets the parked requests.
    fn replicas_by_name(&self) -> Vec<ReplicaIx> {
        let case = self.context.trial.case;
        let placement = &self.group.spec.placement;

        let mut replicas: Vec<ReplicaIx> = placement.replicas().collect();
        replicas.sort_by_key(|&replica| &case.locations[placement.at[replica]].name);
        replicas
    }

    /// Applies a location outage to the namespace's coordinators and replicas at `locations`.
    fn apply_location_fault(
        &mut self,
        locations: &[LocationIx],
        phase: FaultPhase,
        loses_disk: bool,
    ) {
        match phase {
            FaultPhase::Starts => self.group.membership.start_location_outage(locations),
            FaultPhase::Detected => {}
            FaultPhase::Ends => self.group.membership.end_location_outage(locations),
        }

        // Even a coordinator with no replica can lose hinted-handoff data with its disk.
        if loses_disk && phase == FaultPhase::Starts {
            for &location in locations {
                self.group
                    .membership
                    .record_disk_loss(location, self.context.now());
            }
        }

        self.apply_outage_at(locations, phase, loses_disk);

        if phase != FaultPhase::Starts {
            self.group.update_known_links(self.context);
        }
    }

    /// Applies an outage phase to every replica at `locations`.
    fn apply_outage_at(&mut self, locations: &[LocationIx], phase: FaultPhase, loses_disk: bool) {
        let placement = &self.group.spec.placement;
        for replica in self.replicas_by_name() {
            if locations.contains(&placement.at[replica]) {
                self.apply_outage(replica, phase, loses_disk);
            }
        }
    }

    /// Handles an outage's start, detection, or end for auto-restarting replicas. They recover at
    /// `restarts_at` or when the fault ends, whichever comes first.
    fn apply_managed_outage(
        &mut self,
        locations: &[LocationIx],
        phase: FaultPhase,
        restarts_at: Time,
    ) {
        let now = self.context.now();
        for replica in self.replicas_by_name() {
            if !locations.contains(&self.group.placement.at[replica]) {
                continue;
            }

            let applies = match phase {
                FaultPhase::Starts if restarts_at <= now => false,
                FaultPhase::Starts => {
                    self.group.membership[replica].plan_restart(restarts_at);
                    self.group.schedule_change(
                        self.context,
                        restarts_at.since(now),
                        MembershipChange::Restarts(replica),
                    );
                    true
                }
                FaultPhase::Detected => now < restarts_at,
                FaultPhase::Ends => self.group.membership[replica].take_restart(restarts_at),
            };
            if applies {
                self.apply_membership_change(phase.membership_change(replica));
            }
        }
    }

    /// Applies an outage phase to one replica. If `loses_disk` is set, wipes its disk when the
    /// outage starts.
    fn apply_outage(&mut self, replica: ReplicaIx, phase: FaultPhase, loses_disk: bool) {
        if loses_disk && phase == FaultPhase::Starts {
            let location = self.group.placement.at[replica];
            self.group
                .membership
                .record_disk_loss(location, self.context.now());
            self.group.lose_disk(self.context, replica);
        }
        self.apply_membership_change(phase.membership_change(replica));
    }

    /// Updates leadership and routing for a link fault. An isolated leader is replaced, a deposed
    /// leader steps down once it reaches its successor, and locations route around detected
    /// partitions.
    fn apply_link_fault(&mut self, ends: &LinkEnds, impairment: LinkImpairment, phase: FaultPhase) {
        if matches!(impairment, LinkImpairment::Slow { .. }) {
            return;
        }

        if self.group.spec.has_faults {
            self.group.review_leadership(self.context);
        }
        if phase != FaultPhase::Starts {
            self.group.update_known_links(self.context);
            self.resend_parked();
        }

        // Persistent connections resume some time after the link heals. See `resume_connections`.
        let resumes_later =
            matches!(impairment, LinkImpairment::Down) && self.group.keeps_connections();
        if phase == FaultPhase::Ends && !resumes_later {
            self.group.request_missed_over(self.context, ends);
        }
    }

    /// Sends catch-up requests once persistent connections resume after a link failure.
    pub(crate) fn resume_connections(&mut self, ends: &LinkEnds) {
        if self.group.keeps_connections() {
            self.group.request_missed_over(self.context, ends);
        }
    }
}

impl FaultPhase {
    /// Maps this outage phase to a state transition for `replica`.
    fn membership_change(self, replica: ReplicaIx) -> MembershipChange {
        match self {
            FaultPhase::Starts => MembershipChange::Down(replica),
            FaultPhase::Detected => MembershipChange::Detected(replica),
            FaultPhase::Ends => MembershipChange::Up(replica),
        }
    }
}

impl ReplicaGroup<'_> {
    /// Reevaluates leadership, and each location's view of it, after a connectivity change.
    pub(super) fn review_leadership(&mut self, context: &mut Context) {
        self.propagate_terms(context);
        self.update_cut_off(context);
        self.elect_if_needed(context);
    }

    fn apply_clock_fault(&mut self, fault: ClockFault, phase: FaultPhase) {
        let Some(clocks) = &mut self.clocks else {
            return;
        };
        match phase {
            FaultPhase::Starts => clocks.start_fault(fault),
            FaultPhase::Detected => {}
            FaultPhase::Ends => clocks.end_fault(fault),
        }
    }

    /// Refreshes each location's reachability view and replica preferences from the detected
    /// partitions.
    fn update_known_links(&mut self, context: &Context) {
        let Some(faults) = &context.faults else {
            return;
        };
        if !self.spec.has_faults {
            return;
        }

        let mut unreachable = Vec::new();
        if faults.any_partition_detected() {
            for from in (0..context.trial.case.locations.len()).map(LocationIx::from_position) {
                let is_cut_off = self
                    .spec
                    .placement
                    .at
                    .iter()
                    .map(|&to| faults.is_partition_detected(from, to));
                unreachable.push(is_cut_off.collect());
            }
        }

        self.membership.set_unreachable(unreachable);
        self.prefer_reachable_replicas(context);
    }
}
