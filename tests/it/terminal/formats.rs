//! Formats for programs: JUnit XML, Markdown, and JSON with its schema.

use serde_json::Value;

use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{assert_text, stored};

use crate::edgelag::Folder;

/// Thresholds that pass, fail, and cannot be decided by a single interval.
const THRESHOLDS: &str = "require = ['stale_rate < 90%', 'latency{op=\"read\"}.p50 > 1h', \
                     'stale_rate{op=\"read\"} < BOUND']\n";

/// A folder with the small scenario and the three thresholds. The limit of the last one is just
/// above the measured value.
fn with_thresholds() -> Folder {
    let folder = Folder::with_small();
    folder.edgelag("run small.toml -q").run().exits(0);
    let summary = folder.table("results/small/summary.csv");
    let stale = summary
        .iter()
        .find(|row| row["location"] == "*" && row["op"] == "read" && row["metric"] == "stale_rate");
    let value: f64 = stale.unwrap()["value"].parse().unwrap();

    let thresholds = THRESHOLDS.replace("BOUND", &format!("{:.3}", value + 0.001));
    folder.file("thresholds.toml", format!("{thresholds}{SMALL}"))
}

#[test]
fn junit_has_a_test_for_each_threshold() {
    let folder = with_thresholds();
    let xml = folder
        .edgelag("run thresholds.toml --format junit")
        .run()
        .exits(1)
        .says_nothing()
        .stdout();
    assert_text(&xml, stored("terminal/junit_of_thresholds"));
    assert!(
        xml.contains(r#"<testsuite name="thresholds" tests="3" failures="1" errors="1">"#),
        "{xml}"
    );
}

/// Without an objective, every case of a sweep must pass.
#[test]
fn junit_has_a_test_for_each_case() {
    let sweep = "[sweep]\n'namespace.kv.cache.edge.ttl' = ['1ms', '10s']\n";
    let folder = Folder::empty().file(
        "ttls.toml",
        format!("require = ['stale_rate < 30%']\n{SMALL}{sweep}"),
    );
    let xml = folder
        .edgelag("run ttls.toml --format junit")
        .run()
        .exits(1)
        .stdout();

    assert!(
        xml.contains(r#"<testsuite name="thresholds" tests="2" failures="1" errors="0">"#),
        "{xml}"
    );
    assert_text(xml, stored("terminal/junit_of_a_comparison"));
}

#[test]
fn markdown_has_the_summary_and_tables() {
    let text = with_thresholds()
        .edgelag("run thresholds.toml --format markdown")
        .run()
        .exits(1)
        .stdout();
    assert!(text.contains("\n- FAIL: read latency p50 "), "{text}");
    assert_text(text, stored("terminal/markdown"));
}

/// Whether a value has one of the types that its schema names, if it names any.
fn has_type(value: &Value, schema: &Value) -> bool {
    let is_of = |name: &Value| match value {
        Value::Null => name == "null",
        Value::Bool(_) => name == "boolean",
        Value::Number(number) => name == "number" || (name == "integer" && number.is_u64()),
        Value::String(_) => name == "string",
        Value::Array(_) => name == "array",
        Value::Object(_) => name == "object",
    };

    match &schema["type"] {
        Value::Null => true,
        Value::Array(names) => names.iter().any(is_of),
        name => is_of(name),
    }
}

/// Lists the places where a value does not match its schema. Covers what the schema of results
/// uses.
fn mismatches(value: &Value, schema: &Value, root: &Value, path: &str) -> Vec<String> {
    if let Some(name) = schema["$ref"].as_str() {
        let definition = root.pointer(&name[1..]).expect("the definition exists");
        return mismatches(value, definition, root, path);
    }
    if let Some(alternatives) = schema["anyOf"].as_array().or(schema["allOf"].as_array()) {
        let fits = |schema| mismatches(value, schema, root, path).is_empty();
        if alternatives.iter().any(fits) {
            return Vec::new();
        }
        return vec![format!("{path}: no alternative fits")];
    }

    let mut found = Vec::new();
    if !has_type(value, schema) {
        found.push(format!("{path}: {value} is no {}", schema["type"]));
    }
    for key in schema["required"].as_array().into_iter().flatten() {
        if value.get(key.as_str().unwrap()).is_none() {
            found.push(format!("{path}: no {key}"));
        }
    }
    for (key, field) in value.as_object().into_iter().flatten() {
        match schema["properties"].get(key) {
            Some(schema) => {
                found.extend(mismatches(field, schema, root, &format!("{path}.{key}")));
            }
            None => found.push(format!("{path}: {key} is not described")),
        }
    }
    for item in value.as_array().into_iter().flatten() {
        found.extend(mismatches(
            item,
            &schema["items"],
            root,
            &format!("{path}[]"),
        ));
    }
    found
}

/// The schema describes every field of the output of each command.
#[test]
fn json_results_match_the_published_schema() {
    let folder = with_thresholds();
    let sweep = "[sweep]\n\"namespace.kv.cache.edge.ttl\" = [\"1s\", \"2s\"]\n";
    let folder = folder.file(
        "solve.toml",
        format!("minimize = 'stale_rate'\n{SMALL}{sweep}"),
    );
    let schema = folder
        .edgelag("generate schema results")
        .run()
        .exits(0)
        .says_nothing()
        .json();
    assert_eq!(schema["title"], "edgelag results");

    for (args, code, field) in [
        ("run thresholds.toml", 1, "thresholds"),
        ("run small.toml small.toml", 0, "comparison"),
        ("run solve.toml", 0, "estimates"),
    ] {
        let ran = folder
            .edgelag(&format!("{args} --format json"))
            .run()
            .exits(code);
        let results = ran.json();
        assert_eq!(results["version"], 4);
        assert!(
            results.get(field).is_some() && results["estimates"].as_array().unwrap().len() > 50,
            "{args}"
        );

        let found = mismatches(&results, &schema, &schema, "results");
        assert!(
            found.is_empty(),
            "{args}: {}",
            found[..found.len().min(9)].join("\n")
        );
    }
}
