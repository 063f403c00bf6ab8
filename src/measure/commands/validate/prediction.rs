//! Pairs what was measured with what the scenario predicts for the same location.

use std::collections::BTreeSet;

use edgelag_cli::failure::CliError;
use edgelag_model::case::Case;
use edgelag_stats::Estimate;

use crate::aliases::{LocationAliases, location};
use crate::file::unused_aliases;
use crate::observation::Observation;

/// A measured value and its counterpart in the simulation.
pub(super) struct Prediction {
    pub(super) measured: Observation,
    /// `None` if the simulation has no such value.
    pub(super) predicted: Option<Estimate>,
}

/// Translates the names in measurements into the locations of a case.
pub(super) struct Locator<'a> {
    case: &'a Case,
    /// The values of `--location`.
    aliases: &'a LocationAliases,
    /// The keys of `aliases` that it was asked for.
    located: BTreeSet<&'a str>,
}

impl<'a> Locator<'a> {
    pub(super) fn new(case: &'a Case, aliases: &'a LocationAliases) -> Locator<'a> {
        Locator {
            case,
            aliases,
            located: BTreeSet::new(),
        }
    }

    /// A warning for each `--location` that nothing has needed so far: probably a typing error.
    pub(super) fn warnings(&self) -> Vec<String> {
        unused_aliases(self.aliases, &self.located)
    }

    /// The location that a name or an address stands for, as the scenario spells it.
    pub(super) fn locate(&mut self, name: &str) -> Result<String, CliError> {
        if let Some((key, _)) = self.aliases.get_key_value(name) {
            self.located.insert(key);
        }

        let location_name = location(name, self.aliases);
        for known in &self.case.locations {
            if known.name.eq_ignore_ascii_case(&location_name) {
                return Ok(known.name.clone());
            }
        }

        Err(
            CliError::user(format!("the scenario has no location `{name}`")).with_help(format!(
                "map it to a scenario location: --location '{name}=LOCATION'"
            )),
        )
    }
}
