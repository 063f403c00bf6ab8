//! Schema for the `[locations]` table and for settings that refer to locations.
//!
//! Settings that accept several TOML types use handwritten visitors, because `#[serde(untagged)]`
//! drops spans and doesn't report which types it expected.

use std::borrow::Cow;
use std::fmt;

use indexmap::IndexMap;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Deserialize;
use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{Deserializer, Error, MapAccess, SeqAccess, Visitor};

use edgelag_base::Spanned;

use crate::text::SourceRange;

/// Defines the `edges` group and any custom locations.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct LocationsSpec {
    /// Members of the `edges` group, which you can reference with `at = "edges"`. Use `"all"` for
    /// every built-in edge city, or `{ top = 40 }` for the 40 largest. By default, the group
    /// contains the locations listed by clients.
    pub(crate) edges: Option<Spanned<EdgesSpec>>,
    /// Custom locations, by name.
    #[serde(default)]
    pub(crate) own: IndexMap<Spanned<String>, CustomLocation>,
}

/// A custom location. Coordinates are required if you use a geographic network or a daily traffic
/// curve.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct CustomLocation {
    /// Latitude in degrees, −90 to 90; north is positive.
    pub(crate) latitude: Option<f64>,
    /// Longitude in degrees, −180 to 180; east is positive.
    pub(crate) longitude: Option<f64>,
}

/// Members of the `edges` group.
#[derive(Clone, Debug)]
pub(crate) enum EdgesSpec {
    /// One location, a list, or `"all"`.
    Named(LocationNames),
    /// The N largest cities, as in `{ top = 40 }`.
    Largest(LargestSpec),
}

/// Selects the most populous cities.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct LargestSpec {
    /// Number of cities to select, ranked by metro population. Each city contributes one location.
    pub(crate) top: usize,
}

/// Sweeps over combinations of candidate locations, with one case per combination.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct CombinationsSpec {
    /// Number of candidates to pick for each case.
    pub(crate) choose: Spanned<usize>,
    /// Candidate locations. Accepts a list, a cloud provider (`"aws"`, `"azure"`, `"gcp"`, or
    /// `"ibm"`), a country, a continent, or `"world"`. A provider expands to all its regions, and a
    /// geographic area to its cities.
    pub(crate) from: Spanned<LocationNames>,
    /// Locations to include in every case, such as the primary's; none by default.
    #[serde(default)]
    pub(crate) plus: Vec<Spanned<String>>,
}

struct EdgesVisitor;

impl<'de> Visitor<'de> for EdgesVisitor {
    type Value = EdgesSpec;

    fn expecting(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str("a list of locations, \"all\", or { top = 40 }")
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<EdgesSpec, E> {
        Ok(EdgesSpec::Named(LocationNames::One(name.to_owned())))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, names: A) -> Result<EdgesSpec, A::Error> {
        LocationNames::deserialize(SeqAccessDeserializer::new(names)).map(EdgesSpec::Named)
    }

    fn visit_map<A: MapAccess<'de>>(self, table: A) -> Result<EdgesSpec, A::Error> {
        LargestSpec::deserialize(MapAccessDeserializer::new(table)).map(EdgesSpec::Largest)
    }
}

impl<'de> Deserialize<'de> for EdgesSpec {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<EdgesSpec, D::Error> {
        deserializer.deserialize_any(EdgesVisitor)
    }
}

impl JsonSchema for EdgesSpec {
    fn schema_name() -> Cow<'static, str> {
        "Edges".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let names = generator.subschema_for::<LocationNames>();
        let largest = generator.subschema_for::<LargestSpec>();
        json_schema!({ "anyOf": [names, largest] })
    }
}

/// One location or group, or a list of them.
#[derive(Clone, Debug)]
pub(crate) enum LocationNames {
    /// A single location or group name.
    One(String),
    /// A list of location or group names.
    Several(Vec<Spanned<String>>),
}

impl LocationNames {
    /// Normalizes the value to a list. A single name has no span of its own, so it gets `span`,
    /// which should cover the whole value.
    pub(crate) fn list(&self, span: SourceRange) -> Vec<Spanned<String>> {
        match self {
            LocationNames::One(name) => vec![Spanned::new(span, name.clone())],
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
        let mut list = Vec::new();
        while let Some(name) = names.next_element()? {
            list.push(name);
        }
        Ok(LocationNames::Several(list))
    }
}

impl<'de> Deserialize<'de> for LocationNames {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<LocationNames, D::Error> {
        deserializer.deserialize_any(NamesVisitor)
    }
}

impl JsonSchema for LocationNames {
    fn schema_name() -> Cow<'static, str> {
        "Names".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "anyOf": [
            { "type": "string" },
            { "type": "array", "items": { "type": "string" }, "minItems": 1 }
        ] })
    }
}

/// A client group's `at` setting, before name resolution.
#[derive(Clone, Debug)]
pub(crate) enum ClientLocationsSpec {
    Names(LocationNames),
    /// Relative traffic weight per location or group.
    Weights(IndexMap<Spanned<String>, f64>),
}

impl ClientLocationsSpec {
    /// Returns the location and group names. `span` covers the whole setting value, and is used if
    /// that value is a single name.
    pub(crate) fn names(&self, span: SourceRange) -> Vec<Spanned<String>> {
        match self {
            ClientLocationsSpec::Names(names) => names.list(span),
            ClientLocationsSpec::Weights(weights) => weights.keys().cloned().collect(),
        }
    }
}

struct ClientLocationsVisitor;

impl<'de> Visitor<'de> for ClientLocationsVisitor {
    type Value = ClientLocationsSpec;

    fn expecting(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str("a location, a list, or weights such as { US = 3, Europe = 2 }")
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<Self::Value, E> {
        NamesVisitor.visit_str(name).map(ClientLocationsSpec::Names)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, names: A) -> Result<Self::Value, A::Error> {
        NamesVisitor
            .visit_seq(names)
            .map(ClientLocationsSpec::Names)
    }

    fn visit_map<A: MapAccess<'de>>(self, table: A) -> Result<Self::Value, A::Error> {
        IndexMap::deserialize(MapAccessDeserializer::new(table)).map(ClientLocationsSpec::Weights)
    }
}

impl<'de> Deserialize<'de> for ClientLocationsSpec {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(ClientLocationsVisitor)
    }
}

impl JsonSchema for ClientLocationsSpec {
    fn schema_name() -> Cow<'static, str> {
        "ClientLocations".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let names = generator.subschema_for::<LocationNames>();
        json_schema!({ "anyOf": [
            names,
            { "type": "object", "additionalProperties": { "type": "number", "minimum": 0 } }
        ] })
    }
}

/// A namespace's `replicas` setting, in source order. The `choose` form never reaches this type,
/// because the loader expands it into a sweep over plain lists.
#[derive(Clone, Debug)]
pub(crate) struct ReplicasSpec {
    pub(crate) entries: Vec<ReplicaCount>,
}

/// One `replicas` entry. The list form implies a count of 1.
#[derive(Clone, Debug)]
pub(crate) struct ReplicaCount {
    /// A location, or a group such as `edges`.
    pub(crate) name: Spanned<String>,
    pub(crate) count: u32,
}

struct ReplicasVisitor;

impl<'de> Visitor<'de> for ReplicasVisitor {
    type Value = ReplicasSpec;

    fn expecting(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str("a list of locations, or counts such as { Frankfurt = 3 }")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut names: A) -> Result<ReplicasSpec, A::Error> {
        let mut entries = Vec::new();
        while let Some(name) = names.next_element()? {
            entries.push(ReplicaCount { name, count: 1 });
        }
        Ok(ReplicasSpec { entries })
    }

    fn visit_map<A: MapAccess<'de>>(self, mut counts: A) -> Result<ReplicasSpec, A::Error> {
        let mut entries = Vec::new();
        while let Some((name, count)) = counts.next_entry()? {
            entries.push(ReplicaCount { name, count });
        }
        Ok(ReplicasSpec { entries })
    }
}

impl<'de> Deserialize<'de> for ReplicasSpec {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<ReplicasSpec, D::Error> {
        deserializer.deserialize_any(ReplicasVisitor)
    }
}

impl JsonSchema for ReplicasSpec {
    fn schema_name() -> Cow<'static, str> {
        "ReplicasSpec".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let combinations = generator.subschema_for::<CombinationsSpec>();
        json_schema!({ "anyOf": [
            { "type": "array", "items": { "type": "string" } },
            { "type": "object", "additionalProperties": { "type": "integer", "minimum": 1 } },
            combinations
        ] })
    }
}
