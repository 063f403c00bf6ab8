//! The end of a trial: collects its measurements.

use crate::World;
use crate::counters::Observations;
use crate::faults::Faults;
use crate::session::history::History;
use crate::session::violations::count_session_violations;

impl World<'_> {
    /// Returns all measurements of the trial.
    pub(crate) fn finish(mut self) -> Observations {
        let history = self.take_history();
        self.finish_with(&history)
    }

    /// Returns the recorded operations, if any.
    pub(crate) fn take_history(&mut self) -> History {
        let mut history = match self.recorder.take() {
            Some(recorder) => recorder.into_history(self.context.trial),
            None => History::default(),
        };
        history.unordered = self
            .namespaces
            .iter()
            .filter(|state| state.spec.conflicts.merges())
            .map(|state| state.index)
            .collect();
        history.orders = self
            .namespaces
            .iter()
            .map(|state| state.write_order().cloned().unwrap_or_default())
            .collect();
        history.broken_flows = self.take_broken_flows(&history.records);
        history
    }

    /// Returns all measurements; `history` is the result of [`World::take_history`].
    pub(crate) fn finish_with(mut self, history: &History) -> Observations {
        self.assert_nothing_in_progress();

        let trial = self.context.trial;
        count_session_violations(trial, &mut self.namespaces, history);
        for state in &mut self.namespaces {
            state.count_lost_writes(trial);
            state.tally.lost_writes += state.tally.outranked.hits;
        }
        self.tiers.count_bounded_caches(trial, &mut self.namespaces);

        let mut observations = Observations {
            fingerprint: self.context.fingerprint,
            events: self.context.events,
            faults: self
                .context
                .faults
                .as_deref()
                .map_or_else(Vec::new, Faults::periods),
            namespaces: self
                .namespaces
                .into_iter()
                .map(|state| state.into_tally(trial))
                .collect(),
            flows: self.flows.tallies,
            sites: self.stations.into_tallies(),
        };
        if let Some(observers) = self.observers {
            observers.report(trial, &mut observations);
        }
        observations
    }

    fn assert_nothing_in_progress(&self) {
        assert!(self.clients.ops.is_empty());
        assert!(self.flows.running.is_empty());
        assert!(self.tiers.fetches.is_empty());

        // Exchanges can remain if a replica waits for a write that never arrives. Their
        // requesters wait no longer.
        let mut held_records = 0;
        for (_, running) in self.exchanges.running.iter() {
            assert!(running.is_answered);
            held_records += usize::from(running.writer.is_some());
        }
        debug_assert_eq!(
            self.clients.requests.count_holds(),
            held_records,
            "a request record has leaked"
        );
    }
}
