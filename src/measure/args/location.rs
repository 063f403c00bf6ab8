//! Parses `--location`, which maps names in measurement files to scenario locations.

use std::str::FromStr;

use thiserror::Error;

use crate::aliases::LocationAliases;

/// One `NAME=LOCATION` mapping.
#[derive(Clone, Debug)]
pub(crate) struct LocationArg {
    /// The name or address as it appears in the measurements.
    name: String,
    location: String,
}

/// The error returned when a `--location` value has no `=`.
#[derive(Clone, Copy, Debug, Error)]
#[error("use NAME=LOCATION, such as 10.1.2.3=FRA")]
pub(crate) struct MissingLocation;

impl FromStr for LocationArg {
    type Err = MissingLocation;

    fn from_str(text: &str) -> Result<LocationArg, MissingLocation> {
        let (name, location) = text.split_once('=').ok_or(MissingLocation)?;
        Ok(LocationArg {
            name: name.to_owned(),
            location: location.to_owned(),
        })
    }
}

/// Builds the name-to-location map. If a name is repeated, the last mapping wins.
pub(crate) fn aliases(values: &[LocationArg]) -> LocationAliases {
    values
        .iter()
        .map(|value| (value.name.clone(), value.location.clone()))
        .collect()
}
