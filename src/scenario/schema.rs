//! The JSON Schema of scenario files, generated from the types that parse them.

use schemars::generate::SchemaSettings;
use serde_json::Value;

use crate::spec::file::ScenarioFile;

/// The JSON Schema (draft 7) of scenario files, for editor support.
pub fn schema() -> Value {
    let schema = SchemaSettings::draft07()
        .into_generator()
        .into_root_schema_for::<ScenarioFile>();
    let mut value = schema.to_value();
    let properties = &mut value["properties"];
    properties["extends"] = serde_json::json!({
        "description": "The scenario that this file extends: \"preset:NAME\" or the path of a scenario file.",
        "type": "string"
    });
    properties["sweep"] = serde_json::json!({
        "description": "Lists of values by dotted key, or ranges such as { from = \"10/s\", to = \"1000/s\", steps = \
                        7, scale = \"log\" }. Each combination is a case. Several keys can have the same \
                        value: ttl = { keys = [\"…edge.ttl\", \"…upper.ttl\"], values = [\"30s\", \"60s\"] }. Values \
                        can have names: \"namespace.kv.replicas\" = { values = { near = [\"FRA\"], all = [\"FRA\", \
                        \"SIN\"] } }. The value \"off\" removes an optional table, such as `purge` of a cache.",
        "type": "object"
    });
    properties["play"] = serde_json::json!({
        "description": "Settings that the playground (`edgelag play`) shows first, each with its values, written as in \
                        `sweep`: \"namespace.kv.cache.edge.ttl\" = [\"10s\", \"60s\"]. Other settings are one click away. \
                        Results do not depend on this table, and scenarios do not inherit it.",
        "type": "object"
    });
    properties["compare"] = serde_json::json!({
        "description": "Systems that store the data, for `edgelag compare`. Each defines replicas, replication, caches, \
                        service times, limits and prices; this scenario defines everything else.",
        "type": "object",
        "properties": {
            "systems": {
                "description": "At least two presets, such as \"workers-kv\", or paths of scenario files.",
                "type": "array",
                "items": { "type": "string" }
            }
        },
        "additionalProperties": false
    });
    properties["variant"] = serde_json::json!({
        "description": "Variants to compare, by name. Each contains edits: dotted keys, or tables that are merged \
                        into the scenario. `extends` adds the system of a preset or file, without its workload. \
                        Run `edgelag compare` to compare them.",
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
    });
    value["title"] = "edgelag scenario".into();
    // Required keys may come from the extended scenario, so the schema requires none.
    let definitions = value["definitions"]
        .as_object()
        .map(|all| all.keys().cloned().collect::<Vec<_>>());
    for name in definitions.unwrap_or_default() {
        value["definitions"][name]
            .as_object_mut()
            .map(|table| table.remove("required"));
    }
    value.as_object_mut().map(|table| table.remove("required"));
    accept_uncertain(&mut value["definitions"]);
    value["definitions"]["Uncertain"] = serde_json::json!({
        "description": "An uncertain number: its 10th, 50th and 90th percentile. Each trial draws one value.",
        "type": "object",
        "properties": { "low": {}, "mid": {}, "high": {} },
        "required": ["low", "mid", "high"],
        "additionalProperties": false
    });
    value
}

/// Lets each number, with or without a unit, also be uncertain.
fn accept_uncertain(schema: &mut Value) {
    match schema {
        Value::Array(items) => items.iter_mut().for_each(accept_uncertain),
        Value::Object(table) => {
            table.values_mut().for_each(accept_uncertain);
            let is_number = |kind: &Value| {
                kind == "number" || kind.as_array().is_some_and(|it| it[0] == "number")
            };
            if table.contains_key("pattern") || table.get("type").is_some_and(is_number) {
                let own = ["type", "format", "pattern", "minimum", "maximum"];
                let certain: serde_json::Map<String, Value> = own
                    .iter()
                    .filter_map(|key| table.remove_entry(*key))
                    .collect();
                let choices = serde_json::json!([certain, { "$ref": "#/definitions/Uncertain" }]);
                table.insert("anyOf".to_owned(), choices);
            }
        }
        _ => {}
    }
}
