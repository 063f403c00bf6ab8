//! OTLP types shared by the metric and trace parsers.

use serde::Deserialize;

/// The host or service that emitted the telemetry.
#[derive(Clone, Default, Deserialize)]
pub(super) struct Resource {
    #[serde(default)]
    pub(super) attributes: Attributes,
}

impl Resource {
    pub(super) fn location_name(&self) -> Option<&str> {
        self.attributes
            .text(&["cloud.region", "cloud.availability_zone", "host.name"])
    }
}

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
pub(super) struct Attributes(Vec<Attribute>);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
struct Attribute {
    key: String,
    #[serde(default)]
    value: AnyValue,
}

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
struct AnyValue {
    #[serde(rename = "stringValue")]
    text: Option<String>,
    #[serde(rename = "intValue")]
    integer: Option<Integer>,
    #[serde(rename = "boolValue")]
    flag: Option<bool>,
}

impl Attributes {
    /// Looks up `keys` in order and returns the first match's value, if it is a string.
    pub(super) fn text(&self, keys: &[&str]) -> Option<&str> {
        self.find(keys)?.text.as_deref()
    }

    /// Returns the HTTP response status code, if present.
    pub(super) fn status(&self) -> Option<u16> {
        let value = self.find(&["http.response.status_code", "http.status_code"])?;
        match &value.text {
            Some(text) => text.parse().ok(),
            None => value.integer?.0.try_into().ok(),
        }
    }

    fn find(&self, keys: &[&str]) -> Option<&AnyValue> {
        keys.iter().find_map(|key| {
            let attribute = self.0.iter().find(|attribute| attribute.key == *key)?;
            Some(&attribute.value)
        })
    }
}

/// A signed or unsigned 64-bit integer.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(try_from = "WrittenInteger")]
pub(super) struct Integer(i128);

impl Integer {
    pub(super) fn unsigned(self) -> Option<u64> {
        self.0.try_into().ok()
    }
}

/// An integer's JSON representation. OTLP specifies strings because JavaScript numbers lose
/// precision, but some exporters emit numbers anyway.
#[derive(Deserialize)]
#[serde(untagged, expecting = "an integer")]
enum WrittenInteger {
    Signed(i64),
    Unsigned(u64),
    Text(String),
}

impl TryFrom<WrittenInteger> for Integer {
    type Error = std::num::ParseIntError;

    fn try_from(raw: WrittenInteger) -> Result<Integer, Self::Error> {
        Ok(Integer(match raw {
            WrittenInteger::Signed(number) => number.into(),
            WrittenInteger::Unsigned(number) => number.into(),
            WrittenInteger::Text(text) => text.parse()?,
        }))
    }
}

/// A protobuf enum value, encoded as either its number or its name.
#[derive(Deserialize)]
#[serde(untagged, expecting = "a number or a name")]
pub(super) enum EnumValue {
    Number(u32),
    Name(String),
}

impl EnumValue {
    pub(super) fn is(&self, number: u32, name: &str) -> bool {
        match self {
            EnumValue::Number(value) => *value == number,
            EnumValue::Name(value) => value == name,
        }
    }
}
