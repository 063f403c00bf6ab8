//! Tests the output formats that other tools consume: JUnit XML, Markdown, and JSON with its
//! schema.

use serde_json::Value;

use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{assert_text, stored};

use crate::edgelag::TestDir;

/// One threshold per verdict: pass, fail, and inconclusive. `BOUND` is a placeholder for a limit
/// inside the confidence interval.
const THRESHOLDS: &str = "require = ['stale_rate < 90%', 'latency{op=\"read\"}.p50 > 1h', \
                     'stale_rate{op=\"read\"} < BOUND']\n";

/// Creates a directory whose `thresholds.toml` is the small scenario plus `THRESHOLDS`. The last
/// limit is just above the measured value, so its verdict is inconclusive.
fn dir_with_thresholds() -> TestDir {
    let dir = TestDir::with_small();
    dir.edgelag("run small.toml -q").run().exits(0);
    let summary = dir.table("results/small/summary.csv");
    let stale_row = summary
        .iter()
        .find(|row| row["location"] == "*" && row["op"] == "read" && row["metric"] == "stale_rate");
    let value: f64 = stale_row.unwrap()["value"].parse().unwrap();

    let thresholds = THRESHOLDS.replace("BOUND", &format!("{:.3}", value + 0.001));
    dir.file("thresholds.toml", format!("{thresholds}{SMALL}"))
}

#[test]
fn junit_has_one_test_per_threshold() {
    let dir = dir_with_thresholds();
    let xml = dir
        .edgelag("run thresholds.toml --format junit")
        .run()
        .exits(1)
        .no_stderr()
        .stdout();
    assert_text(&xml, stored("terminal/junit_of_thresholds"));
    assert!(
        xml.contains(r#"<testsuite name="thresholds" tests="3" failures="1" errors="1">"#),
        "{xml}"
    );
}

/// A sweep with no objective passes only if every case does.
#[test]
fn junit_has_one_test_per_case() {
    let sweep = "[sweep]\n'namespace.kv.cache.edge.ttl' = ['1ms', '10s']\n";
    let dir = TestDir::empty().file(
        "ttls.toml",
        format!("require = ['stale_rate < 30%']\n{SMALL}{sweep}"),
    );
    let xml = dir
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
fn markdown_includes_summary_and_tables() {
    let text = dir_with_thresholds()
        .edgelag("run thresholds.toml --format markdown")
        .run()
        .exits(1)
        .stdout();
    assert!(text.contains("\n**FAIL: read latency p50 "), "{text}");
    assert_text(text, stored("terminal/markdown"));
}

/// Returns whether `value` satisfies the schema's `type` keyword. A schema without one accepts any
/// value.
fn matches_type(value: &Value, schema: &Value) -> bool {
    let is_type = |name: &Value| match value {
        Value::Null => name == "null",
        Value::Bool(_) => name == "boolean",
        Value::Number(number) => name == "number" || (name == "integer" && number.is_u64()),
        Value::String(_) => name == "string",
        Value::Array(_) => name == "array",
        Value::Object(_) => name == "object",
    };

    match &schema["type"] {
        Value::Null => true,
        Value::Array(names) => names.iter().any(is_type),
        name => is_type(name),
    }
}

/// Validates `value` against `schema` and returns one message per violation. Supports only the
/// subset of JSON Schema that the results schema uses.
fn schema_violations(value: &Value, schema: &Value, root: &Value, path: &str) -> Vec<String> {
    if let Some(name) = schema["$ref"].as_str() {
        let definition = root.pointer(&name[1..]).expect("the definition exists");
        return schema_violations(value, definition, root, path);
    }
    if let Some(alternatives) = schema["anyOf"].as_array().or(schema["allOf"].as_array()) {
        let is_valid = |schema| schema_violations(value, schema, root, path).is_empty();
        if alternatives.iter().any(is_valid) {
            return Vec::new();
        }
        return vec![format!("{path}: no alternative fits")];
    }

    let mut violations = Vec::new();
    if !matches_type(value, schema) {
        violations.push(format!("{path}: {value} is no {}", schema["type"]));
    }
    for key in schema["required"].as_array().into_iter().flatten() {
        if value.get(key.as_str().unwrap()).is_none() {
            violations.push(format!("{path}: no {key}"));
        }
    }
    for (key, field) in value.as_object().into_iter().flatten() {
        match schema["properties"].get(key) {
            Some(schema) => {
                violations.extend(schema_violations(
                    field,
                    schema,
                    root,
                    &format!("{path}.{key}"),
                ));
            }
            None => violations.push(format!("{path}: {key} is not described")),
        }
    }
    for item in value.as_array().into_iter().flatten() {
        violations.extend(schema_violations(
            item,
            &schema["items"],
            root,
            &format!("{path}[]"),
        ));
    }
    violations
}

/// Validation is strict: any output field that the schema doesn't describe fails the test.
#[test]
fn json_results_match_published_schema() {
    let dir = dir_with_thresholds();
    let sweep = "[sweep]\n\"namespace.kv.cache.edge.ttl\" = [\"1s\", \"2s\"]\n";
    let dir = dir.file(
        "solve.toml",
        format!("minimize = 'stale_rate'\n{SMALL}{sweep}"),
    );
    let schema = dir
        .edgelag("generate schema results")
        .run()
        .exits(0)
        .no_stderr()
        .json();
    assert_eq!(schema["title"], "edgelag results");

    for (args, code, field) in [
        ("run thresholds.toml", 1, "thresholds"),
        ("run small.toml small.toml", 0, "comparison"),
        ("run solve.toml", 0, "estimates"),
    ] {
        let output = dir
            .edgelag(&format!("{args} --format json"))
            .run()
            .exits(code);
        let results = output.json();
        assert_eq!(results["version"], 4);
        assert!(
            results.get(field).is_some() && results["estimates"].as_array().unwrap().len() > 50,
            "{args}"
        );

        let violations = schema_violations(&results, &schema, &schema, "results");
        assert!(
            violations.is_empty(),
            "{args}: {}",
            violations[..violations.len().min(9)].join("\n")
        );
    }
}
