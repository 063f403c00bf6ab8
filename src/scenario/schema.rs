//! Derives the JSON Schema for scenario files from the types they deserialize into.

use schemars::generate::SchemaSettings;
use serde_json::{Value, json};

use crate::spec::file::ScenarioFile;

/// Generates the JSON Schema (draft 7) that editors use to validate scenario files.
pub fn schema() -> Value {
    let mut schema = SchemaSettings::draft07()
        .into_generator()
        .into_root_schema_for::<ScenarioFile>()
        .to_value();

    // Add these keys by hand. The loader strips them before deserializing, so `ScenarioFile` has no
    // fields for them.
    let properties = &mut schema["properties"];
    properties["extends"] = extends_schema();
    properties["sweep"] = sweep_schema();
    properties["variant"] = variant_schema();
    schema["title"] = "edgelag scenario".into();

    // A file can inherit any required key through `extends`, so make every key optional.
    if let Some(definitions) = schema["definitions"].as_object_mut() {
        for definition in definitions.values_mut() {
            make_keys_optional(definition);
        }
    }
    make_keys_optional(&mut schema);
    schema
}

fn make_keys_optional(schema: &mut Value) {
    if let Some(keywords) = schema.as_object_mut() {
        keywords.remove("required");
    }
}

fn extends_schema() -> Value {
    json!({
        "description": "Path to a base scenario file to inherit from. Tables are merged key by \
                        key. Lists, maps of locations, `mix` and a different choice replace the \
                        inherited value; `{}` empties a table and \"off\" removes a key.",
        "type": "string"
    })
}

fn sweep_schema() -> Value {
    json!({
        "description": "Lists of values by key, written as for `--set`, or ranges: \"1..5\", \
                        { from = \"10/s\", to = \"1000/s\", steps = 7, scale = \"log\" }. \
                        Each combination is a case. Several keys can have the same value: \
                        ttl = { keys = [\"…edge.ttl\", \"…upper.ttl\"], \
                        values = [\"30s\", \"60s\"] }. Values can have names: \
                        \"namespace.kv.replicas\" = \
                        { values = { near = [\"FRA\"], all = [\"FRA\", \"SIN\"] } }. \
                        { choose = 3, from = [\"FRA\", …] } gives all combinations of locations. \
                        The value \"off\" removes an optional table, such as `purge` of a cache.",
        "type": "object"
    })
}

fn variant_schema() -> Value {
    json!({
        "description": "Variants to compare, by name. Each changes the scenario, as a file that \
                        extends it would. Keys can be short, as for `--set`: ttl = \"30s\", \
                        system = \"etcd\".",
        "type": "object",
        "additionalProperties": { "type": "object" }
    })
}
