//! One or several locations, as a scenario names them.

use std::fmt;
use std::ops::Range;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Deserialize;
use serde::de::{Deserializer, Error, SeqAccess, Visitor};

use edgelag_core::base::Spanned;

/// One location or group, or a list of them.
#[derive(Clone, Debug)]
pub(crate) enum LocationNames {
    /// One location, or the name of a group.
    One(String),
    /// Several locations or groups.
    Several(Vec<Spanned<String>>),
}

impl LocationNames {
    /// The names. A single one has the place of the whole value.
    pub(crate) fn list(&self, place: Range<usize>) -> Vec<Spanned<String>> {
        match self {
            LocationNames::One(name) => vec![Spanned::new(place, name.clone())],
            LocationNames::Several(names) => names.clone(),
        }
    }
}

struct NamesVisitor;

impl<'de> Visitor<'de> for NamesVisitor {
    type Value = LocationNames;

    fn expecting(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str("a location, a list of locations, or a group such as \"edges\"")
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<LocationNames, E> {
        Ok(LocationNames::One(name.to_owned()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut names: A) -> Result<LocationNames, A::Error> {
        let mut several = Vec::new();
        while let Some(name) = names.next_element()? {
            several.push(name);
        }
        Ok(LocationNames::Several(several))
    }
}

impl<'de> Deserialize<'de> for LocationNames {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<LocationNames, D::Error> {
        deserializer.deserialize_any(NamesVisitor)
    }
}

impl JsonSchema for LocationNames {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Names".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "anyOf": [
            { "type": "string" },
            { "type": "array", "items": { "type": "string" }, "minItems": 1 }
        ] })
    }
}
