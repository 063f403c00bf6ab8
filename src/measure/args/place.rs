//! The option `--location`: the location that a name in measurements stands for.

use std::str::FromStr;

use thiserror::Error;

use crate::places::Places;

/// One value of `--location`.
#[derive(Clone, Debug)]
pub(crate) struct PlaceArg {
    /// A name or an address, as the measurements have it.
    name: String,
    location: String,
}

/// A value of `--location` has no `=`.
#[derive(Clone, Copy, Debug, Error)]
#[error("write NAME=LOCATION, such as 10.1.2.3=FRA")]
pub(crate) struct MissingLocation;

impl FromStr for PlaceArg {
    type Err = MissingLocation;

    fn from_str(text: &str) -> Result<PlaceArg, MissingLocation> {
        let (name, location) = text.split_once('=').ok_or(MissingLocation)?;
        Ok(PlaceArg {
            name: name.to_owned(),
            location: location.to_owned(),
        })
    }
}

/// The location of each name. The last value for a name counts.
pub(crate) fn places(values: &[PlaceArg]) -> Places {
    values
        .iter()
        .map(|value| (value.name.clone(), value.location.clone()))
        .collect()
}
