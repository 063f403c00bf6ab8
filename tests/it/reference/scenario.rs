//! Generates the scenario key reference from the JSON Schema.

use std::collections::BTreeSet;
use std::fmt::Write;

use serde_json::{Map, Value};

use edgelag_test_support::lab;

use super::pages::{anchor, cell, page_header};

/// Example settings, one TOML assignment per line. A key's reference section shows the first
/// example that sets that key.
const EXAMPLES: &str = include_str!("examples.txt");

/// A type that several keys use. It gets one section, which all of them link to.
struct SharedType {
    /// The type's name in the schema.
    name: &'static str,
    heading: &'static str,
    /// The scenario key that supplies this type's example.
    key: &'static str,
}

const fn shared(name: &'static str, heading: &'static str, key: &'static str) -> SharedType {
    SharedType { name, heading, key }
}

const SHARED_TYPES: &[SharedType] = &[
    shared("Bandwidth", "Bandwidth", "site.NAME.bandwidth"),
    shared(
        "Capacity",
        "Cache capacity",
        "namespace.NAME.cache.edge.capacity",
    ),
    shared("TierSpec", "Cache tier", "namespace.NAME.cache.edge"),
    shared("ClockSpec", "Clock", "namespace.NAME.conflicts.clock"),
    shared("DiskState", "Disk state", "fault.NAME.what.site-down.disk"),
    shared("DistSpec", "Distribution", "client.NAME.think"),
    shared(
        "FanOut",
        "Fan-out",
        "namespace.NAME.replication.primary-backup.fan_out",
    ),
    shared(
        "GossipScheduleSpec",
        "Gossip schedule",
        "namespace.NAME.replication.gossip",
    ),
    shared("ClientKeysSpec", "Key choice", "client.NAME.keys"),
    shared(
        "MeasuredSpec",
        "Latency quantile",
        "client.NAME.hedge.after",
    ),
    shared("LegsSpec", "Leg delays", "network.legs"),
    shared("Money", "Money", "namespace.NAME.price.machine_per_month"),
    shared(
        "Names",
        "One or several locations",
        "fault.NAME.what.partition.at",
    ),
    shared(
        "PopularitySpec",
        "Popularity",
        "namespace.NAME.keys.popularity",
    ),
    shared("Probability", "Probability", "namespace.NAME.keys.existing"),
    shared("Rate", "Rate", "client.NAME.arrivals.poisson"),
    shared("RateOrSchedule", "Rate or schedule", "client.NAME.reads"),
    shared(
        "ReplicaLagSpec",
        "Replica lag",
        "namespace.NAME.replication.primary-backup.per_replica.NAME",
    ),
    shared(
        "RequestPrice",
        "Request price",
        "namespace.NAME.price.reads",
    ),
    shared("Retries", "Retries", "client.NAME.retries"),
    shared("Bytes", "Size", "namespace.NAME.cache.edge.capacity.bytes"),
    shared(
        "DistributionOfBytes",
        "Size or distribution",
        "namespace.NAME.keys.size",
    ),
    shared(
        "StalenessBounds",
        "Staleness bounds",
        "namespace.NAME.replication.primary-backup.bounds",
    ),
    shared("Duration", "Time", "duration"),
    shared(
        "DistributionOfDuration",
        "Time or distribution",
        "client.NAME.access",
    ),
    shared("VolumePrice", "Volume price", "namespace.NAME.price.egress"),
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
    written: Vec<&'s Map<String, Value>>,
    anchors: BTreeSet<String>,
    /// The shared type that the current section belongs to, if any.
    parent: Option<&'static SharedType>,
}

pub(super) fn page() -> String {
    let schema: Value = serde_json::from_str(edgelag_scenario::SCHEMA).expect("it is JSON");
    let description = "All keys of a scenario file. In paths, `NAME` is a name of your choice. Editors can \
                 complete and check the keys with the schema that `edgelag generate schema` prints.";
    let mut writer = Writer {
        definitions: schema["definitions"].as_object().unwrap(),
        page: page_header("Scenario keys", description) + include_str!("common_keys.md"),
        pending: Vec::new(),
        written: Vec::new(),
        anchors: BTreeSet::new(),
        parent: None,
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

    for shared in SHARED_TYPES {
        let schema = writer.definitions[shared.name].as_object().unwrap();
        let description = schema_description(schema);
        writer.parent = Some(shared);
        writer.write_section(
            &Section {
                path: String::new(),
                schema,
                description,
            },
            shared.heading,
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
        match self.parent {
            Some(shared) => format!("{}: `{path}`", shared.heading),
            None => format!("`{path}`"),
        }
    }

    fn write_section(&mut self, section: &Section<'s>, heading: &str) {
        assert!(
            self.anchors.insert(anchor(heading)),
            "two sections are called {heading}"
        );

        assert!(
            !self.written.contains(&section.schema),
            "{heading} repeats a type; add it to SHARED_TYPES"
        );
        self.written.push(section.schema);

        let is_nested = section.path.replace(".NAME", "").contains('.')
            || (self.parent.is_some() && !section.path.is_empty());
        let _ = write!(
            self.page,
            "\n{} {heading}\n",
            if is_nested { "###" } else { "##" }
        );
        if !section.description.is_empty() {
            let _ = write!(self.page, "\n{}\n", sentence(section.description));
        }

        let parent_key = self.parent.map_or("", |shared| shared.key);
        let key = format!("{parent_key}.{}", section.path);
        if let key = key.trim_matches('.')
            && !key.is_empty()
        {
            let is_table = section.schema.contains_key("properties");
            let _ = write!(self.page, "\n```toml\n{}\n```\n", example(key, is_table));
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
        let kind = self.kind(property, &path, description);

        let (description, stated) = split_default(&cell(description));
        let declared = property.get("default").filter(|default| !default.is_null());
        let default = stated
            .or(declared.map(|value| format!("`{value}`")))
            .or_else(|| self.default_choice(property))
            .unwrap_or_default();
        format!("| `{key}` | {kind} | {default} | {description} |\n")
    }

    /// Returns the choice whose description marks it as the default.
    fn default_choice(&self, property: &Map<String, Value>) -> Option<String> {
        let reference = property.get("allOf")?[0]["$ref"].as_str()?;
        let definition = self.definitions[reference.rsplit('/').next()?].as_object()?;
        let choice = choices(definition)?
            .iter()
            .find(|choice| choice["description"].to_string().contains("(default)"))?;
        Some(format!("`{}`", choice.get("const")?))
    }

    /// Describes a value's type in Markdown. For a table, choice, or shared type, queues a separate
    /// section and links to it.
    fn kind(&mut self, schema: &'s Map<String, Value>, path: &str, description: &'s str) -> String {
        if let Some(name) = schema.get("$ref").and_then(Value::as_str) {
            let name = name.rsplit('/').next().unwrap();
            let definition = self.definitions[name].as_object().unwrap();
            // schemars numbers the instances of a generic type, as in `DistSpec2` for sizes.
            let name = name.trim_end_matches(char::is_numeric);
            if let Some(SharedType { heading, .. }) =
                SHARED_TYPES.iter().find(|shared| shared.name == name)
            {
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

/// Splits `description` into the remaining text and the default value, if a clause states one. Doc
/// comments give defaults in prose so that they also appear in editor tooltips.
fn split_default(description: &str) -> (String, Option<String>) {
    const PREFIXES: [&str; 6] = [
        "by default, ",
        "by default ",
        "default: ",
        "default ",
        "defaults to ",
        "the default is ",
    ];

    let clauses = description
        .split_inclusive(". ")
        .flat_map(|sentence| sentence.split_inclusive("; "));
    let mut rest = String::new();
    let mut default = None;
    for clause in clauses {
        let text = clause.trim_end_matches([' ', '.', ';']);
        let prefix = PREFIXES
            .iter()
            .find(|&prefix| text.to_lowercase().starts_with(prefix));
        let value = prefix
            .map(|prefix| &text[prefix.len()..])
            .or(text.strip_suffix(" by default"));

        match value {
            Some(value) if default.is_none() && !rest.is_empty() => {
                default = Some(value.to_owned());
                rest.truncate(rest.len() - "; ".len());
                rest += &clause[text.len()..];
            }
            _ => rest += clause,
        }
    }
    (rest, default)
}

/// Returns the first example that sets `key`. If `is_table` is true, the value must be a table.
fn example(key: &str, is_table: bool) -> &'static str {
    fn sets(value: &toml::Value, path: &[&str], is_table: bool) -> bool {
        match (value, path) {
            (toml::Value::Array(items), _) => items.iter().any(|item| sets(item, path, is_table)),
            (_, []) => value.is_table() || !is_table,
            (_, [first, rest @ ..]) => value
                .get(first)
                .is_some_and(|child| sets(child, rest, is_table)),
        }
    }

    let path: Vec<&str> = key.split('.').collect();
    EXAMPLES
        .lines()
        .find(|line| sets(&toml::from_str(line).unwrap(), &path, is_table))
        .unwrap_or_else(|| panic!("examples.txt doesn't set `{key}`"))
}

/// Every key in an example must be valid. Missing keys are fine, since an example isn't a complete
/// scenario.
#[test]
fn examples_deserialize() {
    let mut errors = Vec::new();
    for example in EXAMPLES.lines() {
        // Add an unknown key, `zzz`, so that the loader stops before it looks up locations and
        // namespaces.
        let output = lab::try_load(&format!("{example}\nzzz = 0"), "").unwrap_err();
        let is_invalid = output.lines().any(|line| {
            line.starts_with("error") && !line.contains("missing key") && !line.contains("zzz")
        });
        if is_invalid {
            errors.push(output);
        }
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}
