//! Pairs what was measured with what the scenario predicts for the same location.

use edgelag_core::case::Case;
use edgelag_core::stats::Estimate;
use edgelag_measurements::{Observation, Places, location};

use crate::failure::CliError;

/// A measured value and its counterpart in the simulation.
pub(super) struct Prediction {
    pub(super) measured: Observation,
    /// `None` if the simulation has no such value.
    pub(super) predicted: Option<Estimate>,
}

/// Translates the names of places in measurements into the locations of a case.
pub(super) struct Locator<'a> {
    pub(super) case: &'a Case,
    /// The values of `--place`.
    pub(super) places: &'a Places,
}

impl Locator<'_> {
    /// The location that a name or an address stands for, as the scenario spells it.
    pub(super) fn locate(&self, name: &str) -> Result<String, CliError> {
        let place = location(name, self.places);
        for known in &self.case.locations {
            if known.name.eq_ignore_ascii_case(&place) {
                return Ok(known.name.clone());
            }
        }

        Err(CliError::user(format!(
            "the scenario has no location `{name}`\n  = help: name one of its locations: --place \
             '{name}=LOCATION'"
        )))
    }
}
