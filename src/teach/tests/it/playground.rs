//! Tests the playground engine's responses and checks that the native and WebAssembly builds agree.

mod builder;
mod wasm;

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU32, Ordering};

use serde::Deserialize;
use serde_json::{Value, json};
use snapbox::str;

use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::assert_text;

/// Sends `request` to the native engine and parses the response.
fn send_request(request: &Value) -> Value {
    let response =
        edgelag_teach::playground::handle_request(request.to_string().as_bytes(), &|| ());
    serde_json::from_slice(&response).expect("answers are JSON")
}

const QUICKSTART: &str = include_str!("../../../../scenarios/quickstart.toml");

fn items(list: &Value) -> &[Value] {
    list.as_array()
        .unwrap_or_else(|| panic!("{list} is not a list"))
}

fn expect_str(value: &Value) -> &str {
    value
        .as_str()
        .unwrap_or_else(|| panic!("{value} is not a string"))
}

fn library() -> Value {
    serde_json::to_value(edgelag_teach::playground::library()).expect("it is JSON")
}

/// Returns the slice of `text` that `error` points to. Span offsets are in UTF-16 code units, as in
/// JavaScript.
fn span_text(text: &str, error: &Value) -> String {
    let [start, end] = <[usize; 2]>::deserialize(&error["span"]).expect("it has a span");
    let units: Vec<u16> = text.encode_utf16().collect();
    String::from_utf16_lossy(&units[start..end])
}

/// The emoji exposes unit mix-ups: it is four bytes, two UTF-16 code units, and one `char`.
#[test]
fn error_spans_use_utf16_offsets() {
    let text = format!("# 🦊\n{}", QUICKSTART.replace("w = 2", "w = 9"));
    let response = send_request(&json!({ "request": "check", "name": "mine", "text": text }));

    let snippet = span_text(&text, &response["errors"][0]);
    assert!(
        snippet == "9" || snippet == "w = 9",
        "{snippet}: {response}"
    );
}

#[test]
fn invalid_request_fails() {
    assert!(send_request(&json!({ "request": "dance" }))["failure"].is_string());
    let broken = json!({ "request": "run", "name": "mine", "text": "duration" });
    assert!(send_request(&broken)["failure"].is_string());
}

/// The page sends its bundled files with every request. Referencing any other file is an error.
#[test]
fn scenarios_can_reference_bundled_files() {
    let text = "extends = \"base.toml\"\n[client.users]\ntrace.file = \"rows.csv\"\n";
    let rows = "time,key,op\n0,a,read\n30,a,write\n31,a,read\n";
    let inputs = json!({ "base.toml": QUICKSTART, "rows.csv": rows });
    for request in ["check", "run", "record"] {
        let request = json!({ "request": request, "name": "mine", "text": text, "inputs": inputs });
        let response = send_request(&request);
        assert!(
            response["failure"].is_null() && response["errors"].is_null(),
            "{response}"
        );
    }

    let response = send_request(&json!({ "request": "check", "name": "mine", "text": text }));
    let message = response["errors"][0]["message"].as_str().unwrap();
    assert_text(
        message,
        str![
            "cannot read `base.toml`: the page does not contain it; run the scenario with \
             `edgelag run`"
        ],
    );
}

/// Every bundled scenario must be valid and have a unique name to link to.
#[test]
fn library_is_valid() {
    let library = library();

    let mut names = BTreeSet::new();
    for group in [&library["lessons"], &library["examples"]] {
        assert!(items(group).len() >= 4, "{group}");
        for entry in items(group) {
            let name = expect_str(&entry["name"]);
            assert!(names.insert(name), "two scenarios are called {name}");
            assert_ne!(entry["title"], "");

            let text = entry.get("text").unwrap_or(&entry["scenario"]);
            let response = send_request(&json!({ "request": "check", "name": name, "text": text }));
            assert!(response["errors"].is_null(), "{name}: {response}");
        }
    }
}

/// Guards against XSS: the page inserts the report as HTML, and a shared link can contain arbitrary
/// names.
#[test]
fn names_are_html_escaped() {
    let text = QUICKSTART
        .replace("namespace.preferences", "namespace.\"<img>\"")
        .replace("\"preferences\"", "\"<img>\"")
        .replace("title = \"", "title = \"<img>");
    let variants = r#"
        [variant."<img>"]
        writes = "100/s"
        [variant.other]
    "#;
    let text = text + variants;
    let response =
        send_request(&json!({ "request": "run", "name": "<img>", "text": text, "trials": 2 }));

    let html = response["report"].to_string();
    assert!(html.contains("&lt;img&gt;") && !html.contains("<img"));
}

/// Builds an `explain` request for the stale read featured in the recording of [`SMALL`].
fn explain_request() -> Value {
    let recording = send_request(&json!({ "request": "record", "name": "small", "text": SMALL }));
    let featured = recording["featured"].as_u64().expect("a read is stale");
    let read = &recording["operations"][featured as usize];
    let location = &recording["locations"][read["location"].as_u64().expect("a position") as usize];

    let mut request = json!({
        "request": "explain", "name": "small", "text": SMALL,
        "location": location["name"], "begun_ns": read["begun_ns"], "with_fixes": true,
    });
    for key in ["case", "trial", "namespace", "key"] {
        request[key] = recording[key].clone();
    }
    request
}

#[test]
fn explains_featured_stale_read_with_diagram() {
    let response = send_request(&explain_request());
    assert!(response["sentences"][0].is_string(), "{response}");
    assert!(response["fixes"][0].is_string(), "{response}");
    assert!(expect_str(&response["svg"]).starts_with("<svg"));
}

/// A run of a fixed number of trials reports nearly all of its hundred percent, and never more.
#[test]
fn run_reports_each_percent_once() {
    let request = json!({ "request": "run", "name": "mine", "text": SMALL, "trials": 4 });
    let percent = AtomicU32::new(0);
    edgelag_teach::playground::handle_request(request.to_string().as_bytes(), &|| {
        percent.fetch_add(1, Ordering::Relaxed);
    });
    assert!((99..=100).contains(&percent.into_inner()));
}
