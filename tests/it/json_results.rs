//! Helpers for running a scenario and asserting on the metrics in its JSON output.

use serde_json::Value;

use crate::edgelag::TestDir;

pub(crate) fn run(scenario: &str, options: &str) -> Value {
    let dir = TestDir::empty().file("s.toml", scenario);
    let output = dir
        .edgelag(&format!("run s.toml --format json {options}"))
        .run();
    assert!(!output.stdout().is_empty(), "{}", output.stderr());
    output.json()
}

pub(crate) fn metric<'a>(results: &'a Value, name: &str) -> &'a Value {
    let mut metrics = results["metrics"].as_array().unwrap().iter();
    metrics
        .find(|entry| entry["metric"] == name)
        .unwrap_or_else(|| panic!("no `{name}` in {results}"))
}

/// Returns the metric's confidence interval at double width, so that sampling noise almost never
/// fails a test.
pub(crate) fn wide_interval(entry: &Value) -> std::ops::RangeInclusive<f64> {
    let [value, low, high] = ["value", "ci_lo", "ci_hi"]
        .map(|field| entry[field].as_f64().unwrap_or_else(|| panic!("{entry}")));
    2.0 * low - value..=2.0 * high - value
}

#[track_caller]
pub(crate) fn assert_covers(entry: &Value, truth: f64) {
    assert!(
        wide_interval(entry).contains(&truth),
        "{truth} is not in {entry}"
    );
}
