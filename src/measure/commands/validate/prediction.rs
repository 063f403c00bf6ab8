//! Matches measurements to predictions by resolving their location names.

use std::collections::BTreeSet;

use edgelag_cli::failure::CliError;
use edgelag_model::case::Case;
use edgelag_stats::IntervalEstimate;

use crate::aliases::{LocationAliases, resolve_location};
use crate::file::unused_aliases;
use crate::observation::Observation;

/// A measurement paired with the corresponding simulated estimate.
pub(super) struct Prediction {
    pub(super) measured: Observation,
    /// `None` if the simulation doesn't produce this value.
    pub(super) predicted: Option<IntervalEstimate>,
}

/// Resolves names in measurement files to a case's locations.
pub(super) struct LocationResolver<'a> {
    case: &'a Case,
    /// The mappings from `--location`.
    aliases: &'a LocationAliases,
    /// The aliases looked up so far.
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

    /// Returns a warning for each `--location` alias that hasn't been used, since it is probably a
    /// typo.
    pub(super) fn warnings(&self) -> Vec<String> {
        unused_aliases(self.aliases, &self.used_aliases)
    }

    /// Resolves a name or address to a location and returns the scenario's spelling. Location names
    /// are case-insensitive.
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
