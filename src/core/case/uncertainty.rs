//! The futures of a case with uncertain numbers. Each trial simulates one.

use std::sync::Arc;

use super::Case;

/// The futures of a case; empty if all its numbers are certain.
#[derive(Clone, Debug, Default)]
pub struct Uncertainty {
    /// The uncertain numbers.
    pub inputs: Vec<UncertainInput>,
    /// The case of each trial.
    pub realisations: Arc<[Case]>,
}

impl Case {
    /// The case that a trial simulates.
    pub fn in_trial(&self, trial: u32) -> &Case {
        self.uncertainty
            .realisations
            .get(trial as usize)
            .unwrap_or(self)
    }
}

impl Uncertainty {
    /// The assignments `key.path=value` that give a trial its future.
    pub fn settings(&self, trial: u32) -> impl Iterator<Item = String> {
        let assignment = move |input: &UncertainInput| {
            Some(format!(
                "{}={}",
                input.path,
                input.texts.get(trial as usize)?
            ))
        };
        self.inputs.iter().filter_map(assignment)
    }
}

/// An uncertain number of the scenario, with its value in each trial.
#[derive(Clone, Debug)]
pub struct UncertainInput {
    /// Its dotted key.
    pub path: String,
    /// The values in their base unit.
    pub numbers: Vec<f64>,
    /// The values as in the scenario.
    pub texts: Vec<String>,
}
