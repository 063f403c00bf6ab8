//! The finished trials of a case, from which all estimates are made.

use std::cmp::Reverse;

use edgelag_base::{Duration, StationIx};
use edgelag_model::case::{Case, QueueBias, UnmodeledQueue};
use edgelag_plan::affordable_trials;
use edgelag_sim::Execution;
use edgelag_sim::counters::{LocationCounters, NamespaceCounters, StationCounters, TrialResult};
use edgelag_stats::InterimAnalyses;

use super::plan::TrialPlan;
use crate::trials::saved::empty_trial;

/// The finished trials of one case, in order.
pub struct CaseTrials<'a> {
    pub case: &'a Case,
    /// How the trials are simulated.
    pub execution: Execution,
    /// The trials; fewer than requested only after an interruption.
    pub trials: Vec<TrialResult>,
    /// The numbers of the trials, from 0.
    pub numbers: Vec<u32>,
    /// How often the trials may have been analyzed while more were added.
    pub analyses: InterimAnalyses,
}

impl<'a> CaseTrials<'a> {
    /// A case of a plan, without any trial yet.
    pub fn new(case: &'a Case, plan: &TrialPlan) -> CaseTrials<'a> {
        CaseTrials {
            case,
            execution: plan.execution,
            trials: Vec::new(),
            numbers: Vec::new(),
            analyses: InterimAnalyses::ONE,
        }
    }

    /// Inserts a trial in order of its number.
    pub fn insert(&mut self, number: u32, trial: TrialResult) {
        let position = self.numbers.partition_point(|&other| other < number);
        self.numbers.insert(position, number);
        self.trials.insert(position, trial);

        // The trials that happened to finish are no fair sample, so a stopped one replaces them
        // all.
        if let Some(stopped) = self
            .trials
            .iter()
            .find(|trial| trial.stopped_by.is_some())
            .cloned()
        {
            self.trials.fill(stopped);
        }
    }

    /// The queue that a sample can't reproduce; of several, the first with the widest reach.
    pub fn unmodeled_queue(&self) -> Option<&UnmodeledQueue> {
        let queues = self
            .trials
            .iter()
            .filter_map(|trial| trial.unknown_queue.as_ref());
        queues.min_by_key(|queue| Reverse(queue.reach))
    }

    /// Returns how many trials fit into the default budget, going by the pilot's events.
    pub(crate) fn affordable_trial_count(&self) -> f64 {
        let pilot = self.trials.iter().take(self.case.rounds.pilot() as usize);
        let count = pilot.len() as f64;
        affordable_trials(
            self.case,
            pilot.map(|trial| trial.events as f64).sum::<f64>() / count,
        )
    }

    /// The same number of trials, in which nothing was counted.
    pub(crate) fn emptied(&self) -> CaseTrials<'a> {
        CaseTrials {
            trials: vec![empty_trial(self.case); self.trials.len()],
            numbers: self.numbers.clone(),
            ..*self
        }
    }

    /// Returns the same trials with only the measurements of these segments.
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

    /// The fingerprints of the trials, combined in their order.
    pub(crate) fn fingerprint(&self) -> u64 {
        let mut fingerprint: u64 = 0;
        for trial in &self.trials {
            fingerprint = fingerprint.rotate_left(1) ^ trial.fingerprint;
        }
        fingerprint
    }

    /// Returns the trials whose sampled queues have this bias.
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

    /// Each trial alone.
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

    /// What each trial counted in the namespace at this position.
    pub(crate) fn namespace_counters(&self, namespace: usize) -> Vec<&NamespaceCounters> {
        per_trial(&self.trials, |trial| &trial.namespaces[namespace].total)
    }

    /// What each trial counted in a namespace at one location; `None` unless all trials have counts
    /// there.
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

    /// The longest time that a request has waited for a server.
    pub fn longest_queue_wait(&self) -> Duration {
        let stations = self.trials.iter().flat_map(|trial| &trial.stations);
        Duration::from_nanos(
            stations
                .filter_map(|station| station.waits.max())
                .max()
                .unwrap_or(0),
        )
    }

    /// What each trial counted at a station.
    pub(crate) fn station_counters(&self, station: StationIx) -> Vec<&StationCounters> {
        per_trial(&self.trials, |trial| &trial.stations[station].total)
    }
}

/// One value for each trial, from what was counted in it.
pub fn per_trial<'t, T, V>(trials: &'t [T], value: impl FnMut(&'t T) -> V) -> Vec<V> {
    trials.iter().map(value).collect()
}
