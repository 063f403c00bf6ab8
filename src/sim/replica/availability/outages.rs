//! The consequences of the beginning, the detection and the end of a fault.

use edgelag_base::{LocationIx, NamespaceIx, ReplicaIx};
use edgelag_model::conflicts::ClockFault;
use edgelag_model::faults::{FaultEffect, LinkEnds, LinkImpairment, Occurrence};

use crate::context::Context;
use crate::event::{Event, FaultPhase, MembershipChange};
use crate::group::NamespaceState;
use crate::{World, priority};

impl<'a> World<'a> {
    /// Applies the beginning, the detection or the end of the occurrence of a fault with this
    /// index.
    pub(crate) fn change_fault(&mut self, index: u32, phase: FaultPhase) {
        let Some(faults) = &mut self.context.faults else {
            return;
        };
        let occurrence = faults.occurrences[index as usize];
        let fault = &self.context.trial.case.faults[usize::from(occurrence.fault)];
        faults.change(index, fault, phase);

        self.apply_fault_effect(&fault.effect, occurrence, phase);

        for namespace in self.all_namespaces() {
            if fault.effect.can_fail_operations_of(namespace) {
                self.notify_observers(|observers, world| observers.faults_change(world, namespace));
            }
        }
    }

    fn apply_fault_effect(
        &mut self,
        effect: &'a FaultEffect,
        occurrence: Occurrence,
        phase: FaultPhase,
    ) {
        match effect {
            FaultEffect::Link { ends, impairment } => {
                self.change_links(*impairment, phase);
                if phase == FaultPhase::Ends {
                    self.end_link_fault(ends, *impairment, occurrence);
                }
            }
            FaultEffect::Site {
                at, caches_only, ..
            } => {
                if phase == FaultPhase::Begins {
                    for &site in at {
                        self.crash_caches(site, *caches_only);
                        self.fail_jobs(site, *caches_only);
                    }
                }
                if !caches_only {
                    for namespace in self.all_namespaces() {
                        let loses_disk = self.destroys_data(effect, namespace);
                        self.change_replicas_at(namespace, at, phase, loses_disk);
                    }
                }
            }
            FaultEffect::Store(namespaces) => {
                for &namespace in namespaces {
                    for replica in self.replicas_by_name(namespace) {
                        self.apply_membership_change(namespace, phase.change_of(replica));
                    }
                }
            }
            FaultEffect::Replicas {
                namespace,
                replicas,
                ..
            } => {
                let loses_disk = self.destroys_data(effect, *namespace);
                for replica in self.replicas_by_name(*namespace) {
                    if replicas.contains(&replica) {
                        self.change_replica(*namespace, replica, phase, loses_disk);
                    }
                }
            }
            FaultEffect::Clock { at, ahead, drift } => {
                for &location in at {
                    let fault = ClockFault {
                        location,
                        since: occurrence.from,
                        ahead: *ahead,
                        drift: *drift,
                    };
                    for state in &mut self.namespaces {
                        state.change_clock_fault(fault, phase);
                    }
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
    fn replicas_by_name(&self, namespace: NamespaceIx) -> Vec<ReplicaIx> {
        let case = self.context.trial.case;
        let placement = &case.namespaces[namespace].placement;

        let mut replicas: Vec<ReplicaIx> = placement.replicas().collect();
        replicas.sort_by_key(|&replica| &case.locations[placement.at[replica]].name);
        replicas
    }

    /// Whether the replicas of a namespace that a fault takes down lose their data.
    fn destroys_data(&self, effect: &FaultEffect, namespace: NamespaceIx) -> bool {
        let policy = &self.namespaces[namespace].spec.policy;
        effect.loses_disk() && !policy.survives_lost_disks()
    }

    /// Applies a fault of sites to the coordinators and replicas that a namespace has there.
    fn change_replicas_at(
        &mut self,
        namespace: NamespaceIx,
        sites: &[LocationIx],
        phase: FaultPhase,
        loses_disk: bool,
    ) {
        let state = &mut self.namespaces[namespace];
        match phase {
            FaultPhase::Begins => state.membership.begin_location_outage(sites),
            FaultPhase::Detected => {}
            FaultPhase::Ends => state.membership.end_location_outage(sites),
        }

        // A coordinator without a replica can have hints on its disk.
        if loses_disk && phase == FaultPhase::Begins {
            for &site in sites {
                state.membership.note_lost_disk(site, self.context.now());
            }
        }

        let placement = &state.spec.placement;
        for replica in self.replicas_by_name(namespace) {
            if sites.contains(&placement.at[replica]) {
                self.change_replica(namespace, replica, phase, loses_disk);
            }
        }

        if phase != FaultPhase::Begins {
            self.namespaces[namespace].update_known_links(&self.context);
        }
    }

    /// Applies a fault that takes a replica down.
    fn change_replica(
        &mut self,
        namespace: NamespaceIx,
        replica: ReplicaIx,
        phase: FaultPhase,
        loses_disk: bool,
    ) {
        if loses_disk && phase == FaultPhase::Begins {
            let state = &mut self.namespaces[namespace];
            let location = state.placement.at[replica];
            state
                .membership
                .note_lost_disk(location, self.context.now());
            state.lose_disk(&mut self.context, replica);
        }
        self.apply_membership_change(namespace, phase.change_of(replica));
    }

    /// Applies a link fault. A leader that is cut off is replaced, and one that reaches its
    /// successor steps down. Locations avoid replicas that they know to be unreachable.
    fn change_links(&mut self, impairment: LinkImpairment, phase: FaultPhase) {
        if matches!(impairment, LinkImpairment::Slow { .. }) {
            return;
        }

        for namespace in self.all_namespaces() {
            let state = &mut self.namespaces[namespace];
            if state.spec.has_faults {
                state.update_cut_off(&self.context);
                state.spread_terms(&mut self.context);
                state.elect_if_needed(&mut self.context);
            }
            if phase != FaultPhase::Begins {
                state.update_known_links(&self.context);
                self.resend_parked(namespace);
            }
        }
    }

    /// Lets replicas request missed writes after a link fault. If the link was down, connections
    /// that survived it resume later.
    fn end_link_fault(
        &mut self,
        ends: &'a LinkEnds,
        impairment: LinkImpairment,
        occurrence: Occurrence,
    ) {
        match impairment {
            LinkImpairment::Slow { .. } => {}
            LinkImpairment::Lossy(_) => {
                for state in &mut self.namespaces {
                    state.request_missed_over(&mut self.context, ends);
                }
            }
            LinkImpairment::Down => {
                for state in &mut self.namespaces {
                    if !state.keeps_connections() {
                        state.request_missed_over(&mut self.context, ends);
                    }
                }

                let context = &mut self.context;
                if let Some(faults) = &mut context.faults {
                    let horizon = context.trial.case.horizon;
                    let resume = faults.silence_connections(ends, occurrence, horizon);
                    let fault = occurrence.fault;
                    context.at(resume, priority::WRITE, Event::ConnectionsResume { fault });
                }
            }
        }
    }

    /// Lets replicas request missed writes when their connections resume after the link fault with
    /// this index.
    pub(crate) fn resume_connections(&mut self, fault: u16) {
        let fault = &self.context.trial.case.faults[usize::from(fault)];
        let FaultEffect::Link { ends, .. } = &fault.effect else {
            return;
        };

        for state in &mut self.namespaces {
            if state.keeps_connections() {
                state.request_missed_over(&mut self.context, ends);
            }
        }
    }
}

impl FaultPhase {
    /// The change of a replica that the fault takes down.
    fn change_of(self, replica: ReplicaIx) -> MembershipChange {
        match self {
            FaultPhase::Begins => MembershipChange::Down(replica),
            FaultPhase::Detected => MembershipChange::Detected(replica),
            FaultPhase::Ends => MembershipChange::Up(replica),
        }
    }
}

impl NamespaceState<'_> {
    fn change_clock_fault(&mut self, fault: ClockFault, phase: FaultPhase) {
        let Some(clocks) = &mut self.clocks else {
            return;
        };
        match phase {
            FaultPhase::Begins => clocks.begin_fault(fault),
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
        self.prefer_reachable_replicas(context.now());
    }
}
