//! The JSON Schema of scenario files, generated from the types that parse them.

use schemars::generate::SchemaSettings;
use serde_json::{Value, json};

use crate::spec::file::ScenarioFile;

/// The JSON Schema (draft 7) of scenario files, for editor support.
pub fn schema() -> Value {
    let mut schema = SchemaSettings::draft07()
        .into_generator()
        .into_root_schema_for::<ScenarioFile>()
        .to_value();

    // The loader removes these keys before it reads a `ScenarioFile`, so no type describes them.
    let properties = &mut schema["properties"];
    properties["extends"] = extends_schema();
    properties["sweep"] = sweep_schema();
    properties["play"] = play_schema();
    properties["compare"] = compare_schema();
    properties["variant"] = variant_schema();
    schema["title"] = "edgelag scenario".into();

    // Required keys may come from the extended scenario, so the schema requires none.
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
        "description": "The scenario that this file extends: \"preset:NAME\" or the path of a \
                        scenario file. Tables are merged. An empty `sweep`, `variant`, `compare`, \
                        `fault`, `peak` or `site` removes the inherited one. A new namespace \
                        without a store of its own gets that of the preset, and replaces its \
                        example workload unless the file refers to that.",
        "type": "string"
    })
}

fn sweep_schema() -> Value {
    json!({
        "description": "Lists of values by dotted key, or ranges such as \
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

fn play_schema() -> Value {
    json!({
        "description": "Settings that the playground (`edgelag play`) shows first, each with its \
                        values, written as in `sweep`: \
                        \"namespace.kv.cache.edge.ttl\" = [\"10s\", \"60s\"]. Other settings are \
                        one click away. Results do not depend on this table, and scenarios do not \
                        inherit it.",
        "type": "object"
    })
}

fn compare_schema() -> Value {
    json!({
        "description": "Systems that store the data, for `edgelag run`. Each defines replicas, \
                        replication, caches, service times, limits and prices; this scenario \
                        defines everything else.",
        "type": "object",
        "properties": {
            "systems": {
                "description": "At least two presets, such as \"workers-kv\", or paths of scenario \
                                files.",
                "type": "array",
                "items": { "type": "string" }
            }
        },
        "additionalProperties": false
    })
}

fn variant_schema() -> Value {
    json!({
        "description": "Variants to compare, by name. Each contains edits: dotted keys, or tables \
                        that are merged into the scenario. `extends` adds the system of a preset \
                        or file, without its workload. Run `edgelag run` to compare them.",
        "type": "object",
        "additionalProperties": {
            "type": "object",
            "properties": {
                "extends": {
                    "description": "The system of the variant: \"preset:NAME\" or a file path.",
                    "type": "string"
                }
            }
        }
    })
}
