//! Propagates faults to each affected subsystem in turn.

use edgelag_base::{LocationIx, NamespaceIx};
use edgelag_model::cache::Tier;
use edgelag_model::faults::FaultEffect;

use super::World;
use crate::event::{FaultPhase, GroupId, MembershipChange, Waiter};
use crate::group::ReplicaGroups;
use crate::server::task::{CacheJob, Job};
use crate::trace::StepKind;

impl World<'_> {
    /// Handles the start, detection, or end of the fault occurrence at `index`.
    pub(super) fn handle_fault_phase(&mut self, index: u32, phase: FaultPhase) {
        let case = self.context.trial.case;
        let Some(faults) = &mut self.context.faults else {
            return;
        };
        let occurrence = faults.occurrences[index as usize];
        let fault = &case.faults[usize::from(occurrence.fault)];
        faults.transition(index, fault, phase);

        if let FaultEffect::Site {
            at, caches_only, ..
        } = &fault.effect
            && phase == FaultPhase::Starts
        {
            for &location in at {
                self.crash_caches(location, *caches_only);
                self.crash_servers(location, *caches_only);
            }
        }
        for group in self.group_ids() {
            self.replicas(group)
                .apply_fault(fault, occurrence.from, phase);
            self.route_effects();
        }
        if phase == FaultPhase::Ends {
            self.context.schedule_reconnection(occurrence);
        }

        for namespace in case.namespace_indices() {
            self.observe(|observers, view| observers.on_faults_changed(view, namespace));
        }
        self.adapt_to_faults();
    }

    /// Crashes the caches at `location` and fails the requests waiting there. With `caches_only`, a
    /// namespace with no edge cache loses just its upper tier and keeps serving clients.
    fn crash_caches(&mut self, location: LocationIx, caches_only: bool) {
        for namespace in self.context.trial.case.namespace_indices() {
            let is_unavailable = !caches_only || self.groups[namespace].spec.edge.is_some();
            let tiers: &[Tier] = if is_unavailable {
                &Tier::ALL
            } else {
                &[Tier::Upper]
            };

            self.caches(namespace).crash(location, tiers);
            if is_unavailable {
                for group in GroupId::all(self.context.trial.case, namespace) {
                    self.replicas(group).fail_waiting(location);
                }
                self.context
                    .record_namespace_step(namespace, StepKind::Emptied { at: location });
            }
            self.route_effects();
        }
    }

    fn crash_servers(&mut self, location: LocationIx, caches_only: bool) {
        let mut aborted = self
            .stations
            .abort_jobs(location, self.context.now(), caches_only);

        // Abort order determines which operations get the remaining retry budget, so sort to make
        // it independent of the execution mode.
        let operations = self.clients.operations(self.context.trial);
        aborted.sort_by_key(|job| match job {
            Job::Cache(_, CacheJob::Hit(Waiter::Read(op), ..)) => {
                Some(operations.get(*op).rng_stream.bits())
            }
            _ => None,
        });

        for job in aborted {
            match job {
                Job::Cache(namespace, job) => self.caches(namespace).abort_job(job),
                Job::Replica(group, job) => self.replicas(group).abort_job(job),
            }
        }
        self.route_effects();
        self.stations.resume_at(&mut self.context, location);
    }

    pub(super) fn change_membership(&mut self, group: GroupId, change: MembershipChange) {
        self.replicas(group).apply_membership_change(change);
        self.route_effects();

        self.observe(|observers, view| observers.on_faults_changed(view, group.namespace));
        self.adapt_to_faults();
    }

    /// Resumes the connections that were stalled by the link fault at index `fault`.
    pub(super) fn resume_connections(&mut self, fault: u16) {
        let case = self.context.trial.case;
        if let FaultEffect::Link { ends, .. } = &case.faults[usize::from(fault)].effect {
            for group in self.group_ids() {
                self.replicas(group).resume_connections(ends);
            }
        }
        self.adapt_to_faults();
    }

    /// Refreshes derived state after a fault or replica state change.
    fn adapt_to_faults(&mut self) {
        for namespace in self.context.trial.case.namespace_indices() {
            for id in GroupId::all(self.context.trial.case, namespace) {
                self.groups[namespace][id.group].repair_reshaped_tree(&mut self.context);
                self.replicas(id).update_log();
            }
            self.record_health(namespace);
        }
        self.clients().redraw_all_hot_reads();
    }

    /// Records the replica state that determines when all of a namespace's groups have recovered.
    fn record_health(&mut self, namespace: NamespaceIx) {
        let groups = &self.groups[namespace];
        let Some(health) = &mut self.meters[namespace].counters.total.health else {
            return;
        };

        let is_catching_up = groups
            .iter()
            .any(|group| group.is_recovering(&self.context));
        let has_failed_over = groups
            .iter()
            .any(|group| group.leader() != group.initial_leader());
        let now = self.context.now();
        health.catching_up.update(now, is_catching_up);
        health.failed_over.update(now, has_failed_over);
    }

    fn group_ids(&self) -> Vec<GroupId> {
        let groups = self.groups.iter().flat_map(ReplicaGroups::iter);
        groups.map(|group| group.id).collect()
    }
}
