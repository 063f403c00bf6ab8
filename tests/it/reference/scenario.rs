//! Generates the scenario key reference from the JSON Schema.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use serde_json::{Map, Value};

use super::pages::{anchor, cell, page_header};

/// The schema name and heading for each widely used type. These types are documented once, while
/// other types get one section per key.
const SHARED_TYPES: &[(&str, &str)] = &[
    ("Duration", "Time"),
    ("DistributionOfSpan", "Time or distribution"),
    ("DistributionOfBytes", "Size or distribution"),
    ("DistSpec", "Distribution of times"),
    ("DistSpec2", "Distribution of sizes"),
    ("Bytes", "Size"),
    ("Rate", "Rate"),
    ("RateOrSchedule", "Rate or schedule"),
    ("Bandwidth", "Bandwidth"),
    ("Probability", "Probability"),
    ("Names", "One or several locations"),
    ("Money", "Money"),
];

/// A subschema to document, along with its dotted key path.
struct Section<'s> {
    path: String,
    schema: &'s Map<String, Value>,
    description: &'s str,
}

struct Writer<'s> {
    definitions: &'s Map<String, Value>,
    page: String,
    /// A stack of sections waiting to be written.
    pending: Vec<Section<'s>>,
    shared_types: BTreeMap<&'static str, &'s Map<String, Value>>,
    anchors: BTreeSet<String>,
    /// The heading prefix for sections nested in a shared type, or empty for other sections.
    prefix: String,
}

pub(super) fn page() -> String {
    let schema: Value = serde_json::from_str(edgelag_scenario::SCHEMA).expect("it is JSON");
    let description = "All keys of a scenario file. In paths, `NAME` stands for a name of your choice. \
                 Keys without a default here are required or optional, as their description \
                 says. Editors complete and check the keys with the schema that `edgelag \
                 generate schema` prints.";
    let mut writer = Writer {
        definitions: schema["definitions"].as_object().unwrap(),
        page: page_header("Scenario keys", description) + include_str!("common_keys.md"),
        pending: Vec::new(),
        shared_types: BTreeMap::new(),
        anchors: BTreeSet::new(),
        prefix: String::new(),
    };

    writer.write_section(
        &Section {
            path: String::new(),
            schema: schema.as_object().unwrap(),
            description: "",
        },
        "Top level",
    );
    writer.write_pending_sections();

    let mut written = BTreeSet::new();
    while let Some((&name, &schema)) = writer
        .shared_types
        .iter()
        .find(|(name, _)| !written.contains(*name))
    {
        written.insert(name);
        let description = schema
            .get("description")
            .and_then(Value::as_str)
            .unwrap_or_default();
        writer.prefix = format!("{name}: ");
        writer.write_section(
            &Section {
                path: String::new(),
                schema,
                description,
            },
            name,
        );
        writer.write_pending_sections();
    }

    writer.page
}

impl<'s> Writer<'s> {
    fn write_pending_sections(&mut self) {
        while let Some(section) = self.pending.pop() {
            self.write_section(&section, &self.heading(&section.path));
        }
    }

    fn heading(&self, path: &str) -> String {
        format!("{}`{path}`", self.prefix)
    }

    fn write_section(&mut self, section: &Section<'s>, heading: &str) {
        assert!(
            self.anchors.insert(anchor(heading)),
            "two sections are called {heading}"
        );

        let is_nested = section.path.replace(".NAME", "").contains('.') || !self.prefix.is_empty();
        let _ = write!(
            self.page,
            "\n{} {heading}\n",
            if is_nested { "###" } else { "##" }
        );
        if !section.description.is_empty() {
            let _ = write!(self.page, "\n{}\n", sentence(section.description));
        }
        if section.schema.contains_key("anyOf") {
            let kinds = self.kind(section.schema, &section.path, section.description);
            let _ = write!(self.page, "\n{}\n", sentence(&format!("either {kinds}")));
            return;
        }

        let first_child = self.pending.len();
        let rows = self.rows(section);
        self.pending[first_child..].reverse();
        if !rows.is_empty() {
            self.page += "\n| Key or value | Type | Default | Description |\n|---|---|---|---|\n";
            self.page += &rows;
        }
    }

    /// Renders one Markdown table row per key or allowed value in `section`.
    fn rows(&mut self, section: &Section<'s>) -> String {
        let mut rows = String::new();
        for (key, property) in section
            .schema
            .get("properties")
            .and_then(Value::as_object)
            .into_iter()
            .flatten()
        {
            let property = property.as_object().unwrap();
            let description = schema_description(property);
            rows += &self.row(&section.path, key, property, description);
        }

        for choice in choices(section.schema).into_iter().flatten() {
            let choice = choice.as_object().unwrap();
            match (
                choice.get("const"),
                choice.get("properties").and_then(Value::as_object),
            ) {
                (Some(value), _) => {
                    let _ = writeln!(
                        rows,
                        "| `{value}` | | | {} |",
                        cell(schema_description(choice))
                    );
                }
                (None, Some(properties)) => {
                    for (key, property) in properties {
                        rows += &self.row(
                            &section.path,
                            key,
                            property.as_object().unwrap(),
                            schema_description(choice),
                        );
                    }
                }
                (None, None) => {
                    let kind = self.kind(choice, &section.path, "");
                    let _ = writeln!(
                        rows,
                        "| | {kind} | | {} |",
                        cell(schema_description(choice))
                    );
                }
            }
        }

        rows
    }

    fn row(
        &mut self,
        path: &str,
        key: &str,
        property: &'s Map<String, Value>,
        description: &'s str,
    ) -> String {
        let path = if path.is_empty() {
            key.to_owned()
        } else {
            format!("{path}.{key}")
        };
        let default = property.get("default").filter(|default| !default.is_null());
        let default = default.map_or_else(String::new, |default| format!("`{default}`"));
        let kind = self.kind(property, &path, description);
        format!("| `{key}` | {kind} | {default} | {} |\n", cell(description))
    }

    /// Describes a value's type in Markdown. For a table, choice, or shared type, queues a separate
    /// section and links to it.
    fn kind(&mut self, schema: &'s Map<String, Value>, path: &str, description: &'s str) -> String {
        if let Some(name) = schema.get("$ref").and_then(Value::as_str) {
            let name = name.rsplit('/').next().unwrap();
            let definition = self.definitions[name].as_object().unwrap();
            if let Some((_, heading)) = SHARED_TYPES
                .iter()
                .find(|(type_name, _)| *type_name == name)
            {
                self.shared_types.insert(heading, definition);
                return format!("[{}](#{})", heading.to_lowercase(), anchor(heading));
            }
            let description = if description.is_empty() {
                schema_description(definition)
            } else {
                description
            };
            return self.kind(definition, path, description);
        }
        if let Some([inner]) = schema
            .get("allOf")
            .and_then(Value::as_array)
            .map(Vec::as_slice)
        {
            return self.kind(inner.as_object().unwrap(), path, description);
        }
        if let Some(choices) = schema.get("anyOf").and_then(Value::as_array) {
            let choices = choices.iter().map(|choice| choice.as_object().unwrap());
            let choices =
                choices.filter(|choice| choice.get("type").is_none_or(|kind| kind != "null"));
            let mut kinds: Vec<String> = choices
                .map(|choice| self.kind(choice, path, description))
                .collect();
            kinds.dedup();
            return kinds.join(" or ");
        }
        if choices(schema).is_some() || schema.contains_key("properties") {
            let label = if choices(schema).is_some() {
                "choice"
            } else {
                "table"
            };
            self.pending.push(Section {
                path: path.to_owned(),
                schema,
                description,
            });
            return format!("[{label}](#{})", anchor(&self.heading(path)));
        }

        let kind = match schema.get("type") {
            Some(Value::Array(kinds)) => kinds[0].as_str(),
            kind => kind.and_then(Value::as_str),
        };
        match (
            kind,
            schema.get("items"),
            schema
                .get("additionalProperties")
                .and_then(Value::as_object),
        ) {
            (Some("array"), Some(items), _) => {
                format!(
                    "list of {}",
                    self.kind(items.as_object().unwrap(), path, description)
                )
            }
            (Some("object"), _, Some(value_schema)) => {
                format!(
                    "{} per name",
                    self.kind(value_schema, &format!("{path}.NAME"), description)
                )
            }
            (kind, ..) => kind.unwrap_or("any").replace("object", "table"),
        }
    }
}

fn choices(schema: &Map<String, Value>) -> Option<&Vec<Value>> {
    schema.get("oneOf").and_then(Value::as_array)
}

fn schema_description(schema: &Map<String, Value>) -> &str {
    schema
        .get("description")
        .and_then(Value::as_str)
        .unwrap_or_default()
}

/// Formats `text` as a sentence, with collapsed whitespace, an initial capital, and a final period.
fn sentence(text: &str) -> String {
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    let period = if text.ends_with('.') { "" } else { "." };
    text[..1].to_uppercase() + &text[1..] + period
}
