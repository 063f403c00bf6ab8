//! What the JSON Schema says about a value, as far as patches need to know it.
//!
//! Three extension keywords declare what the structure of the schema does not show:
//!
//! - `x-whole`: the entries of this table only make sense together, like the weights of `mix`.
//! - `x-replaces`: the sibling keys that this key is an alternative to.
//! - `x-short-for`: any other value is short for these keys of the table. For example, `keys = 40`
//!   sets `count`, and `service = "4ms"` sets `read` and `write`.

use std::sync::LazyLock;

use serde_json::Value as Json;

use edgelag_base::dist::PercentileKey;

use crate::text::{Node, Table, element_index};

static SCHEMA: LazyLock<Json> =
    LazyLock::new(|| serde_json::from_str(crate::SCHEMA).expect("the schema is valid JSON"));

/// The forms that the value at one path of a scenario can take. An unknown path has none.
#[derive(Clone, Default)]
pub(super) struct Shape {
    /// The schema of the value, and every schema that it refers to for the same value.
    forms: Vec<&'static Json>,
}

impl Shape {
    /// The shape of a whole scenario.
    pub(super) fn scenario() -> Shape {
        let mut shape = Shape::default();
        shape.add_forms(&SCHEMA);
        shape
    }

    /// The shape of `[namespace.NAME]`.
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

    /// The shape of the entry or element that `key` names.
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

    /// The keys that edgelag defines for this table, as opposed to names that users choose.
    pub(super) fn fields(&self) -> impl Iterator<Item = &'static str> {
        self.forms.iter().flat_map(|form| field_names(form))
    }

    pub(super) fn has_field(&self, key: &str) -> bool {
        self.forms
            .iter()
            .any(|form| !form["properties"][key].is_null())
    }

    /// The fields that `table` could get without losing an entry.
    pub(super) fn compatible_fields(&self, table: &Table) -> Vec<&'static str> {
        let keys: Vec<&str> = table.iter().map(|entry| entry.key.as_str()).collect();
        self.mergeable_forms(&keys).flat_map(field_names).collect()
    }

    /// Whether the entries of two tables can be combined. They cannot if the tables select
    /// different alternatives, or if they are replaced as a whole.
    pub(super) fn can_merge(&self, base: &Table, overlay: &Table) -> bool {
        if self.table_forms().next().is_none() {
            return true;
        }

        let entries = base.iter().chain(overlay);
        let keys: Vec<&str> = entries.map(|entry| entry.key.as_str()).collect();
        self.mergeable_forms(&keys).next().is_some()
    }

    /// Whether `key` is an entry of a table that can only be replaced as a whole.
    pub(super) fn is_in_atomic_table(&self, key: &str) -> bool {
        self.is_known(key) && self.mergeable_forms(&[key]).next().is_none()
    }

    /// Whether the value can be of a type that the schema defines, such as `Duration`.
    pub(super) fn accepts(&self, definition: &str) -> bool {
        self.forms.contains(&&SCHEMA["definitions"][definition])
    }

    /// Whether a number here must be whole.
    pub(super) fn is_integer(&self) -> bool {
        let allows = |name: &str| {
            self.forms.iter().any(|form| match &form["type"] {
                Json::Array(names) => names.iter().any(|allowed| allowed == name),
                type_name => type_name == name,
            })
        };
        allows("integer") && !allows("number")
    }

    /// Whether the value can only be a list.
    pub(super) fn is_list(&self) -> bool {
        self.table_forms().next().is_none()
            && self.forms.iter().any(|form| form["items"].is_object())
    }

    /// The sibling keys that this value is an alternative to.
    pub(super) fn replaced_keys(&self) -> impl Iterator<Item = &'static str> + use<> {
        let keys = self.keyword("x-replaces").and_then(Json::as_array);
        keys.into_iter().flatten().filter_map(Json::as_str)
    }

    /// The keys of the table that the short form stands for; none if there is no short form.
    pub(super) fn shorthand_keys(&self) -> Vec<&'static str> {
        match self.keyword("x-short-for") {
            Some(Json::Array(keys)) => keys.iter().filter_map(Json::as_str).collect(),
            key => key.and_then(Json::as_str).into_iter().collect(),
        }
    }

    /// Whether a value is the table that a short form stands for.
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

    /// The forms that can be edited key by key, and that allow all these keys.
    ///
    /// Unknown keys count for nothing, so a typo never decides what is replaced. It stays in the
    /// table and is reported when the scenario is deserialized.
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

/// The schema of the entry `key` in one form of a table; `None` if that form has no such key.
fn entry_schema(form: &'static Json, key: &str) -> Option<&'static Json> {
    if let Some(field) = form["properties"].get(key) {
        return Some(field);
    }
    // Percentiles such as `p99` are the only keys that follow a pattern.
    if let Some(patterns) = form["patternProperties"].as_object() {
        return PercentileKey::parse(key).and(patterns.values().next());
    }
    form.get("additionalProperties")
        .filter(|schema| schema.is_object())
}

/// Whether a table has a weight or a count for each of some locations. Like a list of locations, it
/// is replaced as a whole.
fn is_numeric_map(form: &Json) -> bool {
    let entry_type = form["additionalProperties"]["type"].as_str();
    matches!(entry_type, Some("number" | "integer"))
}
