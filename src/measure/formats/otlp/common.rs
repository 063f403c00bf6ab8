//! The types that metrics and traces share.

use serde::Deserialize;

/// The machine or service that has sent the data.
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
    /// The text of the first of these attributes that is present.
    pub(super) fn text(&self, keys: &[&str]) -> Option<&str> {
        self.find(keys)?.text.as_deref()
    }

    /// The HTTP response status.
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

/// An integer of 64 bits, with or without a sign.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(try_from = "WrittenInteger")]
pub(super) struct Integer(i128);

impl Integer {
    pub(super) fn unsigned(self) -> Option<u64> {
        self.0.try_into().ok()
    }
}

/// The encoding asks for text, because JavaScript would round the number. Not all writers obey.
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

/// A value of an enumeration, by its number or its name.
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
