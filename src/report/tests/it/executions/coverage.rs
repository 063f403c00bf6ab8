//! Checks that the scenarios on which `settings` compares the executions use the whole schema.
//! Otherwise, a new setting could break partitioned execution without failing any test.

use std::collections::BTreeSet;

use serde_json::Value;

use edgelag_test_support::generator::{GeneratedScenario, Scenarios};

use super::settings::{
    PRE_MERGE_CASES, busy_scenarios, flow_scenarios, with_other_stores, with_refinements,
};

/// Adding a setting breaks this test until the generator produces it. Runs no trials.
#[test]
#[ignore = "slow"]
fn compared_scenarios_use_every_setting() {
    // The first few scenarios of these kinds have all the settings that only they add.
    let other_stores = Scenarios::any_policy()
        .draw(2)
        .flat_map(|sample| with_other_stores(&sample));
    let sampled = busy_scenarios().draw(10).filter_map(|full| full.sampled());
    let flows = flow_scenarios().draw(50);
    let all_settings = Scenarios::all_settings()
        .draw(PRE_MERGE_CASES)
        .map(|sample| with_refinements(&sample).unwrap_or(sample));

    let mut coverage = Coverage::new();
    for sample in other_stores.chain(sampled).chain(flows).chain(all_settings) {
        coverage.add(&sample);
        if coverage.missing.is_empty() {
            return;
        }
    }
    panic!(
        "no scenario from tests/support/generator has {:#?}",
        coverage.missing
    );
}

/// Tracks the schema settings that no scenario has exercised yet.
struct Coverage {
    schema: Value,
    missing: BTreeSet<String>,
}

impl Coverage {
    fn new() -> Coverage {
        let schema = include_str!("../../../../../scenarios/scenario.schema.json");
        let schema: Value = serde_json::from_str(schema).expect("it is JSON");
        let mut missing = BTreeSet::new();
        visit(
            &schema,
            "",
            None,
            &mut |setting| missing.insert(setting),
            &schema,
        );

        assert!(
            missing.len() > 300,
            "the schema has only {} settings",
            missing.len()
        );
        Coverage { schema, missing }
    }

    fn add(&mut self, sample: &GeneratedScenario) {
        let document: Value = toml::from_str(&sample.text()).expect("it was loaded");
        let mut mark_covered = |setting| {
            self.missing.remove(&setting);
            true
        };
        visit(
            &self.schema,
            "",
            Some(&document),
            &mut mark_covered,
            &self.schema,
        );
    }
}

/// Walks `schema`, calling `on_setting` for each key (`Definition.key`) and enum value
/// (`Definition=value`).
///
/// If `value` is given, the walk covers only the settings it uses. The callback returns whether to
/// descend into a key.
fn visit(
    schema: &Value,
    name: &str,
    value: Option<&Value>,
    on_setting: &mut dyn FnMut(String) -> bool,
    root: &Value,
) {
    if let Some(name) = schema["$ref"]
        .as_str()
        .and_then(|path| path.rsplit('/').next())
    {
        if !NOT_COMPARED.contains(&name) {
            visit(&root["definitions"][name], name, value, on_setting, root);
        }
        return;
    }

    for branch in ["oneOf", "anyOf", "allOf"]
        .iter()
        .filter_map(|key| schema[key].as_array())
        .flatten()
    {
        visit(branch, name, value, on_setting, root);
    }

    for variant in schema["enum"]
        .as_array()
        .into_iter()
        .flatten()
        .chain(schema.get("const"))
    {
        if value.is_none_or(|value| value == variant) && variant != "off" {
            on_setting(format!("{name}={variant}"));
        }
    }

    for (key, inner) in schema["properties"].as_object().into_iter().flatten() {
        let child = value.map(|value| value.get(key));
        let name = format!("{name}.{key}");
        if child != Some(None) && !NOT_COMPARED.contains(&name.as_str()) && on_setting(name.clone())
        {
            visit(inner, &name, child.flatten(), on_setting, root);
        }
    }

    for inner in ["items", "additionalProperties"]
        .iter()
        .filter_map(|key| schema.get(key))
    {
        match value {
            None => visit(inner, name, None, on_setting, root),
            Some(Value::Array(items)) => {
                for item in items {
                    visit(inner, name, Some(item), on_setting, root);
                }
            }
            Some(Value::Object(entries)) => {
                for item in entries.values() {
                    visit(inner, name, Some(item), on_setting, root);
                }
            }
            Some(_) => {}
        }
    }
}

/// Schema definitions and keys that are exempt from coverage, because they take effect outside
/// trials or are only syntactic sugar.
const NOT_COMPARED: &[&str] = &[
    ".title",
    ".effort",
    ".require",
    ".show",
    ".minimize",
    ".maximize",
    ".limits",
    ".extends",
    ".sweep",
    ".compare",
    ".variant",
    ".skip_bad_rows",
    "ReplicaDownSpec.any_of",
    "SiteDownSpec.any_of",
    "NamespaceSpec.limits",
    "NamespaceSpec.shardable",
    "CacheSpec.lists",
    "PriceSpec",
    "LargestSpec",
    "CombinationsSpec",
    "LocationsSpec.own",
    "DistSpec2",
    "Mix.ycsb",
    "TraceSpec.header",
    "TraceSpec.columns",
    "TimeUnit",
    "ReplicationSpec.custom",
];
