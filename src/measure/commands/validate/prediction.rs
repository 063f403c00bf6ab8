//! Pairs what was measured with what the scenario predicts for the same location.

use std::collections::BTreeSet;

use edgelag_cli::failure::CliError;
use edgelag_model::case::Case;
use edgelag_stats::IntervalEstimate;

use crate::aliases::{LocationAliases, resolve_location};
use crate::file::unused_aliases;
use crate::observation::Observation;

/// A measured value and its counterpart in the simulation.
pub(super) struct Prediction {
    pub(super) measured: Observation,
    /// `None` if the simulation has no such value.
    pub(super) predicted: Option<IntervalEstimate>,
}

/// Translates the names in measurements into the locations of a case.
pub(super) struct LocationResolver<'a> {
    case: &'a Case,
    /// The values of `--location`.
    aliases: &'a LocationAliases,
    /// The keys of `aliases` that it was asked for.
    used_aliases: BTreeSet<&'a str>,
}

impl<'a> LocationResolver<'a> {
    pub(super) fn new(case: &'a Case, aliases: &'a LocationAliases) -> LocationResolver<'a> {
        LocationResolver {
            case,
            aliases,
            used_aliases: BTreeSet::new(),
        }
    }

    /// A warning for each `--location` that nothing has needed so far: probably a typing error.
    pub(super) fn warnings(&self) -> Vec<String> {
        unused_aliases(self.aliases, &self.used_aliases)
    }

    /// The location that a name or an address stands for, as the scenario spells it.
    pub(super) fn resolve(&mut self, name: &str) -> Result<String, CliError> {
        if let Some((key, _)) = self.aliases.get_key_value(name) {
            self.used_aliases.insert(key);
        }

        let location_name = resolve_location(name, self.aliases);
        for candidate in &self.case.locations {
            if candidate.name.eq_ignore_ascii_case(&location_name) {
                return Ok(candidate.name.clone());
            }
        }

        Err(
            CliError::user(format!("the scenario has no location `{name}`")).with_help(format!(
                "map it to a scenario location: --location '{name}=LOCATION'"
            )),
        )
    }
}
