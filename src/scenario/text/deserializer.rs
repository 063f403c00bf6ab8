//! A serde deserializer over the document tree that attaches source spans to errors.
//!
//! serde errors start out with no position. As an error propagates toward the root, the innermost
//! node supplies the span, and each enclosing table or array adds a path step.

use serde::de::value::StrDeserializer;
use serde::de::{
    DeserializeOwned, DeserializeSeed, EnumAccess, Error, IntoDeserializer, MapAccess, SeqAccess,
    Unexpected, VariantAccess, Visitor,
};
use serde::{Deserializer, forward_to_deserialize_any};
use serde_spanned::de::{SpannedDeserializer, is_spanned};

use edgelag_base::InputError;
use edgelag_base::math::normalize_zero;

use super::read_error::{ReadError, ReadErrorKind};
use super::skipped::SkipSet;
use super::tree::{Entry, Node, Table, Value};

/// Parses a standalone quantity with a unit, such as `30s`.
///
/// # Errors
/// Fails if `text` is not a valid `T`.
pub fn parse_quantity<T: DeserializeOwned>(text: &str) -> Result<T, InputError> {
    T::deserialize(StrDeserializer::new(text)).map_err(ReadError::into_input_error)
}

/// A deserializer for one node that skips descendants with previously reported errors.
#[derive(Clone, Copy)]
pub(super) struct NodeDeserializer<'a> {
    node: &'a Node,
    skipped: &'a SkipSet,
}

impl<'a> NodeDeserializer<'a> {
    pub(super) fn new(node: &'a Node, skipped: &'a SkipSet) -> Self {
        Self { node, skipped }
    }

    /// Returns the unskipped entries with their original indices. `table` must be this node's
    /// value.
    fn remaining_entries(self, table: &'a Table) -> impl Iterator<Item = (usize, &'a Entry)> {
        table
            .iter()
            .enumerate()
            .filter(move |&(index, _)| !self.skipped.skips_child(index))
    }

    fn table_access(self, table: &'a Table) -> TableAccess<'a> {
        TableAccess {
            table,
            skipped: self.skipped,
            next: 0,
        }
    }

    /// Interprets `table` as an externally tagged enum with the given `variants`. Fails unless the
    /// table has exactly one unskipped entry.
    fn enum_access(
        self,
        table: &'a Table,
        variants: &'static [&'static str],
    ) -> Result<TableVariant<'a>, ReadError> {
        let mut entries = self.remaining_entries(table);
        let Some((index, entry)) = entries.next() else {
            let error = ReadError::mismatch(describe_choices(variants), "an empty table");
            return Err(error.with_default_span(&self.node.span));
        };

        if let Some((second_index, second)) = entries.next() {
            // An "unknown key" error for either key takes precedence over `MultipleVariants`.
            check_key(entry, index, variants)?;
            check_key(second, second_index, variants)?;

            let first = entry.key_span.clone();
            let error = ReadError::new(ReadErrorKind::MultipleVariants { first });
            return Err(error.with_default_span(&second.key_span));
        }

        Ok(TableVariant {
            entry,
            index,
            skipped: self.skipped.child(index),
        })
    }
}

/// Rejects `entry` unless its key is in `known_keys`. The error path records `index`, the entry's
/// position in its table.
fn check_key(
    entry: &Entry,
    index: usize,
    known_keys: &'static [&'static str],
) -> Result<(), ReadError> {
    if known_keys.contains(&entry.key.as_str()) {
        return Ok(());
    }
    let error = ReadError::unknown_field(&entry.key, known_keys);
    Err(error.with_default_span(&entry.key_span).in_child(index))
}

fn describe_choices(choices: &[&str]) -> String {
    match choices {
        [only] => format!("`{only}`"),
        _ => format!("one of `{}`", choices.join("`, `")),
    }
}

impl<'de> Deserializer<'de> for NodeDeserializer<'_> {
    type Error = ReadError;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ReadError> {
        let result = match &self.node.value {
            Value::String(text) => visitor.visit_str(text),
            Value::Integer(number) => visitor.visit_i64(*number),
            Value::Float(number) => visitor.visit_f64(normalize_zero(*number)),
            Value::Boolean(flag) => visitor.visit_bool(*flag),
            Value::Datetime(_) => {
                let unexpected = Unexpected::Other("a date");
                Err(ReadError::invalid_type(unexpected, &visitor))
            }
            Value::Array(items) => visitor.visit_seq(ArrayAccess {
                items,
                skipped: self.skipped,
                next: 0,
            }),
            Value::Table(table) => {
                let mut access = self.table_access(table);
                visitor
                    .visit_map(&mut access)
                    .map_err(|error| access.locate_unknown_key(error))
            }
        };
        result.map_err(|error| error.with_default_span(&self.node.span))
    }

    /// Always visits `Some`, since TOML has no null.
    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ReadError> {
        visitor.visit_some(self)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        visitor: V,
    ) -> Result<V::Value, ReadError> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, ReadError> {
        // `Spanned<T>` requests its span by posing as a struct with a magic name.
        if is_spanned(name) {
            return visitor.visit_map(SpannedDeserializer::new(self, self.node.span.clone()));
        }

        let Value::Table(table) = &self.node.value else {
            let error = ReadError::new(ReadErrorKind::NotATable {
                keys: fields,
                found: self.node.value.kind(),
            });
            return Err(error.with_default_span(&self.node.span));
        };

        // Reject unknown keys whether or not the struct has `deny_unknown_fields`.
        for (index, entry) in self.remaining_entries(table) {
            check_key(entry, index, fields)?;
        }

        visitor
            .visit_map(self.table_access(table))
            .map_err(|error| error.with_default_span(&self.node.span))
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, ReadError> {
        let result = match &self.node.value {
            Value::String(name) => visitor.visit_enum(BareVariant { name }),
            Value::Table(table) => visitor.visit_enum(self.enum_access(table, variants)?),
            other => Err(ReadError::mismatch(
                describe_choices(variants),
                other.kind(),
            )),
        };
        result.map_err(|error| error.with_default_span(&self.node.span))
    }

    /// Coerces dates to strings, since TOML parses an unquoted `2025-06-12` as a date even when the
    /// user meant a string.
    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ReadError> {
        match &self.node.value {
            Value::Datetime(date) => visitor.visit_string(date.to_string()),
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ReadError> {
        visitor.visit_unit()
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str bytes byte_buf unit
        unit_struct seq tuple tuple_struct map identifier
    }
}

impl IntoDeserializer<'_, ReadError> for NodeDeserializer<'_> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

/// A serde cursor over an array, omitting the elements in `skipped`.
struct ArrayAccess<'a> {
    items: &'a [Node],
    skipped: &'a SkipSet,
    /// Index of the next unread element.
    next: usize,
}

impl<'de> SeqAccess<'de> for ArrayAccess<'_> {
    type Error = ReadError;

    fn next_element_seed<T: DeserializeSeed<'de>>(
        &mut self,
        seed: T,
    ) -> Result<Option<T::Value>, ReadError> {
        while self.skipped.skips_child(self.next) {
            self.next += 1;
        }
        let index = self.next;
        let Some(node) = self.items.get(index) else {
            return Ok(None);
        };
        self.next += 1;

        seed.deserialize(NodeDeserializer::new(node, self.skipped.child(index)))
            .map(Some)
            .map_err(|error| error.with_default_span(&node.span).in_child(index))
    }
}

/// A serde cursor over a table's entries, excluding those that are skipped or set to `"off"`.
struct TableAccess<'a> {
    table: &'a Table,
    skipped: &'a SkipSet,
    /// Index of the next entry. It advances only after serde reads the entry's value.
    next: usize,
}

impl TableAccess<'_> {
    /// Points an unknown-key or unknown-variant error at the current key, unless the error already
    /// has a path. `PeekedMap` replays a table's first key as a plain string, so errors about that
    /// key arrive without a span.
    fn locate_unknown_key(&self, error: ReadError) -> ReadError {
        let is_unknown = matches!(
            error.kind(),
            ReadErrorKind::UnknownKey { .. } | ReadErrorKind::UnknownVariant { .. }
        );
        if !is_unknown || !error.path().is_empty() || self.next >= self.table.len() {
            return error;
        }
        error
            .in_key(&self.table.entry_at(self.next).key_span)
            .in_child(self.next)
    }

    fn is_present(&self, index: usize) -> bool {
        !self.skipped.skips_child(index) && !self.table.entry_at(index).node.is_off()
    }
}

impl<'de> MapAccess<'de> for TableAccess<'_> {
    type Error = ReadError;

    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, ReadError> {
        let mut unread = self.next..self.table.len();
        let Some(index) = unread.find(|&index| self.is_present(index)) else {
            return Ok(None);
        };
        self.next = index;

        let entry = self.table.entry_at(index);
        seed.deserialize(KeyDeserializer { entry })
            .map(Some)
            .map_err(|error| error.in_key(&entry.key_span).in_child(index))
    }

    fn next_value_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<T::Value, ReadError> {
        let index = self.next;
        self.next += 1;

        let node = &self.table.entry_at(index).node;
        seed.deserialize(NodeDeserializer::new(node, self.skipped.child(index)))
            .map_err(|error| error.with_default_span(&node.span).in_child(index))
    }
}

/// A deserializer that reads a table key as a string, a spanned string, or an enum variant name.
struct KeyDeserializer<'a> {
    entry: &'a Entry,
}

impl<'de> Deserializer<'de> for KeyDeserializer<'_> {
    type Error = ReadError;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ReadError> {
        visitor.visit_str(&self.entry.key)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        visitor: V,
    ) -> Result<V::Value, ReadError> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        _fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, ReadError> {
        if is_spanned(name) {
            let key = StrDeserializer::<ReadError>::new(&self.entry.key);
            return visitor.visit_map(SpannedDeserializer::new(key, self.entry.key_span.clone()));
        }
        self.deserialize_any(visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _name: &'static str,
        _variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, ReadError> {
        let name = &self.entry.key;
        visitor.visit_enum(BareVariant { name })
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option
        unit unit_struct seq tuple tuple_struct map identifier ignored_any
    }
}

/// An enum variant written as a plain string, such as `"lru"`.
struct BareVariant<'a> {
    name: &'a str,
}

impl BareVariant<'_> {
    fn missing_value_error(&self) -> ReadError {
        let name = self.name;
        InputError::new(format!("the choice `{name}` needs a value"))
            .help(format!("use {{ {name} = … }}"))
            .into()
    }
}

impl<'de> EnumAccess<'de> for BareVariant<'_> {
    type Error = ReadError;
    type Variant = Self;

    fn variant_seed<V: DeserializeSeed<'de>>(self, seed: V) -> Result<(V::Value, Self), ReadError> {
        let variant = seed.deserialize(StrDeserializer::<ReadError>::new(self.name))?;
        Ok((variant, self))
    }
}

/// Deserializes the variant's omitted payload: an `Option` becomes `None`, and any other type
/// fails.
impl<'de> Deserializer<'de> for BareVariant<'_> {
    type Error = ReadError;

    fn deserialize_any<V: Visitor<'de>>(self, _visitor: V) -> Result<V::Value, ReadError> {
        Err(self.missing_value_error())
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ReadError> {
        visitor.visit_none()
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf unit
        unit_struct newtype_struct seq tuple tuple_struct map struct enum identifier ignored_any
    }
}

impl<'de> VariantAccess<'de> for BareVariant<'_> {
    type Error = ReadError;

    fn unit_variant(self) -> Result<(), ReadError> {
        Ok(())
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Result<T::Value, ReadError> {
        seed.deserialize(self)
    }

    fn tuple_variant<V: Visitor<'de>>(
        self,
        _length: usize,
        _visitor: V,
    ) -> Result<V::Value, ReadError> {
        Err(self.missing_value_error())
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        _fields: &'static [&'static str],
        _visitor: V,
    ) -> Result<V::Value, ReadError> {
        Err(self.missing_value_error())
    }
}

/// An enum variant written as a single-entry table, such as `{ zipf = 0.99 }`.
struct TableVariant<'a> {
    entry: &'a Entry,
    /// The entry's index in its table. Nonzero if skipped entries precede it.
    index: usize,
    /// The parts of the variant's payload to skip.
    skipped: &'a SkipSet,
}

impl<'a> TableVariant<'a> {
    fn value(&self) -> NodeDeserializer<'a> {
        NodeDeserializer::new(&self.entry.node, self.skipped)
    }

    /// Attaches this variant's span and path step to a payload error.
    fn add_context(&self, error: ReadError) -> ReadError {
        error
            .with_default_span(&self.entry.node.span)
            .in_variant(self.index)
    }
}

impl<'de> EnumAccess<'de> for TableVariant<'_> {
    type Error = ReadError;
    type Variant = Self;

    fn variant_seed<V: DeserializeSeed<'de>>(self, seed: V) -> Result<(V::Value, Self), ReadError> {
        let variant = seed
            .deserialize(KeyDeserializer { entry: self.entry })
            .map_err(|error| error.with_default_span(&self.entry.key_span))?;
        Ok((variant, self))
    }
}

impl<'de> VariantAccess<'de> for TableVariant<'_> {
    type Error = ReadError;

    /// Accepts an empty table as the payload, so `{ lru = {} }` is equivalent to `"lru"`.
    fn unit_variant(self) -> Result<(), ReadError> {
        if self.entry.node.as_table().is_some_and(Table::is_empty) {
            return Ok(());
        }

        let name = &self.entry.key;
        let error = InputError::new(format!("the choice `{name}` takes no value"))
            .help(format!("use \"{name}\""));
        Err(self.add_context(error.into()))
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Result<T::Value, ReadError> {
        seed.deserialize(self.value())
            .map_err(|error| self.add_context(error))
    }

    fn tuple_variant<V: Visitor<'de>>(
        self,
        _length: usize,
        visitor: V,
    ) -> Result<V::Value, ReadError> {
        self.value()
            .deserialize_seq(visitor)
            .map_err(|error| self.add_context(error))
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, ReadError> {
        self.value()
            .deserialize_struct("", fields, visitor)
            .map_err(|error| self.add_context(error))
    }
}
