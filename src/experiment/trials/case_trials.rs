//! Collects a case's trial results, which are the input to every estimate.

use std::cmp::Reverse;

use edgelag_base::{Duration, StationIx};
use edgelag_model::case::{Case, QueueBias, UnmodeledQueue};
use edgelag_plan::affordable_trials;
use edgelag_sim::Execution;
use edgelag_sim::counters::{LocationCounters, NamespaceCounters, StationCounters, TrialResult};
use edgelag_stats::InterimAnalyses;

use super::plan::ExperimentPlan;
use crate::trials::saved::empty_trial;

/// One case's completed trials, sorted by trial number.
pub struct CaseTrials<'a> {
    pub case: &'a Case,
    /// The execution strategy used for these trials.
    pub execution: Execution,
    /// The trial results. Shorter than requested only if the run was interrupted.
    pub trials: Vec<TrialResult>,
    /// The zero-based trial number for each entry in `trials`.
    pub numbers: Vec<u32>,
    /// The number of times the estimates may have been tested as trials accumulated. Used to
    /// correct confidence intervals for repeated testing.
    pub analyses: InterimAnalyses,
}

impl<'a> CaseTrials<'a> {
    /// Creates an empty collection for one of the cases in `plan`.
    pub fn new(case: &'a Case, plan: &ExperimentPlan) -> CaseTrials<'a> {
        CaseTrials {
            case,
            execution: plan.execution,
            trials: Vec::new(),
            numbers: Vec::new(),
            analyses: InterimAnalyses::ONE,
        }
    }

    /// Inserts a result, keeping the trials sorted by number. If an overload stopped any trial
    /// early, the stopped trial's result replaces all the others.
    pub fn insert(&mut self, number: u32, trial: TrialResult) {
        let position = self.numbers.partition_point(|&other| other < number);
        self.numbers.insert(position, number);
        self.trials.insert(position, trial);

        // If any trial was aborted, treat them all as aborted to avoid survivorship bias.
        if let Some(stopped) = self
            .trials
            .iter()
            .find(|trial| trial.stopped_by.is_some())
            .cloned()
        {
            self.trials.fill(stopped);
        }
    }

    /// Returns a queue that sampling can't model, if any. Picks the queue that distorts the most
    /// results, and the first one on a tie.
    pub fn unmodeled_queue(&self) -> Option<&UnmodeledQueue> {
        let queues = self
            .trials
            .iter()
            .filter_map(|trial| trial.unknown_queue.as_ref());
        queues.min_by_key(|queue| Reverse(queue.reach))
    }

    /// Estimates how many trials the default budget allows, based on the mean event count in the
    /// initial (pilot) trials.
    pub(crate) fn affordable_trial_count(&self) -> f64 {
        let pilot = self
            .trials
            .iter()
            .take(self.case.plan.rounds.pilot() as usize);
        let count = pilot.len() as f64;
        affordable_trials(
            self.case,
            pilot.map(|trial| trial.events as f64).sum::<f64>() / count,
        )
    }

    /// Returns a copy with every trial replaced by an empty result.
    pub(crate) fn emptied(&self) -> CaseTrials<'a> {
        CaseTrials {
            trials: vec![empty_trial(self.case); self.trials.len()],
            numbers: self.numbers.clone(),
            ..*self
        }
    }

    /// Returns a copy that keeps only the measurements in `segments`.
    pub(crate) fn restricted_to(&self, segments: &[usize]) -> CaseTrials<'a> {
        CaseTrials {
            trials: per_trial(&self.trials, |trial| trial.restricted_to(segments)),
            numbers: self.numbers.clone(),
            ..*self
        }
    }

    /// Returns each trial's measured time in seconds.
    pub(crate) fn measured_seconds(&self) -> Vec<f64> {
        per_trial(&self.trials, |trial| trial.exposure.total as f64 / 1e9)
    }

    /// Combines the trial fingerprints into one order-dependent hash.
    pub(crate) fn fingerprint(&self) -> u64 {
        let mut fingerprint: u64 = 0;
        for trial in &self.trials {
            fingerprint = fingerprint.rotate_left(1) ^ trial.fingerprint;
        }
        fingerprint
    }

    /// Returns the subset of trials that simulate sampled queues with the given `bias`.
    pub(crate) fn with_bias(&self, bias: QueueBias) -> CaseTrials<'a> {
        let (numbers, trials) = self
            .numbers
            .iter()
            .zip(&self.trials)
            .filter(|&(&number, _)| QueueBias::for_trial(number) == bias)
            .map(|(&number, trial)| (number, trial.clone()))
            .unzip();
        CaseTrials {
            trials,
            numbers,
            ..*self
        }
    }

    /// Yields a separate `CaseTrials` for each trial.
    pub(crate) fn split_by_trial(&self) -> impl Iterator<Item = CaseTrials<'a>> {
        let numbered = self.numbers.iter().zip(&self.trials);
        numbered.map(|(&number, trial)| CaseTrials {
            case: self.case,
            execution: self.execution,
            trials: vec![trial.clone()],
            numbers: vec![number],
            analyses: self.analyses,
        })
    }

    /// Returns each trial's counters for the namespace at index `namespace`.
    pub(crate) fn namespace_counters(&self, namespace: usize) -> Vec<&NamespaceCounters> {
        per_trial(&self.trials, |trial| &trial.namespaces[namespace].total)
    }

    /// Returns each trial's counters for `namespace` at `location`, or `None` if any trial lacks
    /// them.
    pub fn location_counters(
        &self,
        namespace: usize,
        location: usize,
    ) -> Option<Vec<&LocationCounters>> {
        self.trials
            .iter()
            .map(|trial| trial.namespaces[namespace].locations[location].as_deref())
            .collect()
    }

    /// Returns the maximum queueing delay across all stations and trials.
    pub fn longest_queue_wait(&self) -> Duration {
        let stations = self.trials.iter().flat_map(|trial| &trial.stations);
        Duration::from_nanos(
            stations
                .filter_map(|station| station.waits.max())
                .max()
                .unwrap_or(0),
        )
    }

    /// Returns each trial's counters for `station`.
    pub(crate) fn station_counters(&self, station: StationIx) -> Vec<&StationCounters> {
        per_trial(&self.trials, |trial| &trial.stations[station].total)
    }
}

/// Maps each trial to a value and collects the results.
pub fn per_trial<'t, T, V>(trials: &'t [T], value: impl FnMut(&'t T) -> V) -> Vec<V> {
    trials.iter().map(value).collect()
}
