//! Collects a finished trial's measurements into a `TrialResult`.

use super::World;
use crate::counters::{Merge, TrialResult};
use crate::faults::Faults;
use crate::group::ReplicaGroups;
use crate::meter::Meter;
use crate::session::history::History;
use crate::session::violations::count_session_violations;
use crate::trial::OnProgress;
use crate::trial::error::TrialError;

impl World<'_> {
    /// Runs the trial to completion. Returns `Ok(None)` if it needed a garbage-collected version
    /// and must be rerun.
    pub(crate) fn run_to_end(
        mut self,
        on_progress: &OnProgress,
    ) -> Result<Option<TrialResult>, TrialError> {
        self.run(on_progress)?;
        Ok((!self.needs_rerun()).then(|| self.finish()))
    }

    /// Consumes the world and returns the trial result.
    pub(crate) fn finish(mut self) -> TrialResult {
        let history = self.take_history();
        self.finish_with(&history)
    }

    /// Takes the operation history, which has no records if recording was off.
    pub(crate) fn take_history(&mut self) -> History {
        let mut history = match self.clients.recorder.take() {
            Some(recorder) => recorder.into_history(self.context.trial),
            None => History::default(),
        };
        history.unordered = self
            .groups
            .iter()
            .filter(|group| group.spec.conflicts.merges())
            .map(|group| group.index)
            .collect();
        history.orders = self.groups.iter().map(ReplicaGroups::write_order).collect();
        let flows = &mut self.clients.flows;
        if let Some(log) = flows.log.take() {
            history.failed_flows = log.into_failed_flows(&flows.changes, &history.records);
        }
        history
    }

    /// Builds the trial result using a `history` already obtained from [`World::take_history`].
    pub(crate) fn finish_with(mut self, history: &History) -> TrialResult {
        assert!(self.clients.is_idle());
        assert!(self.caches.is_idle());
        assert!(!self.replica_ops.has_waiting_requester());

        let trial = self.context.trial;
        count_session_violations(trial, &mut self.groups, &mut self.meters, history);
        for (meter, groups) in self.meters.iter_mut().zip(&mut self.groups) {
            for group in groups.iter_mut() {
                meter.count_final_state(trial, group);
            }
        }
        self.caches.count_contents(trial, &mut self.meters);

        let namespaces: Vec<_> = self.meters.into_iter().map(Meter::into_counters).collect();
        let mut transients = self.stations.link_transients();
        transients.merge(&self.context.transients);

        let mut result = TrialResult {
            transients,
            blocked_nanos: self
                .context
                .daily_usage
                .map(|usage| usage.blocked_time.as_nanos()),
            unknown_queue: self.stations.unmodeled_queue(trial, &namespaces),
            fingerprint: self.context.fingerprint,
            events: self.context.events,
            faults: self
                .context
                .faults
                .as_deref()
                .map_or_else(Vec::new, Faults::periods),
            namespaces,
            flows: self.clients.flows.counters,
            egress: self.stations.egress(),
            stations: self.stations.into_counters(),
            exposure: trial.exposure(),
            stopped_by: None,
        };
        if let Some(observers) = self.observers {
            observers.report(trial, &mut result);
        }
        result
    }
}
