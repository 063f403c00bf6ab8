//! Schema lookups that determine whether a patch merges into a value or replaces it.
//!
//! Standard JSON Schema can't express every merge rule, so the schema adds three keywords:
//!
//! - `x-whole` marks an atomic table, whose entries only make sense together, such as the `mix`
//!   weights.
//! - `x-replaces` lists the sibling keys that are mutually exclusive with a key.
//! - `x-short-for` lists the table keys that a shorthand value sets. For example, `keys = 40` sets
//!   `count`, and `service = "4ms"` sets `read` and `write`.

use std::sync::LazyLock;

use serde_json::Value as Json;

use edgelag_base::dist::PercentileKey;

use crate::text::{Node, Table, element_index};

static SCHEMA: LazyLock<Json> =
    LazyLock::new(|| serde_json::from_str(crate::SCHEMA).expect("the schema is valid JSON"));

/// The forms that the schema allows at one scenario path. Empty if the path is unknown.
#[derive(Clone, Default)]
pub(super) struct Shape {
    /// The value's schema, plus all subschemas reachable through `$ref`, `allOf`, `anyOf`, and
    /// `oneOf`.
    forms: Vec<&'static Json>,
}

impl Shape {
    /// Returns the shape of the scenario's root table.
    pub(super) fn scenario() -> Shape {
        let mut shape = Shape::default();
        shape.add_forms(&SCHEMA);
        shape
    }

    /// Returns the schema for a `[namespace.NAME]` table.
    pub(super) fn namespace() -> Shape {
        Shape::scenario().child("namespace").child("NAME")
    }

    fn add_forms(&mut self, schema: &'static Json) {
        self.forms.push(schema);

        if let Some(reference) = schema["$ref"].as_str()
            && let Some(target) = SCHEMA.pointer(reference.trim_start_matches('#'))
        {
            self.add_forms(target);
        }
        for keyword in ["allOf", "anyOf", "oneOf"] {
            for subschema in schema[keyword].as_array().into_iter().flatten() {
                self.add_forms(subschema);
            }
        }
    }

    /// Returns the shape of the table entry or array element at `key`.
    pub(super) fn child(&self, key: &str) -> Shape {
        let mut child = Shape::default();
        for form in &self.forms {
            if let Some(schema) = entry_schema(form, key) {
                child.add_forms(schema);
            } else if form["items"].is_object() && element_index(key).is_some() {
                child.add_forms(&form["items"]);
            }
        }
        child
    }

    /// Iterates over this table's schema-defined keys, which excludes user-chosen names.
    pub(super) fn fields(&self) -> impl Iterator<Item = &'static str> {
        self.forms.iter().flat_map(|form| field_names(form))
    }

    pub(super) fn has_field(&self, key: &str) -> bool {
        self.forms
            .iter()
            .any(|form| !form["properties"][key].is_null())
    }

    /// Returns the fields that can be set in `table` without displacing its other entries.
    pub(super) fn compatible_fields(&self, table: &Table) -> Vec<&'static str> {
        let keys: Vec<&str> = table.iter().map(|entry| entry.key.as_str()).collect();
        self.mergeable_forms(&keys).flat_map(field_names).collect()
    }

    /// Returns true if `overlay` can be merged into `base` key by key. Atomic tables can't be
    /// merged, nor can tables for different enum variants.
    pub(super) fn can_merge(&self, base: &Table, overlay: &Table) -> bool {
        if self.table_forms().next().is_none() {
            return true;
        }

        let entries = base.iter().chain(overlay);
        let keys: Vec<&str> = entries.map(|entry| entry.key.as_str()).collect();
        self.mergeable_forms(&keys).next().is_some()
    }

    /// Returns true if `key` belongs to an atomic table, which can't be edited key by key.
    pub(super) fn is_in_atomic_table(&self, key: &str) -> bool {
        self.is_known(key) && self.mergeable_forms(&[key]).next().is_none()
    }

    /// Returns true if the named schema type, such as `Duration`, is allowed here.
    pub(super) fn accepts(&self, definition: &str) -> bool {
        self.forms.contains(&&SCHEMA["definitions"][definition])
    }

    /// Returns true if the schema allows integers here, but not floats.
    pub(super) fn is_integer(&self) -> bool {
        let allows = |name: &str| {
            self.forms.iter().any(|form| match &form["type"] {
                Json::Array(names) => names.iter().any(|allowed| allowed == name),
                type_name => type_name == name,
            })
        };
        allows("integer") && !allows("number")
    }

    /// Returns true if the schema allows a list here, but not a table.
    pub(super) fn is_list(&self) -> bool {
        self.table_forms().next().is_none()
            && self.forms.iter().any(|form| form["items"].is_object())
    }

    /// Iterates over the sibling keys that are mutually exclusive with this value.
    pub(super) fn replaced_keys(&self) -> impl Iterator<Item = &'static str> + use<> {
        let keys = self.keyword("x-replaces").and_then(Json::as_array);
        keys.into_iter().flatten().filter_map(Json::as_str)
    }

    /// Returns the table keys that a shorthand value sets, or an empty list if there is no
    /// shorthand.
    pub(super) fn shorthand_keys(&self) -> Vec<&'static str> {
        match self.keyword("x-short-for") {
            Some(Json::Array(keys)) => keys.iter().filter_map(Json::as_str).collect(),
            key => key.and_then(Json::as_str).into_iter().collect(),
        }
    }

    /// Returns true if `value` uses the full table syntax instead of the shorthand.
    pub(super) fn is_long_form(&self, value: &Node) -> bool {
        let Some(table) = value.as_table().filter(|table| !table.is_empty()) else {
            return false;
        };
        let mut keys = self.shorthand_keys();
        keys.extend(table.iter().map(|entry| entry.key.as_str()));
        self.mergeable_forms(&keys).next().is_some()
    }

    fn keyword(&self, name: &str) -> Option<&'static Json> {
        self.forms.iter().find_map(|form| form.get(name))
    }

    fn is_known(&self, key: &str) -> bool {
        self.forms
            .iter()
            .any(|form| entry_schema(form, key).is_some())
    }

    fn table_forms(&self) -> impl Iterator<Item = &'static Json> {
        const KEYWORDS: [&str; 3] = ["properties", "patternProperties", "additionalProperties"];

        let is_table = |form: &&Json| KEYWORDS.iter().any(|&keyword| form[keyword].is_object());
        self.forms.iter().copied().filter(is_table)
    }

    /// Iterates over the non-atomic table forms that allow every key in `keys`.
    ///
    /// Unknown keys are ignored so that a typo can't turn a merge into a replacement. The
    /// misspelled key stays in the table, and deserialization reports it.
    fn mergeable_forms(&self, keys: &[&str]) -> impl Iterator<Item = &'static Json> {
        let is_atomic = self.keyword("x-whole").is_some();
        self.table_forms().filter(move |form| {
            let allows = |key: &&str| entry_schema(form, key).is_some() || !self.is_known(key);
            !is_atomic && !is_numeric_map(form) && keys.iter().all(allows)
        })
    }
}

fn field_names(form: &'static Json) -> impl Iterator<Item = &'static str> {
    let properties = form["properties"].as_object();
    properties
        .into_iter()
        .flatten()
        .map(|(key, _)| key.as_str())
}

/// Looks up `key`'s schema in the table schema `form`. Returns `None` if `form` doesn't allow the
/// key.
fn entry_schema(form: &'static Json, key: &str) -> Option<&'static Json> {
    if let Some(field) = form["properties"].get(key) {
        return Some(field);
    }
    // The schema only uses `patternProperties` for percentile keys such as `p99`.
    if let Some(patterns) = form["patternProperties"].as_object() {
        return PercentileKey::parse(key).and(patterns.values().next());
    }
    form.get("additionalProperties")
        .filter(|schema| schema.is_object())
}

/// Returns true if `form` is a map of per-location weights or counts. Patches replace these maps
/// wholesale, just like location lists.
fn is_numeric_map(form: &Json) -> bool {
    let entry_type = form["additionalProperties"]["type"].as_str();
    matches!(entry_type, Some("number" | "integer"))
}
