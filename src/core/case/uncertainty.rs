//! Uncertain numbers of a scenario, written as `{ low = …, mid = …, high = … }`.
//!
//! As in any Monte Carlo study, each trial simulates one *realisation*, in which every uncertain
//! number has one value. Messages and the guide call a realisation a "future".

use std::sync::Arc;

use super::Case;
use crate::stats::Pooling;

/// The uncertain numbers of a case and their realisations; empty if all its numbers are certain.
#[derive(Clone, Debug, Default)]
pub struct Uncertainty {
    /// The uncertain numbers, with their value in each trial.
    pub inputs: Vec<UncertainInput>,
    /// For each trial, the case with these values.
    pub realisations: Arc<[Case]>,
}

impl Uncertainty {
    /// The assignments `key.path=value`, as for `--set`, that give the realisation of a trial.
    pub fn settings(&self, trial: u32) -> impl Iterator<Item = String> {
        self.inputs.iter().filter_map(move |input| {
            let value = input.texts.get(trial as usize)?;
            Some(format!("{}={value}", input.path))
        })
    }
}

/// An uncertain number of the scenario.
#[derive(Clone, Debug)]
pub struct UncertainInput {
    /// Its dotted key.
    pub path: String,
    /// Its value in each trial, in the base unit.
    pub numbers: Vec<f64>,
    /// The same values as a scenario would write them.
    pub texts: Vec<String>,
}

impl Case {
    /// The case that a trial simulates: its realisation, or this case if nothing is uncertain.
    pub fn in_trial(&self, trial: u32) -> &Case {
        let realisations = &self.uncertainty.realisations;
        realisations.get(trial as usize).unwrap_or(self)
    }

    /// How percentiles weigh the trials. All realisations are equally likely, so one with more
    /// traffic must not count more.
    pub fn pooling(&self) -> Pooling {
        if self.uncertainty.inputs.is_empty() {
            Pooling::ByValue
        } else {
            Pooling::ByTrial
        }
    }
}
