//! The option `--location`: the location that a name in measurements stands for.

use std::str::FromStr;

use thiserror::Error;

use crate::aliases::LocationAliases;

/// One value of `--location`.
#[derive(Clone, Debug)]
pub(crate) struct LocationArg {
    /// A name or an address, as the measurements have it.
    name: String,
    location: String,
}

/// A value of `--location` has no `=`.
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

/// The location of each name. The last value for a name counts.
pub(crate) fn aliases(values: &[LocationArg]) -> LocationAliases {
    values
        .iter()
        .map(|value| (value.name.clone(), value.location.clone()))
        .collect()
}
