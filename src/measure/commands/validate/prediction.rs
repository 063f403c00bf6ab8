//! Pairs what was measured with what the scenario predicts for the same location.

use std::collections::BTreeSet;

use edgelag_cli::failure::CliError;
use edgelag_model::case::Case;
use edgelag_stats::Estimate;

use crate::file::unused_places;
use crate::observation::Observation;
use crate::places::{Places, location};

/// A measured value and its counterpart in the simulation.
pub(super) struct Prediction {
    pub(super) measured: Observation,
    /// `None` if the simulation has no such value.
    pub(super) predicted: Option<Estimate>,
}

/// Translates the names of places in measurements into the locations of a case.
pub(super) struct Locator<'a> {
    case: &'a Case,
    /// The values of `--location`.
    places: &'a Places,
    /// The keys of `places` that it was asked for.
    located: BTreeSet<&'a str>,
}

impl<'a> Locator<'a> {
    pub(super) fn new(case: &'a Case, places: &'a Places) -> Locator<'a> {
        Locator {
            case,
            places,
            located: BTreeSet::new(),
        }
    }

    /// A warning for each `--location` that nothing has needed so far: probably a typing error.
    pub(super) fn warnings(&self) -> Vec<String> {
        unused_places(self.places, &self.located)
    }

    /// The location that a name or an address stands for, as the scenario spells it.
    pub(super) fn locate(&mut self, name: &str) -> Result<String, CliError> {
        if let Some((key, _)) = self.places.get_key_value(name) {
            self.located.insert(key);
        }

        let place = location(name, self.places);
        for known in &self.case.locations {
            if known.name.eq_ignore_ascii_case(&place) {
                return Ok(known.name.clone());
            }
        }

        Err(
            CliError::user(format!("the scenario has no location `{name}`")).with_help(format!(
                "name one of its locations: --location '{name}=LOCATION'"
            )),
        )
    }
}
