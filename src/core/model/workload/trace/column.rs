//! A reference to a column of a trace, by name or number.

use std::borrow::Cow;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{Deserialize, Deserializer, Error, Visitor};

/// A column of a trace.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Column {
    /// By the name in the first line.
    Name(String),
    /// By number, from 1.
    Number(usize),
}

struct ColumnVisitor;

impl Visitor<'_> for ColumnVisitor {
    type Value = Column;

    fn expecting(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str("the name or the number of a column")
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<Column, E> {
        Ok(Column::Name(name.to_owned()))
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<Column, E> {
        match usize::try_from(number) {
            Ok(number) if number > 0 => Ok(Column::Number(number)),
            _ => Err(E::custom(format!(
                "invalid column number {number}\nhelp: column numbers start at 1"
            ))),
        }
    }
}

impl<'de> Deserialize<'de> for Column {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Column, D::Error> {
        deserializer.deserialize_any(ColumnVisitor)
    }
}

impl JsonSchema for Column {
    fn schema_name() -> Cow<'static, str> {
        "Column".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "anyOf": [{ "type": "string" }, { "type": "integer", "minimum": 1 }] })
    }
}
