//! The page about scenario keys, made from the JSON Schema.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use serde_json::{Map, Value};

use super::pages::{anchor, cell, head};

/// The heading of a type that many keys share; other types get a section for each key.
const SHARED: &[(&str, &str)] = &[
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

/// A part of the schema and the keys that lead to it.
struct Section<'s> {
    path: String,
    schema: &'s Map<String, Value>,
    about: &'s str,
}

struct Writer<'s> {
    definitions: &'s Map<String, Value>,
    page: String,
    /// Sections that are still to be written, the next one last.
    open: Vec<Section<'s>>,
    shared: BTreeMap<&'static str, &'s Map<String, Value>>,
    anchors: BTreeSet<String>,
    /// Stands before paths within a shared type.
    prefix: String,
}

pub(super) fn page() -> String {
    let schema: Value = serde_json::from_str(edgelag_scenario::SCHEMA).expect("it is JSON");
    let about = "All keys of a scenario file. In paths, `NAME` stands for a name of your choice. \
                 Keys without a default here are required or optional, as their description \
                 says. Editors complete and check the keys with the schema that `edgelag \
                 generate schema` prints.";
    let mut writer = Writer {
        definitions: schema["definitions"].as_object().unwrap(),
        page: head("Scenario keys", about) + include_str!("common_keys.md"),
        open: Vec::new(),
        shared: BTreeMap::new(),
        anchors: BTreeSet::new(),
        prefix: String::new(),
    };

    writer.section(
        &Section {
            path: String::new(),
            schema: schema.as_object().unwrap(),
            about: "",
        },
        "Top level",
    );
    writer.open_sections();

    let mut written = BTreeSet::new();
    while let Some((&name, &schema)) = writer
        .shared
        .iter()
        .find(|(name, _)| !written.contains(*name))
    {
        written.insert(name);
        let about = schema
            .get("description")
            .and_then(Value::as_str)
            .unwrap_or_default();
        writer.prefix = format!("{name}: ");
        writer.section(
            &Section {
                path: String::new(),
                schema,
                about,
            },
            name,
        );
        writer.open_sections();
    }

    writer.page
}

impl<'s> Writer<'s> {
    fn open_sections(&mut self) {
        while let Some(section) = self.open.pop() {
            self.section(&section, &self.heading(&section.path));
        }
    }

    fn heading(&self, path: &str) -> String {
        format!("{}`{path}`", self.prefix)
    }

    fn section(&mut self, section: &Section<'s>, heading: &str) {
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
        if !section.about.is_empty() {
            let _ = write!(self.page, "\n{}\n", sentence(section.about));
        }
        if section.schema.contains_key("anyOf") {
            let kinds = self.kind(section.schema, &section.path, section.about);
            let _ = write!(self.page, "\n{}\n", sentence(&format!("either {kinds}")));
            return;
        }

        let later = self.open.len();
        let rows = self.rows(section);
        self.open[later..].reverse();
        if !rows.is_empty() {
            self.page += "\n| Key or value | Type | Default | Description |\n|---|---|---|---|\n";
            self.page += &rows;
        }
    }

    /// The keys of a table, or the values that a key may have.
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
            let described = described(property);
            rows += &self.row(&section.path, key, property, described);
        }

        for choice in choices(section.schema).into_iter().flatten() {
            let choice = choice.as_object().unwrap();
            match (
                choice.get("const"),
                choice.get("properties").and_then(Value::as_object),
            ) {
                (Some(value), _) => {
                    let _ = writeln!(rows, "| `{value}` | | | {} |", cell(described(choice)));
                }
                (None, Some(properties)) => {
                    for (key, property) in properties {
                        rows += &self.row(
                            &section.path,
                            key,
                            property.as_object().unwrap(),
                            described(choice),
                        );
                    }
                }
                (None, None) => {
                    let kind = self.kind(choice, &section.path, "");
                    let _ = writeln!(rows, "| | {kind} | | {} |", cell(described(choice)));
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
        about: &'s str,
    ) -> String {
        let path = if path.is_empty() {
            key.to_owned()
        } else {
            format!("{path}.{key}")
        };
        let default = property.get("default").filter(|default| !default.is_null());
        let default = default.map_or_else(String::new, |default| format!("`{default}`"));
        let kind = self.kind(property, &path, about);
        format!("| `{key}` | {kind} | {default} | {} |\n", cell(about))
    }

    /// The type of a value in words. Tables and choices get a section of their own.
    fn kind(&mut self, schema: &'s Map<String, Value>, path: &str, about: &'s str) -> String {
        if let Some(name) = schema.get("$ref").and_then(Value::as_str) {
            let name = name.rsplit('/').next().unwrap();
            let definition = self.definitions[name].as_object().unwrap();
            if let Some((_, heading)) = SHARED.iter().find(|(known, _)| *known == name) {
                self.shared.insert(heading, definition);
                return format!("[{}](#{})", heading.to_lowercase(), anchor(heading));
            }
            let about = if about.is_empty() {
                described(definition)
            } else {
                about
            };
            return self.kind(definition, path, about);
        }
        if let Some([only]) = schema
            .get("allOf")
            .and_then(Value::as_array)
            .map(Vec::as_slice)
        {
            return self.kind(only.as_object().unwrap(), path, about);
        }
        if let Some(choices) = schema.get("anyOf").and_then(Value::as_array) {
            let choices = choices.iter().map(|choice| choice.as_object().unwrap());
            let choices =
                choices.filter(|choice| choice.get("type").is_none_or(|kind| kind != "null"));
            let mut kinds: Vec<String> = choices
                .map(|choice| self.kind(choice, path, about))
                .collect();
            kinds.dedup();
            return kinds.join(" or ");
        }
        if choices(schema).is_some() || schema.contains_key("properties") {
            let what = if choices(schema).is_some() {
                "choice"
            } else {
                "table"
            };
            self.open.push(Section {
                path: path.to_owned(),
                schema,
                about,
            });
            return format!("[{what}](#{})", anchor(&self.heading(path)));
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
                    self.kind(items.as_object().unwrap(), path, about)
                )
            }
            (Some("object"), _, Some(each)) => {
                format!(
                    "{} per name",
                    self.kind(each, &format!("{path}.NAME"), about)
                )
            }
            (kind, ..) => kind.unwrap_or("any").replace("object", "table"),
        }
    }
}

fn choices(schema: &Map<String, Value>) -> Option<&Vec<Value>> {
    schema.get("oneOf").and_then(Value::as_array)
}

fn described(schema: &Map<String, Value>) -> &str {
    schema
        .get("description")
        .and_then(Value::as_str)
        .unwrap_or_default()
}

/// With a capital letter and a full stop.
fn sentence(text: &str) -> String {
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    let stop = if text.ends_with('.') { "" } else { "." };
    text[..1].to_uppercase() + &text[1..] + stop
}
