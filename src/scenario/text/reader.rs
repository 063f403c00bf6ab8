//! A serde deserializer for the tree, whose errors have places.

use std::collections::BTreeMap;

use edgelag_core::base::Problem;
use serde::Deserializer;
use serde::de::DeserializeOwned;
use serde::de::value::{self, StrDeserializer};
use serde::de::{
    DeserializeSeed, EnumAccess, IntoDeserializer, MapAccess, SeqAccess, Unexpected, VariantAccess,
    Visitor,
};
use serde::forward_to_deserialize_any;
use serde_spanned::de::{SpannedDeserializer, is_spanned};

use super::read_error::{Kind, ReadError, Step};
use super::tree::{Entry, Node, Table, Value};

type ReadResult<T> = Result<T, ReadError>;

/// A node, without the parts below it that are already reported as errors.
#[derive(Clone, Copy)]
pub(crate) struct Reader<'a> {
    node: &'a Node,
    skipped: &'a Skipped,
}

impl<'a> Reader<'a> {
    pub(crate) fn new(node: &'a Node, skipped: &'a Skipped) -> Self {
        Self { node, skipped }
    }

    fn entries(self, table: &'a Table) -> Entries<'a> {
        Entries {
            table,
            skipped: self.skipped,
            next: 0,
        }
    }

    /// The only entry of a table that selects one of several alternatives.
    fn alternative(
        self,
        table: &'a Table,
        known: &'static [&'static str],
    ) -> ReadResult<Alternative<'a>> {
        let mut present = (0..)
            .zip(table)
            .filter(|&(index, _)| !self.skipped.is_lost(index));
        let Some((index, entry)) = present.next() else {
            let error = ReadError::mismatch(expected_choices(known), "an empty table");
            return Err(error.at(&self.node.span));
        };
        if let Some((second, other)) = present.next() {
            check_key((index, entry), known)?;
            check_key((second, other), known)?;
            let error = ReadError::new(Kind::SeveralChoices(entry.key_span.clone()));
            return Err(error.at(&other.key_span));
        }
        Ok(Alternative {
            entry,
            index,
            skipped: self.skipped.at(index),
        })
    }
}

/// Parses a quantity with its unit, such as `30s`, outside of a document.
///
/// # Errors
/// The text is no valid `T`.
pub fn parse_quantity<T: DeserializeOwned>(text: &str) -> Result<T, Problem> {
    T::deserialize(StrDeserializer::<value::Error>::new(text))
        .map_err(|error| Problem::from_displayed(&error.to_string()))
}

/// Unknown keys are errors in every struct, even without `deny_unknown_fields`.
fn check_key((index, entry): (usize, &Entry), known: &'static [&'static str]) -> ReadResult<()> {
    if known.contains(&entry.key.as_str()) {
        return Ok(());
    }
    let error = ReadError::new(Kind::UnknownKey {
        name: entry.key.clone(),
        known,
    });
    Err(error.at(&entry.key_span).within(index, false))
}

fn expected_choices(known: &[&str]) -> String {
    match known {
        [only] => format!("`{only}`"),
        _ => format!("one of `{}`", known.join("`, `")),
    }
}

impl<'de> Deserializer<'de> for Reader<'_> {
    type Error = ReadError;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> ReadResult<V::Value> {
        let result = match &self.node.value {
            Value::String(text) => visitor.visit_str(text),
            Value::Integer(number) => visitor.visit_i64(*number),
            Value::Float(number) => visitor.visit_f64(*number),
            Value::Boolean(flag) => visitor.visit_bool(*flag),
            Value::Datetime(_) => Err(serde::de::Error::invalid_type(
                Unexpected::Other("a date"),
                &visitor,
            )),
            Value::Array(items) => visitor.visit_seq(Items {
                items,
                skipped: self.skipped,
                next: 0,
            }),
            Value::Table(table) => visitor.visit_map(self.entries(table)),
        };
        result.map_err(|error| error.at(&self.node.span))
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> ReadResult<V::Value> {
        visitor.visit_some(self)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        visitor: V,
    ) -> ReadResult<V::Value> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> ReadResult<V::Value> {
        if is_spanned(name) {
            let span = self.node.span.clone();
            return visitor.visit_map(SpannedDeserializer::new(self, span));
        }
        let Value::Table(table) = &self.node.value else {
            let found = self.node.value.kind().to_owned();
            return Err(ReadError::new(Kind::NoTable {
                keys: fields,
                found,
            })
            .at(&self.node.span));
        };
        let mut present = (0..)
            .zip(table)
            .filter(|&(index, _)| !self.skipped.is_lost(index));
        present.try_for_each(|entry| check_key(entry, fields))?;
        visitor
            .visit_map(self.entries(table))
            .map_err(|error| error.at(&self.node.span))
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> ReadResult<V::Value> {
        let result = match &self.node.value {
            Value::String(text) => visitor.visit_enum(BareChoice(text)),
            Value::Table(table) => visitor.visit_enum(self.alternative(table, variants)?),
            _ => Err(ReadError::mismatch(
                expected_choices(variants),
                self.node.value.kind(),
            )),
        };
        result.map_err(|error| error.at(&self.node.span))
    }

    /// TOML has dates without quotes. Where a text is expected, they are texts.
    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> ReadResult<V::Value> {
        match &self.node.value {
            Value::Datetime(date) => visitor.visit_string(date.to_string()),
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> ReadResult<V::Value> {
        visitor.visit_unit()
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str bytes byte_buf unit
        unit_struct seq tuple tuple_struct map identifier
    }
}

impl IntoDeserializer<'_, ReadError> for Reader<'_> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

struct Items<'a> {
    items: &'a [Node],
    skipped: &'a Skipped,
    next: usize,
}

impl<'de> SeqAccess<'de> for Items<'_> {
    type Error = ReadError;

    fn next_element_seed<T: DeserializeSeed<'de>>(
        &mut self,
        seed: T,
    ) -> ReadResult<Option<T::Value>> {
        while self.skipped.is_lost(self.next) {
            self.next += 1;
        }
        let Some(node) = self.items.get(self.next) else {
            return Ok(None);
        };
        let index = self.next;
        self.next += 1;
        seed.deserialize(Reader::new(node, self.skipped.at(index)))
            .map(Some)
            .map_err(|error| error.at(&node.span).within(index, false))
    }
}

struct Entries<'a> {
    table: &'a Table,
    skipped: &'a Skipped,
    next: usize,
}

impl<'de> MapAccess<'de> for Entries<'_> {
    type Error = ReadError;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> ReadResult<Option<K::Value>> {
        let is_missing =
            |index| self.skipped.is_lost(index) || self.table.entry(index).node.is_off();
        let Some(index) = (self.next..self.table.len()).find(|&index| !is_missing(index)) else {
            return Ok(None);
        };
        self.next = index;
        let entry = self.table.entry(index);
        seed.deserialize(KeyReader(entry))
            .map(Some)
            .map_err(|error| error.on_key(&entry.key_span).within(index, false))
    }

    fn next_value_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> ReadResult<T::Value> {
        let index = self.next;
        let node = &self.table.entry(index).node;
        self.next += 1;
        seed.deserialize(Reader::new(node, self.skipped.at(index)))
            .map_err(|error| error.at(&node.span).within(index, false))
    }
}

struct KeyReader<'a>(&'a Entry);

impl<'de> Deserializer<'de> for KeyReader<'_> {
    type Error = ReadError;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> ReadResult<V::Value> {
        visitor.visit_str(&self.0.key)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        visitor: V,
    ) -> ReadResult<V::Value> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        _fields: &'static [&'static str],
        visitor: V,
    ) -> ReadResult<V::Value> {
        if is_spanned(name) {
            let key: StrDeserializer<'_, ReadError> = self.0.key.as_str().into_deserializer();
            return visitor.visit_map(SpannedDeserializer::new(key, self.0.key_span.clone()));
        }
        self.deserialize_any(visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _name: &'static str,
        _variants: &'static [&'static str],
        visitor: V,
    ) -> ReadResult<V::Value> {
        visitor.visit_enum(BareChoice(&self.0.key))
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option
        unit unit_struct seq tuple tuple_struct map identifier ignored_any
    }
}

/// An alternative without a value, such as `"lru"`.
struct BareChoice<'a>(&'a str);

impl BareChoice<'_> {
    fn needs_value<T>(self) -> ReadResult<T> {
        let message = format!(
            "the choice `{0}` needs a value\nhelp: write {{ {0} = … }}",
            self.0
        );
        Err(ReadError::new(Kind::Other(message)))
    }
}

impl<'de> EnumAccess<'de> for BareChoice<'_> {
    type Error = ReadError;
    type Variant = Self;

    fn variant_seed<V: DeserializeSeed<'de>>(self, seed: V) -> ReadResult<(V::Value, Self)> {
        Ok((
            seed.deserialize(StrDeserializer::<ReadError>::new(self.0))?,
            self,
        ))
    }
}

impl<'de> VariantAccess<'de> for BareChoice<'_> {
    type Error = ReadError;

    fn unit_variant(self) -> ReadResult<()> {
        Ok(())
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, _seed: T) -> ReadResult<T::Value> {
        self.needs_value()
    }

    fn tuple_variant<V: Visitor<'de>>(self, _length: usize, _visitor: V) -> ReadResult<V::Value> {
        self.needs_value()
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        _fields: &'static [&'static str],
        _visitor: V,
    ) -> ReadResult<V::Value> {
        self.needs_value()
    }
}

/// An alternative with a value, such as `{ zipf = 0.99 }`.
struct Alternative<'a> {
    entry: &'a Entry,
    index: usize,
    skipped: &'a Skipped,
}

impl<'a> Alternative<'a> {
    fn read<T>(self, read: impl FnOnce(Reader<'a>) -> ReadResult<T>) -> ReadResult<T> {
        let node = &self.entry.node;
        read(Reader::new(node, self.skipped))
            .map_err(|error| error.at(&node.span).within(self.index, true))
    }
}

impl<'de> EnumAccess<'de> for Alternative<'_> {
    type Error = ReadError;
    type Variant = Self;

    fn variant_seed<V: DeserializeSeed<'de>>(self, seed: V) -> ReadResult<(V::Value, Self)> {
        let result = seed.deserialize(KeyReader(self.entry));
        let choice = result.map_err(|error| error.at(&self.entry.key_span))?;
        Ok((choice, self))
    }
}

impl<'de> VariantAccess<'de> for Alternative<'_> {
    type Error = ReadError;

    fn unit_variant(self) -> ReadResult<()> {
        let choice = &self.entry.key;
        self.read(|reader| match &reader.node.value {
            Value::Table(table) if table.is_empty() => Ok(()),
            _ => {
                let message =
                    format!("the choice `{choice}` takes no value\nhelp: write \"{choice}\"");
                Err(ReadError::new(Kind::Other(message)))
            }
        })
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> ReadResult<T::Value> {
        self.read(|reader| seed.deserialize(reader))
    }

    fn tuple_variant<V: Visitor<'de>>(self, _length: usize, visitor: V) -> ReadResult<V::Value> {
        self.read(|reader| reader.deserialize_seq(visitor))
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> ReadResult<V::Value> {
        self.read(|reader| reader.deserialize_struct("", fields, visitor))
    }
}

/// The parts to skip, as a tree of positions in the document.
#[derive(Debug, Default)]
pub(crate) struct Skipped {
    /// Whether the whole node is skipped.
    pub(super) whole: bool,
    /// The known key that a misspelt key probably stands for.
    pub(super) meant: Option<&'static str>,
    /// Skipped parts of the node, by the index of their entry or element.
    pub(super) below: BTreeMap<usize, Skipped>,
}

impl Skipped {
    pub(crate) fn at(&self, index: usize) -> &Skipped {
        static NOTHING: Skipped = Skipped {
            whole: false,
            meant: None,
            below: BTreeMap::new(),
        };
        self.below.get(&index).unwrap_or(&NOTHING)
    }

    /// Whether the entry or element at `index` is skipped completely.
    pub(crate) fn is_lost(&self, index: usize) -> bool {
        self.at(index).whole
    }

    pub(crate) fn find(&self, path: &[Step]) -> &Skipped {
        path.iter()
            .fold(self, |skipped, step| skipped.at(step.index))
    }

    /// Marks the node at the path; returns false if it was already marked.
    pub(crate) fn mark(&mut self, path: &[Step], meant: Option<&'static str>) -> bool {
        let entry = path.iter().fold(self, |skipped, step| {
            skipped.below.entry(step.index).or_default()
        });
        entry.meant = meant;
        !std::mem::replace(&mut entry.whole, true)
    }
}
