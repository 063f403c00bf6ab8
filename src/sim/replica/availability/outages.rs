//! What the beginning, the detection and the end of a fault do to a replica group.

use edgelag_base::{LocationIx, ReplicaIx, Time};
use edgelag_model::conflicts::ClockFault;
use edgelag_model::faults::{Fault, FaultEffect, FaultSchedule, LinkEnds, LinkImpairment};

use crate::context::Context;
use crate::event::{FaultPhase, MembershipChange};
use crate::group::ReplicaGroup;
use crate::replica::ReplicaHandler;

impl ReplicaHandler<'_, '_> {
    /// Applies a phase of a fault that began at `since`.
    pub(crate) fn apply_fault(&mut self, fault: &Fault, started_at: Time, phase: FaultPhase) {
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
                if namespaces.contains(&self.group.index) {
                    match self.group.spec.restart_after {
                        // A fault without timing describes a lasting state, not a crash.
                        Some(delay) if !matches!(fault.schedule, FaultSchedule::Always) => {
                            self.apply_managed_outage(at, phase, started_at + delay);
                        }
                        _ => self.apply_outage_at(at, phase, loses_disk),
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
            // These change no state. Whatever they affect looks at the active faults.
            FaultEffect::Slow { .. }
            | FaultEffect::StoreErrors { .. }
            | FaultEffect::ChangeStreams { .. } => {}
        }
    }

    /// The order in which one fault changes several replicas. It matters although no time passes:
    /// the first one that returns gets the requests that have waited.
    fn replicas_by_name(&self) -> Vec<ReplicaIx> {
        let case = self.context.trial.case;
        let placement = &self.group.spec.placement;

        let mut replicas: Vec<ReplicaIx> = placement.replicas().collect();
        replicas.sort_by_key(|&replica| &case.locations[placement.at[replica]].name);
        replicas
    }

    /// Applies a fault of sites to the coordinators and replicas that a namespace has there.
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

        // A coordinator without a replica can have hints on its disk.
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

    /// Applies a fault that takes the replicas at these locations down.
    fn apply_outage_at(&mut self, locations: &[LocationIx], phase: FaultPhase, loses_disk: bool) {
        let placement = &self.group.spec.placement;
        for replica in self.replicas_by_name() {
            if locations.contains(&placement.at[replica]) {
                self.apply_outage(replica, phase, loses_disk);
            }
        }
    }

    /// Takes replicas down until their fault ends or they `restart`, whichever comes first.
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

    /// Applies a fault that takes a replica down.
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

    /// Applies a link fault. A leader that is cut off is replaced, and one that reaches its
    /// successor steps down. Locations avoid replicas that they know to be unreachable.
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

        // Connections that have survived a failed link resume later.
        let resumes_later =
            matches!(impairment, LinkImpairment::Down) && self.group.keeps_connections();
        if phase == FaultPhase::Ends && !resumes_later {
            self.group.request_missed_over(self.context, ends);
        }
    }

    /// Lets replicas request missed writes when their connections resume after a link failure.
    pub(crate) fn resume_connections(&mut self, ends: &LinkEnds) {
        if self.group.keeps_connections() {
            self.group.request_missed_over(self.context, ends);
        }
    }
}

impl FaultPhase {
    /// The change of a replica that the fault takes down.
    fn membership_change(self, replica: ReplicaIx) -> MembershipChange {
        match self {
            FaultPhase::Starts => MembershipChange::Down(replica),
            FaultPhase::Detected => MembershipChange::Detected(replica),
            FaultPhase::Ends => MembershipChange::Up(replica),
        }
    }
}

impl ReplicaGroup<'_> {
    /// Updates who leads, and who knows it, after links have changed.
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

    /// Updates which replicas each location knows to be unreachable, and which it prefers.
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
